package advisories

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

const actionSynced = "advisory_source.synced"

// upstream is a hub whose advisories this one takes over. Its key is the hub's identity.
type upstream struct {
	URL         string          `json:"url"`
	Root        json.RawMessage `json:"root"`
	Serial      int64           `json:"serial"`
	Quarantines []quarantine    `json:"quarantines,omitempty"`
	Released    []quarantine    `json:"released,omitempty"`
	Lifts       bool            `json:"lifts,omitempty"`  // Lifts is the value in the last export of the hub.
	Expires     time.Time       `json:"expires,omitzero"` // Expires is that of the last export.
}

func upstreamTable(s *Service) core.Table[upstream] {
	return core.Table[upstream]{Store: s.Store, Kind: "advisory source", Name: "advisory_sources"}
}

func (s *Service) allUpstreams(ctx context.Context) ([]*core.Row[upstream], error) {
	return core.Collect(upstreamTable(s).All(ctx, core.Query{}))
}

// Takeover is a signed file of another hub with what is needed to verify it.
type Takeover struct {
	Envelope []byte
	Roots    []json.RawMessage // Roots has all versions of the other hub's trust root.
	URL      string            // URL is the address of the download, or "" for files.
	Origin   string            // Origin is the identity that the hub must have. Without it, a known hub must keep its identity.
}

// SyncReport says what was taken over.
type SyncReport struct {
	Origin      string
	Changed     int // Changed is the number of new and changed advisories.
	Quarantines int
	Skipped     int // Skipped is the number of advisories that are invalid, or about servers that this hub does not mirror.
}

// Sync downloads the signed file of another hub and takes it over.
func (s *Service) Sync(ctx context.Context, actor core.Actor, url, origin string) (*SyncReport, error) {
	c, err := wire.NewClient(url, wire.ClientOptions{HTTP: s.HTTP})
	if err != nil {
		return nil, err
	}

	envelope, err := c.AdvisoryExport(ctx)
	if err != nil {
		return nil, err
	}

	roots, err := c.TrustRoots(ctx)
	if err != nil {
		return nil, err
	}

	return s.TakeOver(ctx, actor, Takeover{Envelope: envelope, Roots: roots.Roots, URL: c.Base(), Origin: origin})
}

// TakeOver verifies the signed file of another hub, and applies its advisories and quarantines to mirrored servers. It fails with
// Integrity if the file is changed, expired, older than the last one, or from another hub.
func (s *Service) TakeOver(ctx context.Context, actor core.Actor, t Takeover) (*SyncReport, error) {
	if !actor.Admin() {
		return nil, core.Errorf(core.Forbidden, "only administrators can take over advisories")
	}

	row, export, err := s.verify(ctx, t)
	if err != nil {
		return nil, err
	}

	return s.apply(ctx, actor, row, export)
}

// apply stores what a verified export says, together with the record of its hub.
func (s *Service) apply(ctx context.Context, actor core.Actor, row *core.Row[upstream], export *osv.Export) (*SyncReport, error) {
	report := &SyncReport{Origin: row.Key}
	source := &row.Value
	before := core.JSON(source.Quarantines)

	if err := s.mirrorQuarantines(ctx, source, export); err != nil {
		return nil, err
	}

	var ev core.Event

	report.Quarantines = len(source.Quarantines)

	if row.Revision == 0 || !bytes.Equal(before, core.JSON(source.Quarantines)) {
		ev = actor.Event(actionSynced, "", source.URL)
		ev.After = core.JSON(map[string]any{"origin": row.Key, "serial": source.Serial, "quarantines": report.Quarantines})
	}

	if err := upstreamTable(s).Save(ctx, row, ev); err != nil {
		return nil, err
	}

	for _, entry := range export.Advisories {
		if err := s.storeMirrored(ctx, actor, row, entry, report); err != nil {
			return report, err
		}
	}

	return report, nil
}

// verify returns the content of a file, and the updated record of its hub.
func (s *Service) verify(ctx context.Context, t Takeover) (*core.Row[upstream], *osv.Export, error) {
	root, err := proof.Follow(nil, t.Roots)
	if err != nil {
		return nil, nil, err
	}

	row, err := s.knownSource(ctx, t, root)
	if err != nil {
		return nil, nil, err
	}

	payload, err := root.Open(t.Envelope, osv.ExportType)
	if err != nil {
		return nil, nil, err
	}

	export := &osv.Export{}
	if err := json.Unmarshal(payload, export); err != nil || len(export.Hub) > maxURL {
		return nil, nil, proof.Broken("the signed advisories are damaged").WithCause(err)
	}

	if err := export.Follows(row.Value.Serial); err != nil {
		return nil, nil, proof.Broken("the signed advisories were rolled back: %v", err).WithHint("get a current file from %.200q", export.Hub)
	}

	if s.Now().After(export.Expires) {
		return nil, nil, proof.Broken("the signed advisories expired on %s", export.Expires.UTC().Format(time.DateOnly)).
			WithHint("get a current file from %.200q, and check the clock of this machine", export.Hub)
	}

	row.Value.URL = cmp.Or(t.URL, row.Value.URL, export.Hub)
	row.Value.Root = root.Bytes()
	row.Value.Serial = export.Serial
	row.Value.Expires = export.Expires

	return row, export, nil
}

// knownSource returns the record of the hub with a trust root. It fails if the root does not follow from what is known of that hub.
func (s *Service) knownSource(ctx context.Context, t Takeover, root *proof.Root) (*core.Row[upstream], error) {
	if t.Origin != "" && t.Origin != root.Origin {
		return nil, proof.OtherHub(t.Origin, root.Origin)
	}

	all, err := s.allUpstreams(ctx)
	if err != nil {
		return nil, err
	}

	i := slices.IndexFunc(all, func(r *core.Row[upstream]) bool { return r.Key == root.Origin })
	if i < 0 {
		if j := slices.IndexFunc(all, func(r *core.Row[upstream]) bool { return r.Value.URL == t.URL }); j >= 0 && t.Origin == "" {
			return nil, proof.OtherHub(all[j].Key, root.Origin).
				WithHint("if its operator confirms that, run: mcphub admin advisories sync %s --origin %s", t.URL, root.Origin)
		}

		return &core.Row[upstream]{Key: root.Origin}, nil
	}

	kept, err := proof.ParseRoot(all[i].Value.Root)
	if err != nil {
		return nil, err
	}

	if kept.Version > root.Version {
		return nil, proof.Broken("the trust root has version %d, but %d was seen before", root.Version, kept.Version)
	}

	next, err := proof.Follow(kept, t.Roots[kept.Version:])
	if err == nil && !bytes.Equal(next.Bytes(), root.Bytes()) {
		err = proof.Broken("version %d of the trust root differs from the one seen before", root.Version)
	}

	return all[i], err
}

// mirroredServer returns the mirrored server with a name, or nil. Servers that were published on this hub return nil, so that another
// hub cannot recall them.
func (s *Service) mirroredServer(ctx context.Context, text string) (*core.Server, error) {
	name, err := core.ParseMirrorName(text)
	if err != nil {
		return nil, nil
	}

	srv, err := s.Store.Server(core.SeeingAll(ctx), string(name))
	if core.KindOf(err) == core.NotFound || (err == nil && !srv.Mirrored()) {
		return nil, nil
	}

	return srv, err
}

func (s *Service) mirroredQuarantines(ctx context.Context, records []osv.Record) (out []quarantine, err error) {
	seen := map[[2]string]bool{}

	for _, r := range records {
		srv, err := s.mirroredServer(ctx, r.Name)
		if err != nil {
			return nil, err
		}

		if srv == nil || len(r.Versions) != 1 || len(r.Versions[0]) > core.MaxVersion || seen[[2]string{srv.ID, r.Versions[0]}] {
			continue
		}

		seen[[2]string{srv.ID, r.Versions[0]}] = true
		out = append(out, quarantine{srv.ID, r.Versions[0], fmt.Sprintf("%.*s", registry.MaxMessage, r.Summary), r.Modified})
	}

	return out, nil
}

// storeMirrored stores an advisory of another hub, if it is new or has changed.
func (s *Service) storeMirrored(ctx context.Context, actor core.Actor, source *core.Row[upstream], e *osv.Entry, report *SyncReport) error {
	if e == nil || !osv.IsID(e.ID) || strings.Contains(e.ID, ".") || len(e.Affected) != 1 {
		report.Skipped++
		return nil
	}

	srv, err := s.mirroredServer(ctx, e.Affected[0].Package.Name)
	if err != nil {
		return err
	}

	row, err := advisoryTable(s).GetOrNew(ctx, e.ID)
	if err != nil {
		return err
	}

	content, invalid := contentOf(e)
	isNew := row.Revision == 0

	if srv == nil || invalid != nil {
		report.Skipped++
		return nil
	}

	// An ID belongs to the hub and the server for which it was first used.
	allowed := row.Value.Origin == source.Key && row.Value.ServerID == srv.ID

	if isNew {
		n, err := advisoryTable(s).Count(ctx, core.Query{Owner: srv.ID})
		if err != nil {
			return err
		}

		allowed = n < maxMirroredPerServer
	}

	if !allowed {
		report.Skipped++
		return nil
	}

	before := row.Value
	row.Owner = srv.ID
	row.Value = Advisory{
		Content:     content,
		ID:          e.ID,
		ServerID:    srv.ID,
		Server:      srv.Name,
		State:       Published,
		Origin:      source.Key,
		Source:      source.Value.URL,
		ModifiedAt:  e.Modified.UTC(),
		PublishedAt: cmp.Or(e.Published, e.Modified).UTC(),
		WithdrawnAt: e.Withdrawn.UTC(),
	}

	if !e.Withdrawn.IsZero() {
		row.Value.State = Withdrawn

		if checkReason(e.Specific.Reason) == nil {
			row.Value.Reason = e.Specific.Reason
		}
	}

	if bytes.Equal(core.JSON(before), core.JSON(row.Value)) {
		return nil
	}

	report.Changed++

	previous := &before
	if isNew {
		previous = nil
	}

	_, err = s.save(ctx, actor, row, previous)

	return err
}
