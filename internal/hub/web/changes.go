package web

import (
	"context"
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// historyView is a page of the changes of a server.
type historyView struct {
	Records []wire.ChangeRecord
	Paging  view.Paging
}

func (s *Feeds) serverHistoryFeed(w http.ResponseWriter, r *http.Request) error {
	srv, err := s.Registry.Server(r.Context(), view.ServerName(r))
	if err != nil {
		return err
	}

	path := ui.ServerPath(srv.Name)

	return s.historyFeed(w, r, srv, "Changes of "+srv.Name.String(), path+"/changes.atom", path+"/versions")
}

func (s *Feeds) historyFeed(w http.ResponseWriter, r *http.Request, srv *core.Server, title, self, page string) error {
	h, err := history(r, s.Changes, srv)
	if err != nil {
		return err
	}

	var entries []atomEntry

	for _, record := range h.Records {
		list := changes.List(record.Changes)

		entries = append(entries, atomEntry{
			Title:   record.Server + ": " + recordTitle(record) + " (" + list.Counts() + ")",
			ID:      "urn:uuid:" + record.ID,
			Updated: record.At.Format(time.RFC3339),
			Summary: describe.Sentence(core.Plain(list.Summary(10))),
			Link: atomLink{
				Rel:  "alternate",
				Type: "text/html",
				Href: s.BaseURL + namePath(record.Server) + "/versions#change-" + record.ID,
			},
		})
	}

	return sendFeedPage(s.Site, w, title, self, page, entries, h.Paging)
}

func recordTitle(r wire.ChangeRecord) string {
	if r.From == "" {
		return "Changed without a new version"
	}

	return ui.VersionLabel(r.From) + " to " + ui.VersionLabel(r.Version)
}

// shownChanges is how many changes of a record are shown before the others are folded away.
const shownChanges = 8

// history reads the requested page. With a nil server, it has the changes of all.
func history(r *http.Request, changes *changelog.Service, srv *core.Server) (h historyView, err error) {
	if changes == nil {
		return h, nil
	}

	h.Records, h.Paging, err = view.ReadPage(r, func(ctx context.Context, offset, limit int) ([]wire.ChangeRecord, error) {
		records, _, err := changes.History(ctx, srv, core.Query{Offset: offset, Limit: limit})
		return records, err
	})

	return h, err
}
