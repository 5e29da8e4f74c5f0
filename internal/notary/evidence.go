package notary

import (
	"github.com/mcphub/mcphub/internal/wire"
)

// Evidence is what the hub knows about where a version comes from.
type Evidence = wire.Provenance
