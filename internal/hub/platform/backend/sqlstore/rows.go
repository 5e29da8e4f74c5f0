package sqlstore

import (
	"encoding/json"

	"github.com/uptrace/bun"

	"github.com/mcphub/mcphub/internal/core"
)

// facts are the columns of core.LatestFacts, which versions have and servers copy.
type facts struct {
	PackageTypes list   `bun:"package_types"`
	Transports   list   `bun:"transports"`
	Runtime      string `bun:"runtime"`
	Tools        int    `bun:"tools"`
	Resources    int    `bun:"resources"`
	Prompts      int    `bun:"prompts"`
	Skills       int    `bun:"skills"`
}

func factsOf(f core.LatestFacts) facts {
	return facts{f.PackageTypes, f.Transports, f.Runtime, f.Tools, f.Resources, f.Prompts, f.Skills}
}

func (f facts) hub() core.LatestFacts {
	return core.LatestFacts{
		PackageTypes: f.PackageTypes,
		Transports:   f.Transports,
		Runtime:      f.Runtime,
		Tools:        f.Tools,
		Resources:    f.Resources,
		Prompts:      f.Prompts,
		Skills:       f.Skills,
	}
}

type serverRow struct {
	bun.BaseModel `bun:"table:servers,alias:s"`

	ID            string `bun:"id,pk"`
	Name          string `bun:"name"`
	Claim         string `bun:"claim"`
	HoldsClaim    bool   `bun:"holds_claim"`
	Scope         string `bun:"scope"`
	Origin        string `bun:"origin"`
	LatestID      string `bun:"latest_id"`
	LatestVersion string `bun:"latest_version"`
	LatestState   string `bun:"latest_state"`
	Latest        facts  `bun:"embed:latest_"`
	License       string `bun:"license"`
	Categories    list   `bun:"categories"`
	Keywords      list   `bun:"keywords"`
	Installs      int64  `bun:"installs"`
	Score         int    `bun:"score"`
	CreatedAt     int64  `bun:"created_at"`
	UpdatedAt     int64  `bun:"updated_at"`
	Title         string `bun:"title"`
	Homepage      string `bun:"homepage"`
	Repository    string `bun:"repository"`
	Icon          string `bun:"icon"`
	DistTags      tags   `bun:"dist_tags"`
	Description   string `bun:"description"`
	Restriction   string `bun:"restriction"`
	Security      int    `bun:"security"`
	Complete      int    `bun:"security_complete"`
	Verdict       string `bun:"verdict"`
	Health        string `bun:"health"`
	Tokens        int    `bun:"tokens"`
	ReleasedAt    int64  `bun:"released_at"`
	Archived      int    `bun:"archived"`
	Stars         int    `bun:"stars"`
	Ratings       int    `bun:"ratings"`
	Rating        int    `bun:"rating"`
}

func newServerRow(s *core.Server, now int64) *serverRow {
	r := &serverRow{
		ID:          s.ID,
		Name:        string(s.Name),
		Claim:       s.Name.Claim(),
		HoldsClaim:  true,
		Scope:       s.Name.Scope(),
		Origin:      s.Origin,
		Restriction: string(s.Restriction),
		Installs:    s.Installs,
		DistTags:    s.DistTags,
		CreatedAt:   micros(s.CreatedAt),
		UpdatedAt:   now,
	}
	if r.CreatedAt == 0 {
		r.CreatedAt = now
	}

	r.display(s)

	return r
}

// displayColumns are the facts that owners can change and new latest versions replace. display sets them.
var displayColumns = []string{"title", "description", "license", "homepage", "repository", "keywords", "categories", "icon", "score"}

func (r *serverRow) display(s *core.Server) {
	r.Title = s.Title
	r.Description = s.Description
	r.License = s.License
	r.Homepage = s.Homepage
	r.Repository = s.Repository
	r.Keywords = s.Keywords
	r.Categories = s.Categories
	r.Icon = s.Icon
	r.Score = s.Score
}

func (r *serverRow) hub() *core.Server {
	latest := r.Latest.hub()
	latest.VersionID = r.LatestID
	latest.Version = r.LatestVersion
	latest.State = core.State(r.LatestState)

	return &core.Server{
		ID:          r.ID,
		Name:        core.Name(r.Name),
		Title:       r.Title,
		Description: r.Description,
		License:     r.License,
		Homepage:    r.Homepage,
		Repository:  r.Repository,
		Keywords:    r.Keywords,
		Categories:  r.Categories,
		Icon:        r.Icon,
		Origin:      r.Origin,
		Restriction: core.Visibility(r.Restriction),
		Latest:      latest,
		Installs:    r.Installs,
		Score:       r.Score,
		Security:    r.rating(),
		Health:      core.Health(r.Health),
		DistTags:    r.DistTags,
		Summary:     core.Summary{Tokens: r.Tokens, ReleasedAt: instant(r.ReleasedAt), Archived: r.Archived != 0},
		Reception:   core.Reception{Stars: r.Stars, Ratings: r.Ratings, Average: float64(r.Rating) / 100},
		CreatedAt:   instant(r.CreatedAt),
		UpdatedAt:   instant(r.UpdatedAt),
	}
}

type versionRow struct {
	bun.BaseModel `bun:"table:versions,alias:v"`

	ID              string `bun:"id,pk"`
	ServerID        string `bun:"server_id"`
	Name            string `bun:"name"`
	Version         string `bun:"version"`
	State           string `bun:"state"`
	Shown           int    `bun:"shown"`
	Latest          bool   `bun:"latest"`
	Mirrored        bool   `bun:"mirrored"`
	CreatedAt       int64  `bun:"created_at"`
	PublishedAt     int64  `bun:"published_at"`
	UpdatedAt       int64  `bun:"updated_at"`
	StatusChangedAt int64  `bun:"status_changed_at"`
	PublishedBy     string `bun:"published_by"`
	Message         string `bun:"message"`
	Replacement     string `bun:"replacement"`
	Format          string `bun:"format"`
	ManifestDigest  string `bun:"manifest_digest"`
	BundleDigest    string `bun:"bundle_digest"`
	BundleIntegrity string `bun:"bundle_integrity"`
	BundleSize      int64  `bun:"bundle_size"`
	BundleFiles     int    `bun:"bundle_files"`
	Facts           facts  `bun:"embed:"`
	MetaJSON        []byte `bun:"meta_json"`
	ServerJSON      []byte `bun:"server_json"`

	// From version_texts, if requested.
	FullText     string `bun:"full_text,scanonly"`
	Manifest     []byte `bun:"manifest,scanonly"`
	Capabilities []byte `bun:"capabilities,scanonly"`
	Readme       []byte `bun:"readme,scanonly"`
	Publisher    string `bun:"publisher,scanonly"`
}

// textRow has the texts of a version in a separate table, so that lists stay small.
type textRow struct {
	bun.BaseModel `bun:"table:version_texts,alias:t"`

	VersionID    string `bun:"version_id,pk"`
	FullText     string `bun:"full_text"`
	Manifest     []byte `bun:"manifest"`
	Capabilities []byte `bun:"capabilities"`
	Readme       []byte `bun:"readme"`
}

// shownColumn returns the value of the shown column for a state: 0 for invisible, 1 for deleted, and 2 for other visible states.
func shownColumn(s core.State) int {
	switch {
	case !s.Visible():
		return 0
	case s.Status() == core.StatusDeleted:
		return 1
	}

	return 2
}

func newVersionRow(v *core.Version) (*versionRow, error) {
	r := &versionRow{
		ID:              v.ID,
		ServerID:        v.ServerID,
		Name:            string(v.Name),
		Version:         v.Version,
		State:           string(v.State),
		Shown:           shownColumn(v.State),
		Mirrored:        v.Mirrored,
		CreatedAt:       micros(v.CreatedAt),
		PublishedAt:     micros(v.PublishedAt),
		UpdatedAt:       micros(v.UpdatedAt),
		StatusChangedAt: micros(v.StatusChangedAt),
		PublishedBy:     v.PublishedBy,
		Message:         v.Message,
		Replacement:     v.Replacement,
		Format:          string(v.Format),
		ManifestDigest:  v.ManifestDigest,
		Facts:           factsOf(v.Facts),
		MetaJSON:        []byte{},
		ServerJSON:      bytesOf(v.ServerJSON),
		FullText:        v.FullText,
		Manifest:        bytesOf(v.Manifest),
		Capabilities:    []byte{},
		Readme:          []byte(v.Readme),
	}
	if b := v.Bundle; b != nil {
		r.BundleDigest = b.Digest
		r.BundleIntegrity = b.Integrity
		r.BundleSize = b.Size
		r.BundleFiles = b.Files
	}

	if len(v.Capabilities) > 0 {
		b, err := json.Marshal(v.Capabilities)
		if err != nil {
			return nil, core.Errorf(core.Invalid, "the capabilities of %s %s cannot be encoded as JSON", v.Name, v.Version).WithCause(err)
		}

		r.Capabilities = b
	}

	return r, nil
}

// bytesOf returns an empty slice for nil, for NOT NULL columns.
func bytesOf(b []byte) []byte {
	if b == nil {
		return []byte{}
	}

	return b
}

func (r *versionRow) texts() *textRow {
	return &textRow{VersionID: r.ID, FullText: r.FullText, Manifest: r.Manifest, Capabilities: r.Capabilities, Readme: r.Readme}
}

func (r *versionRow) hub() (*core.Version, error) {
	v := &core.Version{
		ID:              r.ID,
		ServerID:        r.ServerID,
		Name:            core.Name(r.Name),
		Version:         r.Version,
		State:           core.State(r.State),
		Message:         r.Message,
		Replacement:     r.Replacement,
		Format:          core.Format(r.Format),
		Manifest:        r.Manifest,
		ManifestDigest:  r.ManifestDigest,
		ServerJSON:      r.ServerJSON,
		FullText:        r.FullText,
		Readme:          string(r.Readme),
		Facts:           r.Facts.hub(),
		Latest:          r.Latest,
		Mirrored:        r.Mirrored,
		PublishedBy:     r.PublishedBy,
		Publisher:       r.Publisher,
		CreatedAt:       instant(r.CreatedAt),
		PublishedAt:     instant(r.PublishedAt),
		UpdatedAt:       instant(r.UpdatedAt),
		StatusChangedAt: instant(r.StatusChangedAt),
	}

	v.Facts.Version = r.Version
	if r.BundleDigest != "" {
		v.Bundle = &core.Bundle{Digest: r.BundleDigest, Integrity: r.BundleIntegrity, Size: r.BundleSize, Files: r.BundleFiles}
	}

	if len(r.Capabilities) > 0 {
		if err := json.Unmarshal(r.Capabilities, &v.Capabilities); err != nil {
			return nil, err
		}
	}

	return v, nil
}

func (r *versionRow) key() core.VersionKey {
	return core.VersionKey{
		ID:          r.ID,
		Version:     r.Version,
		State:       core.State(r.State),
		PublishedAt: instant(r.PublishedAt),
		Mirrored:    r.Mirrored,
	}
}

// render updates the _meta of the official API after a change.
func (r *versionRow) render(origin string) error {
	r.Shown = shownColumn(core.State(r.State))
	if r.Shown == 0 {
		r.MetaJSON = []byte{}
		return nil
	}

	plain := *r
	plain.Capabilities = nil

	v, err := plain.hub()
	if err != nil {
		return err
	}

	r.MetaJSON = core.RenderMeta(v, origin)

	return nil
}
