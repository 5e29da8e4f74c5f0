package images

import (
	"context"
	"fmt"

	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// Describe creates a manifest from the labels of an image, and lists what was skipped or is missing.
func Describe(ctx context.Context, ref Reference, digest string, access Access) (*manifest.Manifest, []string, error) {
	labels, err := Labels(ctx, ref, digest, access, access)
	if err != nil {
		return nil, nil, err
	}

	m, warnings, err := catalogs.FromLabels(ref.At(digest), labels)
	if err == nil && labels[catalogs.ToolkitLabel] == "" {
		warnings = append(warnings, fmt.Sprintf("%s has no label %s: add its values and network permissions by hand", ref.Repository, catalogs.ToolkitLabel))
	}

	return m, warnings, err
}
