package registry

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// CheckBundle returns an Unavailable error unless the complete bundle of a version is in the hub's storage. If it is
// missing, the storage lost files or does not belong to this database.
func (s *Service) CheckBundle(ctx context.Context, v *core.Version) error {
	size, err := s.blobs.Size(ctx, v.Bundle.Digest)
	switch {
	case core.KindOf(err) == core.NotFound:
		return lost(v, "is missing from", err)
	case err != nil:
		return err
	case size != v.Bundle.Size:
		return lost(v, "is damaged in", core.Errorf(core.Integrity, "blob %s has %d bytes, not %d", v.Bundle.Digest, size, v.Bundle.Size))
	}

	return nil
}

func lost(v *core.Version, what string, cause error) error {
	return core.Errorf(core.Unavailable, "the bundle of %s %s this hub's storage", label(v.Name, v.Version), what).
		WithHint("try again later; if the problem persists, contact the operator of this hub").WithCause(cause)
}

// openBundle opens the bundle of a version. It returns an Unavailable error for missing bundles, so that a check that
// cannot run does not count as failed.
func (s *Service) openBundle(ctx context.Context, v *core.Version) (io.ReadCloser, error) {
	if err := s.CheckBundle(ctx, v); err != nil {
		return nil, err
	}

	return s.blobs.Open(ctx, v.Bundle.Digest, 0, -1) //nolint:forbidigo // It is for the hub's own checks.
}

// BundleCheck is the result of CheckBundles.
type BundleCheck struct {
	Looked  int
	Missing MissingBundles
}

// CheckBundles checks that the storage has the bundles of the latest published versions, at most limit (0 for all).
// Bundles of the wrong size count as missing.
func (s *Service) CheckBundles(ctx context.Context, limit int) (BundleCheck, error) {
	uses, err := s.store.Bundles(ctx, limit)
	if err != nil {
		return BundleCheck{}, err
	}

	check := BundleCheck{Looked: len(uses)}
	for _, u := range uses {
		size, err := s.blobs.Size(ctx, u.Digest)
		if err != nil && core.KindOf(err) != core.NotFound {
			return check, err
		}

		if err != nil || size != u.Size {
			check.Missing = append(check.Missing, u)
		}
	}

	return check, nil
}

// MissingBundles lists bundles that are absent from the storage, or damaged.
type MissingBundles []core.BundleUse

// String counts the bundles, and names the first few.
func (list MissingBundles) String() string {
	first, more := core.First(list, 3)

	var names []string
	for _, u := range first {
		names = append(names, strings.TrimSpace(u.Name.String()+" "+u.Version))
	}

	if more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}

	return fmt.Sprintf("%s missing or damaged (%s)", core.Count(len(list), "bundle is", "bundles are"), strings.Join(names, ", "))
}
