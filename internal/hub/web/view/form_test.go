package view_test

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/hubtest/company"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/memcache"
	"github.com/mcphub/mcphub/internal/hub/web"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// notesPage has two rows with the same form, and knows nothing of what was sent.
var notesPage = "<main>" + noteForm("1") + "<details><summary>More</summary>" + noteForm("2") + "</details></main>"

func noteForm(row string) string {
	return `<form method="post" action="/notes/add"><input type="hidden" name="row" value="` + row + `">
<input type="text" name="title" value="Old"><textarea name="text">Old</textarea><input type="password" name="pin">
<input type="checkbox" name="loud" checked><input type="radio" name="size" value="s" checked><input type="radio" name="size" value="l">
<select name="color"><option selected>red</option><option>blue</option></select><button>Add</button></form>`
}

// notes is a feature whose form does what the test says.
type notes struct {
	*company.Company
	t       *testing.T
	site    *view.Site
	handler http.Handler
	page    string
	act     view.PageFunc
	runs    atomic.Int64
}

func newNotes(t *testing.T) *notes {
	t.Helper()

	c := company.New(t)
	n := &notes{Company: c, t: t, page: notesPage}
	n.site = view.NewSite(view.Config{
		Registry: c.Registry, Auth: c.Auth, Records: c.Store, Limiter: memcache.NewLimiter(1000, c.Now), Now: c.Now, BaseURL: company.BaseURL, Log: c.Log,
	}, "test")
	n.handler = web.New(n.site, n)
	n.act = func(w http.ResponseWriter, _ *http.Request) error {
		return n.site.Redirect(w, http.StatusSeeOther, "/notes?saved")
	}

	return n
}

func (n *notes) Routes(mux view.Router) {
	mux.HandleFunc("GET /notes", n.site.Page(func(w http.ResponseWriter, r *http.Request) error {
		return n.site.Show(w, r, http.StatusOK, templ.Raw(n.page))
	}))

	mux.HandleFunc("POST /notes/add", n.site.Page(func(w http.ResponseWriter, r *http.Request) error {
		if _, err := view.SignedIn(r); err != nil {
			return err
		}

		n.runs.Add(1)

		return n.act(w, r)
	}))
}

func (n *notes) request(ctx context.Context, name, method, target string, form url.Values) *http.Request {
	r := httptest.NewRequestWithContext(ctx, method, target, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")

	if name != "anonymous" {
		r.AddCookie(&http.Cookie{Name: view.AccessCookie, Value: n.SignIn(name)})
	}

	return r
}

func (n *notes) serve(r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	n.handler.ServeHTTP(w, r)

	return w
}

func (n *notes) get(name, target string) string {
	return n.serve(n.request(n.t.Context(), name, http.MethodGet, target, nil)).Body.String()
}

func (n *notes) post(name string, form url.Values) *httptest.ResponseRecorder {
	return n.serve(n.request(n.t.Context(), name, http.MethodPost, "/notes/add", form))
}

var stampValue = regexp.MustCompile(`name="_stamp" value="([^"]*)"`)

const typedText = "Two\n</textarea><script>lines"

// typedInto returns what a person sends from the second row of a page.
func typedInto(page string) url.Values {
	return url.Values{
		"_stamp": {stampValue.FindStringSubmatch(page)[1]},
		"row":    {"2"}, "title": {`A "title"`}, "text": {typedText}, "pin": {"sesame"}, "size": {"l"}, "color": {"blue"},
	}
}

func (n *notes) want(page string, texts ...string) {
	n.t.Helper()

	for _, text := range texts {
		text, unwanted := strings.CutPrefix(text, "!")
		if strings.Contains(page, text) == unwanted {
			n.t.Errorf("%q is wanted: %t, in %s", text, !unwanted, page)
		}
	}
}

func (n *notes) wantKept(page string) {
	n.t.Helper()

	first, second, _ := strings.Cut(page, "<details open>")
	n.want(first, `value="Old"`, "!lines")
	n.want(second, `value="A &#34;title&#34;"`, ">"+html.EscapeString(typedText)+"</textarea>", `name="loud">`, `value="s">`, `value="l" checked`,
		"<option>red", `<option selected="">blue`, "!sesame", "!Old")
}

func TestDoubleClickActsOnce(t *testing.T) {
	t.Parallel()

	n := newNotes(t)
	form := typedInto(n.get("reader", "/notes"))

	var (
		requests []*http.Request
		wg       sync.WaitGroup
	)

	for range 5 {
		requests = append(requests, n.request(t.Context(), "reader", http.MethodPost, "/notes/add", form))
	}

	for _, r := range requests {
		wg.Go(func() { n.WantEqual("where the form leads", n.serve(r).Header().Get("Location"), "/notes?saved") })
	}

	wg.Wait()
	n.Pass(time.Hour)
	n.WantEqual("where it leads an hour later", n.post("reader", form).Header().Get("Location"), "/notes?saved")
	n.WantEqual("the runs", n.runs.Load(), int64(1))

	form.Set("title", "Another")
	n.post("reader", form)
	n.post("reader", typedInto(n.get("reader", "/notes")))
	n.WantEqual("the runs after another text, and the same text from a new page", n.runs.Load(), int64(3))
}

func TestSecondClickGetsTheSecretOfTheFirst(t *testing.T) {
	t.Parallel()

	n := newNotes(t)
	form := typedInto(n.get("reader", "/notes"))
	ctx, abort := context.WithCancel(t.Context())

	defer abort()

	n.act = func(w http.ResponseWriter, r *http.Request) error {
		abort()
		n.Must(r.Context().Err())
		n.site.SetCookie(w, "new", "cookie", time.Hour)

		return n.site.Show(w, r, http.StatusCreated, templ.Raw(fmt.Sprint("secret ", n.runs.Load())))
	}
	n.serve(n.request(ctx, "reader", http.MethodPost, "/notes/add", form))

	second := n.post("reader", form)
	n.want(second.Body.String()+second.Header().Get("Set-Cookie"), "secret 1", "new=cookie")
	n.want(n.post("outsider", form).Body.String(), "Already sent", "!secret")

	n.Pass(2 * time.Minute)
	n.want(n.post("reader", form).Body.String(), "Already sent", "!secret")
	n.WantEqual("the runs", n.runs.Load(), int64(1))
}

func TestRefusedFormKeepsAllButPasswords(t *testing.T) {
	t.Parallel()

	n := newNotes(t)
	form := typedInto(n.get("reader", "/notes"))

	n.act = func(w http.ResponseWriter, r *http.Request) error {
		return n.site.Show(w, r, http.StatusUnprocessableEntity, templ.Raw(notesPage))
	}
	n.wantKept(n.post("reader", form).Body.String())

	n.act = func(http.ResponseWriter, *http.Request) error { return core.Errorf(core.RateLimited, "too many notes") }
	limited := n.post("reader", form)
	n.WantEqual("the status", limited.Code, http.StatusTooManyRequests)
	n.wantKept(limited.Body.String())
	n.want(limited.Body.String(), "Too many notes.")

	n.page = "<main>" + noteForm("1") + "</main>"
	n.want(n.post("reader", form).Body.String(), "Too many notes.", "Your unsent form", html.EscapeString(typedText), "!sesame")
	n.WantEqual("the runs, since a refused form can be sent again", n.runs.Load(), int64(3))
}

func TestInterruptedFormComesBack(t *testing.T) {
	t.Parallel()

	for sender, detour := range map[string]string{"anonymous": "/login", "reader": "/login/confirm"} {
		n := newNotes(t)
		succeed := n.act
		n.act = func(w http.ResponseWriter, r *http.Request) error {
			return n.site.ConfirmOr(w, r, auth.ErrConfirm, "/notes")
		}

		const next = "/notes?retry&page=2"

		w := n.post(sender, typedInto(n.get("reader", "/notes?page=2")))
		n.WantEqual("where the form leads", w.Header().Get("Location"), detour+"?next="+url.QueryEscape(next))

		n.want(n.get("outsider", next), "Old", "!lines")
		n.want(n.get("anonymous", next), "Old", "!lines")

		page := n.get("reader", next)
		n.wantKept(page)
		n.want(page, "Nothing has changed yet")

		n.act = succeed
		n.WantEqual("where it leads then", n.post("reader", typedInto(page)).Header().Get("Location"), "/notes?saved")
		n.want(n.get("reader", next), "Old", "!lines")
	}
}

func TestDraftNeedsAStampOfThisHub(t *testing.T) {
	t.Parallel()

	n := newNotes(t)
	form := typedInto(n.get("reader", "/notes"))
	form.Set("_stamp", form.Get("_stamp")[1:])

	n.WantEqual("the status", n.post("anonymous", form).Code, http.StatusUnauthorized)
	n.want(n.get("reader", "/notes?retry"), "Old", "!lines")
}
