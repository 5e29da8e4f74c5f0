package core_test

import (
	"fmt"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

// TestFacets fails for a new facet, because indexes made before it have no values for it: its filter would find nothing.
func TestFacets(t *testing.T) {
	const indexed = "[category health host identifier lang license origin package permission platform prompt protocol publisher resource runtime security tool transport use]"
	if got := fmt.Sprint(core.Facets); got != indexed {
		t.Errorf("the facets are %s, not %s: also change schema in bleveindex and opensearch and vectorFormat in search, so that hubs rebuild their indexes", got, indexed)
	}
}
