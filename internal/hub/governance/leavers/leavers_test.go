package leavers_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth/people"
	"github.com/mcphub/mcphub/internal/hub/hubtest"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
)

// company has the administrator "admin", and "olga" and "leo", who own acme. Leo has made a key and the rules.
type company struct {
	*hubtest.Hub
	t      *testing.T
	people map[string]*core.Account
	key    string
	code   proof.Code
}

func newCompany(t *testing.T) *company {
	c := &company{t: t, people: map[string]*core.Account{}}
	c.Hub = hubtest.New(t, "--probe-hosts=chat.example.com", "--sso-providers=id=idp issuer=http://127.0.0.1:1 client-id=x trust-email")

	for name, role := range map[string]core.Role{"admin": core.RoleAdmin, "olga": core.RoleUser, "leo": core.RoleUser, "stranger": core.RoleUser} {
		c.people[name] = &core.Account{ID: core.NewID(), Name: name, Email: name + "@example.com", Role: role}
		c.ok(c.Store.CreateAccount(t.Context(), c.people[name], core.Event{}))
	}

	org, err := c.Ownership.CreateOrganization(t.Context(), c.actor("olga"), "acme")
	c.ok(err)
	c.ok(c.Store.SetMember(t.Context(), core.Member{GroupID: org.ID, AccountID: c.people["leo"].ID, Role: core.Owner}, core.Event{}))

	_, err = c.Ownership.CreateServiceAccount(t.Context(), c.actor("leo"), "acme", "ci", core.Publisher)
	c.ok(err)
	_, c.key, err = c.Ownership.CreateServiceKey(t.Context(), c.actor("leo"), "acme", "ci", "release", 30)
	c.ok(err)

	rules, err := c.Notary.SetRules(t.Context(), c.actor("leo"), "acme", wire.RulesChange{Rules: []byte(`{"inventory":true}`)})
	c.ok(err)

	c.code = rules.Code

	return c
}

func (c *company) ok(err error) {
	c.t.Helper()

	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *company) actor(name string) core.Actor {
	c.t.Helper()

	session, err := c.Auth.Sessions.Start(c.t.Context(), c.people[name], core.Login{Method: "password"}, nil, "")
	c.ok(err)

	actor, err := c.Auth.Actor(c.t.Context(), "Bearer "+session.Access, "")
	c.ok(err)

	return actor
}

// notices returns a person's notifications about leavers.
func (c *company) notices(name string) (text string) {
	c.t.Helper()
	c.ok(c.Jobs.Drain(c.t.Context(), "leavers"))

	items, _, err := c.Scans.Alerts.Inbox(c.t.Context(), c.actor(name), core.Query{Limit: 100})
	c.ok(err)

	for _, item := range items {
		if item.Alert.Kind == alerts.Leaver {
			text += item.Alert.Title + " " + item.Alert.Text + " " + item.Alert.Path + "\n"
		}
	}

	return text
}

func (c *company) wantNotice(name string, parts ...string) {
	c.t.Helper()

	text := c.notices(name)

	for _, part := range parts {
		if !strings.Contains(text, part) {
			c.t.Errorf("%s got no %q in %q", name, part, text)
		}
	}
}

// holding returns Leo's holding of a kind, or nil.
func (c *company) holding(by, org, kind string) *wire.Holding {
	c.t.Helper()

	all, err := c.Leavers.Holdings(c.t.Context(), c.actor(by), org, c.people["leo"].ID)
	c.ok(err)

	if i := slices.IndexFunc(all.Holdings, func(h wire.Holding) bool { return h.Kind == kind }); i >= 0 {
		return &all.Holdings[i]
	}

	return nil
}

func (c *company) replace(by, org, kind string) string {
	c.t.Helper()

	h := c.holding(by, org, kind)
	if h == nil {
		c.t.Fatalf("there is no %s", kind)
	}

	secret, err := c.Leavers.Replace(c.t.Context(), c.actor(by), org, c.people["leo"].ID, h.ID)
	c.ok(err)

	if c.holding(by, org, kind) != nil {
		c.t.Errorf("the %s is still listed", kind)
	}

	return secret
}

func (c *company) remove() error {
	return c.Ownership.RemoveMember(c.t.Context(), c.actor("olga"), "acme", "leo")
}

func (c *company) disable() error {
	_, err := c.People().Change(c.t.Context(), c.actor("admin"), "leo", people.Change{Disabled: new(true)})
	return err
}

func TestOwnersHearOfWhatIsLeftAndReplaceIt(t *testing.T) {
	t.Parallel()

	for name, leave := range map[string]func(*company) error{
		"removed":  (*company).remove,
		"disabled": (*company).disable,
		"demoted first": func(c *company) error {
			c.ok(c.Ownership.SetRole(c.t.Context(), c.actor("olga"), "acme", "leo", core.Reader))
			return c.remove()
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t)
			if text := c.notices("olga"); text != "" {
				t.Errorf("before the departure: %s", text)
			}

			c.ok(leave(c))
			c.wantNotice("olga", "leo has left acme", `Key "release" of acme-ci[bot]`, "Enrollment code of @acme", "/orgs/acme/members/leo")

			key := c.replace("olga", "acme", "service-key")
			c.replace("olga", "acme", "enrollment-code")

			if _, err := c.Auth.Actor(t.Context(), "Bearer "+c.key, ""); err == nil {
				t.Error("the old key works")
			}

			_, err := c.Auth.Actor(t.Context(), "Bearer "+key, "")
			c.ok(err)
		})
	}
}

func TestKeysOutlastADeletedAccount(t *testing.T) {
	t.Parallel()

	c := newCompany(t)

	_, err := c.People().Delete(t.Context(), c.actor("admin"), "leo")
	c.ok(err)
	c.wantNotice("olga", "leo has left acme", "/orgs/acme/members/"+c.people["leo"].ID)
	c.replace("olga", "acme", "service-key")
}

func TestAnUploadWithALeaversKeyIsAnnounced(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	upload := func(version string) {
		bot, err := c.Auth.Actor(t.Context(), "Bearer "+c.key, "")
		c.ok(err)
		c.ok(c.Store.WriteRecords(t.Context(), bot.Event(core.ActionVersionSubmitted, core.NewID(), "@acme/db "+version)))
	}

	upload("1.0.0")
	c.ok(c.remove())
	upload("1.0.1")
	c.wantNotice("olga", "@acme/db 1.0.1 may have been uploaded with a key that leo created")

	if text := c.notices("olga"); strings.Contains(text, "1.0.0") {
		t.Errorf("an upload before the departure: %s", text)
	}
}

func TestAdministratorsSeeTheWholeHub(t *testing.T) {
	t.Parallel()

	c := newCompany(t)

	var err error

	c.people["leo"], err = c.People().Change(t.Context(), c.actor("admin"), "leo", people.Change{Role: core.RoleAdmin})
	c.ok(err)
	c.ok(c.Ownership.RemoveMember(t.Context(), c.actor("olga"), "acme", "olga"))

	token, err := c.SCIM.CreateToken(t.Context(), c.actor("leo"), "idp", 0)
	c.ok(err)
	_, err = c.Scans.Alerts.Subscribe(t.Context(), c.actor("leo"), alerts.Subscription{Target: "acme", Webhook: "https://chat.example.com/secret-path"})
	c.ok(err)

	c.ok(c.disable())
	c.wantNotice("admin", "/admin/people/leo", "SCIM token of idp", "Only owner of acme", "Webhook at chat.example.com", `Key "release"`)

	c.replace("admin", "", "webhook")
	c.replace("admin", "", "scim-token")

	if _, err := c.SCIM.Actor(t.Context(), "Bearer "+token, ""); err == nil {
		t.Error("the old SCIM token works")
	}
}

func TestOwnersSeeOnlyTheirOrganization(t *testing.T) {
	t.Parallel()

	c := newCompany(t)

	_, err := c.Scans.Alerts.Subscribe(t.Context(), c.actor("leo"), alerts.Subscription{Target: "other", Webhook: "https://chat.example.com/x"})
	c.ok(err)

	if h := c.holding("olga", "acme", "webhook"); h != nil {
		t.Errorf("an owner sees %s", h.Name)
	}

	if _, err := c.Leavers.Holdings(t.Context(), c.actor("olga"), "acme", "stranger"); core.KindOf(err) != core.NotFound {
		t.Errorf("a stranger: %v", err)
	}
}

func TestMachinesStayEnrolledWhenTheCodeIsReplaced(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	leos := proof.NewCode(c.code.Origin())
	colleagues := proof.NewCode(c.code.Origin())

	want := func(what string, code, own proof.Code, enrolled bool) {
		t.Helper()

		_, rules := c.Notary.IssueToMachine(t.Context(), core.Actor{}, code, own)
		_, _, reports := c.Notary.Enrolled(t.Context(), own)

		if (rules == nil) != enrolled || (reports == nil) != enrolled {
			t.Errorf("%s: %v, %v", what, rules, reports)
		}
	}

	_, err := c.Notary.IssueToMachine(t.Context(), c.actor("leo"), c.code, leos)
	c.ok(err)
	want("before", c.code, colleagues, true)

	c.ok(c.remove())
	c.wantNotice("olga", "Enrollment code")
	c.replace("olga", "acme", "enrollment-code")
	c.replace("olga", "acme", "machine")

	events, err := c.Store.SearchEvents(t.Context(), core.EventQuery{Text: "configuration.machine_disconnected", Limit: 1})
	c.ok(err)

	id := strings.TrimPrefix(leos.Digest(), "sha256:")[:8]
	if got := string(events[0].After); got != `{"machine":"`+id+`","user":"leo"}` {
		t.Errorf("the event does not name the machine: %s", got)
	}

	want("an enrolled machine", c.code, colleagues, true)
	want("the leaver's machine", c.code, leos, false)
	want("a new machine with the old code", c.code, proof.NewCode(c.code.Origin()), false)
	want("a new machine with the code of another", colleagues, proof.NewCode(c.code.Origin()), false)

	if _, err := c.Notary.IssueToMachine(t.Context(), core.Actor{}, proof.NewCode(c.code.Origin()), colleagues); err == nil {
		t.Error("the rules were signed for another enrollment")
	}

	_, err = c.Notary.ReplaceCode(t.Context(), c.actor("olga"), "acme")
	c.ok(err)
	want("after disconnecting all", c.code, colleagues, false)
}
