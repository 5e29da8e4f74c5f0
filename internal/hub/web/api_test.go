package web_test

import (
	"testing"
)

const openAPI = `{"info": {"description": "Use **JSON**."}, "tags": [{"name": "servers", "description": "Read servers."}],
	"paths": {"/api/v1/servers/{id}": {"get": {"operationId": "getServer", "summary": "Get a server", "description": "By ` + "`name`" + `.", "tags": ["servers"],
		"parameters": [{"name": "id", "in": "path", "required": true, "description": "Its name.", "schema": {"type": "string", "examples": ["%40acme%2Fdb"]}},
			{"name": "sort", "in": "query", "schema": {"type": ["string", "null"], "enum": ["name", "score"]}}, {"name": "all", "in": "query", "schema": {"type": "boolean"}}],
		"responses": {"200": {"description": "OK", "content": {"application/json": {"schema": {"$ref": "#/components/schemas/Server"}}}}}}},
	"/api/v1/keys": {"post": {"operationId": "newKey", "summary": "Create a key", "tags": ["servers"], "security": [{"bearer": []}],
		"requestBody": {"content": {"application/json": {"schema": {"properties": {"name": {"type": "string", "examples": ["ci"]}}, "type": "object"}}}}, "responses": {}}}},
	"components": {"schemas": {"Server": {"type": "object", "properties": {"name": {"type": "string", "examples": ["@acme/db"]}, "tools": {"type": "integer"}, "like": {"type": "array", "items": {"$ref": "#/components/schemas/Server"}}}}}}}`

// TestExplorer: every operation has a page with a form for its parameters, examples, and a command.
func TestExplorer(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.page("GET", "/docs/api", nil, 404)

	s.config.OpenAPI = func() ([]byte, error) { return []byte(openAPI), nil }
	s.config.Cache = nil
	s.handler = newHandler(s.config)

	has(t, "the index", s.page("GET", "/docs/api", nil, 200), "<strong>JSON</strong>", `href="/tools/docs/api?topic=servers"`)
	has(t, "a topic", s.page("GET", "/docs/api?topic=servers", nil, 200), `href="/tools/docs/api/getServer"`, "/api/v1/servers/{id}", "Create a key")

	filtered := s.page("GET", "/docs/api?q=post+KEYS", nil, 200)
	has(t, "the filter", filtered, "Create a key")
	hasNot(t, "the filter", filtered, "getServer")
	has(t, "no match", s.page("GET", "/docs/api?q=zebra", nil, 200), "No operation matches")
	has(t, "an operation", s.page("GET", "/docs/api/getServer", nil, 200),
		`data-path="/tools/api/v1/servers/{id}"`, `value="@acme/db"`, "<option>score</option>", "<option>true</option>",
		"curl "+base+"/api/v1/servers/%40acme%2Fdb", "&#34;tools&#34;: 0", "<code>name</code>")
	has(t, "one with a body", s.page("GET", "/docs/api/newKey", nil, 200), "&#34;name&#34;: &#34;ci&#34;", `id="api-key"`, "curl -X POST -H")
	s.page("GET", "/docs/api/nothing", nil, 404)
}
