package api

import (
	"github.com/mcphub/mcphub/internal/core"
	apiv0 "github.com/modelcontextprotocol/registry/pkg/api/v0"
)

// These types only describe responses of the official API, which are joined from stored JSON. They differ from the
// registry's own by the metadata of this hub, see core.RenderMeta.

type serverResponse struct {
	Server apiv0.ServerJSON `json:"server" doc:"The server.json of the version."`
	Meta   responseMeta     `json:"_meta" doc:"What the registry knows about the version."`
}

type responseMeta struct {
	Official apiv0.RegistryExtensions `json:"io.modelcontextprotocol.registry/official" doc:"The metadata of the official registry API."`
	Hub      hubExtensions            `json:"io.mcphub/registry" doc:"The metadata that mcphub adds."`
}

type hubExtensions struct {
	State           core.State `json:"state" doc:"Status of the version, in more detail."`
	Mirrored        bool       `json:"mirrored" doc:"Whether the version was imported from another catalog or registry."`
	Origin          string     `json:"origin,omitempty" doc:"Catalog or registry that it was imported from." example:"docker/mcp-registry"`
	FullDescription string     `json:"fullDescription,omitempty" doc:"The description, if server.json has a shortened one." example:"Runs SQL queries on PostgreSQL."`
	Replacement     string     `json:"replacement,omitempty" doc:"The server to use instead." example:"@acme/sql"`
	Bundle          string     `json:"bundle,omitempty" doc:"SHA-256 of the bundle, if there is one." example:"sha256:9f86d081884c7d65..."`
}

type serverListResponse struct {
	Servers  []serverResponse `json:"servers" doc:"One entry for each version."`
	Metadata apiv0.Metadata   `json:"metadata" doc:"Size of this page, and the cursor of the next one."`
}

type statusChanges struct {
	UpdatedCount int              `json:"updatedCount" doc:"Number of versions that changed." example:"3"`
	Servers      []serverResponse `json:"servers" doc:"The versions that changed."`
}
