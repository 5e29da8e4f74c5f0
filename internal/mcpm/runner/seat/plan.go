package seat

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
)

const (
	planTime = 30 * time.Second
	// replacedTime is how long a replaced server may work on its calls.
	replacedTime = 10 * time.Minute
)

// follow gets the plan from the hub, unless the seat has the one with this stamp. Servers end with ctx.
func (s *Seat) follow(ctx context.Context, stamp string) error {
	s.planning.Lock()
	defer s.planning.Unlock()

	if current := s.plan.Load(); current != nil && current.Stamp == stamp {
		return nil
	}

	asking, cancel := context.WithTimeout(ctx, planTime)
	defer cancel()

	plan := new(hosted.Plan)
	if err := s.hub.Ask(asking, hosted.PlanPath, struct{}{}, plan); err != nil {
		return err
	}

	if err := s.followRecalls(asking, plan.Recalls); err != nil {
		return err
	}

	if err := s.rules.Use(plan.Rules); err != nil {
		return err
	}

	lock, err := store.ParseLockfile([]byte(plan.Revision.Project.Lockfile))
	if err != nil {
		return err
	}

	s.apply(ctx, plan, lock)
	s.publish()
	s.gateway.ApplyRules()

	return nil
}

// followRecalls gets the hub's recalls once for all seats. They also cover packages and dependencies that the hub does not list.
func (s *Seat) followRecalls(ctx context.Context, serial int64) error {
	file := s.Shared().Path("hosted", "recalls.json")

	var known int64

	_ = store.ReadJSON(file, &known) // A damaged file is replaced.
	if known == serial {
		return nil
	}

	if err := s.UpdateRecalls(ctx); err != nil {
		return err
	}

	return store.WriteJSON(file, serial, 0o600)
}

// apply keeps the servers that have not changed, and ends those that may no longer run.
func (s *Seat) apply(ctx context.Context, plan *hosted.Plan, lock *store.Lockfile) {
	var names []string
	for _, described := range plan.Revision.Servers {
		names = append(names, described.Name.String())
	}

	prefixes := gateway.Prefixes(names)

	s.mu.Lock()
	defer s.mu.Unlock()

	var current []*server

	s.absences = nil

	for _, described := range plan.Revision.Servers {
		sv := s.newServer(described, lock.Servers[described.Name], plan)
		sv.member.Prefix = prefixes[described.Name.String()]

		if reason := sv.refusal(plan); reason != nil {
			s.absences = append(s.absences, gateway.Absence{Prefix: sv.member.Prefix, Reason: reason})
			continue
		}

		if old := s.find(sv.Name); old != nil && old.member.Stamp == sv.member.Stamp && old.member.Prefix == sv.member.Prefix {
			sv = old
		} else {
			sv.ctx, sv.end = context.WithCancel(ctx)
		}

		current = append(current, sv)
	}

	s.replace(current, plan)
	s.plan.Store(plan)
}

// replace lets the earlier servers finish their calls, unless they are refused. The caller holds s.mu.
func (s *Seat) replace(current []*server, plan *hosted.Plan) {
	for _, old := range s.servers {
		if !slices.Contains(current, old) {
			s.replaced = append(s.replaced, old)
			time.AfterFunc(replacedTime, old.end)
		}
	}

	for _, old := range s.replaced {
		if old.refusal(plan) != nil {
			old.end()
		}
	}

	s.replaced = slices.DeleteFunc(s.replaced, func(old *server) bool { return old.ctx.Err() != nil })
	s.servers = current
}

// publish gives the gateway its members. A server that lacks something from the member gets a stand-in.
func (s *Seat) publish() {
	s.mu.Lock()
	defer s.mu.Unlock()

	var members []gateway.Member

	for _, sv := range s.servers {
		switch {
		case !sv.setup.Connects(sv.Server) || sv.wantsSignIn.Load():
			members = append(members, sv.standIn(sv.notConnected()))
		case s.full && sv.Host == "":
			sv.end()
			members = append(members, sv.standIn(sv.outOfRoom()))
		default:
			members = append(members, sv.member)
		}
	}

	s.gateway.SetMembers(members)
}

// find returns a server that may run, or nil. The caller holds s.mu.
func (s *Seat) find(name core.Name) *server {
	for _, sv := range s.servers {
		if sv.Name == name {
			return sv
		}
	}

	return nil
}

func (s *Seat) absent() []gateway.Absence {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.absences
}
