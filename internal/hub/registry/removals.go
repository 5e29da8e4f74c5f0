package registry

import (
	"cmp"
	"context"

	"github.com/mcphub/mcphub/internal/core"
)

// removedHere is the default reason for a removal.
const removedHere = "removed by an administrator"

// Removals returns the imported servers and versions that were removed on this hub.
func (s *Service) Removals(ctx context.Context, actor core.Actor) ([]core.Removal, error) {
	if !actor.Admin() {
		return nil, core.Errorf(core.Forbidden, "only administrators can list removed servers")
	}

	return s.store.Removals(ctx)
}

// Remove yanks a server, or one version of it if version is not empty, and returns the numbers of the removed versions.
// Imports and mirrors do not restore a removed server, and do not add later versions of it, until Allow is called.
func (s *Service) Remove(ctx context.Context, actor core.Actor, ref, version, reason string) ([]string, error) {
	if !actor.Admin() {
		return nil, core.Errorf(core.Forbidden, "only administrators can remove other people's servers")
	}

	if reason == "" {
		before, err := s.reasonBefore(ctx, ref)
		if err != nil {
			return nil, err
		}

		reason = cmp.Or(before, removedHere)
	}

	change := Change{To: core.Yanked, Message: reason}
	if version != "" {
		v, err := s.ChangeState(ctx, actor, ref, version, change)
		if err != nil {
			return nil, err
		}

		return []string{v.Version}, nil
	}

	done, err := s.ChangeAll(ctx, actor, ref, change)

	return numbers(done), err
}

// reasonBefore returns the reason of an earlier removal, or "". An import may have restored the server since.
func (s *Service) reasonBefore(ctx context.Context, ref string) (string, error) {
	srv, err := s.Server(ctx, ref)
	if err != nil {
		return "", err
	}

	list, err := s.store.Removals(ctx)
	if err != nil {
		return "", err
	}

	for _, r := range list {
		if r.ServerID == srv.ID {
			return r.Message, nil
		}
	}

	return "", nil
}

// Allow reverses the removal of a server and returns the numbers of the restored versions. Versions withdrawn by their
// source stay withdrawn.
func (s *Service) Allow(ctx context.Context, actor core.Actor, ref string) ([]string, error) {
	if !actor.Admin() {
		return nil, core.Errorf(core.Forbidden, "only administrators can allow removed servers again")
	}

	srv, err := s.Server(ctx, ref)
	if err != nil {
		return nil, err
	}

	lists, err := s.Lists(ctx, actor)
	if err != nil {
		return nil, err
	}

	if why := lists.Excludes(srv.Name); why != "" && srv.Mirrored() {
		return nil, core.Errorf(core.Conflict, "%s is %s", srv.Name, why).WithHint("see mcphub admin blocklist list and mcphub admin allowlist list")
	}

	var allowed []string
	if srv.Mirrored() {
		allowed, err = s.store.Allow(ctx, srv.ID, s.event(actor, "", "", ""))
	} else {
		allowed, err = s.allowOwn(ctx, actor, ref)
	}

	if err != nil {
		return nil, err
	}

	if len(allowed) == 0 {
		return nil, core.Errorf(core.Conflict, "%s was not removed from this hub", srv.Name).WithHint("list removed servers: mcphub admin server list")
	}

	s.Changed()

	return allowed, nil
}

// allowOwn restores the previous state of the versions of a server that was published on this hub and removed by an
// administrator.
func (s *Service) allowOwn(ctx context.Context, actor core.Actor, ref string) ([]string, error) {
	_, versions, err := s.Versions(ctx, ref)
	if err != nil {
		return nil, err
	}

	var back []core.Transition

	for _, v := range versions {
		if v.State != core.Yanked {
			continue
		}

		events, err := s.store.EventsOf(ctx, v.ID, core.NoLimit)
		if err != nil {
			return nil, err
		}

		if before, removed := beforeRemoval(events); removed {
			back = append(back, core.Transition{
				VersionID: v.ID, From: v.State, Steps: []core.Step{before}, Message: before.Reason, Event: s.event(actor, "", v.ID, label(v.Name, v.Version)),
			})
		}
	}

	if len(back) == 0 {
		return nil, nil
	}

	done, err := s.store.TransitionAll(ctx, back)

	return numbers(done), err
}

// notRemoved fails with Forbidden if a publisher would change a version that an administrator removed.
func (s *Service) notRemoved(ctx context.Context, actor core.Actor, v *core.Version, to core.State) error {
	if actor.Admin() || v.State != core.Yanked || to == core.Unpublished {
		return nil
	}

	events, err := s.store.EventsOf(ctx, v.ID, core.NoLimit)
	if err != nil {
		return err
	}

	if _, removed := beforeRemoval(events); removed && events[len(events)-1].Actor != actor.AccountID {
		return core.Errorf(core.Forbidden, "an administrator removed %s", label(v.Name, v.Version)).WithHint("ask them to run: mcphub admin server allow %s", v.Name)
	}

	return nil
}

// beforeRemoval returns the state of a yanked version before its removal. It returns false if the publisher yanked it.
func beforeRemoval(events []core.Event) (core.Step, bool) {
	yanked := core.ActionOf(core.Yanked)

	i := len(events) - 1
	for i > 0 && events[i].Action == yanked && events[i].Actor != events[0].Actor {
		i--
	}

	if i < 0 || i == len(events)-1 || events[i].Action == yanked {
		return core.Step{}, false
	}

	if events[i].Action == core.ActionOf(core.Deprecated) {
		return core.Step{To: core.Deprecated, Reason: events[i].Reason}, true
	}

	return core.Step{To: core.Published}, true
}

func numbers(versions []*core.Version) []string {
	var out []string
	for _, v := range versions {
		out = append(out, v.Version)
	}

	return out
}
