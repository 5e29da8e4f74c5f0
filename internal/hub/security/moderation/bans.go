package moderation

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// BanEffect tells moderators and publishers what a ban does.
const BanEffect = "All versions of this server are quarantined, and its publisher can no longer publish any server."

type ban struct {
	Case   string `json:"case"`
	Reason string `json:"reason"`
}

// banTable has a row for each case and each server or account that it bans. That server or account is the owner.
func banTable(s *Service) core.Table[ban] {
	return core.Table[ban]{Store: s.Store, Kind: "ban", Name: "bans"}
}

// setBans stores the bans of a case if the decision is Ban, and lifts them for any other decision.
func (s *Service) setBans(ctx context.Context, c *Case, step Step) error {
	for _, id := range c.Bans {
		row, err := banTable(s).Get(ctx, c.ID+" "+id)

		switch {
		case core.KindOf(err) == core.NotFound && step.Action == Ban:
			err = banTable(s).Save(ctx, &core.Row[ban]{
				Key:   c.ID + " " + id,
				Owner: id,
				Value: ban{c.ID, step.Reason},
			}, core.Event{})
		case core.KindOf(err) == core.NotFound:
			err = nil
		case err == nil && step.Action != Ban:
			err = banTable(s).Delete(ctx, row, core.Event{})
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// NotBanned is a registry.Condition: a banned account publishes nothing, and a banned server cannot be published. Both can still
// read and appeal.
func (s *Service) NotBanned(ctx context.Context, actor core.Actor, p core.Permission, target string) error {
	if actor.Admin() || !slices.Contains([]core.Permission{core.MayStage, core.MayPublish, core.MayManage}, p) {
		return nil
	}

	ids := map[string]string{actor.AccountID: "your account"}

	if strings.Contains(target, "/") {
		srv, err := s.Store.Server(core.SeeingAll(ctx), target)
		if err != nil && core.KindOf(err) != core.NotFound {
			return err
		}

		if err == nil {
			ids[srv.ID] = srv.Name.String()
		}
	}

	for id, what := range ids {
		rows, err := banTable(s).List(ctx, id)
		if err != nil {
			return err
		}

		if len(rows) > 0 {
			return core.Errorf(core.Forbidden, "a moderator banned %s: %s", what, rows[0].Value.Reason).
				WithHint("to appeal, open %s%s", s.BaseURL, Path(rows[0].Value.Case))
		}
	}

	return nil
}
