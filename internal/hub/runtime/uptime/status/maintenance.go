package status

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// MaintenanceOf returns the maintenance of a server that is in progress, or else the next one, or nil.
func (s *Service) MaintenanceOf(ctx context.Context, srv *core.Server) (*wire.Maintenance, error) {
	owner, err := s.ownerOf(ctx, srv)
	if err != nil {
		return nil, err
	}

	if owner == "" {
		return nil, nil
	}

	rows, err := announcementTable(s).List(ctx, owner)
	if err != nil {
		return nil, err
	}

	var first *wire.Maintenance

	for _, row := range rows {
		a := &row.Value

		covers := len(a.ServerIDs) == 0 || slices.Contains(a.ServerIDs, srv.ID)
		if a.Kind == Maintenance && covers && !a.Over(s.Now()) && (first == nil || a.Start.Before(first.Start)) {
			first = &wire.Maintenance{Title: a.Title, Start: a.Start, End: a.End}
		}
	}

	return first, nil
}

// inMaintenance reports whether one of the announcements has begun for a service.
func (s *Service) inMaintenance(all []Announcement, service string) bool {
	return slices.ContainsFunc(all, func(a Announcement) bool {
		covers := len(a.Servers) == 0 || slices.Contains(a.Servers, service)
		return a.Kind == Maintenance && covers && !a.Start.After(s.Now()) && !a.Over(s.Now())
	})
}

// ownerOf returns the ID of the account that has the namespace of a server, or "".
func (s *Service) ownerOf(ctx context.Context, srv *core.Server) (string, error) {
	n, err := s.Store.Namespace(ctx, strings.ToLower(srv.Name.Scope()))
	if core.KindOf(err) == core.NotFound {
		return "", nil
	}

	if err != nil {
		return "", err
	}

	return n.AccountID, nil
}

// idsOf returns the IDs of servers of an organization.
func (s *Service) idsOf(ctx context.Context, sub *subject, names []string) (ids []string, _ error) {
	if len(names) > maxServers {
		return nil, core.Errorf(core.Invalid, "an announcement can name at most %d servers", maxServers).WithHint("without names, it is about all")
	}

	for _, name := range names {
		foreign := core.Errorf(core.Invalid, "%.100q is not a server of this organization", name).WithHint("write names like db or @acme/db, or none for all servers")

		srv, err := s.serverNamed(ctx, sub, name)
		if isUnknownName(err) {
			return nil, foreign
		}

		if err != nil {
			return nil, err
		}

		owner, err := s.ownerOf(ctx, srv)
		if err != nil {
			return nil, err
		}

		if owner != sub.id {
			return nil, foreign
		}

		if !slices.Contains(ids, srv.ID) {
			ids = append(ids, srv.ID)
		}
	}

	return ids, nil
}

func isUnknownName(err error) bool {
	return core.KindOf(err) == core.NotFound || core.KindOf(err) == core.Invalid
}

// serverNamed also accepts a name without its namespace, if only one namespace of the organization has it.
func (s *Service) serverNamed(ctx context.Context, sub *subject, name string) (*core.Server, error) {
	if strings.Contains(name, "/") || sub.name == "" {
		return s.Registry.Server(ctx, name)
	}

	scopes, err := s.Store.NamespacesOf(ctx, sub.id)
	if err != nil {
		return nil, err
	}

	var found *core.Server

	for _, scope := range scopes {
		srv, err := s.Registry.Server(ctx, scope+"/"+name)
		if isUnknownName(err) {
			continue
		}

		if err != nil {
			return nil, err
		}

		if found != nil && found.ID != srv.ID {
			return nil, core.Errorf(core.Conflict, "several servers are named %s", name).WithHint("write %s or %s", found.Name, srv.Name)
		}

		found = srv
	}

	if found == nil {
		return s.Registry.Server(ctx, name) // It may be an ID.
	}

	return found, nil
}

// visibleNames returns the names of the servers that the viewer can see. known has the results of earlier calls.
func (s *Service) visibleNames(ctx context.Context, ids []string, known map[string]string) (names []string, _ error) {
	for _, id := range ids {
		if _, asked := known[id]; !asked {
			srv, err := s.Registry.Server(ctx, id)
			if err != nil && core.KindOf(err) != core.NotFound {
				return nil, err
			}

			known[id] = ""
			if err == nil {
				known[id] = srv.Name.String()
			}
		}

		if known[id] != "" {
			names = append(names, known[id])
		}
	}

	return names, nil
}
