package snippet

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
)

var (
	tomlRE = lazyregexp.New(`(?m)^\s*\[+\s*"?mcp_servers\b`)
	yamlRE = lazyregexp.New(`(?m)^\s*(?:- )?(?:command|cmd|url|uri):\s`)
)

// parseConfiguration returns the servers in the configuration of any application, or in a part of it. It returns none for
// text that is not a configuration. In a document, other JSON may have URLs, too.
func parseConfiguration(text string, document bool) ([]Server, error) {
	switch {
	case tomlRE.MatchString(text):
		id := "codex"
		if strings.Contains(text, "[[mcp_servers") {
			id = "mistral-vibe"
		}

		h, _ := hosts.ByID(id)

		raw, err := h.JSON([]byte(text))
		if err != nil {
			return nil, core.Errorf(core.Malformed, "the text is not valid TOML: %v", err).WithHint("copy the whole part that starts with [mcp_servers")
		}

		return servers(string(raw), document)
	case !strings.Contains(text, "{\n") && yamlRE.MatchString(text):
		raw, err := migrate.AsJSON([]byte(text))
		if err != nil {
			return nil, err
		}

		return servers(string(raw), document)
	}

	if !strings.Contains(text, `"`) {
		text = quoteReplacer.Replace(text)
	}

	var (
		out, broken []Server
		failed      error
	)

	found, err := jsonObjects(text)
	if core.KindOf(err) == core.TooLarge {
		return nil, err
	}

	for _, object := range found {
		all, err := servers(object, document)
		if core.KindOf(err) == core.Malformed {
			err = (&mistake{err, unkeyed(text, object)})

			if !document && entryRE.MatchString(object) {
				broken = append(broken, Server{Name: "a part of the text", Problem: err})
			}
		}

		if failed == nil {
			failed = err
		}

		out = append(out, all...)
		if len(out) > MaxServers {
			return nil, errTooManyServers(len(out))
		}
	}

	if m, ok := errors.AsType[*mistake](err); ok && !document && entryRE.MatchString(m.part) {
		broken = append(broken, Server{Name: "a part of the text", Problem: err})
	}

	if len(out) > 0 {
		return append(out, broken...), nil
	}

	return nil, cmp.Or(failed, err)
}

var entryRE = lazyregexp.New(`"(?:command|url)"\s*:`)

// unkeyed returns an object as it appears in the text, without the key that jsonObjects has wrapped around it.
func unkeyed(text, object string) string {
	if _, inner, ok := strings.Cut(object, `": `); ok && !strings.Contains(text, object) {
		return strings.TrimSuffix(inner, "}")
	}

	return object
}

var (
	keyRE = lazyregexp.New(`"([^"\n]*)"\s*:\s*$`)

	// straight replaces the quotes of web pages, and the tripled ones of PowerShell.
	quoteReplacer = strings.NewReplacer("“", `"`, "”", `"`, "„", `"`, "‘", "'", "’", "'", `"""`, `"`)
	dots          = lazyregexp.New(`(?m)^\s*(?:\.\.\.|…)\s*,?\s*$`)
)

const maxObjects = 1000

// jsonObjects returns the outermost JSON objects in a text, with the keys in front of them: {"key": {...}}.
func jsonObjects(text string) ([]string, error) {
	var out []string

	depth := 0
	start := 0

	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '{':
			if depth == 0 {
				start = i
			}

			depth++
		case depth == 0:
		case c == '}':
			depth--

			if depth > 0 {
				continue
			}

			object := text[start : i+1]
			if !strings.Contains(object, `"`) {
				continue
			}

			if m := keyRE.FindStringSubmatch(text[max(0, start-200):start]); m != nil {
				object = `{"` + m[1] + `": ` + object + `}`
			}

			out = append(out, object)
			if len(out) > maxObjects {
				return nil, core.Errorf(core.TooLarge, "the text has more than %d JSON objects", maxObjects)
			}
		case c == '"':
			i = endOfString(text, i)
		case strings.HasPrefix(text[i:], "//"):
			for i+1 < len(text) && text[i+1] != '\n' {
				i++
			}
		}
	}

	if depth > 0 {
		err := core.Errorf(core.Malformed, "the JSON is not complete: %d closing braces are missing", depth).WithHint("copy it up to its last brace")
		return out, &mistake{err, text[start:]}
	}

	return out, nil
}

// endOfString returns the position of the quote that ends a JSON string, or of the last byte of its line.
func endOfString(text string, i int) int {
	for i++; i < len(text) && text[i] != '"' && text[i] != '\n'; i++ {
		if text[i] == '\\' {
			i++
		}
	}

	return i
}

// servers returns the servers in a JSON object.
func servers(object string, document bool) ([]Server, error) {
	root, err := jsonc.Parse("the JSON", []byte(object), true)
	if err != nil {
		repaired, again := jsonc.Parse("the JSON", []byte(dots.ReplaceAllString(quoteReplacer.Replace(object), "")), true)
		if again != nil {
			return nil, err
		}

		root = repaired
	}

	c := config{keys: []string{"mcp.servers"}, passwords: map[string]bool{}}
	for _, h := range hosts.All() {
		c.keys = append(c.keys, h.Key)
	}

	c.findPasswordInputs(root)

	if !c.readKnownKeys(root) && ((!document && isMap(root)) || !onlyURLs(root)) {
		c.walk("", root)
	}

	if len(c.out) > MaxServers {
		return nil, errTooManyServers(len(c.out))
	}

	return c.out, nil
}

// isMap reports whether an object is the entry of a server, or has only objects, as a list of servers by name.
func isMap(n *jsonc.Node) bool {
	return isEntry(n) || !slices.ContainsFunc(n.Members, func(m jsonc.Member) bool { return m.Value.Kind != jsonc.Object && m.Value.Kind != jsonc.Array })
}

// onlyURLs reports whether the first entry in an object has a URL without any sign of an MCP server. READMEs also show tool calls
// and API responses, which look like that.
func onlyURLs(n *jsonc.Node) bool {
	if isEntry(n) {
		address := cmp.Or(text(n, "url"), text(n, "uri"))
		return address != "" && !isEndpoint(address) && transport(text(n, "type")) == "" && n.Get("headers") == nil
	}

	for _, m := range n.Members {
		if onlyURLs(m.Value) {
			return true
		}
	}

	return slices.ContainsFunc(n.Items, onlyURLs)
}

type config struct {
	keys      []string // keys holds the members with servers in the files of applications.
	passwords map[string]bool
	out       []Server
}

// findPasswordInputs finds the inputs of VS Code that are passwords.
func (c *config) findPasswordInputs(n *jsonc.Node) {
	for _, m := range n.Members {
		if m.Name != "inputs" {
			c.findPasswordInputs(m.Value)
			continue
		}

		for _, item := range m.Value.Items {
			id := item.Get("id")
			password := item.Get("password")

			if id != nil && password != nil && password.Bool {
				c.passwords[id.Text] = true
			}
		}
	}
}

// readKnownKeys reads the servers under the keys that applications use. Their files may have other objects that look alike.
func (c *config) readKnownKeys(n *jsonc.Node) bool {
	found := false

	for _, m := range n.Members {
		switch {
		case slices.Contains(c.keys, m.Name) && !isEntry(m.Value) && (m.Value.Kind == jsonc.Object || m.Value.Kind == jsonc.Array):
			c.walk("", m.Value)

			found = true
		case !isEntry(n) && c.readKnownKeys(m.Value):
			found = true
		}
	}

	return found
}

var notServers = []string{"inputs", "repository", "bugs", "funding", "author", "env", "headers"}

func (c *config) walk(name string, n *jsonc.Node) {
	if isEntry(n) {
		c.entry(name, n)
		return
	}

	for _, item := range n.Items {
		c.walk("", item)
	}

	for _, m := range n.Members {
		inner := m.Name
		if m.Name == "config" {
			inner = text(n, "name")
		}

		if !slices.Contains(notServers, m.Name) {
			c.walk(inner, m.Value)
		}
	}
}

// text returns the member of an object that is a string, or "".
func text(n *jsonc.Node, name string) string {
	if v := n.Get(name); v != nil && v.Kind == jsonc.String {
		return v.Text
	}

	return ""
}

func isEntry(n *jsonc.Node) bool {
	for _, name := range []string{"command", "cmd"} {
		if v := n.Get(name); v != nil && ((v.Kind == jsonc.String && v.Text != "") || v.Kind == jsonc.Array || v.Get("path") != nil) {
			return true
		}
	}

	return slices.ContainsFunc(addresses, func(name string) bool { return text(n, name) != "" })
}

var addresses = []string{"url", "serverUrl", "httpUrl", "uri"}

// hostOf returns the application whose format an entry has.
func hostOf(n *jsonc.Node) hosts.Host {
	id := "cursor"

	for _, m := range n.Members {
		switch {
		case m.Name == "environment" || (m.Name == "command" && m.Value.Kind == jsonc.Array):
			id = "opencode"
		case m.Name == "cmd" || m.Name == "envs":
			id = "goose"
		case m.Name == "requestOptions":
			id = "continue"
		case m.Name == "http_headers" || m.Name == "env_http_headers" || m.Name == "bearer_token_env_var":
			id = "codex"
		}
	}

	h, _ := hosts.ByID(id)

	return h
}

// entry reads the entry of a server. If it cannot be installed, the server has the reason.
func (c *config) entry(name string, n *jsonc.Node) {
	d := newDraft()
	d.passwords = c.passwords
	d.Name = cmp.Or(name, text(n, "name"))

	s := d.server(n)
	if (s.Problem != nil || d.unidentified()) && bracedVariable.MatchString(string(n.JSON())) {
		s.waiting = &waiting{name: cmp.Or(name, text(n, "name")), passwords: c.passwords, entry: n}
	}

	c.out = append(c.out, s)
}

// bracedVariable matches the start of a reference that Resolve may fill in.
var bracedVariable = lazyregexp.New(`\$\{|\{env:`)

func (d *draft) server(n *jsonc.Node) Server {
	failed := func(err error) Server {
		return Server{Name: strings.ToValidUTF8(strings.Map(dropControlChar, d.Name), ""), Problem: err}
	}

	if err := d.entry(n); err != nil {
		return failed(err)
	}

	s, err := d.finish()
	if err != nil {
		return failed(err)
	}

	return s
}

func dropControlChar(r rune) rune {
	if hasControlChars(string(r)) {
		return -1
	}

	return r
}

// entry reads one server from the configuration of an AI application. A command that is an object with a path is flattened first,
// and one that is a whole command line is split into words.
func (d *draft) entry(n *jsonc.Node) error {
	if old := n.Get("command"); old != nil && old.Get("path") != nil {
		flat := *old
		flat.Members = slices.DeleteFunc(slices.Concat(n.Members, old.Members), func(m jsonc.Member) bool { return m.Name == "command" || m.Name == "path" })
		flat.Members = append(flat.Members, jsonc.Member{Name: "command", Value: old.Get("path")})
		n = &flat
	}

	e, unread, err := hosts.ParseAll(hostOf(n), json.RawMessage(n.JSON()))
	if err != nil {
		return err
	}

	if d.expand != nil {
		e = d.expandFirst(e)
	}

	for _, name := range unread {
		if !d.field(name, n.Get(name)) {
			d.skip(name)
		}
	}

	for k, v := range e.Env {
		d.env[k] = v
	}

	for k, v := range e.Headers {
		d.headers[k] = v
	}

	if e.URL != "" {
		d.Transport = cmp.Or(transport(text(n, "type")), transport(text(n, "transport")), transport(text(n, "transportType")))
		if d.Transport == "" && text(n, "httpUrl") != "" {
			d.Transport = transport("http")
		}

		if err := checkURL(e.URL); err != nil {
			return err
		}

		d.remote(e.URL)

		return nil
	}

	words := append([]string{e.Command}, e.Args...)
	if lines := shell.Commands(e.Command); !isProgram(e.Command) && len(lines) == 1 && startsCommand(lines[0]) {
		words = append(lines[0], e.Args...)
	}

	return d.start(words, 0)
}

// field reads a member of an entry that only some applications have, and reports whether it could.
func (d *draft) field(name string, value *jsonc.Node) bool {
	switch {
	case value == nil:
		return false
	case (name == "env_keys" || name == "env_vars") && value.Kind == jsonc.Array:
		for _, item := range value.Items {
			if item.Kind != jsonc.String {
				return false
			}

			d.env[item.Text] = ""
		}
	case (name == "envFile" || name == "env_file") && value.Kind == jsonc.String:
		d.envFiles = append(d.envFiles, value.Text)
	case name == "cwd" && value.Kind == jsonc.String:
		d.dir = value.Text
	default:
		return name == "inputs"
	}

	return true
}

// anyInstallable returns all servers, or the first server's error if none can be installed.
func anyInstallable(all []Server) ([]Server, error) {
	if len(all) > 0 && !slices.ContainsFunc(all, func(s Server) bool { return s.Problem == nil || s.waiting != nil }) {
		return nil, all[0].Problem
	}

	return all, nil
}
