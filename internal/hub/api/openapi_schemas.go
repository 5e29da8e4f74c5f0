package api

import (
	"encoding/json"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

const schemaPrefix = "#/components/schemas/"

// serverIDPattern matches names and UUIDs. It is only documented: requests for other IDs give 404.
const serverIDPattern = `^(@?[A-Za-z0-9._-]+/[A-Za-z0-9._-]+|[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})$`

// enum is a Go type with a fixed set of values, which generated clients get as a type.
type enum struct {
	name, description string
	values            []any
}

var enums = map[reflect.Type]enum{
	reflect.TypeFor[core.State](): {"VersionState", "Status of a version. It is being checked while it is submitted, validating, scanning, or in_review.",
		[]any{
			core.Published, core.Submitted, core.Validating, core.Scanning, core.InReview,
			core.Rejected, core.Deprecated, core.Yanked, core.Quarantined, core.Unpublished,
		}},
	reflect.TypeFor[core.Kind](): {"ErrorKind", "Stable error code.",
		[]any{core.NotFound, core.Invalid, core.Malformed, core.Exists, core.Conflict, core.Unauthenticated, core.Forbidden, core.Gone, core.TooLarge,
			core.RateLimited, core.Unavailable, core.Integrity, kindInternal}},
	reflect.TypeFor[core.Role]():           {"Role", "Role of an account.", []any{core.RoleUser, core.RoleAdmin, auth.RoleService}},
	reflect.TypeFor[core.Scope]():          {"Scope", "Permission of a credential.", []any{core.ScopeRead, core.ScopePublish, core.ScopeAdmin}},
	reflect.TypeFor[core.CapabilityType](): {"CapabilityType", "What a server offers.", []any{core.Tool, core.Resource, core.Prompt, core.Skill}},
	reflect.TypeFor[core.Severity]():       {"Severity", "How serious an issue is.", []any{core.SeverityError, core.SeverityWarning, core.SeverityInfo}},
}

// untagged has descriptions and examples for the properties of types that are not made for this API: those of the
// domain, and those of the official registry. All others have the tags doc and example.
var untagged = map[string]struct {
	description string
	example     any
}{
	"Annotations.readOnlyHint":         {"The tool changes nothing.", nil},
	"Annotations.destructiveHint":      {"The tool can delete or overwrite data.", nil},
	"Capability.type":                  {"What kind of capability this is.", nil},
	"Capability.name":                  {"Name in the protocol.", "query"},
	"Capability.title":                 {"Display name.", "Run a query"},
	"Capability.description":           {"Description for the model, written by the publisher.", "Runs a read-only SQL statement."},
	"Capability.schema":                {"Input schema of a tool, or the arguments of a prompt.", nil},
	"Capability.uri":                   {"URI or URI template of a resource.", "postgres://tables/{name}"},
	"Capability.annotations":           {"What the publisher says about the effects of a tool.", nil},
	"CapabilityCount.type":             {"What kind of capability this is.", nil},
	"CapabilityCount.name":             {"Name in the protocol.", "query"},
	"CapabilityCount.servers":          {"Number of servers that declare it.", 7},
	"Fragment.text":                    {"A piece of the text.", "Runs SQL"},
	"Reason.field":                     {"The part of the server that matches.", nil},
	"Suggestion.kind":                  {"What is suggested.", nil},
	"Suggestion.value":                 {"Name of the server or capability.", nil},
	"Suggestion.title":                 {"Display name of a server.", "Postgres"},
	"Suggestion.servers":               {"", 7},
	"Metadata.count":                   {"", 30},
	"Metadata.nextCursor":              {"", "eyJuIjoiYWNtZS9kYiJ9"},
	"RegistryExtensions.statusMessage": {"", "use 2.0.0"},
}

// serverJSONExample is a complete, publishable server.json. It replaces separate examples for the many optional properties.
var serverJSONExample = json.RawMessage(`{
	"$schema": "` + model.CurrentSchemaURL + `",
	"name": "io.github.acme/weather", "version": "1.0.0", "description": "Weather forecasts for any place.",
	"packages": [{"registryType": "npm", "identifier": "@acme/weather", "version": "1.0.0", "transport": {"type": "stdio"}}]
}`)

// formatExamples are the examples for all strings of a format.
var formatExamples = map[string]any{"date-time": "2026-01-31T09:30:00Z", "uuid": "01890a5d-ac96-774b-bcce-b302099a8057"}

// describeSchemas corrects and completes the schemas that Huma derives from Go types.
func describeSchemas(doc *huma.OpenAPI) {
	registry := doc.Components.Schemas
	schemas := registry.Map()

	for name, schema := range schemas {
		if registry.TypeFromRef(schemaPrefix+name) == nil { // A schema from externalSchema has no Go type.
			continue
		}

		schema.AdditionalProperties = nil // Clients must accept the properties that later releases add.

		for _, field := range reflect.VisibleFields(registry.TypeFromRef(schemaPrefix + name)) {
			key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if property := schema.Properties[key]; property != nil {
				describeProperty(name+"."+key, property, field.Type)
			}
		}
	}

	schemas["ServerJSON"].Examples = []any{serverJSONExample}

	for _, e := range enums { // Huma leaves out unused schemas.
		schemas[e.name] = &huma.Schema{Type: huma.TypeString, Description: e.description, Enum: e.values}
	}

	for _, op := range operationsOf(doc) {
		for _, p := range op.Parameters {
			describeValue(p.Schema)

			if p.Name == "id" && strings.HasPrefix(op.Path, "/api/v1/servers/") {
				p.Schema.Pattern = serverIDPattern
			}
		}

		if op.RequestBody != nil && op.RequestBody.Content["application/json"] != nil {
			closeObjects(registry, op.RequestBody.Content["application/json"].Schema)
		}
	}
}

// describeProperty completes the schema of a property with the Go type t. name is "Schema.property".
func describeProperty(name string, s *huma.Schema, t reflect.Type) {
	describeValue(s)

	extra := untagged[name]
	if extra.description != "" {
		s.Description = extra.description
	}

	if extra.example != nil {
		s.Examples = []any{extra.example}
	}

	switch {
	case name == "VersionDetail.server":
		s.Ref = schemaPrefix + "ServerJSON"
	case name == "HubPolicy.rules":
		s.Type = huma.TypeArray
		s.Items = &huma.Schema{Type: huma.TypeObject, AdditionalProperties: true}
	case name == "Capability.schema", name == "PolicyChange.rules": // Each is an object or a list.
	case t == reflect.TypeFor[json.RawMessage]():
		s.Type = huma.TypeObject
		s.AdditionalProperties = true
	case s.Items != nil && enums[t.Elem()].name != "":
		s.Items = &huma.Schema{Ref: schemaPrefix + enums[t.Elem()].name}
	case enums[t].name != "":
		*s = huma.Schema{Ref: schemaPrefix + enums[t].name, Description: s.Description}
	}
}

// describeValue completes the schema of a property or parameter.
func describeValue(s *huma.Schema) {
	s.Nullable = false // Responses have empty lists, and leave out missing values.

	if example, ok := formatExamples[s.Format]; ok && s.Examples == nil {
		s.Examples = []any{example}
	}
}

// closeObjects documents that the objects in a request body must not have unknown properties.
func closeObjects(registry huma.Registry, s *huma.Schema) {
	if s.Ref != "" {
		s = registry.SchemaFromRef(s.Ref)
	}

	if s.Items != nil {
		closeObjects(registry, s.Items)
	}

	if values, ok := s.AdditionalProperties.(*huma.Schema); ok {
		closeObjects(registry, values)
	}

	if len(s.Properties) == 0 || s.AdditionalProperties != nil {
		return
	}

	s.AdditionalProperties = false
	for _, property := range s.Properties {
		closeObjects(registry, property)
	}
}
