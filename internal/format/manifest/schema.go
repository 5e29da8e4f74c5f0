package manifest

import (
	_ "embed"
	"slices"
)

//go:embed mcp.schema.json
var schema []byte

// Schema returns the JSON Schema (draft 2020-12) of mcp.json, for editors. It is less strict than Parse and Validate,
// which also check rules that a schema cannot express.
func Schema() []byte { return slices.Clone(schema) }
