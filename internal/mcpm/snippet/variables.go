package snippet

import (
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
)

// waiting is an entry whose package or address depends on variables, which this package does not read.
type waiting struct {
	name      string
	passwords map[string]bool
	entry     *jsonc.Node
}

// hasVariables reports whether a text refers to environment variables.
func hasVariables(text string) bool {
	return len(migrate.VariablesIn(migrate.Context{}.Normalize(text))) > 0
}

// Resolve gives the references of a server their meaning. Those that decide which server it is are filled in, and so are those of a
// remote server, which gets nothing from the environment later. The others get one syntax, and are filled in at each start.
// filled has the names of the variables that were read.
func (s Server) Resolve(c migrate.Context) (_ Server, filled []string) {
	if getenv := c.Getenv; getenv != nil {
		c.Getenv = func(name string) string {
			if getenv(name) != "" && !slices.Contains(filled, name) {
				filled = append(filled, name)
			}

			return getenv(name)
		}
	}

	if s.waiting != nil {
		part := s.Part
		s = s.waiting.resolve(c)
		s.Part = part
	}

	s.Args = slices.Clone(s.Args)
	for i, arg := range s.Args {
		s.Args[i] = c.Normalize(arg)
	}

	s.Inputs = slices.Clone(s.Inputs)
	for i := range s.Inputs {
		s.Inputs[i].resolve(c)
	}

	if s.Type == Remote {
		s.ID = fillQuery(c, s.ID)
	}

	return s, filled
}

func (in *Input) resolve(c migrate.Context) {
	if in.Refers == "" {
		return
	}

	if !in.Header {
		in.Refers = c.Normalize(in.Refers)

		if isProjectOrHomePath(in.Refers) && in.Prefix == "" {
			in.Value = in.Refers
			in.Refers = ""
		}

		return
	}

	value := c.ExpandSecrets(in.Refers)
	if value != "" && !migrate.Reference(value) {
		in.Value = in.Prefix + value
		in.Secret = in.Secret || migrate.Secret("", in.Value) || slices.ContainsFunc(migrate.VariablesIn(in.Refers), isSecretVariable)
		in.Private = true
		in.Prefix = ""
		in.Refers = ""
	}
}

func isSecretVariable(v migrate.Variable) bool { return migrate.Secret(v.Name, "") }

// fillQuery fills in the values in the query of a URL. A secret is only filled in for a key that marks it as one, because other
// values are written to mcp.json.
func fillQuery(c migrate.Context, address string) string {
	base, query, found := strings.Cut(address, "?")
	if !found {
		return address
	}

	pairs := strings.Split(query, "&")

	for i, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")

		expanded := c.Expand(value)
		if migrate.Secret(key, "?"+pair) {
			expanded = c.ExpandSecrets(value)
		}

		if expanded != value && !migrate.Reference(expanded) {
			pairs[i] = key + "=" + url.QueryEscape(expanded)
		}
	}

	return base + "?" + strings.Join(pairs, "&")
}

// resolve reads the entry again, with the values of its variables.
func (w *waiting) resolve(c migrate.Context) Server {
	d := newDraft()
	d.Name = w.name
	d.passwords = w.passwords
	d.expand = c.Expand

	return d.server(w.entry)
}

// expandFirst fills in the variables of an entry's address and command, and of as few arguments as it takes to tell its server.
func (d *draft) expandFirst(e hosts.Entry) hosts.Entry {
	address, query, hasQuery := strings.Cut(e.URL, "?")

	e.URL = d.expand(address)
	if hasQuery {
		e.URL += "?" + query
	}

	e.Command = d.expand(e.Command)
	e.Args = slices.Clone(e.Args)

	for i := range min(len(e.Args), maxExpanded) {
		if !hasVariables(e.Args[i]) {
			continue
		}

		probe := newDraft()
		if probe.start(append([]string{e.Command}, e.Args...), 0) == nil && !probe.unidentified() {
			break
		}

		e.Args[i] = d.expand(e.Args[i])
	}

	return e
}

// maxExpanded limits the arguments that may come before the package of a command.
const maxExpanded = 50

// unidentified reports whether the package, version, or address of a draft still has a variable.
func (d *draft) unidentified() bool {
	id, _, _ := strings.Cut(d.ID, "?")
	return hasVariables(id + " " + d.Version)
}
