// Package snippet reads servers from what READMEs and package pages show: names of packages, commands, links, and
// configurations of AI applications. The text is untrusted: sizes, counts and nesting are limited, and nothing is
// executed or expanded. The package does no I/O.
package snippet

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

const (
	MaxText    = 512 << 10 // MaxText is in bytes.
	MaxServers = 100
	maxWords   = 1000

	maxCommands = 2000
	maxWraps    = 8 // maxWraps limits the commands inside of commands.
)

// Types of servers, in addition to the registry types npm, pypi, oci and mcpb.
const (
	Remote = migrate.Remote
	Git    = "git"
	Hub    = "hub"
)

// Server is a server as a snippet describes it. Values are as written: nothing is looked up.
type Server struct {
	Name      string   // Name is what the snippet calls the server ("playwright"), or "".
	Type      string   // Type is model.RegistryTypeNPM, PyPI, OCI or MCPB; or Remote, Git or Hub.
	ID        string   // ID is a package, image without tag or digest, URL (its query may have a key), file, or name on the hub.
	Version   string   // Version is a version, range, tag ("latest"), digest, or Git revision. It is "" for none.
	Registry  string   // Registry is an npm or PyPI registry that the command names, "" for the user's own.
	Extras    string   // Extras, such as "[cli]", exist only for PyPI.
	With      []string // With lists additional requirements for PyPI.
	Python    string
	Path      string   // Path is the directory in a Git repository, or "" for its root.
	Command   string   // Command is the program of the package or image, "" for the default one.
	Args      []string // Args holds the arguments of the server itself, without those of npx, uvx, or docker; see Placeholder.
	Mounts    []Mount
	Options   []string // Options lists other options that change what a container may do, such as "--network=host".
	Transport string   // Transport is the transport of a remote server, or "" if it is unknown.
	Inputs    []Input  // Inputs holds the environment variables, and headers of remote servers; sorted by name.
	EnvFiles  []string // EnvFiles holds the files with further variables.
	Dir       string   // Dir is the working directory, to which relative paths refer.
	Unused    []string // Unused holds the fields and options that no other field of Server covers.
	Part      int      // Part is the code block of the text, from 0; servers of different parts are often ways to install the same one.
	Problem   error    // Problem says why this server of a configuration with several cannot be installed; Type is then "".

	waiting *waiting // waiting is set if Resolve may remove the Problem, or change ID and Version.
}

// Mount is a directory, file or volume that a container sees.
type Mount struct {
	Source   string // Source is a path, or name of a volume. It is "" for a new volume.
	Target   string
	ReadOnly bool
}

// Input is an environment variable or header.
type Input struct {
	Name    string
	Value   string // Value is "" if the snippet has only a placeholder.
	Example string // Example is the placeholder, such as "YOUR_API_KEY" or "https://your-company.example". It is "" for none.
	Prefix  string // Prefix is what precedes the value that the user enters: "Bearer " in "Bearer YOUR_TOKEN".
	Refers  string // Refers is the reference in place of the value, such as "${env:TOKEN}". It is "" for none.
	Secret  bool
	Header  bool
	Private bool // Private marks a value from a file of the user, which is not shared even if it is no secret.
}

// Parse reads the arguments of mcpm install: one command in several words, or one or more packages, links and texts.
// Names of servers on the hub may be among them.
func Parse(args []string) ([]Server, error) {
	all, err := parse(args)
	return all, withDefaultHint(err)
}

func parse(args []string) ([]Server, error) {
	size := 0
	for _, a := range args {
		size += len(a)
	}

	switch {
	case len(args) == 0:
		return nil, core.Errorf(core.Invalid, "no server is given").WithHint(examples)
	case size > MaxText || len(args) > maxWords:
		return nil, core.Errorf(core.TooLarge, "the arguments have %d words and %d bytes; at most %d and %d are allowed", len(args), size, maxWords, MaxText)
	}

	if words := withoutPrompt(args); len(words) > 1 && startsCommand(words) {
		return parseCommand(words)
	}

	var out []Server

	for _, a := range args {
		found, err := argument(a)
		if err != nil {
			return nil, err
		}

		out = append(out, found...)
		if len(out) > MaxServers {
			return nil, errTooManyServers(len(out))
		}
	}

	return out, nil
}

func argument(a string) ([]Server, error) {
	if Is(a) && !isProgram(a) {
		return ParseText([]byte(a))
	}

	s, err := hubName(a)
	if err != nil {
		return nil, core.Errorf(core.Invalid, "%s is not a server, package, command or URL", quoteForError(a)).WithHint(examples)
	}

	return []Server{s}, nil
}

var rangeRE = lazyregexp.New(`^[\w.+^~<>=|*, -]*$`)

// hubName reads NAME[@RANGE], or ALIAS@mcpm:NAME[@RANGE].
func hubName(a string) (Server, error) {
	alias, name, ok := strings.Cut(a, "@"+core.AliasPrefix)
	if !ok {
		alias = ""
		name = a
	}

	version := ""
	if i := strings.LastIndex(name, "@"+core.LocalPrefix); i > 0 {
		version = name[i+1:]
		name = name[:i]
	} else if i := strings.LastIndexByte(name, '@'); i > 0 {
		version = name[i+1:]
		name = name[:i]
	}

	n, err := core.ParseLocalName(name)
	if err == nil && !rangeRE.MatchString(strings.TrimPrefix(version, core.LocalPrefix)) {
		err = core.Errorf(core.Invalid, "%s is not a version range", quoteForError(version))
	}

	return Server{Type: Hub, Name: alias, ID: n.String(), Version: version}, err
}

// ParseText reads a file, standard input, or text that was copied from a web page. In a longer text, it finds all
// commands and configurations, and returns servers that occur several times once.
func ParseText(text []byte) ([]Server, error) {
	if len(text) > MaxText {
		return nil, core.Errorf(core.TooLarge, "the text has %d bytes; at most %d are allowed", len(text), MaxText)
	}

	decoded, err := input.Text(text)
	if err != nil {
		return nil, core.Errorf(core.Invalid, "the text %v", err).WithHint(input.SaveAsUTF8)
	}

	s := strings.TrimSpace(clean.Replace(colors.ReplaceAllString(string(decoded), "")))
	if s == "" {
		return nil, core.Errorf(core.Invalid, "the text is empty").WithHint(examples)
	}

	out, err := findServers(s)
	if m, ok := errors.AsType[*mistake](err); ok {
		err = m.in(clean.Replace(string(decoded)))
	}

	for i := range out {
		if m, ok := errors.AsType[*mistake](out[i].Problem); ok {
			out[i].Problem = m.in(clean.Replace(string(decoded)))
		}
	}

	if err != nil {
		return nil, withDefaultHint(err)
	}

	if len(out) > MaxServers {
		return nil, errTooManyServers(len(out))
	}

	return out, nil
}

// colors matches colors and other formatting in text that was copied from a terminal.
var colors = lazyregexp.New(`\x1b\[[0-9;]*m`)

// clean removes invisible characters that web pages add to text.
var clean = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\u00a0", " ", "\u202f", " ", "\u2028", "\n", "\u2029", "\n",
	"\u200b", "", "\u2060", "", "\ufeff", "", "\u00ad", "")

// withDefaultHint adds a hint to an error of a parser that has none.
func withDefaultHint(err error) error {
	var e *core.Error
	if errors.As(err, &e) && e.Hint == "" {
		return e.WithHint("copy the whole text, or use the name of the package: mcpm install npm:PACKAGE")
	}

	return err
}

const examples = "use a name, package, command or URL, such as mcpm install npm:@playwright/mcp"

func errTooManyServers(n int) error {
	return core.Errorf(core.TooLarge, "the text has %d or more servers; at most %d are allowed", n, MaxServers).
		WithHint("copy only the part about the server that you need")
}

// Is reports whether an argument is a snippet, and not NAME[@RANGE] of a server on a hub or an alias. It is true for npx and
// other programs, although an alias may have the same name; Parse returns such a word alone as a Hub name.
func Is(arg string) bool {
	if _, err := hubName(arg); err == nil && !isProgram(arg) && !isArchive(arg) {
		return false
	}

	switch {
	case isProgram(arg), prefixed(arg), strings.ContainsAny(arg, " \t\n{"),
		strings.Contains(arg, "://"), isInstallLink(arg), assignment(arg) != "", isArchive(arg), webLike(arg):
		return true
	}

	return arg == "$" || strings.HasPrefix(arg, "git@")
}

// isArchive reports whether a path or URL is one of an MCPB file.
func isArchive(s string) bool {
	lower := strings.ToLower(s)
	return strings.HasSuffix(lower, ".mcpb") || strings.HasSuffix(lower, ".dxt")
}

// OtherCommand is among the unused parts of a server if the text starts the same package again in another way.
const OtherCommand = "another command for the same package"

// addServers appends servers, except those that all already has. With names, the same package may occur with another name.
func addServers(all, more []Server, names bool) []Server {
	identity := func(s Server) string {
		id := strings.Join([]string{s.Type, strings.ToLower(strings.TrimRight(s.ID, "/")), s.Path}, "\x00")
		if names {
			id += "\x00" + s.Name
		}

		return id
	}

	known := map[string]int{}
	for i, s := range all {
		known[identity(s)] = i
	}

	for _, s := range more {
		i, ok := known[identity(s)]

		switch {
		case !ok:
			all = append(all, s)
		case names && !slices.Contains(all[i].Unused, OtherCommand) && !(slices.Equal(s.Args, all[i].Args) && slices.Equal(s.Inputs, all[i].Inputs)):
			all[i].Unused = append(all[i].Unused, OtherCommand)
		}
	}

	return all
}

// draft is a server while it is read.
type draft struct {
	Server
	env       map[string]string
	headers   map[string]string
	passwords map[string]bool // passwords holds the inputs of VS Code that are passwords.
	unused    []string
	envFiles  []string
	dir       string
	expand    func(string) string // expand fills in variables. It is nil until Resolve reads an entry again.
}

func newDraft() *draft {
	return &draft{env: map[string]string{}, headers: map[string]string{}, passwords: map[string]bool{}}
}

// finish returns the server with its inputs. It rejects text that would change how a terminal shows the rest.
func (d *draft) finish() (Server, error) {
	words := append([]string{d.Name, d.ID, d.Version, d.Command, d.Path, d.Python, d.dir}, d.Args...)
	for _, more := range [][]string{
		d.With, d.Options, d.envFiles, d.unused, slices.Collect(maps.Keys(d.env)),
		slices.Collect(maps.Values(d.env)), slices.Collect(maps.Keys(d.headers)), slices.Collect(maps.Values(d.headers)),
	} {
		words = append(words, more...)
	}

	for _, m := range d.Mounts {
		words = append(words, m.Source, m.Target)
	}

	if len(words) > maxWords {
		return Server{}, core.Errorf(core.TooLarge, "the server has %d arguments and values; at most %d are allowed", len(words), maxWords)
	}

	if i := slices.IndexFunc(words, hasControlChars); i >= 0 {
		return Server{}, core.Errorf(core.Invalid, "%s contains control characters", quoteForError(words[i])).WithHint("remove them from the text")
	}

	for _, group := range []struct {
		values map[string]string
		header bool
	}{{d.env, false}, {d.headers, true}} {
		for name, value := range group.values {
			in := Input{Name: name, Header: group.header, Secret: migrate.Secret(name, value) || d.asksPassword(value)}
			in.split(value)

			d.Inputs = append(d.Inputs, in)
		}
	}

	if len(d.Args) == 0 {
		d.Args = nil
	}

	d.Unused = append(d.Unused, d.unused...)
	d.EnvFiles = append(d.EnvFiles, d.envFiles...)
	d.Dir = cmp.Or(d.dir, d.Dir)

	slices.SortFunc(d.Inputs, func(a, b Input) int { return cmp.Or(strings.Compare(a.Name, b.Name), boolCompare(a.Header, b.Header)) })

	return d.Server, nil
}

// hasControlChars reports whether a text has characters that control a terminal or reorder text. Line endings may be part of
// keys.
func hasControlChars(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool {
		return (unicode.IsControl(r) && r != '\n' && r != '\t' && r != '\r') || unicode.Is(unicode.Bidi_Control, r)
	})
}

func boolCompare(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}

	return 1
}

func (d *draft) asksPassword(value string) bool {
	_, rest, ok := strings.Cut(value, "${input:")
	id, _, _ := strings.Cut(rest, "}")

	return ok && d.passwords[id]
}

// transports are the names of transports in applications.
var transports = map[string]string{
	"http": model.TransportTypeStreamableHTTP, "streamable-http": model.TransportTypeStreamableHTTP,
	"streamable_http": model.TransportTypeStreamableHTTP, "streamablehttp": model.TransportTypeStreamableHTTP,
	"http-only": model.TransportTypeStreamableHTTP, "sse": model.TransportTypeSSE, "sse-only": model.TransportTypeSSE,
}

func transport(name string) string { return transports[strings.ToLower(name)] }
