package core

import "cmp"

// originNames are the names of the catalogs that hubs import servers from, by the origin that is stored.
var originNames = map[string]string{
	"official-preview": "the preview of the official MCP Registry",

	"official": "the official MCP Registry", "docker/mcp-registry": "the Docker MCP catalog", "toolhive": "the ToolHive registry",
	"starter": "the starter catalog", "mcpm.sh": "mcpm.sh",
}

// OriginName returns the name of the catalog or hub that a server was copied from.
func OriginName(origin string) string { return cmp.Or(originNames[origin], origin) }

// CopiedFrom says where a copied server comes from. Catalogs are imported, other hubs are mirrored.
func CopiedFrom(origin string) string {
	if name := originNames[origin]; name != "" {
		return "imported from " + name
	}

	return "mirrored from " + origin
}
