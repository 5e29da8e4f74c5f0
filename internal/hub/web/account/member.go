package account

import (
	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/hub/governance/leavers"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// MemberPages shows owners what a present or former member holds, made, or saw in their organization.
type MemberPages struct {
	*view.Site

	Leavers *leavers.Service
}

// Routes implements view.Feature.
func (s *MemberPages) Routes(mux view.Router) {
	s.Console(mux, view.Console{Path: "/orgs/{org}/members/{member}", Show: s.member, Actions: map[string]view.ConsoleAction{
		"replace": {Confirm: true, Run: func(c *view.ConsoleRequest) (err error) {
			c.Secret, err = s.Leavers.Replace(c.Ctx, c.Actor, c.PathValue("org"), c.PathValue("member"), c.Field("id"))
			return err
		}},
	}})
}

func (s *MemberPages) member(c *view.ConsoleRequest) (templ.Component, error) {
	holdings, err := s.Leavers.Holdings(c.Ctx, c.Actor, c.PathValue("org"), c.PathValue("member"))
	if err != nil {
		return nil, err
	}

	c.Titled(holdings.Person, "")

	return memberPage(c, holdings), nil
}
