package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// bundleSample is how many bundles a running hub looks for.
const bundleSample = 200

// checkBundles fails if the storage lacks bundles that the records name. It does when one of several hubs was started
// without the --blobs of the others.
func (h *health) checkBundles(ctx context.Context) error {
	check, err := h.p.registry.CheckBundles(ctx, bundleSample)
	if err != nil {
		return errUnknown
	}

	if len(check.Missing) == 0 {
		return nil
	}

	_, target, _, _ := h.p.config.targets()

	return problem("%d of the last %s missing or damaged", len(check.Missing), core.Plural(check.Looked, "bundle")).
		WithCause(errors.New(missing(check.Missing) + " in " + strings.Trim(shown(target), `"`))).
		WithHint("their versions can't be installed; hubs that share a database need the same --blobs")
}

// missing says which bundles are missing, the first few by name.
func missing(list []core.BundleUse) string {
	const most = 3

	var names []string
	for _, u := range list[:min(len(list), most)] {
		names = append(names, strings.TrimSpace(u.Name.String()+" "+u.Version))
	}

	if more := len(list) - most; more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}

	are := "are"
	if len(list) == 1 {
		are = "is"
	}

	return fmt.Sprintf("%s %s missing or damaged (%s)", core.Plural(len(list), "bundle"), are, strings.Join(names, ", "))
}
