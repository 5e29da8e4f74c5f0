package registry

import (
	"cmp"
	"context"
	"errors"
	"io"
	"runtime"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/hub/platform/limiter"
	"github.com/mcphub/mcphub/internal/lib/cache"
	"golang.org/x/sync/semaphore"
)

// File is a file in a bundle.
type File struct {
	bundle.Entry
	Digest string
}

// archives limits the cost of unpacking bundles, which any visitor can trigger.
type archives struct {
	lists cache.Cache[map[string]File] // lists has the files of bundles by their digests.
	slots *semaphore.Weighted
}

// keptFiles is how many entries the cached lists have together. Each takes about 200 bytes.
const keptFiles = 100_000

func newArchives() archives {
	size := func(_ string, files map[string]File) uint32 { return uint32(len(files) + 1) }

	return archives{
		lists: cache.New(cache.Options[map[string]File]{Max: keptFiles, Size: size}),
		slots: semaphore.NewWeighted(int64(max(1, runtime.GOMAXPROCS(0)/2))),
	}
}

// Files returns the files of a version, which may be nil, by path. The caller checks who may see them, and must not change the map.
func (s *Bundles) Files(ctx context.Context, v *core.Version) (map[string]File, error) {
	files := map[string]File{}
	if v == nil || v.Bundle == nil {
		return files, nil
	}

	if known, ok := s.archives.lists.Get(v.Bundle.Digest); ok {
		return known, nil
	}

	err := s.eachFile(ctx, v, func(e bundle.Entry, body io.Reader) error {
		h := digest.NewHasher()
		_, err := io.Copy(h, body)
		files[e.Path] = File{Entry: e, Digest: h.SHA256()}

		return err
	})
	if err == nil {
		s.archives.lists.Set(v.Bundle.Digest, files)
	}

	return files, err
}

// errAllRead ends the walk through an archive early.
var errAllRead = errors.New("all files were read")

// ReadFiles returns the content of those files of a version that have one of some paths and at most limit bytes. The caller checks
// who may see them.
func (s *Bundles) ReadFiles(ctx context.Context, v *core.Version, limit int64, paths ...string) (map[string][]byte, error) {
	files, err := s.Files(ctx, v)
	texts := map[string][]byte{}
	wanted := map[string]bool{}

	for _, path := range paths {
		if f, ok := files[path]; ok && f.Size <= limit {
			wanted[path] = true
		}
	}

	if err != nil {
		return texts, err
	}

	if len(wanted) == 0 {
		return texts, nil
	}

	err = s.eachFile(ctx, v, func(e bundle.Entry, body io.Reader) (err error) {
		if wanted[e.Path] {
			texts[e.Path], err = io.ReadAll(body)
		}

		if err == nil && len(texts) == len(wanted) {
			return errAllRead
		}

		return err
	})
	if errors.Is(err, errAllRead) {
		return texts, nil
	}

	return texts, err
}

// eachFile calls fn for the files in the bundle of a version.
func (s *Bundles) eachFile(ctx context.Context, v *core.Version, fn func(bundle.Entry, io.Reader) error) error {
	limiter.Leave(ctx) // The request before this one may wait for the storage.

	if err := s.archives.slots.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.archives.slots.Release(1)

	r, err := s.openBundle(ctx, v)
	if err != nil {
		return err
	}
	defer r.Close()

	limits := bundle.DefaultLimits
	limits.Packed = cmp.Or(v.Bundle.Size, s.maxBytes)

	_, err = bundle.Walk(r, limits, func(e bundle.Entry, body io.Reader) error { return cmp.Or(fn(e, body), ctx.Err()) })

	return err
}
