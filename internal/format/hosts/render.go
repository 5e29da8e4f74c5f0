package hosts

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Entry is a server to configure: with Command if it is local, or with URL if it is remote.
type Entry struct {
	Command   string
	Args      []string
	Env       map[string]string
	Dir       string // Dir is the working directory, for applications that have the member cwd.
	Transport string // Transport is streamable-http (default) or sse, for a remote server.
	URL       string
	Headers   map[string]string
}

// RunEntry returns the entry for a server that mcpm starts. command is mcpm's path, or "mcpm".
func RunEntry(command, name string, more ...string) Entry {
	return Entry{Command: command, Args: append([]string{"run", name}, more...)}
}

// SharedEntry returns the entry for a server in an application's project file. It works on all machines, since it has
// no machine-specific path.
func (h Host) SharedEntry(name string, more ...string) Entry {
	if h.byCwd {
		e := RunEntry("mcpm", name, more...)
		e.Dir = h.folder

		return e
	}

	if h.folder != "" {
		more = append([]string{"-C", h.folder}, more...)
	}

	return RunEntry("mcpm", name, more...)
}

// shape describes how an application configures a server. Members are written in the order of the fields.
type shape struct {
	kind    string            // kind is the member with the type of the server. The default is "type".
	stdio   string            // stdio is the type of a local server. It is "" for none.
	command string            // The default is "command".
	joined  bool              // The command and the arguments are one list.
	env     string            // The default is "env".
	remote  map[string]remote // remote is indexed by transport. It is nil if remote servers are not supported.
	headers string            // The default is "headers". A dot separates nested objects.
	fromEnv string            // fromEnv is the member for headers whose values are names of environment variables.
	bearer  string            // bearer is the member for the environment variable with the bearer token.
	reach   []member          // reach holds the members of every remote server.
	always  []member          // always holds the members at the end of every entry.
}

// remote describes how an application configures one transport.
type remote struct {
	kind string // kind is the value of the member kind. It is "" for none.
	url  string // url is the member with the URL.
}

// member is an object member. Files keep their order.
type member struct {
	name  string
	value any
}

// gemini distinguishes transports by the member with the URL.
var gemini = map[string]remote{"streamable-http": {url: "httpUrl"}, "sse": {url: "url"}}

// typed is for applications that require the transport.
func typed(http, sse string) map[string]remote {
	return map[string]remote{"streamable-http": {http, "url"}, "sse": {sse, "url"}}
}

// untyped is for applications that detect the transport.
func untyped(url string) map[string]remote {
	return map[string]remote{"streamable-http": {url: url}, "sse": {url: url}}
}

// Render returns the compact JSON of an entry for the application's file. It fails with Invalid if the entry is a
// remote server and the application does not support them.
func Render(h Host, e Entry) (json.RawMessage, error) {
	s := h.shape
	kind := cmp.Or(s.kind, "type")

	var out []member

	if e.URL != "" {
		transport := cmp.Or(e.Transport, "streamable-http")

		r, ok := s.remote[transport]
		if !ok {
			return nil, core.Errorf(core.Invalid, "%s does not support remote servers (%s) in its configuration file", h.Name, transport).
				WithHint("use mcpm to connect it: {\"command\": \"mcpm\", \"args\": [\"run\", \"NAME\"]}")
		}

		out = []member{{kind, r.kind}, {r.url, e.URL}}

		name, under, nested := strings.Cut(cmp.Or(s.headers, "headers"), ".")
		switch {
		case len(e.Headers) > 0 && nested:
			out = append(out, member{name, map[string]any{under: e.Headers}})
		default:
			out = append(out, member{name, e.Headers})
		}

		out = append(out, s.reach...)
	} else {
		out = []member{{kind, s.stdio}}
		if s.joined {
			out = append(out, member{cmp.Or(s.command, "command"), append([]string{e.Command}, e.Args...)})
		} else {
			out = append(out, member{cmp.Or(s.command, "command"), e.Command}, member{"args", e.Args})
		}

		out = append(out, member{"cwd", e.Dir}, member{cmp.Or(s.env, "env"), e.Env})
	}

	out = append(out, s.always...)

	return object(slices.DeleteFunc(out, member.isEmpty))
}

// isEmpty reports whether a member is left out. False is a value.
func (m member) isEmpty() bool {
	v := reflect.ValueOf(m.value)

	switch v.Kind() {
	case reflect.Bool:
		return false
	case reflect.Slice, reflect.Map:
		return v.Len() == 0
	}

	return v.IsZero()
}

// object encodes members in order.
func object(members []member) (json.RawMessage, error) {
	var b bytes.Buffer
	b.WriteByte('{')

	for _, m := range members {
		value, err := marshal(m.value)
		if err != nil {
			return nil, err
		}

		if b.Len() > 1 {
			b.WriteByte(',')
		}

		name, err := marshal(m.name)
		if err != nil {
			return nil, err
		}

		b.Write(name)
		b.WriteByte(':')
		b.Write(value)
	}

	b.WriteByte('}')

	return b.Bytes(), nil
}

// Runs returns the command line of an entry, or nil if it starts nothing.
func Runs(h Host, value json.RawMessage) []string {
	var all map[string]json.RawMessage
	if json.Unmarshal(value, &all) != nil {
		return nil
	}

	var args []string

	command := all[cmp.Or(h.shape.command, "command")]
	if json.Unmarshal(command, &args) == nil {
		return withoutWSL(args)
	}

	var first string
	if json.Unmarshal(command, &first) != nil {
		return nil
	}

	_ = json.Unmarshal(all["args"], &args)

	return withoutWSL(append([]string{first}, args...))
}

// remoteOnly lists members that are only valid for remote servers. Codex and opencode reject the whole file if a local
// server has one.
var remoteOnly = []string{
	"url", "serverUrl", "httpUrl", "uri", "headers", "http_headers", "env_http_headers", "http_headers_helper", "headersHelper",
	"bearer_token", "bearer_token_env_var", "auth", "oauth", "oauth_resource", "scopes", "authProviderType", "targetAudience", "targetServiceAccount",
}

// Misplaced returns the members of an entry that are not valid together with its command.
func Misplaced(h Host, value json.RawMessage) []string {
	var all map[string]json.RawMessage
	if json.Unmarshal(value, &all) != nil || all[cmp.Or(h.shape.command, "command")] == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return !slices.Contains(remoteOnly, name) })
}

// Merge adds the user's changes of an existing entry to the entry want: additional members and variables, and whether
// it is enabled. It omits members that are not valid for commands.
func Merge(h Host, have, want json.RawMessage) (json.RawMessage, error) {
	var old, next map[string]json.RawMessage
	if err := json.Unmarshal(have, &old); err != nil {
		return want, nil
	}

	if err := json.Unmarshal(want, &next); err != nil {
		return nil, err
	}

	names, err := memberNames(want)
	if err != nil {
		return nil, err
	}

	envName := cmp.Or(h.shape.env, "env")
	env := map[string]string{}
	_ = json.Unmarshal(old[envName], &env)
	ours := len(env) > 0

	maps.DeleteFunc(env, func(k, _ string) bool { return strings.HasPrefix(k, "MCPM_") })

	_ = json.Unmarshal(next[envName], &env) // mcpm's values have priority; there may be none.
	if next[cmp.Or(h.shape.command, "command")] != nil {
		maps.DeleteFunc(old, func(name string, _ json.RawMessage) bool { return slices.Contains(remoteOnly, name) })
	}

	var out []member

	for _, name := range names {
		switch {
		case name == envName:
		case old[name] != nil && (name == "enabled" || name == "disabled" || name == "timeout" || name == "tools"):
			out = append(out, member{name, old[name]})
		default:
			out = append(out, member{name, next[name]})
		}
	}

	if len(env) > 0 || (old[envName] != nil && !ours) {
		out = append(out, member{envName, env})
	}

	for _, name := range slices.Sorted(maps.Keys(old)) {
		if next[name] == nil && name != envName {
			out = append(out, member{name, old[name]})
		}
	}

	return object(out)
}

// memberNames returns the names of an object's members in order.
func memberNames(object json.RawMessage) ([]string, error) {
	dec := json.NewDecoder(bytes.NewReader(object))
	if _, err := dec.Token(); err != nil {
		return nil, err
	}

	var names []string

	for dec.More() {
		t, err := dec.Token()
		if err != nil {
			return nil, err
		}

		var skip json.RawMessage
		if err := dec.Decode(&skip); err != nil {
			return nil, err
		}

		name, _ := t.(string)
		names = append(names, name)
	}

	return names, nil
}

// File returns a complete file of the application with the given entries, indented by two spaces, with a newline at the
// end. Names are in the given order.
func File(h Host, names []string, entries map[string]Entry) ([]byte, error) {
	var text []byte

	for _, name := range names {
		value, err := Render(h, entries[name])
		if err != nil {
			return nil, err
		}

		if text, _, err = h.Insert(text, name, value); err != nil {
			return nil, err
		}
	}

	return text, nil
}

// Example returns a complete file with a local server and, if supported, a remote server.
func Example(h Host) []byte {
	names := []string{"weather"}
	entries := map[string]Entry{"weather": RunEntry("mcpm", "@acme/weather")}

	if h.Remote() {
		names = append(names, "tickets")
		entries["tickets"] = Entry{URL: "https://mcp.example.com/mcp", Headers: map[string]string{"Authorization": "Bearer TOKEN"}}
	}

	text, err := File(h, names, entries)
	if err != nil {
		panic("hosts: Example: " + err.Error())
	}

	return text
}

func marshal(v any) ([]byte, error) {
	var b bytes.Buffer

	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false) // Keep "<" and "&" in arguments readable.

	if err := enc.Encode(v); err != nil {
		return nil, err
	}

	return bytes.TrimRight(b.Bytes(), "\n"), nil
}
