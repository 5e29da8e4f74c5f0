package web

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/web/account"
	"github.com/mcphub/mcphub/internal/hub/web/social"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// CommunityPages are the feeds of discussions. Package social has the pages.
type CommunityPages struct {
	*view.Site

	Community *community.Service
}

// Routes implements view.Feature.
func (s *CommunityPages) Routes(mux view.Router) {
	feed := social.Uncached(s.Site, s.discussionsFeed)
	mux.HandleFunc("GET /discussions.atom", feed)
	mux.HandleFunc("GET /servers/{scope}/{name}/discussions.atom", feed)
}

// discussionsFeed has the text of each first post as it was typed, because feed readers differ in what they do with HTML.
func (s *CommunityPages) discussionsFeed(w http.ResponseWriter, r *http.Request) error {
	var f community.Filter

	if r.PathValue("name") != "" {
		srv, err := s.Registry.Server(r.Context(), view.ServerName(r))
		if err != nil {
			return err
		}

		f.Server = srv.Name.String()
	}

	list, paging, err := social.ReadDiscussions(s.Community, r, f)
	if err != nil {
		return err
	}

	var entries []atomEntry

	for _, d := range list.Discussions {
		entries = append(entries, atomEntry{
			Title:   d.Title,
			ID:      "urn:uuid:" + d.ID,
			Updated: d.ActiveAt.UTC().Format(time.RFC3339),
			Link:    atomLink{Rel: "alternate", Type: "text/html", Href: s.BaseURL + d.Path},
			Summary: view.OneLine(d.Text, 500),
		})
	}

	path := social.DiscussionsPath(f.Server)

	return sendFeedPage(s.Site, w, "Discussions about "+cmp.Or(f.Server, "this hub and its servers"), path+".atom", path, entries, paging)
}

// Questions returns the unanswered questions about a person's servers, for their overview.
func (s *CommunityPages) Questions(ctx context.Context, who account.Subject) (items []account.Item, _ error) {
	const shown = 25

	list, total, err := s.Community.UnansweredFor(ctx, who.Actor, shown)
	if err != nil {
		return nil, err
	}

	for _, d := range list {
		items = append(items, account.Item{
			Kind:   "questions",
			Text:   "A question about " + d.Server + " has no accepted answer",
			Detail: d.Title,
			Action: "Answer",
			Path:   d.Path,
		})
	}

	if more := total - len(list); more > 0 {
		items = append(items, account.Item{
			Kind:   "questions",
			Text:   core.Count(more, "older question has", "older questions have") + " no accepted answer",
			Detail: "They are in the Community tabs of your servers.",
			Action: "Open",
			Path:   "/account/servers",
		})
	}

	return items, nil
}
