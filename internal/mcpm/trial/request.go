package trial

import (
	"cmp"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Request is a package as the user asked for it. Its draft ends up in the lockfile, which others get, so it has no
// secrets, and paths in it are relative to the project or the home directory where possible.
type Request struct {
	Draft   *manifest.Manifest
	Given   map[string]string // Given holds the values of its settings.
	InArgs  []string          // InArgs holds the secret settings that the user wrote as arguments.
	Options *manifest.Options // Options is what mcp.json gets. It is empty if the user only named the package.
	Unused  []string          // Unused lists what the package cannot be given.

	written bool // The request comes from a project's mcp.json, which may be untrusted.
	at      Place
	names   []string
}

// NewRequest converts a server from a README. The draft has permissions for the files and hosts that the text names.
func NewRequest(s snippet.Server, at Place) (*Request, error) {
	name, err := nameOf(s, at)
	if err != nil {
		return nil, err
	}

	r := &Request{Given: map[string]string{}, at: at}
	if r.Draft, err = manifest.Draft(name, ""); err != nil {
		return nil, err
	}

	if s.Dir != "" {
		r.at.Dir = at.absolute(s.Dir)
	}

	s.Inputs = slices.DeleteFunc(slices.Clone(s.Inputs), func(in snippet.Input) bool {
		misplaced := in.Header != (s.Type == snippet.Remote) // Variables are not sent to remote servers.
		if misplaced {
			place := "the variable "
			if in.Header {
				place = "the header "
			}

			r.Unused = append(r.Unused, place+in.Name)
		}

		return misplaced
	})

	for _, in := range s.Inputs {
		r.names = append(r.names, in.Name)

		if in.Value != "" {
			r.Given[in.Name] = in.Value
		}
	}

	if spec := r.Draft.Servers["default"]; spec.Remote != nil {
		r.remote(spec.Remote, s)
	} else if spec.Package != nil {
		r.runtime(spec.Package, s)
		r.arguments(spec.Package, s)
		r.variables(spec.Package, s)
	}

	shared := r.sharedValues(s.Inputs)
	r.Options = OptionsOf(r.Draft, shared)

	if s.Type == snippet.Git {
		r.ofRepository(s, shared)
	}

	return r, nil
}

// sharedValues returns the texts for mcp.json of the variables and headers that are no secrets.
func (r *Request) sharedValues(inputs []snippet.Input) map[string]string {
	out := map[string]string{}

	for _, in := range inputs {
		if text := Followed(in); text != "" {
			out[in.Name] = text
		} else if text, ok := r.at.Share(in.Name, r.Given[in.Name]); ok && text != "" && !in.Secret && !in.Private {
			out[in.Name] = text
		}
	}

	return out
}

// ofRepository sets the options of a server whose repository says how it starts.
func (r *Request) ofRepository(s snippet.Server, shared map[string]string) {
	r.Options.Values = shared

	if slices.ContainsFunc(s.Args, func(word string) bool { _, ok := r.at.Share(word, word); return !ok || snippet.Placeholder(word) }) {
		r.Unused = append(r.Unused, "its arguments")
	} else {
		r.Options.Args = s.Args
	}

	for name, given := range map[string]bool{
		"--with": len(s.With) > 0, "--python": s.Python != "", "its registry": s.Registry != "", "the name of its program": s.Command != "",
	} {
		if given {
			r.Unused = append(r.Unused, name)
		}
	}

	slices.Sort(r.Unused)
}

func nameOf(s snippet.Server, at Place) (core.Name, error) {
	id := s.ID + s.Extras

	switch {
	case s.Type == snippet.Git:
		id = core.GitSource{URL: s.ID, Revision: s.Version, Dir: s.Path}.String()
	case s.Type == snippet.Remote:
		id, _, _ = strings.Cut(id, "?") // The query may have a key.
	case s.Type == core.OCIPackage && strings.HasPrefix(s.Version, "sha256:"):
		id += "@" + s.Version
	case s.Type == core.OCIPackage && s.Version != "":
		id += ":" + s.Version
	case s.Type == core.MCPBPackage && !strings.Contains(id, "://"):
		id = core.FileURL(strings.TrimPrefix(Place{Workspace: at.Workspace}.portable(at.absolute(id)), "${workspace}/"))
	}

	return core.PackageName(s.Type, id)
}

func (r *Request) allowHost(rule string) {
	r.Draft.Permissions = unionPermissions(r.Draft.Permissions, manifest.Permissions{Network: &manifest.NetworkPermissions{Outbound: []string{rule}}})
}

func (r *Request) allowPath(path, access string) {
	r.Draft.Permissions = unionPermissions(r.Draft.Permissions, manifest.Permissions{Filesystem: []manifest.PathPermission{{Path: path, Access: access}}})
}

// allowNamed allows a path that the user named. One that other programs run, such as an interpreter, can only be read. The home
// directory is the exception, since the question names it as a whole.
func (r *Request) allowNamed(path, access string) {
	needed := r.at.pathToAllow(path)
	if needed == "" {
		return
	}

	place := learn.Place{Home: r.at.Home, Workspace: r.at.places().Workspace, Server: r.Draft.Name}
	if needed != r.at.Home && place.RunLater(needed) {
		if _, err := os.Stat(needed); err != nil {
			return
		}

		access = "read"
	}

	r.allowPath(r.at.portable(needed), access)
}

var notInName = lazyregexp.New(`[^A-Za-z0-9_]+`)

// newName returns an unused name for a setting.
func (r *Request) newName(word string) string {
	base := cmp.Or(strings.TrimLeft(notInName.ReplaceAllString(word, "_"), "_0123456789"), "value")

	name := base
	for n := 2; slices.Contains(r.names, name) || manifest.KnownVariable(name); n++ {
		name = base + strconv.Itoa(n)
	}

	r.names = append(r.names, name)

	return name
}

// runtime adds the options of npx, uvx, or docker.
func (r *Request) runtime(p *model.Package, s snippet.Server) {
	p.RegistryBaseURL = s.Registry

	named := func(name string, value model.InputWithVariables) {
		p.RuntimeArguments = append(p.RuntimeArguments, model.Argument{
			Type:               model.ArgumentTypeNamed,
			Name:               name,
			InputWithVariables: value,
		})
	}

	for _, with := range s.With {
		named("--with", literalInput(with))
	}

	if s.Python != "" {
		named("--python", literalInput(s.Python))
	}

	for _, m := range s.Mounts {
		named("-v", r.mount(m))
	}

	for _, option := range s.Options {
		name, value, _ := strings.Cut(option, "=")
		named(name, literalInput(value))
	}

	if s.Command != "" && s.Type == model.RegistryTypeOCI {
		named("--entrypoint", literalInput(s.Command))
	} else if s.Command != "" {
		named(map[string]string{model.RegistryTypeNPM: "--package", model.RegistryTypePyPI: "--from"}[s.Type], literalInput(s.ID+s.Extras))
		p.RuntimeArguments = append(p.RuntimeArguments, model.Argument{Type: model.ArgumentTypePositional, InputWithVariables: literalInput(s.Command)})
	}
}

// mount converts a directory that a container sees.
func (r *Request) mount(m snippet.Mount) model.InputWithVariables {
	access := "write"
	suffix := ""
	if m.ReadOnly {
		access = "read"
		suffix = ":ro"
	}

	value := r.value("", m.Source, access)
	value.Value += ":" + m.Target + suffix

	return value
}

func literalInput(value string) model.InputWithVariables {
	return model.InputWithVariables{Input: model.Input{Value: value}}
}

// variableIn returns a value that a setting fills in.
func variableIn(name string, in model.Input) model.InputWithVariables {
	return model.InputWithVariables{Input: model.Input{Value: "{" + name + "}"}, Variables: map[string]model.Input{name: in}}
}

// accessOf returns the access to the paths that a server is given. It is "" for a container, whose paths are not on this machine.
func accessOf(s snippet.Server) string {
	if s.Type == core.OCIPackage {
		return ""
	}

	return "write"
}

var optionRE = lazyregexp.New(`^(-{0,2}[A-Za-z][\w.-]*)=`)

// fieldsRE matches an argument such as Server=a;Password=b, whose first field is no option.
var fieldsRE = lazyregexp.New(`^[^-].*[;, ][\w.-]+=`)

func (r *Request) arguments(p *model.Package, s snippet.Server) {
	option := ""

	for _, word := range s.Args {
		value := literalInput(word)

		m := optionRE.FindStringSubmatch(word)
		switch {
		case m != nil && !fieldsRE.MatchString(word):
			value = r.value(m[1], word[len(m[0]):], accessOf(s))
			option = ""
			value.Value = m[0] + value.Value
		case strings.HasPrefix(word, "-") && !isSecret("", word):
			option = word
		default:
			value = r.value(option, word, accessOf(s))
			option = ""
		}

		p.PackageArguments = append(p.PackageArguments, positional(value))
	}

	host := optionIn(s.Args, "--host")
	port := optionIn(s.Args, "--port")

	if host != "" && port != "" && !snippet.Placeholder(host) {
		for _, rule := range sandboxpolicy.HostsIn("tcp://" + host + ":" + port) {
			r.allowHost(rule)
		}
	}
}

// positional returns an argument with a value, which may be empty. Only UnmarshalJSON can mark an empty value as set.
func positional(value model.InputWithVariables) (a model.Argument) {
	if value.Value == "" {
		_ = a.UnmarshalJSON([]byte(`{"value": ""}`))
	}

	a.Type = model.ArgumentTypePositional
	a.InputWithVariables = value

	return a
}

// optionIn returns the value of an option, or "".
func optionIn(args []string, name string) string {
	for i, word := range args {
		if value, ok := strings.CutPrefix(word, name+"="); ok {
			return value
		}

		if word == name && i+1 < len(args) {
			return args[i+1]
		}
	}

	return ""
}

// value converts one value in a command. Placeholders and secrets become settings.
func (r *Request) value(option, word, access string) model.InputWithVariables {
	if r.written && manifest.Personal(word) {
		return r.template(word)
	}

	if text := followed(word, isSecret(strings.TrimLeft(option, "-"), word)); text != "" && !r.written {
		value := r.following(text, isSecret(strings.TrimLeft(option, "-"), word), access)

		for _, name := range slices.Sorted(maps.Keys(value.Variables)) {
			if value.Variables[name].IsSecret {
				r.InArgs = append(r.InArgs, name)
			}
		}

		return value
	}

	if items, separator := r.at.splitPathList(word); len(items) > 1 && access != "" {
		return r.listValue(option, items, separator, access)
	}

	if scheme, path, ok := r.at.PathIn(word); ok && access != "" {
		r.allowNamed(path, access)

		name, rest, found := strings.Cut(strings.TrimPrefix(r.at.portable(path), "${"), "}")
		if !found || !manifest.KnownVariable(name) {
			return literalInput(scheme + path)
		}

		value := variableIn(name, model.Input{})
		value.Value = scheme + value.Value + rest

		return value
	}

	asked := snippet.Placeholder(word)
	secret := isSecret(strings.TrimLeft(option, "-"), word)
	if r.written || (!asked && !secret) {
		for _, rule := range sandboxpolicy.HostsIn(word) {
			r.allowHost(rule)
		}

		if r.written {
			return r.template(word)
		}

		return literalInput(word)
	}

	name := r.newName(cmp.Or(option, kindOf(word)))
	in := model.Input{IsRequired: true, IsSecret: secret || (manifest.LooksSecret(word) && kindOf(word) == "argument")}

	if asked {
		in.Placeholder = word
	} else {
		r.Given[name] = word
	}

	if in.IsSecret || manifest.LooksSecret(name) {
		r.InArgs = append(r.InArgs, name)
	}

	r.allowSetting(name, &in, word, access)
	in.Placeholder = shareable(in.Placeholder)

	return variableIn(name, in)
}

// kindOf says what a value or its example is: "url", "file", "directory", or "argument".
func kindOf(example string) string {
	switch {
	case strings.Contains(example, "://"):
		return "url"
	case !pathRE.MatchString(example):
		return "argument"
	case len(filepath.Ext(example)) > 1:
		return "file"
	}

	return "directory"
}

// allowSetting allows the host or the path that a setting names, whatever its value is on a machine.
func (r *Request) allowSetting(name string, in *model.Input, example, access string) {
	kind := kindOf(example)
	switch {
	case kind == "url" && !localURL.MatchString(example):
		if in.Placeholder != "" || len(sandboxpolicy.HostsIn(example)) > 0 {
			r.allowHost("${" + name + "}")
		}
	case kind == "argument" && len(sandboxpolicy.HostsIn(example)) > 0:
		r.allowHost("${" + name + "}")
	case access == "" || in.Placeholder == "":
	case kind == "file" && needsDirectory(example):
		in.Format = model.FormatFilePath

		r.allowPath("${"+name+"}/..", access)
	case kind == "file" || kind == "directory":
		in.Format = model.FormatFilePath

		r.allowPath("${"+name+"}", access)
	}
}

// allowValue allows the path that the value of a variable names.
func (r *Request) allowValue(value, access string) {
	if _, path, ok := r.at.PathIn(value); ok && access != "" {
		r.allowNamed(path, access)
	}
}

// variables adds the environment variables.
func (r *Request) variables(p *model.Package, s snippet.Server) {
	for _, in := range s.Inputs {
		kv := model.KeyValueInput{Name: in.Name}

		text := Followed(in)
		if _, whole := snippet.Variable(text); text != "" && !whole { // The launcher follows a plain ${NAME} in the options itself.
			kv.InputWithVariables = r.following(text, in.Secret, accessOf(s))
			p.EnvironmentVariables = append(p.EnvironmentVariables, kv)

			continue
		}

		kv.IsSecret = in.Secret || isSecret("", cmp.Or(in.Value, in.Example))
		kv.Placeholder = in.Example
		kv.IsRequired = in.Value == ""

		items, separator := r.at.itemsOf(in.Name, in.Value)
		for i, item := range items {
			if scheme, path, ok := r.at.PathIn(item); ok && (accessOf(s) != "" || migrate.Reference(item)) {
				if _, err := os.Stat(path); err == nil || !kv.IsSecret {
					items[i] = scheme + path
					r.Given[in.Name] = strings.Join(items, separator)
					r.allowValue(item, accessOf(s))
				}
			}
		}

		r.allowSetting(in.Name, &kv.Input, cmp.Or(in.Value, in.Example), accessOf(s))
		kv.Placeholder = shareable(kv.Placeholder)

		if service, ok := strings.CutSuffix(in.Name, "HOST"); ok && slices.Contains(r.names, service+"PORT") && !strings.Contains(in.Value+in.Example, "/") {
			r.allowHost("${" + in.Name + "}:${" + service + "PORT}")
		}

		p.EnvironmentVariables = append(p.EnvironmentVariables, kv)
	}
}

func (r *Request) remote(t *model.Transport, s snippet.Server) {
	t.Type = cmp.Or(s.Transport, t.Type)

	for _, in := range s.Inputs {
		kv := model.KeyValueInput{Name: in.Name}
		kv.IsSecret = in.Secret
		kv.Placeholder = shareable(in.Example)
		kv.IsRequired = in.Value == ""

		if in.Prefix != "" {
			kv.InputWithVariables = variableIn(r.newName("token"), kv.Input)
			kv.Value = in.Prefix + kv.Value
		}

		t.Headers = append(t.Headers, kv)
	}

	_, query, ok := strings.Cut(s.ID, "?")
	if !ok {
		return
	}

	pairs := strings.Split(query, "&")
	t.Variables = map[string]model.Input{}

	for i, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		if plain, err := url.QueryUnescape(value); err == nil {
			value = plain
		}

		asked := snippet.Placeholder(value)
		secret := isSecret(key, value) || isSecret("", "?"+pair)
		if !asked && !secret {
			continue
		}

		name := r.newName(key)
		pairs[i] = key + "={" + name + "}"
		t.Variables[name] = model.Input{IsRequired: true, IsSecret: secret}

		if !asked {
			r.Given[name] = value
		}
	}

	t.URL += "?" + strings.Join(pairs, "&")
}
