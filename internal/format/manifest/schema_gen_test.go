package manifest_test

import (
	"encoding/json"
	"reflect"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// object is a JSON object.
type object = map[string]any

// generateSchema generates the schema from the Go types. The committed file must be its result.
func generateSchema() []byte {
	g := &generator{defs: object{}}
	root := g.object(reflect.TypeFor[manifest.Manifest]())
	root["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	root["title"] = "mcp.json: an MCP server, or a project that uses MCP servers"
	root["$defs"] = g.defs

	b, err := json.MarshalIndent(root, "", "  ")
	if err != nil {
		panic("generateSchema: " + err.Error())
	}

	return append(b, '\n')
}

type generator struct{ defs object }

// words are the descriptions of fields. Others only have a type.
var words = map[string]string{
	"Manifest.name":            "Package name: @scope/name, or a reverse domain such as io.github.acme/postgres. Required to publish.",
	"Manifest.version":         "Semantic version, such as 1.4.2. A published version cannot be replaced.",
	"Manifest.description":     "What the server does, in one or two sentences.",
	"Manifest.license":         "SPDX expression, such as Apache-2.0.",
	"Manifest.servers":         "Ways to run or connect to the server, by name.",
	"Manifest.configuration":   "Settings for users, available as ${NAME} in args, env, url and headers.",
	"Manifest.permissions":     "Permissions that the server requires. Everything else is denied.",
	"Manifest.dependencies":    "Servers this one depends on, with npm version ranges. \"db2\": \"mcpm:@acme/db@^1\" installs a server under an alias; \"workspace:^\" is another member of this workspace.",
	"Manifest.devDependencies": "Servers needed only for development.",
	"Manifest.overrides":       "Versions to use instead of those that dependencies request.",
	"Manifest.options":         "Arguments, variables, and other options of dependencies, by name. mcpm install writes them. They are not published.",
	"Manifest.configured":      "What mcpm config and mcpm migrate keep outside of the project, by dependency. mcpm install and mcpm ci name what a machine lacks. It is not published.",
	"Configured.args":          "Additional arguments of the server. VALUE stands for everything but the names of options.",
	"Configured.tools":         "The tools that applications see.",
	"Options.args":             "Arguments of the server. ${workspace} is the project, ${HOME} the home directory, and any other ${NAME} a value that each user sets with mcpm config.",
	"Options.env":              "Environment variables of a package. ${NAME} is a value that each user provides.",
	"Options.values":           "Values for the settings of a server from a hub.",
	"Options.runner":           "Options of npx, uvx, or docker run, each as --NAME=VALUE.",
	"Options.registry":         "URL of the npm or PyPI registry of the package.",
	"Options.transport":        "Transport of a remote server: streamable-http or sse.",
	"Options.query":            "Query of the URL of a remote server.",
	"Options.headers":          "HTTP headers of a remote server.",
	"Options.secrets":          "Names of the values that are secrets.",
	"Options.permissions":      "Access to the hosts and paths that values name.",
	"Manifest.examples":        "Examples for the page of the server. mcpm test runs them.",
	"Example.request":          "What a user asks their assistant, such as: How many orders came in today?",
	"Example.tool":             "Name of the tool to call. An example has at most one of tool, resource, and prompt.",
	"Example.resource":         "URI of the resource to read.",
	"Example.prompt":           "Name of the prompt to get.",
	"Example.arguments":        "Arguments of the tool or prompt, as an object.",
	"Example.result":           "Text that the result contains. The page shows it, and mcpm test checks it.",
	"Example.skip":             "Keeps mcpm test from running the example, for one that changes data or costs money.",
	"Manifest.workspaces":      "Directories of the servers in this repository, as glob patterns. A leading ! excludes.",
	"Manifest.engines":         "Supported versions of mcp (protocol dates), node and python.",
	"Manifest.platforms":       "Supported systems: linux, darwin (macOS) or windows, optionally with an architecture as in linux/arm64. Default: all.",
	"ServerSpec.command":       "Program to run, without a shell. A relative path is a file in the bundle.",
	"ServerSpec.platforms":     "Other commands for single platforms: \"windows\", or \"linux/arm64\" for one architecture. They start files in the bundle.",
	"PlatformCommand.command":  "Program to run on this platform.",
	"PlatformCommand.args":     "Arguments on this platform. Default: those of the entry.",
	"ServerSpec.package":       "Package to run, in the format of server.json.",
	"ServerSpec.remote":        "Remote server with inputs, in the format of server.json.",
	"ServerSpec.listen":        "URL on this machine at which a command with the transport streamable-http or sse answers.",
	"ServerSpec.url":           "URL of a remote server.",
	"Permissions.network":      "Hosts the server may connect to, as host:port. *.example.com:443 includes subdomains.",
}

// enums are the possible values of fields.
var enums = map[string][]any{
	"Manifest.runtime":      {"docker", "node", "python", "go", "binary", "remote"},
	"ServerSpec.transport":  {model.TransportTypeStdio, model.TransportTypeStreamableHTTP, model.TransportTypeSSE},
	"Input.type":            {"string", "number", "boolean", "filepath"},
	"PathPermission.access": {"read", "write"},
	"Argument.type":         {"positional", "named"},
	"Input.format":          {"string", "number", "boolean", "filepath"},
}

func (g *generator) of(t reflect.Type) any {
	switch t {
	case reflect.TypeFor[json.RawMessage]():
		return object{}
	case reflect.TypeFor[manifest.Author](), reflect.TypeFor[manifest.Repository]():
		return object{"anyOf": []any{object{"type": "string"}, g.ref(t)}}
	case reflect.TypeFor[core.Capability]():
		return object{"anyOf": []any{object{"type": "string", "minLength": 1}, g.ref(t)}}
	}

	switch t.Kind() {
	case reflect.Pointer:
		return g.of(t.Elem())
	case reflect.Struct:
		return g.ref(t)
	case reflect.Slice:
		return object{"type": "array", "items": g.of(t.Elem())}
	case reflect.Map:
		return object{"type": "object", "additionalProperties": g.of(t.Elem())}
	case reflect.String:
		return object{"type": "string"}
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.Int:
		return object{"type": "integer"}
	case reflect.Float64:
		return object{"type": "number"}
	}

	return object{}
}

// ref returns a reference to the definition of a struct, and adds the definition if necessary. Types with the same name
// come from different packages.
func (g *generator) ref(t reflect.Type) any {
	name := t.Name()
	if strings.HasSuffix(t.PkgPath(), "/model") && name == "Input" {
		name = "OfficialInput"
	}

	if _, made := g.defs[name]; !made {
		g.defs[name] = object{}
		g.defs[name] = g.object(t)
	}

	return object{"$ref": "#/$defs/" + name}
}

func (g *generator) object(t reflect.Type) object {
	props, required := object{}, []any{}
	g.fields(t, props, &required)
	out := object{"type": "object", "properties": props}

	if t == reflect.TypeFor[core.Capability]() {
		// Parse fills in the type, and the schema comes from the protocol.
		required = []any{"name"}
		props["inputSchema"] = object{"type": "object"}
		props["arguments"] = object{"type": "array"}
		props["uriTemplate"] = object{"type": "string"}
	}

	if len(required) > 0 {
		out["required"] = required
	}

	if t == reflect.TypeFor[manifest.ServerSpec]() {
		var ways []any
		for _, way := range []string{"command", "package", "remote", "url"} {
			ways = append(ways, object{"required": []any{way}})
		}

		out["oneOf"] = ways
	}

	return out
}

func (g *generator) fields(t reflect.Type, props object, required *[]any) {
	for f := range t.Fields() {
		if f.Anonymous {
			g.fields(f.Type, props, required)
			continue
		}

		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if !f.IsExported() || name == "" || name == "-" {
			continue
		}

		s, _ := g.of(f.Type).(object)

		where := t.Name() + "." + name
		if w := words[where]; w != "" {
			s["description"] = w
		}

		if e := enums[where]; e != nil {
			s["enum"] = e
		}

		props[name] = s
		if !strings.Contains(options, "omitempty") {
			*required = append(*required, name)
		}
	}
}
