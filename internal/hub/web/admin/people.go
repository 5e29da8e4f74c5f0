package admin

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/people"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func personPath(name string) string { return peoplePath + "/" + url.PathEscape(name) }

func (s *Pages) peopleRoutes(mux view.Router) {
	s.Console(mux, view.Console{Path: peoplePath, FormsAbove: true, Show: s.adminPeople, Actions: map[string]view.ConsoleAction{
		"standing": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			change := people.Change{Role: core.Role(c.Field("standing")), Disabled: new(false)}
			if change.Role == disabled {
				change = people.Change{Role: core.RoleUser, Disabled: new(true)}
			}

			_, err := s.People.Change(c.Ctx, c.Actor, c.Field("name"), change)

			return err
		}},
		"create-account": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			password := c.PostForm.Get("password")

			a, err := s.People.Create(c.Ctx, c.Actor, auth.NewAccount{
				Name:       c.Field("username"),
				Email:      c.Field("email"),
				Password:   password,
				NoPassword: password == "",
				Role:       core.Role(c.Field("new-role")),
			})
			if err == nil {
				c.Next = personPath(a.Name) + "?saved"
			}

			return err
		}},
	}})

	action := func(run func(c *view.ConsoleRequest, name string) (*core.Account, error)) view.ConsoleAction {
		return view.ConsoleAction{Confirm: true, Run: func(c *view.ConsoleRequest) error {
			_, err := run(c, c.PathValue("user"))
			return err
		}}
	}
	switching := func(off bool) view.ConsoleAction {
		return action(func(c *view.ConsoleRequest, name string) (*core.Account, error) {
			return s.People.Change(c.Ctx, c.Actor, name, people.Change{Disabled: &off})
		})
	}

	s.Console(mux, view.Console{Path: peoplePath + "/{user}", Show: s.person, Actions: map[string]view.ConsoleAction{
		"disable": switching(true), "enable": switching(false), "delete": action(s.deletePerson),
		"role": action(func(c *view.ConsoleRequest, name string) (*core.Account, error) {
			return s.People.Change(c.Ctx, c.Actor, name, people.Change{Role: core.Role(c.Field("role"))})
		}),
		"revoke": action(func(c *view.ConsoleRequest, name string) (*core.Account, error) {
			return s.People.Revoke(c.Ctx, c.Actor, name, c.Field("id"))
		}),
		"replace": {Confirm: true, Run: func(c *view.ConsoleRequest) (err error) {
			c.Secret, err = s.Leavers.Replace(c.Ctx, c.Actor, "", c.PathValue("user"), c.Field("id"))
			return err
		}},
		"revoke-all": action(func(c *view.ConsoleRequest, name string) (*core.Account, error) {
			return s.People.RevokeAll(c.Ctx, c.Actor, name)
		}),
		"reset-factors": action(func(c *view.ConsoleRequest, name string) (*core.Account, error) {
			return s.People.ResetFactors(c.Ctx, c.Actor, name)
		}),
		"unlink": action(func(c *view.ConsoleRequest, name string) (*core.Account, error) {
			return s.People.Unlink(c.Ctx, c.Actor, name, c.Field("issuer"), c.Field("new-person") != "")
		}),
	}})
}

func (s *Pages) deletePerson(c *view.ConsoleRequest, name string) (*core.Account, error) {
	d, err := s.People.Details(c.Ctx, c.Actor, name)
	if err != nil {
		return nil, err
	}

	if err := c.TypedAgain(d.Name); err != nil {
		return nil, err
	}

	c.Next = peoplePath + "?saved"

	return s.People.Delete(c.Ctx, c.Actor, d.ID)
}

type personView struct {
	*people.Details
	Self, Person bool // Self is the administrator's own account. Person is false for organizations and service accounts.

	Holdings    *wire.Holdings // Holdings is nil unless the account is a person.
	Groups      view.Rows[core.Member]
	Providers   view.Rows[sso.LinkedIdentity]
	SessionRows view.Rows[*core.Token]
	KeyRows     view.Rows[*core.Token]
}

func isPerson(a *core.Account) bool { return a.Role == core.RoleUser || a.Role == core.RoleAdmin }

func groupName(m core.Member) string { return strings.TrimSuffix(m.Organization+"/"+m.Team(), "/") }

func sessionName(t *core.Token) string {
	return cmp.Or(t.Login.Application, t.Login.Method, "password")
}

func (s *Pages) person(c *view.ConsoleRequest) (templ.Component, error) {
	d, err := s.People.Details(c.Ctx, c.Actor, c.PathValue("user"))
	if err != nil {
		return nil, err
	}

	var holdings *wire.Holdings

	if s.Leavers != nil && isPerson(d.Account) {
		holdings, err = s.Leavers.Holdings(c.Ctx, c.Actor, "", d.ID)
		if err != nil {
			return nil, err
		}
	}

	c.Titled(d.Name, "")

	return personPage(c, &personView{
		Details:  d,
		Holdings: holdings,
		Self:     d.ID == c.Actor.AccountID,
		Person:   isPerson(d.Account),
		Groups: view.Listing[core.Member]{
			Name:   "groups",
			Noun:   "membership",
			Search: "Name",
			Text:   groupName,
		}.Of(c.AccountView, d.Memberships),
		Providers: view.Listing[sso.LinkedIdentity]{
			Name:   "providers",
			Noun:   "linked provider",
			Search: "Provider",
			Text:   func(i sso.LinkedIdentity) string { return i.Provider },
		}.Of(c.AccountView, d.Identities),
		SessionRows: view.Listing[*core.Token]{
			Name:   "sessions",
			Noun:   "session",
			Search: "Method or address",
			Text:   func(t *core.Token) string { return sessionName(t) + " " + t.Login.Address },
		}.Of(c.AccountView, d.Sessions),
		KeyRows: view.Listing[*core.Token]{
			Name: "keys", Noun: "key", Search: "Name", Text: func(t *core.Token) string { return t.Name + " " + t.Prefix },
		}.Of(c.AccountView, d.Keys),
	}), nil
}

// facts returns the state of an account as short phrases.
func (v *personView) facts() []string {
	facts := []string{"Role: " + string(v.Role)}
	add := func(is bool, text string) {
		if is {
			facts = append(facts, text)
		}
	}

	add(v.Email != "", "Email: "+v.Email)
	add(v.Person && v.PasswordHash == "", "No password")
	add(len(v.Factors.Passkeys) > 0, core.Plural(len(v.Factors.Passkeys), "passkey"))
	add(v.Factors.TOTP, "Authenticator app")
	add(v.Person && v.Factors.Strongest == core.OneFactor, "No second factor on this hub")

	return facts
}
