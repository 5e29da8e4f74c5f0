package web

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/web/markdown"
	"github.com/mcphub/mcphub/internal/lib/cache"
)

// kept has the slow parts of a server's pages. They are the same for all visitors, so they also help those who are signed in,
// whose pages are never cached. Pages must not change them.
type kept struct {
	readmes   cache.Cache[markdown.Page]
	manifests cache.Cache[keptManifest]
	ratings   cache.Cache[core.Rating]
}

type keptManifest struct {
	*manifest.Manifest
	size int
}

const (
	keptBytes   = 8 << 20
	keptRatings = 2000
	ratingTTL   = 10 * time.Second // The rating of an older version can change without an event.
)

func newKept() kept {
	return kept{
		readmes: cache.New(cache.Options[markdown.Page]{
			Max:  keptBytes,
			Size: func(key string, p markdown.Page) uint32 { return uint32(len(key) + 2*len(p.HTML)) },
			TTL:  func(markdown.Page) time.Duration { return time.Hour },
		}),
		manifests: cache.New(cache.Options[keptManifest]{Max: keptBytes, Size: func(_ string, m keptManifest) uint32 { return uint32(1024 + 4*m.size) }}),
		ratings:   cache.New(cache.Options[core.Rating]{Max: keptRatings, TTL: func(core.Rating) time.Duration { return ratingTTL }}),
	}
}

// keptReadme is readme with a cache. The readme of a package can arrive later, and links depend on the name and the repository.
func (s *ServerPages) keptReadme(ctx context.Context, v *serverView) markdown.Page {
	key := fmt.Sprint(v.Version.ID, " ", len(v.Version.Readme), " ", v.Server.Name, " ", v.Server.Repository)

	page, ok := s.kept.readmes.Get(key)
	if !ok {
		page = s.readme(v, s.bundled(ctx, v.Version), nil)
		s.kept.readmes.Set(key, page)
	}

	return page
}

// manifest finds a manifest by its text, because an import can replace that of a version.
func (k kept) manifest(v *core.Version) (*manifest.Manifest, error) {
	sum := sha256.Sum256(v.Manifest)
	if m, ok := k.manifests.Get(string(sum[:])); ok {
		return m.Manifest, nil
	}

	m, _, err := manifest.Parse(v.Manifest)
	if err == nil {
		k.manifests.Set(string(sum[:]), keptManifest{m, len(v.Manifest)})
	}

	return m, err
}

// keptRating rates a version again after any change of the catalog, or of the server's rating.
func (s *ServerPages) keptRating(ctx context.Context, srv *core.Server, v *core.Version) (core.Rating, error) {
	local, seen := s.Registry.Generation()

	key := fmt.Sprint(v.ID, srv.Security, local, seen)
	if rating, ok := s.kept.ratings.Get(key); ok {
		return rating, nil
	}

	rating, err := s.Security.Rating(ctx, v)
	if err != nil {
		return core.Rating{}, err
	}

	s.kept.ratings.Set(key, rating)

	return rating, nil
}
