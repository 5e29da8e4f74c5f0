package changelog

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/wire"
)

const (
	// KeptDays is how long a change between versions is kept. Those of versions stay with their version.
	KeptDays = 400

	// These limit the records per entry and day, for servers that put the time into a description or alternate between two builds.
	// Further changes are recorded together on the next day. Risky changes have a separate limit, so that noise cannot hide them.
	recordsPerDay = 6
	riskyPerDay   = 12
)

// listing is what a remote server offered when its last change was recorded.
type listing struct {
	Capabilities []core.Capability `json:"capabilities"`
	Version      string            `json:"version"`
	Day          time.Time         `json:"day,omitzero"`
	Records      int               `json:"records,omitempty"` // Records and Risky count the records of that day.
	Risky        int               `json:"risky,omitempty"`
}

// listingTable has the ID of the server and the name of the entry as key.
func listingTable(s *Service) core.Table[listing] {
	return core.Table[listing]{Store: s.Store, Kind: "listing", Name: "listings"}
}

// Listed records how the complete list of a remote server differs from the one before. It leaves out resources, which are often data.
func (s *Service) Listed(ctx context.Context, srv *core.Server, entry string, list []core.Capability) error {
	list = slices.DeleteFunc(slices.Clone(list), func(c core.Capability) bool { return c.Type == core.Resource })

	row, err := listingTable(s).GetOrNew(ctx, srv.ID+" "+entry)
	if err != nil {
		return err
	}

	seen := &row.Value
	now := s.Now().UTC()
	if row.Revision > 0 && string(core.JSON(seen.Capabilities)) == string(core.JSON(list)) {
		return nil
	}

	var found changes.List

	if row.Revision > 0 {
		found, err = s.unrecorded(ctx, srv, seen, changes.Capabilities(seen.Capabilities, list))
	} else {
		found, err = s.undeclaredInLatest(ctx, srv, list)
	}

	if err != nil {
		return err
	}

	if len(found) > 0 && !seen.admit(found.Class(), core.DayOf(now)) {
		return nil
	}

	row.Owner = srv.ID
	seen.Capabilities = list
	seen.Version = srv.Latest.Version

	if len(found) == 0 {
		err = listingTable(s).Save(ctx, row, core.Event{})
	} else {
		record := &core.Row[wire.ChangeRecord]{
			Key:       core.NewID(),
			Owner:     srv.ID,
			ExpiresAt: now.AddDate(0, 0, KeptDays),
			Value:     wire.ChangeRecord{At: now, Version: srv.Latest.Version},
		}
		err = s.save(ctx, record, srv.Name, found, listingTable(s).Saving(row))
	}

	if core.LostRace(err) { // Another hub has seen the same list.
		return nil
	}

	return err
}

func (s *Service) undeclaredInLatest(ctx context.Context, srv *core.Server, list []core.Capability) (changes.List, error) {
	v, err := s.Store.VersionByID(core.SeeingAll(ctx), srv.Latest.VersionID)
	if err != nil {
		return nil, err
	}

	return Undeclared(v, list), nil
}

// Undeclared returns the risky differences between what a version declares and what its first probe lists. Only flagged texts count
// if it declares nothing, or comes from another catalog, whose lists are often incomplete.
func Undeclared(v *core.Version, list []core.Capability) changes.List {
	risky := changes.Capabilities(v.Capabilities, list).Of(changes.Risky)
	if len(v.Capabilities) > 0 && !v.Mirrored {
		return risky
	}

	return slices.DeleteFunc(risky, func(c wire.Change) bool { return !changes.List{c}.Flagged() })
}

// admit counts a record, and reports whether it is within the day's limit.
func (l *listing) admit(class string, day time.Time) bool {
	if !l.Day.Equal(day) {
		l.Day = day
		l.Records = 0
		l.Risky = 0
	}

	if class == changes.Risky {
		l.Risky++
		return l.Risky <= riskyPerDay
	}

	l.Records++

	return l.Records <= recordsPerDay
}

// unrecorded leaves out the changes that a version has announced since the last list.
func (s *Service) unrecorded(ctx context.Context, srv *core.Server, seen *listing, found changes.List) (changes.List, error) {
	if seen.Version == srv.Latest.Version || len(found) == 0 {
		return found, nil
	}

	v, err := s.Store.Version(core.SeeingAll(ctx), srv.ID, srv.Latest.Version, true)
	if err != nil {
		return nil, err
	}

	row, err := recordTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(found, func(c wire.Change) bool { return slices.Contains(row.Value.Changes, c) }), nil
}
