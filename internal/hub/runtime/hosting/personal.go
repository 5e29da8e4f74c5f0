package hosting

import (
	"archive/zip"
	"context"
	"io"
	"net/http"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/store"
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

// Files returns a function that writes a person's saved files as a zip archive, with a tar archive for each runner that has some.
func (s *Service) Files(ctx context.Context, actor core.Actor, name core.Name) (func(io.Writer) error, error) {
	_, st, err := s.ownSeat(ctx, actor, name)
	if err != nil {
		return nil, err
	}

	all, err := s.readRunners(ctx)
	if err != nil {
		return nil, err
	}

	return func(w io.Writer) error {
		out := zip.NewWriter(w)

		if _, alive := all[st.Value.Home]; !alive && st.Value.Home != "" {
			if _, err := out.Create("INCOMPLETE - a runner with your files is not running"); err != nil {
				return err
			}
		}

		for _, r := range all {
			if err := s.addFiles(ctx, out, st, r); err != nil {
				return err
			}
		}

		return out.Close()
	}, nil
}

func (s *Service) addFiles(ctx context.Context, out *zip.Writer, st *seat, r runner) error {
	files, err := s.peer(r, http.Header{hosted.SeatHeader: {s.seatHeader(st, r)}}).Open(ctx, hosted.FilesPath, nil)
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	if err != nil {
		return err
	}
	defer files.Close()

	w, err := out.Create("files-" + store.ShortHash(r.ID) + ".tar")
	if err != nil {
		return err
	}

	_, err = io.Copy(w, files)

	return err
}
