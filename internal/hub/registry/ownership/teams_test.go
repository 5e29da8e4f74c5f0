package ownership_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/hubtest/company"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
)

func TestSharesOfATeam(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	owner := f.Actor("owner")
	maintains := func(server string) bool { return f.Actor("reader").May(core.MayMaintain, server) }

	f.Must(f.s.CreateTeam(f.ctx, owner, "acme", "data"))
	f.Must(f.s.SetTeamMember(f.ctx, owner, "acme", "data", "reader", true))
	f.WantKind("an outsider in a team", f.s.SetTeamMember(f.ctx, owner, "acme", "data", "outsider", true), core.NotFound)
	f.WantEqual("the teams", f.acme().Teams, []ownership.Team{{Name: "data", Members: []string{"reader"}}})

	f.Must(f.s.Share(f.ctx, owner, company.Server, "acme/data", core.Maintainer))
	f.WantEqual("whether the member maintains the shared server", maintains("acme/open"), true)
	f.WantEqual("whether the member maintains another server", maintains("acme/other"), false)

	f.Must(f.s.DeleteTeam(f.ctx, owner, "acme", "data"))
	f.Must(f.s.CreateTeam(f.ctx, owner, "acme", "data"))
	f.Must(f.s.SetTeamMember(f.ctx, owner, "acme", "data", "reader", true))
	f.WantEqual("whether a new team of the same name has the share", maintains("acme/open"), false)
}

// noticeCounts counts the notices of each account.
type noticeCounts map[string]int

func (c noticeCounts) Notify(_ context.Context, accountID string, _ core.Notice) { c[accountID]++ }

func (noticeCounts) Mail(context.Context, string, core.Notice) {}

func TestHoldersHearOfAShare(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	owner := f.Actor("owner")
	f.Must(f.s.CreateTeam(f.ctx, owner, "acme", "data"))
	f.Must(f.s.SetTeamMember(f.ctx, owner, "acme", "data", "reader", true))
	f.Must(f.s.SetTeamMember(f.ctx, owner, "acme", "data", "owner", true))

	for holder, person := range map[string]string{"outsider": "outsider", "acme/data": "reader"} {
		got := noticeCounts{}
		f.Registry.SetNotifier(got)

		f.Must(f.s.Share(f.ctx, owner, company.Server, holder, core.Maintainer))
		f.WantEqual("the notices for "+holder, got, noticeCounts{owner.AccountID: 1, f.Account(person).ID: 1})
	}
}

func TestRefusedShares(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.Must(errorOf(f.s.CreateOrganization(f.ctx, f.Actor("outsider"), "globex")))
	f.Must(f.s.CreateTeam(f.ctx, f.Actor("outsider"), "globex", "data"))

	for _, test := range []struct {
		holder string
		role   core.MemberRole
		want   core.Kind
	}{
		{"outsider", core.Owner, core.Invalid},
		{"outsider", "boss", core.Invalid},
		{"globex", core.Reader, core.Invalid},
		{"globex/data", core.Reader, core.Invalid},
		{"acme/missing", core.Reader, core.NotFound},
		{"missing", core.Reader, core.NotFound},
	} {
		err := f.s.Share(f.ctx, f.Actor("owner"), company.Server, test.holder, test.role)
		f.WantKind(fmt.Sprintf("sharing with %s as %s", test.holder, test.role), err, test.want)
	}
}

func (f *fixture) affiliate(name string, groups ...core.Affiliation) {
	f.Must(f.s.Affiliate(f.ctx, f.Account(name).ID, "corp", groups))
}

func TestGroupsOfAProvider(t *testing.T) {
	t.Parallel()

	f := newFixture(t)

	f.affiliate("outsider",
		core.Affiliation{Organization: "acme", Team: "data"},
		core.Affiliation{Organization: "acme", Role: core.Publisher},
		core.Affiliation{Organization: "missing"})
	f.affiliate("maintainer", core.Affiliation{Organization: "acme", Role: core.Reader})
	f.WantEqual("the role from several groups", f.roleOf("outsider"), core.Publisher)
	f.WantEqual("the role that an owner gave", f.roleOf("maintainer"), core.Maintainer)
	f.WantEqual("the teams", f.acme().Teams, []ownership.Team{{Name: "data", Members: []string{"outsider"}}})

	f.affiliate("outsider")
	f.affiliate("maintainer")
	f.WantEqual("without groups, the role from the provider", f.roleOf("outsider"), core.MemberRole(""))
	f.WantEqual("without groups, the role that an owner gave", f.roleOf("maintainer"), core.Maintainer)
}

func TestProviderDoesNotUndoARemoval(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	group := core.Affiliation{Organization: "acme", Role: core.Publisher}

	f.affiliate("outsider", group)
	f.Must(f.s.RemoveMember(f.ctx, f.Actor("owner"), "acme", "outsider"))
	f.affiliate("outsider", group)
	f.WantEqual("the role after the next sign-in", f.roleOf("outsider"), core.MemberRole(""))

	f.affiliate("outsider")
	f.affiliate("outsider", group)
	f.WantEqual("the role after joining the group again", f.roleOf("outsider"), core.Publisher)
}
