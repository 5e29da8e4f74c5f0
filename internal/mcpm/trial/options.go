package trial

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// OptionsOf returns what the user chose for a package, in the form for mcp.json. shared has the texts of the variables
// and headers that others may see. FromOptions is its inverse.
func OptionsOf(m *manifest.Manifest, shared map[string]string) *manifest.Options {
	o := &manifest.Options{}
	spec := m.Servers["default"]

	text := func(in model.InputWithVariables) string {
		for name, v := range in.Variables {
			in.Value = strings.ReplaceAll(in.Value, "{"+name+"}", referenceTo(name, v))

			if v.IsSecret {
				o.Secrets = append(o.Secrets, name)
			}
		}

		return in.Value
	}

	keyed := func(list []model.KeyValueInput) map[string]string {
		out := map[string]string{}

		for _, kv := range list {
			out[kv.Name] = cmp.Or(text(kv.InputWithVariables), shared[kv.Name], reference(kv.Name))

			if kv.IsSecret {
				o.Secrets = append(o.Secrets, kv.Name)
			}
		}

		return out
	}

	if p := spec.Package; p != nil {
		for _, a := range p.PackageArguments {
			o.Args = append(o.Args, text(a.InputWithVariables))
		}

		for _, a := range p.RuntimeArguments {
			o.Runner = append(o.Runner, strings.Trim(a.Name+"="+text(a.InputWithVariables), "="))
		}

		o.Env = keyed(p.EnvironmentVariables)
		o.Registry = p.RegistryBaseURL
	}

	if t := spec.Remote; t != nil {
		_, query, _ := strings.Cut(t.URL, "?")
		o.Query = text(model.InputWithVariables{Input: model.Input{Value: query}, Variables: t.Variables})
		o.Headers = keyed(t.Headers)

		if t.Type != model.TransportTypeStreamableHTTP {
			o.Transport = t.Type
		}
	}

	slices.Sort(o.Secrets)
	o.Secrets = slices.Compact(o.Secrets)
	o.Permissions = valueDependentPermissions(m.Permissions)

	return o
}

func reference(name string) string { return "${" + name + "}" }

// valueDependentPermissions returns the permissions that depend on the user's values. The others can be derived again from the
// options or a trial start.
func valueDependentPermissions(p *manifest.Permissions) (out *manifest.Permissions) {
	if p == nil {
		return nil
	}

	for _, f := range p.Filesystem {
		if manifest.Personal(f.Path) {
			out = unionPermissions(out, manifest.Permissions{Filesystem: []manifest.PathPermission{f}})
		}
	}

	for _, rule := range cmp.Or(p.Network, &manifest.NetworkPermissions{}).Outbound {
		if manifest.Personal(rule) {
			out = unionPermissions(out, manifest.Permissions{Network: &manifest.NetworkPermissions{Outbound: []string{rule}}})
		}
	}

	return out
}

// Described reports whether the manifest of a package is made from its options. Servers of hubs and repositories bring
// their own.
func Described(name core.Name) bool {
	kind, _ := name.Package()
	return kind != "" && kind != core.GitPackage
}

// FromOptions returns the request for a package with the options in a project's mcp.json.
func FromOptions(name core.Name, o *manifest.Options, at Place) (*Request, error) {
	r := &Request{Given: map[string]string{}, Options: o, at: at, written: true}

	var err error
	if r.Draft, err = manifest.Draft(name, ""); err != nil {
		return nil, err
	}

	if p := o.Permissions; p != nil {
		r.Draft.Permissions = unionPermissions(nil, *p)
	}

	kind, _ := name.Package()
	s := snippet.Server{Type: kind, Args: o.Args}

	if t := r.Draft.Servers["default"].Remote; t != nil {
		t.Type = cmp.Or(o.Transport, t.Type)
		t.Headers = r.keyValueInputs(o.Headers, "")

		if query := r.template(o.Query); o.Query != "" {
			t.URL = t.URL + "?" + query.Value
			t.Variables = query.Variables
		}
	} else if p := r.Draft.Servers["default"].Package; p != nil {
		p.RegistryBaseURL = o.Registry
		p.EnvironmentVariables = r.keyValueInputs(o.Env, accessOf(s))
		r.arguments(p, s)
		err = r.runner(p, o.Runner)
	}

	return r, err
}

// runner adds the options of npx, uvx, or docker.
func (r *Request) runner(p *model.Package, words []string) error {
	for _, word := range words {
		name, text, _ := strings.Cut(word, "=")
		a := model.Argument{Type: model.ArgumentTypeNamed, Name: name, InputWithVariables: r.template(text)}

		switch {
		case name == "-v":
			m := snippet.Volume(text)
			a.InputWithVariables = r.mount(m)
		case strings.HasPrefix(word, "-"):
		case p.RegistryType == model.RegistryTypeOCI:
			return core.Errorf(core.Invalid, "the runner option %.80q does not start with a dash", word).WithHint("write an option and its value as --NAME=VALUE")
		default:
			a = model.Argument{Type: model.ArgumentTypePositional, InputWithVariables: literalInput(word)}
		}

		p.RuntimeArguments = append(p.RuntimeArguments, a)
	}

	return nil
}

// template converts a text of the options.
func (r *Request) template(text string) model.InputWithVariables {
	return template(text, func(name string) bool { return slices.Contains(r.Options.Secrets, name) })
}

// keyValueInputs converts variables or headers of the options.
func (r *Request) keyValueInputs(all map[string]string, access string) (out []model.KeyValueInput) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		text := all[name]
		kv := model.KeyValueInput{Name: name}

		_, whole := snippet.Variable(text)
		switch {
		case !manifest.Personal(text):
			r.Given[name] = r.at.places().Fill(text)

			items, _ := r.at.itemsOf(name, text)
			for _, item := range items {
				r.allowValue(item, access)
			}

			r.allowSetting(name, &kv.Input, text, "")
		case whole || text == reference(name):
			kv.IsRequired = true
			kv.IsSecret = slices.Contains(r.Options.Secrets, name)
		default:
			kv.InputWithVariables = r.template(text)
		}

		out = append(out, kv)
	}

	return out
}

// Share returns a value as mcp.json has it. It returns false if the value may be a secret.
func (at Place) Share(name, value string) (string, bool) {
	if isSecret(name, value) || strings.Contains(value, "${") {
		return "", false
	}

	if slices.ContainsFunc(nameWords(strings.ToLower(name)), func(word string) bool { return slices.Contains(privateWords, word) }) {
		return "", false
	}

	lines := strings.Split(value, "\n")
	for i, line := range lines {
		items, separator := at.splitPathList(line)
		for j, item := range items {
			if scheme := strings.TrimSuffix(localURL.FindString(item), "/"); filepath.IsAbs(item[len(scheme):]) {
				items[j] = scheme + at.portable(item[len(scheme):])
			}
		}

		lines[i] = strings.Join(items, separator)
	}

	value = strings.Join(lines, "\n")
	if slices.ContainsFunc(strings.FieldsFunc(value, isSeparator), looksGenerated) {
		return "", false
	}

	return value, true
}

// privateWords are in names whose values are kept out of a shared file, although they are not always secrets.
var privateWords = strings.Fields("pass pwd pw auth cookie cookies session key keys pin jwt bearer dsn webhook signature headers private license cert salt")

func isSeparator(r rune) bool { return strings.ContainsRune("/\\ \n:?&=,.", r) }

// looksGenerated reports whether a word looks like a generated key.
func looksGenerated(word string) bool {
	return len(word) >= 20 && strings.ContainsFunc(word, unicode.IsDigit) && strings.ContainsFunc(word, unicode.IsLetter)
}

// Locked returns the options of a locked server, or nil. Earlier releases only recorded them in the manifest of a package.
func Locked(e *store.Locked) *manifest.Options {
	if e == nil {
		return nil
	}

	if e.Options != nil || !Described(e.Of("")) {
		return e.Options
	}

	m, _, err := manifest.Parse(e.Described)
	if err != nil { // A damaged one is described again.
		return nil
	}

	if o := OptionsOf(m, nil); !o.Empty() {
		return o
	}

	return nil
}
