package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/web/ui"
)

// problemView is an error as people see it.
type problemView struct {
	*ui.Frame
	Heading   string
	Message   string
	Hint      string
	RequestID string
	Near      []*hub.Server
	Searched  string // what to search for instead
	Versions  string // path of the versions to choose from
}

var problemStatus = map[hub.Kind]int{
	hub.Invalid: http.StatusUnprocessableEntity, hub.Malformed: http.StatusBadRequest, hub.NotFound: http.StatusNotFound, hub.Exists: http.StatusConflict,
	hub.Conflict: http.StatusConflict, hub.Unauthenticated: http.StatusUnauthorized, hub.Forbidden: http.StatusForbidden, hub.Gone: http.StatusGone,
	hub.TooLarge: http.StatusRequestEntityTooLarge, hub.RateLimited: http.StatusTooManyRequests, hub.Unavailable: http.StatusServiceUnavailable,
}

var problemHeading = map[hub.Kind]string{
	hub.Invalid: "Invalid request", hub.Malformed: "Bad request", hub.NotFound: "Not found", hub.Exists: "Already exists",
	hub.Conflict: "Conflict", hub.Unauthenticated: "Sign in required", hub.Forbidden: "Access denied", hub.Gone: "No longer available",
	hub.TooLarge: "Request too large", hub.RateLimited: "Too many requests", hub.Unavailable: "Service unavailable",
}

// problem shows an error as a page. What has no kind is logged and not shown.
func (s *site) problem(w http.ResponseWriter, r *http.Request, err error) error {
	v := &problemView{RequestID: w.Header().Get("X-Request-Id")}
	kind := hub.KindOf(err)
	status := problemStatus[kind]

	var e *hub.Error
	if errors.As(err, &e) && status != 0 {
		v.Heading, v.Message, v.Hint = problemHeading[kind], e.Message, e.Hint
	} else {
		if !errors.Is(err, context.Canceled) {
			s.Log.Error("page failed", "request_id", v.RequestID, "path", r.URL.Path, "error", err)
		}

		status = http.StatusServiceUnavailable
		v.Heading, v.Message = problemHeading[hub.Unavailable], "Something went wrong on this hub. Try again in a minute."
	}

	if kind == hub.RateLimited {
		w.Header().Set("Retry-After", "60")
	}

	if kind == hub.NotFound || kind == hub.Gone {
		s.suggestInstead(r, v, kind)
	}

	v.Frame = s.frame(r, v.Heading, "", "")

	return s.show(w, r, status, problemPage(v))
}

// suggestInstead fills in where to go from the address of a server or version that does not exist.
func (s *site) suggestInstead(r *http.Request, v *problemView, kind hub.Kind) {
	scope, name := r.PathValue("scope"), r.PathValue("name")
	if scope == "" {
		return
	}

	if name != "" {
		if srv, err := s.Registry.Server(r.Context(), nameOf(r)); err == nil {
			if kind == hub.Gone {
				v.Hint = "" // the link says it
			}

			if srv.Latest.State != hub.Unpublished {
				v.Versions = ui.ServerPath(srv.Name) + "/versions"
			}

			return
		}
	}

	v.Hint, v.Searched = "", cmp.Or(name, scope)

	near, err := s.Search.Similar(r.Context(), strings.TrimSuffix(scope+"/"+name, "/"), 20)
	if err != nil {
		return // the page is of use without them
	}

	near = slices.DeleteFunc(near, func(srv *hub.Server) bool { return !similarName(v.Searched, srv.Name) })
	v.Near = near[:min(len(near), 6)] // suggestions
}

// similarName reports whether a word of what was looked for is in a name, perhaps with a typo.
func similarName(wanted string, name hub.Name) bool {
	words := func(s string) []string {
		list := strings.FieldsFunc(strings.ToLower(s), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
		return slices.DeleteFunc(list, func(w string) bool { return slices.Contains([]string{"mcp", "server", "com", "io", "org"}, w) })
	}

	for _, a := range words(wanted) {
		for _, b := range words(strings.TrimPrefix(string(name), "io.github.")) {
			if len(a) <= 4*len(b) && len(b) <= 4*len(a) && hub.EditDistance(a, b) <= (max(len(a), len(b))+1)/4 {
				return true
			}
		}
	}

	return false
}

func (s *site) nothing(_ http.ResponseWriter, r *http.Request) error {
	return hub.Errorf(hub.NotFound, "The page %s does not exist.", oneLine(r.URL.Path, 100))
}

// foreign answers a form that another site sent.
func (s *site) foreign(http.ResponseWriter, *http.Request) error {
	return hub.Errorf(hub.Forbidden, "This form was submitted from another site.").WithHint("open the page on this hub and submit it again")
}
