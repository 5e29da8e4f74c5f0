package ownership_test

import (
	"context"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/hubtest/company"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
)

const day = 24 * time.Hour

type fixture struct {
	*company.Company
	s   *ownership.Service
	ctx context.Context
}

func newFixture(t *testing.T) *fixture {
	t.Helper()

	c := company.New(t)

	return &fixture{Company: c, s: c.Ownership, ctx: t.Context()}
}

func (f *fixture) acme() *ownership.Organization {
	org, err := f.s.Organization(f.ctx, f.Actor("admin"), core.MayRead, "acme")
	f.Must(err)

	return org
}

// roleOf returns the role of a member of acme, or "".
func (f *fixture) roleOf(name string) core.MemberRole {
	for _, m := range f.acme().Members {
		if m.Name == name {
			return m.Role
		}
	}

	return ""
}

func errorOf[T any](_ T, err error) error { return err }

func TestOnlyOwnersManage(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.Must(f.s.CreateTeam(f.ctx, f.Actor("owner"), "acme", "data"))

	refused := map[string]core.Actor{"a read-only key of the owner": f.Key("owner", core.ScopeRead)}
	for _, name := range []string{"outsider", "reader", "auditor", "publisher", "maintainer"} {
		refused[name] = f.Actor(name)
	}

	changes := func(a core.Actor) map[string]error {
		return map[string]error{
			"Invite":               errorOf(f.s.Invite(f.ctx, a, "acme", "outsider", core.Owner)),
			"SetRole":              f.s.SetRole(f.ctx, a, "acme", "reader", core.Owner),
			"RemoveMember":         f.s.RemoveMember(f.ctx, a, "acme", "admin"),
			"CreateTeam":           f.s.CreateTeam(f.ctx, a, "acme", "other"),
			"DeleteTeam":           f.s.DeleteTeam(f.ctx, a, "acme", "data"),
			"SetTeamMember":        f.s.SetTeamMember(f.ctx, a, "acme", "data", "reader", true),
			"Share a server":       f.s.Share(f.ctx, a, company.Server, "outsider", core.Maintainer),
			"Share a namespace":    f.s.Share(f.ctx, a, "acme", "outsider", core.Maintainer),
			"MoveServer":           errorOf(f.s.MoveServer(f.ctx, a, company.Server, "@outsider/open")),
			"MoveNamespace":        errorOf(f.s.MoveNamespace(f.ctx, a, "acme", "outsider")),
			"RenameAccount":        f.s.RenameAccount(f.ctx, a, "acme", "globex"),
			"DeleteAccount":        f.s.DeleteAccount(f.ctx, a, "acme"),
			"SetRules":             f.s.SetRules(f.ctx, a, "acme", auth.Rules{MaxKeyDays: 1}),
			"SetRegistryURL":       errorOf(f.s.SetRegistryURL(f.ctx, a, "acme", true, true)),
			"CreateServiceAccount": errorOf(f.s.CreateServiceAccount(f.ctx, a, "acme", "ci", core.Publisher)),
		}
	}

	for name, actor := range refused {
		for change, err := range changes(actor) {
			f.WantKind(change+" by "+name, err, core.Forbidden)
		}
	}

	for change, err := range changes(core.Actor{}) {
		f.WantKind(change+" by a visitor", err, core.Unauthenticated)
	}
}

func TestOnlyAdministratorsAssign(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	owner := f.Actor("owner")

	f.WantKind("ClaimNamespace", f.s.ClaimNamespace(f.ctx, owner, "com.example", "acme"), core.Forbidden)
	f.WantKind("AddMember", f.s.AddMember(f.ctx, owner, "acme", "outsider", core.Reader), core.Forbidden)
	f.WantKind("HandOver", errorOf(f.s.HandOver(f.ctx, owner, "outsider", "acme")), core.Forbidden)
}

func TestLastOwnerStays(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	owner := f.Actor("owner")

	f.WantKind("taking another role", f.s.SetRole(f.ctx, owner, "acme", "owner", core.Reader), core.Conflict)
	f.WantKind("leaving", f.s.RemoveMember(f.ctx, owner, "acme", "owner"), core.Conflict)
	f.WantKind("deleting the account", f.s.DeleteAccount(f.ctx, owner, "owner"), core.Conflict)

	f.Must(f.s.SetRole(f.ctx, owner, "acme", "reader", core.Owner))
	f.WantKind("leaving beside a second owner", f.s.RemoveMember(f.ctx, owner, "acme", "owner"), "")
}

func TestMemberLeaves(t *testing.T) {
	t.Parallel()

	f := newFixture(t)

	f.WantKind("leaving with a key", f.s.RemoveMember(f.ctx, f.Key("reader", core.ScopePublish), "acme", "reader"), core.Forbidden)
	f.Must(f.s.RemoveMember(f.ctx, f.Actor("reader"), "acme", "@Reader"))
	f.WantEqual("the role", f.roleOf("reader"), core.MemberRole(""))
	f.WantKind("reading the organization", errorOf(f.s.Organization(f.ctx, f.Actor("reader"), core.MayRead, "acme")), core.Forbidden)
}

func TestRegistryURLEndsWithTheMembership(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	works := func(url ownership.RegistryURL) error {
		_, err := f.s.AccessOfURL(f.ctx, url.Secret)
		return err
	}

	ofOwner, err := f.s.SetRegistryURL(f.ctx, f.Actor("owner"), "acme", true, false)
	f.Must(err)

	ofReader, err := f.s.RegistryURL(f.ctx, f.Actor("reader"), "acme")
	f.Must(err)

	access, err := f.s.AccessOfURL(f.ctx, ofReader.Secret)
	f.Must(err)
	f.WantEqual("the namespaces of the URL", access.Viewer.Namespaces, []string{"acme"})
	f.WantEqual("whether it lists", access.Listing, true)
	f.WantKind("reading it with a key", errorOf(f.s.RegistryURL(f.ctx, f.Key("reader", core.ScopeRead), "acme")), core.Forbidden)

	f.Must(f.s.RemoveMember(f.ctx, f.Actor("owner"), "acme", "reader"))
	f.WantKind("the URL of a former member", works(ofReader), core.NotFound)
	f.WantKind("the URL of another member", works(ofOwner), "")

	f.Pass(time.Minute)
	f.SetRole("reader", core.Reader)
	f.WantKind("the old URL of a member who has returned", works(ofReader), core.NotFound)

	f.Must(errorOf(f.s.SetRegistryURL(f.ctx, f.Actor("owner"), "acme", true, true)))
	f.WantKind("a URL from before the renewal", works(ofOwner), core.NotFound)
}
