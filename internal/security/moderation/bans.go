package moderation

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/hub"
)

type ban struct {
	Case   string `json:"case"`
	Reason string `json:"reason"`
}

// bans has a row for each case and each server or account that it bans.
func (s *Service) bans() hub.Table[ban] { return hub.Table[ban]{Store: s.Store, Kind: "ban"} }

func bansOf(id string) string { return "bans of " + id }

// setBans makes the bans of a case agree with a decision: every other action lifts them.
func (s *Service) setBans(ctx context.Context, c *Case, step Step) error {
	for _, id := range c.Bans {
		row, err := s.bans().Get(ctx, c.ID+" "+id)

		switch {
		case hub.KindOf(err) == hub.NotFound && step.Action == Ban:
			err = s.bans().Save(ctx, &hub.Row[ban]{Key: c.ID + " " + id, Owner: bansOf(id), Value: ban{c.ID, step.Reason}}, hub.Event{})
		case hub.KindOf(err) == hub.NotFound:
			err = nil
		case err == nil && step.Action != Ban:
			err = s.bans().Delete(ctx, row, hub.Event{})
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// NotBanned is a registry.Condition: a banned account publishes nothing, and nobody publishes a banned server. Both can still
// read and appeal.
func (s *Service) NotBanned(ctx context.Context, actor hub.Actor, p hub.Permission, target string) error {
	if actor.Admin() || !slices.Contains([]hub.Permission{hub.MayStage, hub.MayPublish, hub.MayManage}, p) {
		return nil
	}

	ids := map[string]string{actor.AccountID: "your account"}

	if strings.Contains(target, "/") {
		srv, err := s.Store.Server(hub.SeeingAll(ctx), target)
		if err != nil && hub.KindOf(err) != hub.NotFound {
			return err
		}

		if err == nil {
			ids[srv.ID] = srv.Name.String()
		}
	}

	for id, what := range ids {
		rows, err := s.bans().List(ctx, bansOf(id))
		if err != nil {
			return err
		}

		if len(rows) > 0 {
			return hub.Errorf(hub.Forbidden, "a moderator banned %s: %s", what, rows[0].Value.Reason).WithHint("to appeal, open %s%s", s.BaseURL, Path(rows[0].Value.Case))
		}
	}

	return nil
}
