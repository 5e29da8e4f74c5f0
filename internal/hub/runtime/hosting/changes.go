package hosting

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/format/wire"
)

const (
	// maxChanges limits the stored changes of an endpoint. Further ones stay held back, and are reported again later.
	maxChanges = 1000
	// changeTime is how long a decision reaches members who have not seen the definition yet.
	changeTime = 180 * 24 * time.Hour
)

// Change is a definition that a guard has held back.
type Change struct {
	hosted.Held
	Accepted bool `json:"accepted"`
}

func changeTable(s *Service) core.Table[Change] {
	return core.Table[Change]{Store: s.Store, Kind: "change", Name: "endpoint_changes"}
}

// hold stores what a guard reports, and notifies the owners.
func (s *Service) hold(ctx context.Context, key string, held hosted.Held) error {
	name, err := s.nameOf(ctx, key)
	if err != nil {
		return err
	}

	e, err := s.find(ctx, name)
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	if err != nil {
		return err
	}

	count, err := changeTable(s).Count(ctx, core.Query{Owner: key})
	if err != nil {
		return err
	}

	if count >= maxChanges {
		s.Log.WarnContext(ctx, "an endpoint has too many changed definitions to store another", "endpoint", name, "server", held.Server)
		return nil
	}

	row := &core.Row[Change]{
		Key:       digest.SHA256(core.JSON([]any{key, held.Server, held.Digest})),
		Owner:     key,
		Value:     Change{Held: held},
		ExpiresAt: s.Now().Add(changeTime),
	}

	err = changeTable(s).Save(ctx, row, e.event(core.System(""), ActionHeld, map[string]string{"server": held.Server.String(), "definition": held.Label}))
	if core.LostRace(err) {
		return nil
	}

	if err != nil {
		return err
	}

	return s.Remind(ctx, core.Reminder{
		ID:    digest.SHA256(core.JSON([]any{key, held.Server, s.Now().Truncate(time.Hour)})),
		To:    core.Audience{Target: name.Scope(), Permission: core.MayManage},
		Title: fmt.Sprintf("%s has changed in %s", held.Server, name),
		Text:  "Members cannot use what has changed until an owner accepts it.",
		Path:  PathOf(name) + "/settings",
	})
}

// decided returns hosted.Setup.Decided for each server.
func (s *Service) decided(ctx context.Context, e endpoint) (map[core.Name]map[string]bool, error) {
	rows, err := changeTable(s).List(ctx, e.Key)
	if err != nil {
		return nil, err
	}

	all := map[core.Name]map[string]bool{}

	for _, row := range rows {
		change := row.Value
		if all[change.Server] == nil {
			all[change.Server] = map[string]bool{}
		}

		all[change.Server][change.Digest] = change.Accepted
	}

	return all, nil
}

// Accept lets all members use the definitions with these digests.
func (s *Service) Accept(ctx context.Context, actor core.Actor, name core.Name, digests []string) error {
	e, err := s.authorized(ctx, actor, core.MayManage, name)
	if err != nil {
		return err
	}

	rows, err := changeTable(s).List(ctx, e.Key)
	if err != nil {
		return err
	}

	var (
		changes []core.RecordChange
		labels  []string
	)

	for _, row := range rows {
		if !row.Value.Accepted && slices.Contains(digests, row.Value.Digest) {
			row.Value.Accepted = true
			row.Value.Differences = nil
			changes = append(changes, changeTable(s).Saving(row))
			labels = append(labels, row.Value.Server.String()+": "+row.Value.Label)
		}
	}

	if len(changes) == 0 {
		return core.Errorf(core.Invalid, "no change was selected")
	}

	return s.Store.WriteRecords(ctx, e.event(actor, ActionAccepted, map[string][]string{"definitions": labels}), changes...)
}

// Management is an endpoint as its owners see it.
type Management struct {
	*wire.Endpoint

	Served       *hosted.Revision
	History      []Summary
	Waiting      []Change
	Applications map[core.Name]remoteauth.Application // Applications has no secrets.
}

// Management returns what the owners of an endpoint decide about.
func (s *Service) Management(ctx context.Context, actor core.Actor, name core.Name) (*Management, error) {
	e, err := s.authorized(ctx, actor, core.MayManage, name)
	if err != nil {
		return nil, err
	}

	revision, err := s.revisionOf(ctx, e)
	if err != nil {
		return nil, err
	}

	rows, err := changeTable(s).List(ctx, e.Key)
	if err != nil {
		return nil, err
	}

	m := &Management{Endpoint: s.shown(e), Served: revision, History: e.Value.History, Applications: map[core.Name]remoteauth.Application{}}

	for _, server := range revision.Servers {
		application := s.applicationFor(e, server)
		application.Secret = ""
		m.Applications[server.Name] = application

		for _, row := range rows {
			if row.Value.Server == server.Name && !row.Value.Accepted {
				m.Waiting = append(m.Waiting, row.Value)
			}
		}
	}

	return m, nil
}
