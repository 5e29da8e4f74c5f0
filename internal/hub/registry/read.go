package registry

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Server returns a server by name (either spelling) or UUID.
func (s *Service) Server(ctx context.Context, ref string) (*core.Server, error) {
	srv, err := s.store.Server(ctx, strings.TrimPrefix(ref, "@"))
	if core.KindOf(err) == core.NotFound {
		return nil, notFound(ref)
	}

	if err == nil && srv.Latest.Version == "" {
		return nil, notFound(ref) // The server has no published version yet.
	}

	return srv, err
}

func notFound(ref string) error {
	return core.Errorf(core.NotFound, "server %q not found", ref).
		WithHint("search for it: mcpm search %s", core.Name(strings.TrimPrefix(ref, "@")).Base())
}

// Servers returns one page of servers.
func (s *Service) Servers(ctx context.Context, q core.ServerQuery) ([]*core.Server, error) {
	return s.store.List(ctx, q)
}

// Versions returns the visible versions of a server, newest publication first.
func (s *Service) Versions(ctx context.Context, ref string) (*core.Server, []*core.Version, error) {
	srv, err := s.Server(ctx, ref)
	if err != nil {
		return nil, nil, err
	}

	versions, err := s.VersionsOf(ctx, srv)

	return srv, versions, err
}

// VersionsOf is like Versions for a server that was already read.
func (s *Service) VersionsOf(ctx context.Context, srv *core.Server) ([]*core.Version, error) {
	return s.store.Versions(ctx, srv.ID)
}

// CountVersions returns the number of visible versions of a server.
func (s *Service) CountVersions(ctx context.Context, srv *core.Server) (int64, error) {
	return s.store.CountVersions(ctx, srv.Name)
}

// Version returns a complete version by number or dist-tag. It fails with Gone if the version was unpublished.
func (s *Service) Version(ctx context.Context, ref, version string) (*core.Version, error) {
	srv, err := s.Server(ctx, ref)
	if err != nil {
		return nil, err
	}

	return s.VersionOf(ctx, srv, version)
}

// VersionOf is like Version for a server that was already read.
func (s *Service) VersionOf(ctx context.Context, srv *core.Server, version string) (*core.Version, error) {
	v, err := s.store.Version(ctx, srv.ID, version, false)
	if core.KindOf(err) == core.NotFound {
		return nil, core.Errorf(core.NotFound, "%s has no version or tag %q", srv.Name, version).
			WithHint("its latest version is %s", srv.Latest.Version)
	}

	if err != nil {
		return nil, err
	}

	if v.State == core.Unpublished {
		return nil, core.Errorf(core.Gone, "%s was unpublished by its owner on %s%s", label(v.Name, v.Version),
			v.StatusChangedAt.UTC().Format("2006-01-02"), reasonSuffix(v.Message)).
			WithHint("choose another version")
	}

	return v, nil
}

// Tools returns a version with the capabilities that the hub saw it offer.
type Tools func(context.Context, *core.Version) (*core.Version, error)

// SetTools sets the function behind WithTools. Call it before the service is used.
func (s *Service) SetTools(tools Tools) { s.tools = tools }

// WithTools returns a version with the tools that it really offers. All that shows or compares tools goes through it.
func (s *Service) WithTools(ctx context.Context, v *core.Version) (*core.Version, error) {
	if s.tools == nil {
		return v, nil
	}

	return s.tools(ctx, v)
}

// VersionWithTools is like Version, with the tools of WithTools.
func (s *Service) VersionWithTools(ctx context.Context, ref, version string) (*core.Version, error) {
	srv, err := s.Server(ctx, ref)
	if err != nil {
		return nil, err
	}

	return s.VersionWithToolsOf(ctx, srv, version)
}

// VersionWithToolsOf is like VersionWithTools for a server that was already read.
func (s *Service) VersionWithToolsOf(ctx context.Context, srv *core.Server, version string) (*core.Version, error) {
	v, err := s.VersionOf(ctx, srv, version)
	if err != nil {
		return nil, err
	}

	return s.WithTools(ctx, v)
}

func reasonSuffix(message string) string {
	if message == "" {
		return ""
	}

	return ": " + message
}

// Page returns one page of the official API's list.
func (s *Service) Page(ctx context.Context, q core.CatalogQuery) ([]core.CatalogRow, error) {
	onlySearches := q.Search != "" && q.Name == "" && q.UpdatedSince.IsZero()
	// Nearly every server has a version that matches, so the list of names can select the servers.
	if onlySearches && (q.Version == "" || q.Version == "latest") {
		return s.pageOfSearch(ctx, q, nil)
	}

	rows, err := s.store.Page(ctx, q)
	if err != nil {
		return rows, err
	}

	if len(rows) > 0 || q.Name == "" {
		return rows, nil
	}

	srv, err := s.store.Server(ctx, string(q.Name))
	if core.KindOf(err) == core.NotFound || (err == nil && srv.Name.Claim() == q.Name.Claim()) {
		return nil, nil
	}

	if err != nil {
		return nil, err
	}

	q.Name = srv.Name // The server was renamed.

	return s.store.Page(ctx, q)
}

// LatestOf returns the latest versions of servers in the form of the official API. See core.Catalog.
func (s *Service) LatestOf(ctx context.Context, serverIDs []string) ([]core.CatalogRow, error) {
	return s.store.LatestOf(ctx, serverIDs)
}

// PageWithout is like Page, but need not read the servers with unwanted names. It may still return some.
func (s *Service) PageWithout(ctx context.Context, q core.CatalogQuery, unwanted func(core.Name) bool) ([]core.CatalogRow, error) {
	if q.Name != "" {
		return s.Page(ctx, q)
	}

	return s.pageOfSearch(ctx, q, unwanted)
}

// Capabilities returns one page of capability names with their counts.
func (s *Service) Capabilities(ctx context.Context, q core.CapabilityQuery) ([]core.CapabilityCount, error) {
	return s.store.CountCapabilities(ctx, q)
}

// Quality returns the metadata score of a server.
func (s *Service) Quality(ctx context.Context, ref string) (*core.Server, core.Quality, error) {
	srv, versions, err := s.Versions(ctx, ref)
	if err != nil {
		return nil, core.Quality{}, err
	}

	latest, err := s.store.VersionByID(ctx, srv.Latest.VersionID)
	if err != nil {
		return nil, core.Quality{}, err
	}

	now := s.now()

	recent, err := s.store.InstallsByDay(ctx, srv.ID, now.AddDate(0, 0, -60))
	if err != nil {
		return nil, core.Quality{}, err
	}

	return srv, core.Assess(srv, latest, versions, recent, now), nil
}

// byIDs returns servers in the order of ids, without deleted ones.
func (s *Service) byIDs(ctx context.Context, ids []string) ([]*core.Server, error) {
	found, err := s.store.ServersByID(ctx, ids)
	if err != nil {
		return nil, err
	}

	slices.SortFunc(found, func(a, b *core.Server) int { return slices.Index(ids, a.ID) - slices.Index(ids, b.ID) })

	return slices.DeleteFunc(found, func(s *core.Server) bool { return s.Latest.Version == "" }), nil
}

// Counts returns the number of visible servers and versions.
func (s *Service) Counts(ctx context.Context) (servers, versions int64, err error) {
	return s.store.CountServers(ctx)
}

// PageByDate returns all versions of a server in the form of the official API, newest publication first.
func (s *Service) PageByDate(ctx context.Context, name core.Name, includeDeleted bool) ([]core.CatalogRow, error) {
	rows, err := s.Page(ctx, core.CatalogQuery{Limit: maxVersions, Name: name, IncludeDeleted: includeDeleted})
	if err != nil {
		return rows, err
	}

	if len(rows) < 2 {
		return rows, nil
	}

	srv, err := s.store.Server(ctx, string(name))
	if err != nil {
		return nil, err
	}

	versions, err := s.store.Versions(ctx, srv.ID)
	if err != nil {
		return nil, err
	}

	place := make(map[string]int, len(versions))
	for i, v := range versions {
		place[v.Version] = i
	}

	slices.SortStableFunc(rows, func(a, b core.CatalogRow) int { return place[a.Version] - place[b.Version] })

	return rows, nil
}

// maxVersions is the maximum number of versions per server, as in the official registry.
const maxVersions = 10000
