package app_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// newLeaver returns a company in which "leaver" is a second owner, with the private server @acme/vault.
func newLeaver(t *testing.T, args ...string) *company {
	t.Helper()

	c := newCompany(t, args...)
	c.publish(registry.Publish{Visibility: core.Private, Manifest: manifestOf("@acme/vault", "1.0.0", "Keeps things.", "keep", "")})

	c.people["leaver"] = &core.Account{ID: core.NewID(), Name: "leaver", Email: "leaver@example.com", Role: core.RoleUser}
	must(t, c.Store.CreateAccount(t.Context(), c.people["leaver"], core.Event{}))
	must(t, c.Ownership.AddMember(t.Context(), core.System(""), "acme", "leaver", core.Owner))

	return c
}

// endings are the ways in which an owner stops being one.
var endings = map[string]func(*company){
	"removed":  func(c *company) { c.does("owner", "DELETE /api/v1/orgs/acme/members/leaver", "", 204) },
	"left":     func(c *company) { c.does("leaver", "DELETE /api/v1/orgs/acme/members/leaver", "", 204) },
	"demoted":  func(c *company) { c.does("owner", "PUT /api/v1/orgs/acme/members/leaver", `{"role":"reader"}`, 204) },
	"disabled": func(c *company) { c.does("admin", "POST /admin/standing", "name=leaver&standing=disabled", saved) },
	"deleted":  func(c *company) { c.does("leaver", "POST /account/delete/now", "again=leaver", saved) },
	"suspended": func(c *company) {
		must(c.t, c.Store.SuspendAccount(c.t.Context(), c.people["leaver"].ID, core.Event{}))
	},
}

// legacies are what an owner can leave behind, by the kind of its record or table. Each starts something as "leaver", and returns
// a function that reports whether it still works.
var legacies = map[string]func(*company) (works func() bool){
	"offer": func(c *company) func() bool {
		c.does("leaver", "POST /api/v1/orgs/acme/invitations", `{"who":"outsider","role":"owner"}`, 200)
		id := c.offerTo("outsider")

		return func() bool { return c.status("outsider", "POST /api/v1/offers/"+id+"/accept") == 204 }
	},
	"received offer": func(c *company) func() bool {
		var sent wire.Transfer

		c.publish(registry.Publish{Manifest: manifestOf("@acme/gift", "1.0.0", "Moves.", "move", "")})
		must(c.t, json.Unmarshal([]byte(c.does("leaver", "POST /api/v1/servers/acme%2Fgift/move", `{"name":"@outsider/gift"}`, 200)), &sent))

		return func() bool { return c.status("outsider", "POST /api/v1/offers/"+sent.Offer.ID+"/accept") == 204 }
	},
	"sign-up invitation": func(c *company) func() bool {
		c.does("leaver", "POST /api/v1/orgs/acme/invitations", `{"who":"new@example.com","role":"reader"}`, 200)
		return func() bool { return c.Auth.Registration.MaySignUp(c.t.Context(), "new@example.com") == nil }
	},
	"shares": func(c *company) func() bool {
		c.people["friend"] = &core.Account{ID: core.NewID(), Name: "friend", Role: core.RoleUser}
		must(c.t, c.Store.CreateAccount(c.t.Context(), c.people["friend"], core.Event{}))
		c.does("leaver", "PUT /api/v1/shares?target=@acme/vault&holder=friend", `{"role":"reader"}`, 204)

		return func() bool { return c.status("friend", "GET /api/v1/servers/acme%2Fvault") == 200 }
	},
	"review": func(c *company) func() bool {
		v, err := c.Registry.Publishing.Publish(c.t.Context(), c.actor("leaver"),
			registry.Publish{Format: core.FormatMCP, Stage: true, Manifest: manifestOf("@acme/open", "2.0.0", "Is staged.", "query", "")})
		must(c.t, err)

		return func() bool {
			approver := c.actor("owner")
			approver.Login.Factor = core.PasskeyFactor
			_, err := c.Registry.Approvals.Approve(c.t.Context(), approver, v.ID)

			return err == nil
		}
	},
	core.KindPublisher: func(c *company) func() bool {
		var added struct{ ID string }

		must(c.t, json.Unmarshal([]byte(c.does("leaver", "POST /api/v1/publishers",
			`{"server":"@acme/open","issuer":"github","repository":"leaver/open","repositoryId":"1","ownerId":"1","workflow":"release.yml"}`, 201)), &added))

		_, token, err := c.Auth.Keys.IssueGuestToken(c.t.Context(), "job", core.Guest{ID: core.GuestPrefix + "job:" + added.ID, Publisher: added.ID}, nil, nil, 0, "")
		must(c.t, err)

		return func() bool {
			_, err := c.Auth.Actor(c.t.Context(), "Bearer "+token, "")
			return err == nil
		}
	},
	"tokens": func(c *company) func() bool {
		_, key, err := c.Auth.Keys.Create(c.t.Context(), c.actor("leaver"), auth.KeyRequest{Name: "ci", Scopes: []core.Scope{core.ScopePublish}})
		must(c.t, err)

		image := c.imageToken(c.credential("leaver"), "acme/open")

		return func() bool {
			return c.send(key, "PUT", "/api/v1/servers/acme%2Fopen/tags/beta", `{"version":"1.0.0"}`).Code < 300 ||
				c.send(image, "POST", "/v2/acme/open/blobs/uploads/", "").Code < 300
		}
	},
}

// readers are like legacies, but only need the right to read.
var readers = map[string]func(*company) func() bool{
	"registry secret": func(c *company) func() bool {
		path := c.registryURL("leaver")

		return func() bool {
			return c.status("anonymous", "GET "+path+"/v0.1/servers/acme%2Fvault/versions/latest") == 200
		}
	},
}

func (c *company) status(role, request string) int {
	method, target, _ := strings.Cut(request, " ")
	return c.send(c.credential(role), method, target, "").Code
}

// registryURL creates the registry URL of acme if it has none, and returns the path that a member gets.
func (c *company) registryURL(role string) string {
	var u wire.RegistryURL

	c.does("owner", "PUT /api/v1/orgs/acme/registry-url", `{"listing":true}`, 200)
	must(c.t, json.Unmarshal([]byte(c.does(role, "GET /api/v1/orgs/acme/registry-url", "", 200)), &u))

	return strings.TrimPrefix(u.URL, c.Config.BaseURL)
}

func TestAccessEndsWithTheRight(t *testing.T) {
	t.Parallel()

	all := maps.Clone(endings)
	all["stays"] = func(*company) {}
	all["renamed"] = func(c *company) { c.does("leaver", "POST /account/rename/save", "name=stayer", saved) }

	for how, end := range all {
		t.Run(how, func(t *testing.T) {
			c, started := newLeaver(t, "--signup=invite"), map[string]func() bool{}

			for _, kind := range slices.Sorted(maps.Keys(legacies)) {
				started[kind] = legacies[kind](c)
			}

			for kind, start := range readers {
				started[kind] = start(c)
			}

			end(c)

			for kind, works := range started {
				if want := endings[how] == nil || (how == "demoted" && readers[kind] != nil); works() != want {
					t.Errorf("%s works: %v, want %v", kind, !want, want)
				}
			}
		})
	}
}

func TestBanEndsOffersAndUploads(t *testing.T) {
	t.Parallel()

	c := newLeaver(t)
	started := map[string]func() bool{"offer": legacies["offer"](c), "review": legacies["review"](c), "publisher": legacies[core.KindPublisher](c)}

	must(t, c.Store.WriteRecords(t.Context(), core.Event{},
		core.RecordChange{Record: core.Record{Table: "bans", Key: "case", Owner: c.people["leaver"].ID, Data: []byte("{}")}}))

	for kind, works := range started {
		if works() {
			t.Errorf("the %s of a banned account works", kind)
		}
	}
}

func TestInvitationOfAFormerAdministrator(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	link, err := c.Auth.Registration.Invite(t.Context(), c.actor("admin"), "ceo@example.com", "")
	must(t, err)

	_, secret, _ := strings.Cut(link, "token=")
	_, err = c.Auth.Registration.CheckSignUp(t.Context(), secret)
	must(t, err)
	must(t, c.Registry.Oversight.SetStanding(t.Context(), core.System(""), "admin", core.RoleUser, false))

	if _, err := c.Auth.Registration.CheckSignUp(t.Context(), secret); core.KindOf(err) != core.Gone {
		t.Errorf("the link still claims the address: %v", err)
	}
}

func TestRemovedMemberStaysOut(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	affiliate := func(want ...core.Affiliation) {
		must(t, c.Ownership.Affiliate(t.Context(), c.people["outsider"].ID, "corp", want))
	}
	group := core.Affiliation{Organization: "acme", Team: "data", Role: core.Reader}

	c.does("owner", "POST /api/v1/orgs/acme/invitations", `{"who":"outsider@example.com","role":"owner"}`, 200)
	id := c.offerTo("outsider")

	affiliate(group)
	c.does("owner", "DELETE /api/v1/orgs/acme/members/outsider", "", 204)
	affiliate(group)
	c.does("outsider", "POST /api/v1/offers/"+id+"/accept", "", 404)
	c.does("outsider", "GET /api/v1/orgs/acme", "", 403)

	affiliate()
	affiliate(group)
	c.does("outsider", "GET /api/v1/orgs/acme", "", 200)
}

func TestLogNamesWhatWasLeftOpen(t *testing.T) {
	t.Parallel()

	c := newLeaver(t)
	shared := legacies["shares"](c)
	legacies[core.KindPublisher](c)
	legacies["offer"](c)
	endings["removed"](c)

	// An earlier release accepted the invitation.
	org, err := c.Store.Account(t.Context(), "acme")
	must(t, err)

	joined := c.actor("outsider").Event("member.added", org.ID, "acme: outsider")
	joined.After = []byte(`{"role":"owner"}`)
	must(t, c.Store.SetMember(t.Context(), core.Member{GroupID: org.ID, AccountID: joined.Actor, Role: core.Owner}, joined))
	must(t, c.Store.CreateAccount(t.Context(), &core.Account{ID: core.NewID(), Name: "microsoft", Role: core.RoleUser}, core.Event{}))

	c.LogWarnings(t.Context())
	c.reports("mcphub admin member acme outsider --remove", "holder=friend given_by=leaver",
		"that leaver added no longer works", "mcphub admin namespace microsoft ACCOUNT --move")

	c.does("owner", "GET /orgs/acme", "", 200, "Outside access", "friend", "(ended)")
	c.does("owner", "POST /manage/acme/vault/share", "holder=friend&role=reader", saved)

	if !shared() {
		t.Error("sharing again gives no access")
	}
}

func TestHandOver(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	c.publish(registry.Publish{Visibility: core.Private, Manifest: manifestOf("@owner/own", "1.0.0", "Stays.", "stay", "")})

	if _, err := c.Ownership.HandOver(t.Context(), c.actor("outsider"), "owner", "outsider"); core.KindOf(err) != core.Forbidden {
		t.Errorf("a user takes a namespace: %v", err)
	}

	c.does("admin", "POST /manage/owner/transfer", "to=outsider", 409, "if the account is disabled")
	c.does("admin", "POST /admin/standing", "name=owner&standing=disabled", saved)
	c.does("admin", "POST /manage/owner/transfer", "to=outsider", saved)
	c.does("outsider", "POST /manage/@owner/own/tag", "tag=beta&version=1.0.0", saved)

	if err := c.Ownership.DeleteAccount(t.Context(), c.actor("outsider"), "owner"); core.KindOf(err) != core.NotFound {
		t.Errorf("the heir reaches the former account: %v", err)
	}

	c.LogWarnings(t.Context())
	c.reports("mcphub admin member acme ACCOUNT --role owner")
	must(t, c.Ownership.AddMember(t.Context(), core.System(""), "acme", "outsider", core.Owner))
	c.does("outsider", "POST /orgs/acme/remove", "member=reader", saved)
}

func TestRegistryURLStaysEnded(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	old := c.registryURL("reader")

	c.does("owner", "DELETE /api/v1/orgs/acme/members/reader", "", 204)
	must(t, c.Ownership.AddMember(t.Context(), c.actor("admin"), "acme", "reader", core.Reader))

	c.does("anonymous", "GET "+old+"/v0.1/servers", "", 404)
	c.does("anonymous", "GET "+c.registryURL("reader")+"/v0.1/servers", "", 200)
}

func TestStagedVersionOfAFormerMemberSaysWhatToDo(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	staged := registry.Publish{Format: core.FormatMCP, Stage: true, Manifest: manifestOf("@acme/open", "2.0.0", "Is staged.", "query", "")}
	v, err := c.Registry.Publishing.Publish(t.Context(), c.actor("publisher"), staged)
	must(t, err)

	c.does("owner", "DELETE /api/v1/orgs/acme/members/publisher", "", 204)

	approver := c.actor("owner")
	approver.Login.Factor = core.PasskeyFactor

	if _, err := c.Registry.Approvals.Approve(t.Context(), approver, v.ID); core.KindOf(err) != core.Conflict {
		t.Fatalf("got %v, want a conflict", err)
	}

	v, err = c.Store.VersionByID(t.Context(), v.ID)
	must(t, err)

	if v.State != core.Rejected || !strings.Contains(v.Message, "upload it again with another account") {
		t.Errorf("the version is %s: %s", v.State, v.Message)
	}
}
