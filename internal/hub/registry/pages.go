package registry

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// Queries for web pages. They also check permissions.

// ByIDs returns the visible servers with these IDs (at most 100), in their order.
func (s *Service) ByIDs(ctx context.Context, ids []string) ([]*core.Server, error) {
	return s.byIDs(ctx, ids)
}

// Recommendable is like ByIDs, for lists that recommend servers.
func (s *Service) Recommendable(ctx context.Context, ids []string) ([]*core.Server, error) {
	found, err := s.byIDs(ctx, ids)
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(found, (*core.Server).Withdrawn), nil
}

// InNamespace returns all servers of a namespace that the viewer can see, sorted by name.
func (s *Service) InNamespace(ctx context.Context, scope string) ([]*core.Server, error) {
	return core.Collect(core.AllServers(ctx, s.store, core.ServerQuery{Scope: scope}))
}

// Mine returns the servers for which the actor has a role, sorted by namespace and name. It fails
// with Unauthenticated without an actor.
func (s *Service) Mine(ctx context.Context, actor core.Actor) ([]*core.Server, error) {
	if actor.Anonymous() {
		return nil, core.Errorf(core.Unauthenticated, "sign in to see your servers").WithHint("sign in: mcpm login")
	}

	var out []*core.Server

	scopes, err := s.names.scopes(ctx, actor)
	if err != nil {
		return nil, err
	}

	own := AsMember(actor)

	for _, scope := range scopes {
		rows, err := s.InNamespace(ctx, scope)
		if err != nil {
			return nil, err
		}

		out = append(out, slices.DeleteFunc(rows, func(srv *core.Server) bool { return !own.RolesAllow(core.MayRead, string(srv.Name)) })...)
	}

	return out, nil
}
