// Package endpoints has the pages of hosted endpoints: their list, the page of a member, and those of an owner.
package endpoints

import (
	"net/http"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// Pages serves them.
type Pages struct {
	*view.Site
	Hosting   *hosting.Service
	Community *community.Service
}

const onePath = hosting.Path + "/{org}/{endpoint}"

// Routes implements view.Feature.
func (s *Pages) Routes(mux view.Router) {
	s.Console(mux, view.Console{Path: hosting.Path, Show: s.list, Actions: map[string]view.ConsoleAction{
		"deploy": {Run: s.deploy, Confirm: true},
		"erase":  {Run: s.erase},
	}})
	s.memberRoutes(mux)
	s.ownerRoutes(mux)
}

func nameIn(r *http.Request) core.Name {
	return core.Name(r.PathValue("org") + "/" + r.PathValue("endpoint"))
}

// words splits a field at spaces and commas. The result is not nil, which would keep the stored list.
func words(text string) []string {
	return append([]string{}, strings.Fields(strings.ReplaceAll(text, ",", " "))...)
}

type listView struct {
	Endpoints view.Rows[wire.Endpoint]
	Stored    view.Rows[hosting.Stored]
	Scopes    []string // Scopes has the organizations that the visitor owns, and their own name.
}

func (s *Pages) list(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Endpoints", "")

	all, err := s.Hosting.Endpoints(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	stored, err := s.Hosting.StoredFor(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	v := new(listView)
	v.Endpoints = view.Listing[wire.Endpoint]{
		Noun:   "endpoint",
		First:  "Deploy one below, or ask an owner of your organization.",
		Search: "Endpoint or server",
		Text:   func(e wire.Endpoint) string { return e.Name + " " + strings.Join(e.Servers, " ") },
	}.Of(c.AccountView, all)
	v.Stored = view.Listing[hosting.Stored]{
		Name:   "stored",
		Noun:   "endpoint",
		Search: "Endpoint",
		Text:   func(st hosting.Stored) string { return st.Endpoint.String() },
	}.Of(c.AccountView, stored)

	for _, grant := range c.Actor.Grants {
		if grant.Role == core.Owner && !strings.ContainsAny(grant.Target, "./") {
			v.Scopes = append(v.Scopes, "@"+grant.Target)
		}
	}

	v.Scopes = append(v.Scopes, "@"+c.Actor.Name)

	return listPage(c, v), nil
}

func (s *Pages) deploy(c *view.ConsoleRequest) error {
	name, err := core.ParseName(c.Field("scope") + "/" + c.Field("name"))
	if err != nil {
		return err
	}

	var d wire.Deployment

	for _, word := range words(c.Field("servers")) {
		servers, err := s.serversOf(c, word)
		if err != nil {
			return err
		}

		d.Servers = append(d.Servers, servers...)
	}

	if c.Field("teams") != "" {
		d.Teams = words(c.Field("teams"))
	}

	_, err = s.Hosting.Deploy(c.Ctx, c.Actor, name, d)
	c.Next = hosting.PathOf(name)

	return err
}

// serversOf returns the servers of a collection for the address of its page, and otherwise the name itself.
func (s *Pages) serversOf(c *view.ConsoleRequest, word string) ([]string, error) {
	_, rest, isCollection := strings.Cut(word, "/collections/")
	if !isCollection {
		return []string{word}, nil
	}

	owner, name, _ := strings.Cut(rest, "/")
	collection, err := s.Community.Collection(c.Ctx, c.Actor, owner, name)

	return collection.Servers, err
}

func (s *Pages) erase(c *view.ConsoleRequest) error {
	name, err := core.ParseName(c.Field("endpoint"))
	if err != nil {
		return err
	}

	return s.Hosting.Erase(c.Ctx, c.Actor, name)
}
