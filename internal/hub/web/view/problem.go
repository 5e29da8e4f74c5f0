package view

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// ProblemView is an error as people see it.
type ProblemView struct {
	*ui.Frame
	Heading   string
	Message   string
	Hint      string
	RequestID string
	Near      []*core.Server
	Searched  string // Searched is a query to suggest.
	Versions  string // Versions is the path of the list of versions.
	SignIn    string // SignIn is the path of the sign-in page, for a visitor who may be looking for a private server.
}

var ProblemStatus = map[core.Kind]int{
	core.Invalid: http.StatusUnprocessableEntity, core.Malformed: http.StatusBadRequest, core.NotFound: http.StatusNotFound, core.Exists: http.StatusConflict,
	core.Conflict: http.StatusConflict, core.Unauthenticated: http.StatusUnauthorized, core.Forbidden: http.StatusForbidden, core.Gone: http.StatusGone,
	core.TooLarge: http.StatusRequestEntityTooLarge, core.RateLimited: http.StatusTooManyRequests, core.Unavailable: http.StatusServiceUnavailable,
}

var problemHeading = map[core.Kind]string{
	core.Invalid: "Invalid request", core.Malformed: "Bad request", core.NotFound: "Not found", core.Exists: "Already exists",
	core.Conflict: "Conflict", core.Unauthenticated: "Sign in required", core.Forbidden: "Access denied", core.Gone: "No longer available",
	core.TooLarge: "Request too large", core.RateLimited: "Too many requests", core.Unavailable: "Service unavailable",
}

// problem shows an error as a page. An error without a kind is logged, and the page shows a generic message.
func (s *Site) problem(w *answer, r *http.Request, err error) error {
	err = s.Auth.Policy.Explain(r.Context(), Visitor(r), err)
	v := &ProblemView{RequestID: w.Header().Get("X-Request-Id")}
	kind := core.KindOf(err)
	status := ProblemStatus[kind]

	var e *core.Error
	if errors.As(err, &e) && status != 0 {
		v.Heading = problemHeading[kind]
		v.Message = e.Message
		v.Hint = e.Hint
	} else {
		if !errors.Is(err, context.Canceled) {
			s.Log.Error("page failed", "request_id", v.RequestID, "path", r.URL.Path, "error", err)
		}

		status = http.StatusServiceUnavailable
		v.Heading = problemHeading[core.Unavailable]
		v.Message = "Something went wrong on this hub. Try again in a minute."
	}

	if errors.Is(err, errPanic) {
		status = http.StatusInternalServerError
		v.Heading = "Internal error"
	}

	if kind == core.RateLimited {
		w.Header().Set("Retry-After", "60")
	}

	if kind == core.NotFound || kind == core.Gone {
		s.suggestInstead(r, v, kind)
	}

	v.Frame = s.Frame(r, v.Heading, "", "")
	w.problem = strings.TrimSpace(describe.Sentence(v.Message) + " " + describe.Sentence(v.Hint))

	return s.Show(w, r, status, ProblemPage(v))
}

// suggestInstead fills in where to go from the address of a server or version that does not exist.
func (s *Site) suggestInstead(r *http.Request, v *ProblemView, kind core.Kind) {
	scope := r.PathValue("scope")
	name := r.PathValue("name")
	if scope == "" {
		return
	}

	if name != "" {
		if srv, err := s.Registry.Server(r.Context(), ServerName(r)); err == nil {
			if kind == core.Gone {
				v.Hint = ""
			}

			if srv.Latest.State != core.Unpublished {
				v.Versions = ui.ServerPath(srv.Name) + "/versions"
			}

			return
		}
	}

	v.Hint = ""
	v.Searched = cmp.Or(name, scope)
	if Visitor(r).Anonymous() { // Every missing name gets this link, so it reveals nothing.
		v.SignIn = "/login?next=" + url.QueryEscape(r.URL.EscapedPath())
	}

	near, err := s.Search.Similar(r.Context(), strings.TrimSuffix(scope+"/"+name, "/"), 20)
	if err != nil {
		return
	}

	near = slices.DeleteFunc(near, func(srv *core.Server) bool { return !similarName(v.Searched, srv.Name) })
	v.Near = near[:min(len(near), 6)] //nolint:gocritic // These are only suggestions.
}

// similarName reports whether a word of what was looked for is in a name, perhaps with a typo.
func similarName(wanted string, name core.Name) bool {
	words := func(s string) []string {
		list := strings.FieldsFunc(strings.ToLower(s), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
		return slices.DeleteFunc(list, func(w string) bool { return slices.Contains([]string{"mcp", "server", "com", "io", "org"}, w) })
	}

	for _, a := range words(wanted) {
		for _, b := range words(strings.TrimPrefix(string(name), "io.github.")) {
			if len(a) <= 4*len(b) && len(b) <= 4*len(a) && core.EditDistance(a, b) <= (max(len(a), len(b))+1)/4 {
				return true
			}
		}
	}

	return false
}

func (s *Site) NotFound(_ http.ResponseWriter, r *http.Request) error {
	return core.Errorf(core.NotFound, "The page %s does not exist.", OneLine(r.URL.Path, 100))
}

// Foreign rejects a form that was submitted from another site.
func (s *Site) Foreign(http.ResponseWriter, *http.Request) error {
	return core.Errorf(core.Forbidden, "This form was submitted from another site.").WithHint("open the page on this hub and submit it again")
}
