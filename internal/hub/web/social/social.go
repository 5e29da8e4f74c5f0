// Package social has the pages of the community: stars, collections, reviews, discussions, and reports about them.
package social

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Pages has the services of these pages.
type Pages struct {
	*view.Site
	Community  *community.Service
	Moderation *moderation.Service

	// OpenTab starts a tab of the server in the path. It returns nil if it has answered the request.
	OpenTab func(w http.ResponseWriter, r *http.Request, tab string) (*Tab, error)
}

// Tab is a tab on the page of a server.
type Tab struct {
	Frame   *ui.Frame
	Around  templ.Component // Around draws the head and the tabs around its children.
	Server  *core.Server
	Version string
}

// Routes registers the pages. The forms of a page are sent to its own path, and their field "do" names the action.
func (p *Pages) Routes(mux view.Router) {
	const server = "/servers/{scope}/{name}"

	reviews := actions{"": p.saveReview, "delete": p.deleteReview, "respond": p.respond, "delete-response": p.deleteResponse}

	p.handle(mux, server+"/reviews", p.reviews, reviews)
	p.handle(mux, server+"/v/{version}/reviews", p.reviews, nil)
	p.handle(mux, server+"/discussions", p.serverDiscussions, nil)
	p.handle(mux, server+"/v/{version}/discussions", p.serverDiscussions, nil)
	p.handle(mux, server+"/save", signedIn(p.chooseCollections), actions{"": p.createWithServer, "add": p.saveTo(true), "remove": p.saveTo(false)})
	mux.HandleFunc("POST "+server+"/star", p.Page(p.pressStar))

	p.handle(mux, "/discussions", p.hubDiscussions, nil)
	p.handle(mux, "/discussions/new", signedIn(p.newDiscussion), actions{"": p.start})
	p.handle(mux, "/discussions/{post}", p.discussion, actions{"": p.reply, "accept": p.accept, "mark": p.mark})
	p.handle(mux, "/discussions/{post}/edit", signedIn(p.editForm), actions{"": p.edit, "delete": p.deletePost})

	p.handle(mux, "/collections", p.publicCollections, nil)
	p.handle(mux, "/collections/new", signedIn(p.newCollection), actions{"": p.createCollection})
	p.handle(mux, "/collections/{owner}/{collection}", p.collection, actions{"": p.editCollection, "remove": p.removeEntry, "delete": p.deleteCollection})
	p.handle(mux, "/report", signedIn(p.reportForm), actions{"": p.report, "hide": p.hide})

	p.Console(mux, view.Console{Path: "/account/stars", Show: p.stars})
	p.Console(mux, view.Console{Path: "/account/collections", Show: p.ownCollections})
}

// request is a request for a page, or a form that was sent to it.
type request struct {
	*ui.Frame
	w       http.ResponseWriter
	r       *http.Request
	actor   core.Actor
	form    url.Values // form is nil unless a form was sent.
	problem string
	errors  view.FieldErrors

	moderates bool
}

// page returns nil if it has answered the request.
type page func(*request) (templ.Component, error)

// actions return the path to which they lead.
type actions map[string]func(*request) (string, error)

// Uncached limits how many pages are rendered at once, and keeps them out of all caches. Posts change without an event.
func Uncached(s *view.Site, fn view.PageFunc) http.HandlerFunc {
	return s.CachedIn(nil, func(w http.ResponseWriter, r *http.Request) error {
		w.Header().Set("Cache-Control", view.NoStore)
		return fn(w, r)
	})
}

func (p *Pages) handle(mux view.Router, path string, show page, do actions) {
	mux.HandleFunc("GET "+path, Uncached(p.Site, func(w http.ResponseWriter, r *http.Request) error {
		return p.show(p.newRequest(w, r), show, http.StatusOK)
	}))

	if do != nil {
		mux.HandleFunc("POST "+path, p.Page(p.post(show, do)))
	}
}

func (p *Pages) newRequest(w http.ResponseWriter, r *http.Request) *request {
	q := &request{Frame: p.Frame(r, "", "", ""), w: w, r: r, actor: view.Visitor(r)}
	if q.actor.HasAccount() {
		q.moderates, _ = p.Community.Moderates(r.Context(), q.actor) // This only chooses the words. The action checks the role again.
	}

	return q
}

func (p *Pages) show(q *request, show page, status int) error {
	content, err := show(q)
	if errors.Is(err, errSignIn) {
		return p.Redirect(q.w, http.StatusSeeOther, loginPath(q.r.URL.RequestURI()))
	}

	if content == nil || err != nil {
		return err
	}

	return p.Show(q.w, q.r, status, content)
}

var errSignIn = errors.New("the page needs an account")

func signedIn(show page) page {
	return func(q *request) (templ.Component, error) {
		if q.actor.Anonymous() {
			return nil, errSignIn
		}

		return show(q)
	}
}

func loginPath(next string) string { return "/login?next=" + url.QueryEscape(next) }

// maxForm leaves room for the longest post, in which a character can take 12 bytes.
const maxForm = 128 << 10

// post runs an action. If that is refused, it shows the page again with what was typed.
func (p *Pages) post(show page, do actions) view.PageFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		q := p.newRequest(w, r)
		if q.actor.Anonymous() {
			return p.Redirect(w, http.StatusSeeOther, loginPath(r.URL.RequestURI()))
		}

		r.Body = http.MaxBytesReader(nil, r.Body, maxForm)
		if err := r.ParseForm(); err != nil || do[r.PostForm.Get("do")] == nil {
			return core.Errorf(core.Malformed, "cannot read the form").WithHint("go back, shorten a very long text, and try again")
		}

		q.form = r.PostForm

		if q.form.Has("preview") && show != nil {
			q.form.Set("do", q.form.Get("preview"))
			view.Unchanged(w)

			return p.show(q, show, http.StatusOK)
		}

		next, err := do[q.form.Get("do")](q)
		if err == nil {
			return p.Redirect(w, http.StatusSeeOther, next)
		}

		e, ok := errors.AsType[*core.Error](err)
		if !ok || show == nil || !slices.Contains([]core.Kind{core.Invalid, core.Exists, core.Conflict, core.RateLimited}, e.Kind) {
			return err
		}

		q.errors = e.Issues
		if len(q.errors) == 0 {
			q.problem = strings.TrimSpace(describe.Sentence(e.Message) + " " + describe.Sentence(e.Hint))
		}

		return p.show(q, show, view.ProblemStatus[e.Kind])
	}
}

// sent reports whether the page is shown again with the form of this action, which was refused or asks for a preview.
func (q *request) sent(action string) bool { return q.form != nil && q.form.Get("do") == action }

// previews reports whether the page is shown again for the preview of the form with this action.
func (q *request) previews(action string) bool { return q.sent(action) && q.form.Has("preview") }

// previewText returns the text of the form as it would be stored.
func (q *request) previewText(most int) string {
	return human.Shorten(core.Plain(strings.ReplaceAll(q.form.Get("text"), "\r\n", "\n")), most*utf8.UTFMax)
}

// typed returns a field of the page's main form as it was sent, or else its stored value.
func (q *request) typed(name, stored string) string {
	if q.sent("") {
		return q.form.Get(name)
	}

	return stored
}

// here returns the address of the page with its query, to which its forms are sent.
func (q *request) here() templ.SafeURL { return q.To(q.r.URL.RequestURI()) }

func (q *request) param(name string) string { return q.r.URL.Query().Get(name) }

func (q *request) isAuthor(name string) bool { return name != "" && name == q.actor.Name }

func (q *request) reportLink(kind moderation.Kind, id string) templ.SafeURL {
	return q.To("/report?" + url.Values{"kind": {string(kind)}, "id": {id}}.Encode())
}

// standingNote says why the stars and ratings of the visitor do not count, or returns "".
func (p *Pages) standingNote(r *http.Request, what string) (string, error) {
	standing, err := p.Community.Standing(r.Context(), view.Visitor(r))
	if err != nil {
		return "", err
	}

	if standing.Established {
		return "", nil
	}

	var missing []string

	if !standing.From.IsZero() {
		missing = append(missing, "your account is established on "+standing.From.UTC().Format("Jan 2, 2006"))
	}

	if standing.Unverified {
		missing = append(missing, "you verify your email address")
	}

	return "Your " + what + " will count once " + core.List(missing) + ".", nil
}
