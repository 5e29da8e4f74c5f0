package endpoints

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *Pages) memberRoutes(mux view.Router) {
	s.Console(mux, view.Console{Path: onePath, Show: s.member, Leaves: true, Actions: map[string]view.ConsoleAction{
		"values": {Run: s.setValues},
		"test":   {Run: s.test},
		"sign-in": {Run: func(c *view.ConsoleRequest) (err error) {
			c.Away, err = s.Hosting.BeginSignIn(c.Ctx, c.Actor, nameIn(c.Request), c.Field("server"))
			return err
		}},
		"disconnect": {Run: func(c *view.ConsoleRequest) error {
			return s.Hosting.Disconnect(c.Ctx, c.Actor, nameIn(c.Request), c.Field("server"))
		}},
	}})
	mux.HandleFunc("GET "+hosting.CallbackPath, s.Page(s.callback))
	mux.HandleFunc("GET "+onePath+"/files", s.ForVisitor(s.files))
}

func (s *Pages) member(c *view.ConsoleRequest) (templ.Component, error) {
	endpoint, err := s.Hosting.Endpoint(c.Ctx, c.Actor, nameIn(c.Request))
	if err != nil {
		return nil, err
	}

	c.Titled(endpoint.Name, "")

	servers, err := s.Hosting.Connections(c.Ctx, c.Actor, nameIn(c.Request))
	if err != nil && core.KindOf(err) != core.NotFound { // An auditor need not be one of its members.
		return nil, err
	}

	return memberPage(c, endpoint, servers), nil
}

// valueField keeps the names of a server's settings apart from the form's own.
func valueField(input string) string { return "value-" + input }

func (s *Pages) setValues(c *view.ConsoleRequest) error {
	valueOf := func(input string) string { return c.Field(valueField(input)) }
	if err := s.Hosting.SetValues(c.Ctx, c.Actor, nameIn(c.Request), c.Field("server"), valueOf); err != nil {
		return err
	}

	if err := s.test(c); err != nil {
		problem := wire.NewProblem(err, "")
		return core.Errorf(core.Conflict, "your values were saved, but %s", problem.Detail).WithHint("%s", problem.Hint)
	}

	return nil
}

func (s *Pages) test(c *view.ConsoleRequest) error {
	tools, err := s.Hosting.Test(c.Ctx, c.Actor, nameIn(c.Request), c.Field("server"))
	c.Next = c.Here + "?" + url.Values{"tested": {c.Field("server")}, "tools": {strconv.Itoa(tools)}}.Encode()

	return err
}

// testResult returns what the last test of a server has shown, or "".
func testResult(c *view.ConsoleRequest, server hosting.Connection) string {
	if c.URL.Query().Get("tested") != server.Name.String() {
		return ""
	}

	tools, _ := strconv.Atoi(c.URL.Query().Get("tools")) // The page only leads here with a number.

	return fmt.Sprintf("%s answers, and lists %s. You can return to your application.", server.Name, core.Plural(tools, "tool"))
}

func (s *Pages) callback(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.NewAccountView(w, r, "", "")
	if v == nil {
		return err
	}

	next, err := s.Hosting.FinishSignIn(r.Context(), actor, r.URL.Query())
	if err != nil {
		return err
	}

	http.Redirect(w, r, next, http.StatusSeeOther)

	return nil
}

// files is no view.PageFunc, whose answer would be kept in memory.
func (s *Pages) files(w http.ResponseWriter, r *http.Request) {
	actor, err := view.SignedIn(r)
	if err != nil {
		s.Fail(w, r, err)
		return
	}

	write, err := s.Hosting.Files(r.Context(), actor, nameIn(r))
	if err != nil {
		s.Fail(w, r, err)
		return
	}

	w.Header().Set("Content-Type", "application/zip")
	w.Header().Set("Content-Disposition", `attachment; filename="saved-files.zip"`)
	w.Header().Set("Cache-Control", "no-store")

	if write(w) != nil {
		panic(http.ErrAbortHandler) // The browser then shows the download as failed.
	}
}
