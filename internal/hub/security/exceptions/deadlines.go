package exceptions

import (
	"context"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// Deadlines implements core.Deadlines for accepted findings and advisories.
func (s *Service) Deadlines(ctx context.Context, until time.Time) (all []core.Deadline, _ error) {
	keys, err := s.Notary.Store.KeysOfKind(ctx, listTable(s).Kind)
	if err != nil {
		return nil, err
	}

	for _, key := range keys {
		row, err := listTable(s).GetOrNew(ctx, key)
		if err != nil {
			return all, err
		}

		for _, e := range row.Value {
			d := core.Deadline{At: core.EndOfDay(e.Until)}
			if d.At.After(until) {
				continue
			}

			d.To, d.Path, err = s.responsibleFor(ctx, key, e.Source)
			if core.KindOf(err) == core.NotFound {
				continue
			}

			if err != nil {
				return all, err
			}

			d.ID = "exception-" + strings.TrimPrefix(digest.SHA256(core.JSON([]any{key, e})), "sha256:")
			d.Title = "The exception for " + e.ID
			d.Text = "The finding counts again after that. If you still accept it, add the exception again with a later day."
			all = append(all, d)
		}
	}

	return all, nil
}

// responsibleFor returns who can change the list with a key, and its page.
func (s *Service) responsibleFor(ctx context.Context, key string, source findings.Source) (to core.Audience, path string, _ error) {
	if source == findings.ByPublisher {
		srv, err := s.Store.Server(ctx, key)
		if err != nil {
			return to, "", err
		}

		return core.Responsible(core.MayMaintain, string(srv.Name)), "/manage/" + srv.Name.String() + "/exceptions", nil
	}

	a, err := s.Notary.AuthorityWith(ctx, key)

	return core.Responsible(core.MayManage, a.Namespace), a.RulesPath(), err
}
