package launcher

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// unfilledReferenceRE matches variable references in the syntax of AI applications, such as ${input:key}. An application passes on references
// that it does not understand.
var unfilledReferenceRE = lazyregexp.New(`\$\{(?:input|env|secrets|config|command)[:.][^}]+\}|\{(?:env|file):[^}]+\}|\$\{\{[^}]+\}\}|(?:^|` +
	`\s)\$\{[A-Za-z_]\w*(?::-[^}]*)?\}$|^\$[A-Z]+(?:_[A-Z0-9]+)+$|^%[A-Z]+(?:_[A-Z0-9]+)+%$`)

// withOptions adds the values that the project chose for a server to the stored ones. args are the arguments for a server
// whose manifest does not have them already.
func (ln *Launcher) withOptions(
	p store.Project, name core.Name, m *manifest.Manifest, inputs []values.Input, stored map[string]store.Value, o Options,
) (_ map[string]store.Value, args []string, err error) {
	chosen := o.Chosen
	if chosen == nil && o.locked != nil {
		h, err := ln.Home()
		if err != nil {
			return nil, nil, err
		}

		chosen = o.locked.Options

		if !h.Accepted(o.locked) {
			return nil, nil, store.NotAccepted(p)
		}
	}

	if chosen == nil {
		return stored, nil, nil
	}

	at := store.Places{Workspace: ln.workspaceOf(p, o), Home: ln.UserHome}
	stored = at.WithOptions(stored, chosen)

	for name, text := range chosen.Settings() {
		local := slices.ContainsFunc(inputs, func(in values.Input) bool { return in.Name == name && in.FromEnv })

		namesOther := manifest.Personal(text) && text != "${"+name+"}"
		if !local || !namesOther || stored[name].Set() {
			continue
		}

		if v := ln.fillVariables(at, text); v != "" {
			stored[name] = store.Value{Text: v, Plain: true, Entry: true}
		}
	}

	repeated := o.Chosen != nil && o.locked != nil

	for _, in := range inputs { // Warn of missing optional values. Missing required values cause an error later.
		text := cmp.Or(chosen.Values[in.Name], chosen.Env[in.Name])

		expected := manifest.Personal(text) && !in.Required && !strings.Contains(text, ":-")
		if !expected || repeated {
			continue
		}

		inEnvironment := in.FromEnv && ln.Given(in.Name) != ""
		hasValue := stored[in.Name].Set() || o.Values[in.Name] != "" || inEnvironment

		if !hasValue {
			ln.Report.Warnf("the project expects a value for %s of %s, but you have none: mcpm config%s %[2]s --set %[1]s", progress.Clean(in.Name), name, p.Flag())
		}
	}

	if kind, _ := core.Name(m.Name).Package(); kind == "" || kind == core.GitPackage {
		for _, word := range chosen.Args {
			args = append(args, at.Fill(word))
		}
	}

	return stored, args, nil
}

// fillVariables returns a text of the options with the values of the environment, or "" if a variable without a default has none.
func (ln *Launcher) fillVariables(at store.Places, text string) string {
	complete := true

	text = manifest.ExpandOptions(text, func(name, fallback string, optional bool) string {
		if reference := "${" + name + "}"; !manifest.Personal(reference) {
			return at.Fill(reference)
		}

		value := cmp.Or(ln.Given(name), at.Fill(fallback))
		complete = complete && (value != "" || optional)

		return value
	})
	if !complete {
		return ""
	}

	return text
}

// fillDefaults gives the settings of a package without a hub the defaults of its options, as in ${NAME:-default}. The sandbox
// needs them as values, because permissions name these settings.
func (ln *Launcher) fillDefaults(inputs []values.Input, vars map[string]string, m *manifest.Manifest, workspace string) {
	if kind, _ := core.Name(m.Name).Package(); kind == "" || kind == core.MCPBPackage {
		return
	}

	at := store.Places{Workspace: workspace, Home: ln.UserHome}

	for _, in := range inputs {
		if vars[in.Name] == "" && in.Default != "" {
			vars[in.Name] = at.Fill(in.Default)
		}
	}
}

// reveal returns the text of stored values. Without a place for secrets, only plain values exist.
func (ln *Launcher) reveal(ctx context.Context, p store.Project, name core.Name, stored map[string]store.Value) (map[string]string, error) {
	if ln.Secrets != nil {
		return ln.Secrets.Reveal(ctx, p, name, stored)
	}

	plain := map[string]string{}

	for key, v := range stored {
		if v.Plain {
			plain[key] = v.Text
		}
	}

	return plain, nil
}

func (ln *Launcher) workspaceOf(p store.Project, o Options) string {
	return cmp.Or(o.workspace, ln.Workspace(p))
}

// setupDigest returns a digest of the user's values, arguments, and permissions for a start. The server cannot influence it. Only the
// names of secrets are included.
func setupDigest(inputs []values.Input, vars map[string]string, args []string, o Options) string {
	parts := slices.Concat(args, slices.Sorted(slices.Values(o.Grants)), []string{strconv.FormatBool(o.Confined)})

	for _, in := range inputs {
		switch {
		case vars[in.Name] == "":
		case in.Secret:
			parts = append(parts, in.Name)
		default:
			parts = append(parts, in.Name+"="+vars[in.Name])
		}
	}

	return store.ShortHash(strings.Join(parts, "\x00"))
}
