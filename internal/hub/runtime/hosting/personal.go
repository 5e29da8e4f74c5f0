package hosting

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
)

// maxExported limits the calls in a person's export.
const maxExported = 100_000

// Stored is what a person has at an endpoint, also at one that they may no longer use.
type Stored struct {
	Endpoint core.Name               `json:"endpoint"`
	Servers  map[string]StoredServer `json:"servers"`
	Files    string                  `json:"files,omitempty"` // Files is where they download what servers have saved.
}

// StoredServer is what a person has given to a server. Secrets are only named.
type StoredServer struct {
	Values   map[string]string `json:"values,omitempty"`
	Secrets  []string          `json:"secrets,omitempty"`
	SignedIn bool              `json:"signedIn"`
}

// StoredFor returns what the actor has at all endpoints.
func (s *Service) StoredFor(ctx context.Context, actor core.Actor) (all []Stored, _ error) {
	rows, err := seatTable(s).List(ctx, actor.AccountID)
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		st, err := s.openSeat(row)
		if err != nil {
			return nil, err
		}

		name, err := s.nameOf(ctx, row.Value.Endpoint)
		if err != nil {
			return nil, err
		}

		stored := Stored{Endpoint: name, Servers: map[string]StoredServer{}}
		for server, c := range st.Connections {
			stored.Servers[server.String()] = StoredServer{Values: c.plain(), Secrets: c.Hidden, SignedIn: c.Session != nil}
		}

		if row.Value.Home != "" {
			stored.Files = s.Settings.Hub + PathOf(name) + "/files"
		}

		if len(stored.Servers) > 0 || stored.Files != "" {
			all = append(all, stored)
		}
	}

	return all, nil
}

// PersonalData is the part of a person's export about hosted endpoints.
func (s *Service) PersonalData(ctx context.Context, actor core.Actor) (any, error) {
	stored, err := s.StoredFor(ctx, actor)
	if err != nil {
		return nil, err
	}

	calls, err := s.pageOfCalls(ctx, core.Columns{"member": actor.AccountID}, 0, maxExported+1)
	if err != nil {
		return nil, err
	}

	calls, more := core.First(calls, maxExported)

	return map[string]any{"stored": stored, "calls": calls, "hasOlderCalls": more > 0}, nil
}

func (s *Service) ownSeat(ctx context.Context, actor core.Actor, name core.Name) (endpoint, *seat, error) {
	if err := requireInPerson(actor); err != nil {
		return endpoint{}, nil, err
	}

	e, err := s.find(ctx, name)
	if err != nil {
		return e, nil, err
	}

	st, err := s.readSeat(ctx, seatKey(e, actor.AccountID))
	if core.KindOf(err) == core.NotFound {
		return e, nil, errNoAccess(name)
	}

	return e, st, err
}

// Erase deletes a person's secrets at an endpoint, and the key of their saved files. Runners then delete the files.
func (s *Service) Erase(ctx context.Context, actor core.Actor, name core.Name) error {
	return retrying(func() error {
		e, st, err := s.ownSeat(ctx, actor, name)
		if err != nil {
			return err
		}

		return seatTable(s).Delete(ctx, st.Row, e.event(actor, ActionErased, nil))
	})
}
