// Package migrate reads servers configured with other tools: files of AI applications, mcpm.sh, getmcpm, Docker's MCP
// profiles and ToolHive, including entries of Smithery. For each server, it returns its package, image, URL or name, or
// the reason why it cannot be identified. The files are untrusted: it limits sizes and counts, rejects YAML aliases,
// and runs nothing. It does no I/O.
package migrate

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	MaxFile    = 4 << 20 // MaxFile is in bytes; files of AI applications may be larger.
	MaxServers = 500
	maxWords   = 256
	maxWord    = 32 << 10
)

// Remote and Name are types of servers, in addition to the registry types npm, pypi and oci.
const (
	Remote = "remote" // Identifier is a URL.
	Name   = "name"   // Identifier is a name in the official registry or the Docker catalog.
)

// Server is a server in a file.
type Server struct {
	Key    string // Key is the name in the file.
	Groups []string

	Kind       string // Kind is npm, pypi, oci, Remote or Name. It is "" if Why is set.
	Identifier string // Identifier is a package, image without tag and digest, URL without query, or name.
	Version    string // Version is the requested version. It is "" for any.
	Range      string // Range is the requested range of versions, such as ^1.2.
	Origin     string // Origin is the scheme and host of a server on another machine, even if Why is set.
	Why        string // Why is the reason why it cannot be identified, as a sentence.

	Command   string
	Args      []string
	Env       map[string]string // Env holds the environment variables; Elsewhere has those that the application sets.
	Headers   map[string]string
	Query     string   // Query is the query of the URL, stored separately because it may contain keys.
	Elsewhere []string // Elsewhere holds the names of values that the other tool stores.
	Filled    []string // Filled holds the variables that were replaced with their current values.
	Unread    []string // Unread holds the fields and options of the entry that no other field of Server covers.
	Ours      bool     // Ours marks an entry of mcpm, whose Identifier is the name of the server.
}

// fail marks the server as unidentified, with a reason.
func (s *Server) fail(why string) {
	s.Kind = ""
	s.Identifier = ""
	s.Why = why
}

// FromHost parses the file of an AI application. Servers are sorted by name.
func FromHost(h hosts.Host, text []byte) ([]Server, error) { return Context{}.FromHost(h, text) }

// FromHost is like the function, and fills in the references that cannot stay in the entry of mcpm.
func (c Context) FromHost(h hosts.Host, text []byte) ([]Server, error) {
	entries, err := h.Entries(text)
	if err != nil {
		return nil, err
	}

	if err := checkServerCount(len(entries)); err != nil {
		return nil, err
	}

	var out []Server

	for _, key := range slices.Sorted(maps.Keys(entries)) {
		e, unread, err := hosts.ParseAll(h, entries[key])
		if err != nil {
			out = append(out, Server{Key: key, Why: "its entry does not have the format that " + h.Name + " uses"})
			continue
		}

		e, filled := c.fill(e)

		s := fromEntry(key, e)
		s.Filled = filled
		s.Unread = append(unread, s.Unread...)
		out = append(out, s)
	}

	return out, nil
}

// fill replaces the references in the command, the arguments, the address, and the headers of an entry, and returns the names of
// their variables. References in its environment stay, because the application passes their values to mcpm.
func (c Context) fill(e hosts.Entry) (_ hosts.Entry, filled []string) {
	if c.Getenv == nil {
		return e, nil
	}

	apply := func(expand func(string) string, text string) string {
		variables := VariablesIn(c.Normalize(text))
		forBridge := slices.ContainsFunc(variables, func(v Variable) bool { return e.Env[v.Name] != "" }) // See expandRemoteArgs.

		expanded := expand(text)
		if forBridge || Reference(expanded) {
			return text
		}

		for _, v := range variables {
			filled = append(filled, v.Name)
		}

		return expanded
	}

	e.Command = apply(c.Expand, e.Command)
	e.URL = apply(c.Expand, e.URL)

	for i, arg := range e.Args {
		e.Args[i] = apply(c.Expand, arg)
	}

	for name, value := range e.Headers {
		e.Headers[name] = apply(c.ExpandSecrets, value)
	}

	slices.Sort(filled)

	return e, slices.Compact(filled)
}

func checkServerCount(n int) error {
	if n > MaxServers {
		return core.Errorf(core.TooLarge, "it has %d servers; the limit is %d", n, MaxServers)
	}

	return nil
}

// fromEntry identifies the server of an entry.
func fromEntry(key string, e hosts.Entry) Server {
	s := Server{Key: key, Command: e.Command, Args: e.Args}

	words := append([]string{e.Command, e.URL}, e.Args...)
	for _, m := range []map[string]string{e.Env, e.Headers} {
		for k, v := range m {
			words = append(words, k, v)
		}
	}

	if len(words) > maxWords || slices.ContainsFunc(words, func(w string) bool { return len(w) > maxWord || strings.ContainsRune(w, 0) }) {
		return Server{Key: key, Why: "its entry is too large"}
	}

	s.Env, s.Elsewhere = splitReferences(e.Env)

	var away []string

	s.Headers, away = splitReferences(e.Headers)

	s.Elsewhere = append(s.Elsewhere, away...)
	if e.URL != "" {
		s.identifyURL(e.URL)
		return s
	}

	s.identifyCommand()

	return s
}

// Identify tries again to find the package of a server, whatever placeholders its arguments have. The result cannot be started.
func Identify(s Server) Server {
	again := Server{
		Key:     s.Key,
		Command: s.Command,
		Args:    slices.Clone(s.Args),
		Env:     map[string]string{},
		Headers: map[string]string{},
	}
	for i, arg := range again.Args {
		if Reference(arg) {
			again.Args[i] = "/" // The argument stays, because it can be the value of an option.
		}
	}

	again.identifyCommand()

	return again
}

// splitReferences separates values from references to values of the application, such as ${input:token}.
func splitReferences(all map[string]string) (values map[string]string, elsewhere []string) {
	values = map[string]string{}

	for _, k := range slices.Sorted(maps.Keys(all)) {
		if Reference(all[k]) {
			elsewhere = append(elsewhere, k)
		} else {
			values[k] = all[k]
		}
	}

	return values, elsewhere
}

// references matches references to values in applications: ${NAME} and ${input:name} in most, {env:NAME} and
// {file:PATH} in opencode, $NAME and %NAME% in Gemini CLI, $(command) in Crush. A dollar sign inside a word may be part
// of a password.
var references = lazyregexp.New(`\$\{|\{(?:env|file):|(?:^|[\s:=/,])(?:\$[A-Za-z_][A-Za-z0-9_]*(?:$|[\s:=/,])|%[A-Za-z_][A-Za-z0-9_]*%|\$\()`)

// Reference reports whether a value only refers to the real one.
func Reference(value string) bool { return references.MatchString(value) }

// identifyURL parses a URL. It removes parts that may contain a key.
func (s *Server) identifyURL(address string) {
	u, err := url.Parse(address)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.Host == "" {
		s.fail("its address is not an http or https URL")
		return
	}

	host := u.Hostname()

	local := host == "localhost" || strings.HasPrefix(host, "127.") || host == "::1" || host == "host.docker.internal"
	if !local && !Reference(u.Host) {
		s.Origin = u.Scheme + "://" + u.Host
	}

	switch {
	case Reference(address):
		s.fail("its address contains placeholders of the application")
	case local:
		s.fail("it runs on this machine (" + u.Host + "), so mcpm cannot identify it")
	case u.User != nil:
		s.fail("its address contains a password")
	default:
		s.Kind = Remote
		s.Query = u.RawQuery
		u.RawQuery = ""
		u.Fragment = ""
		s.Identifier = Address(u.String())
	}
}

// Address normalizes a URL for comparisons.
func Address(s string) string {
	u, err := url.Parse(s)
	if err != nil {
		return s
	}

	u.Scheme = strings.ToLower(u.Scheme)
	u.Host = strings.ToLower(u.Host)
	u.Path = strings.TrimRight(u.Path, "/")

	return u.String()
}
