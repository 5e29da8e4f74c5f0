package enrichment

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// maxListing is in bytes. No manifest can declare more.
const maxListing = 1 << 20

// listings has what a version listed in its last scan, and in the last probe while it was the latest.
type listings struct {
	findings.Listing
	ScannedAt time.Time     `json:"scannedAt,omitzero"`
	Probed    probedListing `json:"probed,omitzero"`
}

type probedListing struct {
	Capabilities []core.Capability `json:"capabilities"`
	At           time.Time         `json:"at"`
	Partial      bool              `json:"partial,omitempty"` // The version has other entries, which may have other tools.

	// PrivateTo is the ID of the server if it was private, since the probe may have used the publisher's credential.
	PrivateTo string `json:"privateTo,omitempty"`
}

// listingTable has the ID of a version as key.
func listingTable(s *Service) core.Table[listings] {
	return core.Table[listings]{Store: s.Store, Kind: "listed capabilities"}
}

// WithTools returns a version with the tools, prompts, and resources that it really offers: those that probes saw, or else those
// that a scan saw, or else those of its manifest.
func (s *Service) WithTools(ctx context.Context, v *core.Version) (*core.Version, error) {
	l, err := s.listingsOf(ctx, v)
	if err != nil {
		return nil, err
	}

	isFromList := v.Capabilities == nil && v.Facts.Capabilities() > 0
	if isFromList && len(l.Capabilities)+len(l.Probed.Capabilities) > 0 {
		if v, err = s.Store.VersionByID(ctx, v.ID); err != nil {
			return nil, err
		}
	}

	return l.applyTo(v), nil
}

func (s *Service) listingsOf(ctx context.Context, v *core.Version) (listings, error) {
	l, err := valueOf(ctx, listingTable(s), v.ID)
	if err != nil {
		return l, err
	}

	if l.Probed.PrivateTo == "" {
		return l, nil
	}

	srv, err := s.Store.Server(core.SeeingAll(ctx), l.Probed.PrivateTo)
	if err != nil {
		return l, err
	}

	if srv.Visibility() != core.Private {
		l.Probed = probedListing{}
	}

	return l, nil
}

func (l listings) applyTo(v *core.Version) *core.Version {
	full := *v

	if len(l.Capabilities) > 0 {
		// A scan has no credentials, without which some servers list fewer tools. So it removes no complete declaration.
		full.Capabilities = withOthers(l.Capabilities, v.Capabilities, func(c core.Capability) bool { return len(c.Schema) > 0 })
		full.Seen = core.Sighting{By: core.SeenByScan, At: l.ScannedAt}
	}

	if p := l.Probed; len(p.Capabilities) > 0 {
		full.Capabilities = withOthers(p.Capabilities, full.Capabilities, func(c core.Capability) bool { return p.Partial || c.Type == core.Resource })
		full.Seen = core.Sighting{By: core.SeenByProbe, At: p.At}
	}

	if full.Seen.By != "" {
		full.Facts = full.Facts.Counting(full.Capabilities)
	}

	return &full
}

// withOthers adds to a list those of the others that it lacks, and that keep accepts.
func withOthers(list, others []core.Capability, keep func(core.Capability) bool) []core.Capability {
	has := map[string]bool{}
	for _, c := range list {
		has[string(c.Type)+" "+c.Name] = true
	}

	all := slices.Clone(list)

	for _, c := range others {
		if !has[string(c.Type)+" "+c.Name] && keep(c) {
			all = append(all, c)
		}
	}

	return all
}

// NoteListing keeps what a server listed in a scan. An empty listing leaves the last one.
func (s *Service) NoteListing(ctx context.Context, v *core.Version, seen findings.Listing) error {
	if len(seen.Capabilities)+len(seen.Examples) == 0 {
		return nil
	}

	if err := checkSize(seen); err != nil {
		return err
	}

	return s.updateListings(ctx, v, func(l *listings) {
		l.Listing = seen
		l.ScannedAt = s.Now().UTC().Truncate(time.Second)
	})
}

// NoteProbe keeps the tools and prompts that a probe saw at the latest version, and reports whether they are news.
func (s *Service) NoteProbe(ctx context.Context, srv *core.Server, v *core.Version, list []core.Capability) (bool, error) {
	old, err := valueOf(ctx, listingTable(s), v.ID)
	if err != nil {
		return false, err
	}

	seen := probedListing{Capabilities: list, At: old.Probed.At, Partial: len(v.Facts.PackageTypes) > 1}
	if srv.Visibility() == core.Private {
		seen.PrivateTo = srv.ID
	}

	now := s.Now().UTC().Truncate(time.Second)
	isNews := string(core.JSON(seen)) != string(core.JSON(old.Probed))

	if !isNews && core.DayOf(now).Equal(core.DayOf(seen.At)) { // Pages show only the day.
		return false, nil
	}

	if err := checkSize(findings.Listing{Capabilities: list}); err != nil {
		return false, err
	}

	seen.At = now

	return isNews, s.updateListings(ctx, v, func(l *listings) { l.Probed = seen })
}

func checkSize(l findings.Listing) error {
	size := len(core.JSON(l))
	if size > maxListing || len(l.Capabilities) > manifest.MaxCapabilities {
		return core.Errorf(core.TooLarge, "%d capabilities with %d bytes are more than a page can show", len(l.Capabilities), size)
	}

	return nil
}

// updateListings changes the listings of a version, and what lists and the search know about them.
func (s *Service) updateListings(ctx context.Context, v *core.Version, change func(*listings)) error {
	var before, after *core.Version

	write := func() error {
		row, err := listingTable(s).GetOrNew(ctx, v.ID)
		if err != nil {
			return err
		}

		before = row.Value.applyTo(v)
		change(&row.Value)
		after = row.Value.applyTo(v)

		return listingTable(s).Save(ctx, row, core.Event{})
	}

	err := write()
	if core.LostRace(err) { // A scan and a probe ended at the same time.
		err = write()
	}

	if err != nil {
		return err
	}

	defer s.Changed()

	if !slices.Equal(namesOf(before.Capabilities), namesOf(after.Capabilities)) {
		if err := s.storeOffered(ctx, after); err != nil {
			return err
		}
	}

	_, err = s.summarize(ctx, []string{v.ServerID})

	return err
}

func (s *Service) storeOffered(ctx context.Context, v *core.Version) error {
	ev := core.System("").Event(core.ActionServerSummarized, v.ServerID, v.Name.String())
	return s.Store.SetCapabilities(ctx, v.ServerID, v.ID, v.Capabilities, ev)
}

func namesOf(list []core.Capability) (names []string) {
	for _, c := range list {
		names = append(names, string(c.Type)+" "+c.Name)
	}

	slices.Sort(names)

	return names
}
