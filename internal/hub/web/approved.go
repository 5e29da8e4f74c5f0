package web

import (
	"cmp"
	"context"
	"net/url"
	"strings"
	"time"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/web/account"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// ApprovedPages request, review, and export approved servers. RulesPages list them.
type ApprovedPages struct {
	*view.Site

	Approved   *approved.Service
	Notary     *notary.Service
	Comparison *ComparisonPages
}

// Routes implements view.Feature.
func (s *ApprovedPages) Routes(mux view.Router) {
	for _, path := range []string{approved.Path(""), approved.Path("{org}")} {
		s.Console(mux, view.Console{Path: path + "/review", Show: s.serverReview, Actions: map[string]view.ConsoleAction{
			"approve": {Run: s.approveServer}, "decline": {Run: s.declineServer},
		}})
		s.Console(mux, view.Console{Path: path + "/settings", Show: s.applicationSettings})
	}

	s.Console(mux, view.Console{
		Path:    approved.RequestsPath,
		Show:    s.ownRequests,
		Actions: map[string]view.ConsoleAction{"add": {Run: s.requestServer}},
	})
}

// words splits a field with a list.
func words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
}

func hasExpired(a wire.ApprovedServer, now time.Time) bool {
	return proof.Approval{Until: a.Until}.Expired(now)
}

func requestText(r wire.ServerRequest) string {
	return strings.Join([]string{r.Server, r.Requester, r.List, r.Reason, r.Answer}, " ")
}

type serverReviewView struct {
	*approved.Review
	Facts column
	Form  url.Values
}

func (s *ApprovedPages) serverReview(c *view.ConsoleRequest) (templ.Component, error) {
	q := c.URL.Query()

	r, err := s.Approved.Review(c.Ctx, c.Actor, c.PathValue("org"), q.Get("request"), strings.TrimSpace(q.Get("server")), strings.TrimSpace(q.Get("version")))
	if err != nil {
		return nil, err
	}

	v := &serverReviewView{Review: r, Form: c.PostForm}
	if !v.Form.Has("until") {
		v.Form = url.Values{"until": {c.Now().UTC().AddDate(1, 0, 0).Format(time.DateOnly)}, "teams": {strings.Join(r.Suggested(), ", ")}}
	}

	if r.Target != nil && r.Server != nil {
		v.Facts, err = s.Comparison.columnOf(c.Ctx, r.Server, r.Version)
	}

	c.Titled("Review a server", "")

	return serverReviewPage(c, v), err
}

func (s *ApprovedPages) approveServer(c *view.ConsoleRequest) error {
	c.Next = rulesPath(c) + "?saved"
	_, err := s.Approved.Grant(c.Ctx, c.Actor, c.PathValue("org"), wire.ServerGrant{
		Server:  c.Field("server"),
		Version: c.Field("version"),
		Range:   c.Field("range"),
		Teams:   words(c.Field("teams")),
		Until:   c.Field("until"),
		Reason:  c.Field("reason"),
		Request: c.Field("request"),
	})

	return err
}

func (s *ApprovedPages) declineServer(c *view.ConsoleRequest) error {
	c.Next = rulesPath(c) + "?saved"
	_, err := s.Approved.Decline(c.Ctx, c.Actor, c.PathValue("org"), c.Field("request"), c.Field("answer"))

	return err
}

func (s *ApprovedPages) applicationSettings(c *view.ConsoleRequest) (templ.Component, error) {
	q := c.URL.Query()
	x := approved.Export{Application: cmp.Or(q.Get("application"), "claude-code"), Teams: words(q.Get("teams"))}

	for path := range strings.SplitSeq(q.Get("mcpm"), ",") {
		path = strings.TrimSpace(path)
		if path != "" {
			x.Programs = append(x.Programs, path)
		}
	}

	settings, err := s.Approved.Settings(c.Ctx, c.Actor, c.PathValue("org"), x)
	if kind := core.KindOf(err); kind == core.Invalid || kind == core.NotFound {
		c.Problem = err.Error()
		err = nil
	}

	c.Titled("Settings for AI applications", "")

	return applicationSettingsPage(c, x.Application, settings), err
}

func (s *ApprovedPages) ownRequests(c *view.ConsoleRequest) (templ.Component, error) {
	rows, err := view.Listing[wire.ServerRequest]{
		Noun:   "request",
		First:  "If rules refuse a server for you, its page has Request approval.",
		Order:  "newest first",
		Search: "Server or reason",
		Text:   requestText,
		Filters: []view.Filter[wire.ServerRequest]{view.FilterBy("state", "Status", "Any status", func(r wire.ServerRequest) string { return r.State },
			wire.RequestPending, wire.RequestApproved, wire.RequestDeclined, wire.RequestRevoked)},
	}.Read(c.AccountView, func(offset, limit int) ([]wire.ServerRequest, error) {
		return s.Approved.Mine(c.Ctx, c.Actor, offset, limit)
	})

	form := c.PostForm
	if len(form) == 0 { // A link on the server's page prefills the form through the query.
		form = c.URL.Query()
	}

	c.Titled("Your requests", "requests")

	return ownRequestsPage(c, rows, form), err
}

func (s *ApprovedPages) requestServer(c *view.ConsoleRequest) error {
	_, err := s.Approved.Request(c.Ctx, c.Actor, wire.ServerWish{
		Server:  c.Field("server"),
		Version: c.Field("version"),
		Reason:  c.Field("reason"),
	})
	return err
}

func versionQuery(path, server, version string) string {
	return address(path, url.Values{"server": {server}, "version": {version}})
}

// PendingRequests returns the lists in which requests wait for a person.
func (s *ApprovedPages) PendingRequests(ctx context.Context, who account.Subject) (items []account.Item, _ error) {
	all, err := s.Notary.AuthoritiesOver(ctx, who.Actor)

	for _, a := range all {
		_, err := s.Notary.Authority(ctx, who.Actor, core.MayApprove, a.Namespace)
		if kind := core.KindOf(err); kind == core.Forbidden || kind == core.NotFound {
			continue
		}

		if err != nil {
			return nil, err
		}

		waiting, err := s.Approved.Pending(ctx, who.Actor, a.Namespace, 0, 1)
		if err != nil {
			return nil, err
		}

		if len(waiting) > 0 {
			items = append(items, account.Item{
				Kind:   "requests",
				Text:   "Requests for servers wait for " + a.Source(),
				Detail: waiting[0].Requester + " asks for " + waiting[0].Server,
				Action: "Review",
				Path:   approved.Path(a.Namespace),
			})
		}
	}

	return items, err
}
