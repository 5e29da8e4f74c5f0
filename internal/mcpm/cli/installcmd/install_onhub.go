package installcmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/onhub"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// lookupTime is the time limit for finding a package on the hub.
const lookupTime = 3 * time.Second

// findOnHub returns the server on the hub that runs a package with tested permissions, and the values of the package for
// it. It returns "" if there is none, if the user prefers the package, or if it would start differently.
func (o *installOptions) findOnHub(ctx context.Context, l *onhub.Lookup, s snippet.Server) (core.Name, *trial.Request, error) {
	// The hub's entry cannot express extra packages, mounts, or runner options, so the package itself is installed.
	if o.direct || o.Offline || len(s.With)+len(s.Mounts)+len(s.Options) > 0 || s.Python+s.Registry+s.Command+s.Dir != "" {
		return "", nil, nil
	}

	if slices.ContainsFunc(s.Args, func(arg string) bool { return len(migrate.VariablesIn(arg)) > 0 }) { // Nor arguments from the environment.
		return "", nil, nil
	}

	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()

	asked := asCommand(s)

	same, _, err := l.Find(ctx, asked)
	if err != nil || len(same) != 1 || len(manifest.CapabilitiesOf(same[0].Manifest)) == 0 {
		o.IO.Debugf("mcpm: the hub has %d servers for %s (%v)\n", len(same), s.ID, err)
		return "", nil, nil // The package itself can be installed without a hub.
	}

	k := same[0]

	key, _, err := o.Packages().Entry(k.Manifest, "")
	if err != nil || key != onhub.EntryOf(k.Manifest, asked) {
		return "", nil, nil //nolint:nilerr // see above
	}

	if asked.Version != "" && onhub.PackageVersion(k.Manifest, asked) != asked.Version {
		return "", nil, nil
	}

	given := asked.Env

	if len(s.Args) > 0 || s.Type == snippet.Remote {
		fit, why := onhub.FitTo(k.Manifest, key, asked)
		if why != "" || len(fit.Args)+len(fit.Stays) > 0 {
			return "", nil, nil
		}

		given = fit.Values
	}

	if !o.placeValues(k.Manifest, key, given) {
		return "", nil, nil
	}

	declared := onhub.InputNames(k.Manifest, k.Manifest.Servers[key])
	if slices.ContainsFunc(s.Inputs, func(in snippet.Input) bool { return trial.Followed(in) != "" && !slices.Contains(declared, in.Name) }) {
		return "", nil, nil
	}

	r := o.requestFor(k.Manifest, key, s, given)

	// If the hub's server is already installed with other options or values, the package is installed under another name.
	there, err := o.occupant(context.WithoutCancel(ctx), k.Name, r)
	if err != nil {
		return "", nil, err
	}

	if there.differs(k.Name, r, false) {
		return "", nil, nil
	}

	for _, in := range values.InputsOf(k.Manifest, k.Manifest.Servers[key]) {
		if in.Secret && !in.FromEnv && s.Type != snippet.Remote && (in.Required || given[in.Name] != "") {
			r.InArgs = append(r.InArgs, in.Name)
		}
	}

	offer := o.CatalogName("The") + " has this package as " + k.Name.String() + ", with tested permissions. "

	if o.Yes || !o.IO.Interactive() {
		o.IO.Notef("%s\n", o.IO.Wrap(offer+"To install the package itself, add --direct.", 0))
		return k.Name, r, nil
	}

	answer, err := o.IO.Choose(context.WithoutCancel(ctx), o.IO.Wrap(offer+"Use that? [Y/n]", 0), "yn")
	if err != nil {
		return "", nil, err
	}

	if answer != 'y' {
		return "", nil, nil
	}

	return k.Name, r, nil
}

// requestFor returns the request for a server of the hub with the values of a text.
func (o *installOptions) requestFor(m *manifest.Manifest, key string, s snippet.Server, given map[string]string) *trial.Request {
	r := &trial.Request{Given: given, Options: &manifest.Options{Values: map[string]string{}}}
	inputs := values.InputsOf(m, m.Servers[key])

	for _, in := range inputs {
		private := slices.ContainsFunc(s.Inputs, func(x snippet.Input) bool { return x.Name == in.Name && (x.Secret || x.Private) })
		if text, ok := o.place().Share(in.Name, given[in.Name]); ok && text != "" && !in.Secret && !private {
			r.Options.Values[in.Name] = text
		} else if given[in.Name] != "" {
			r.Options.Values[in.Name] = "${" + in.Name + "}"
		}
	}

	for _, in := range s.Inputs {
		if text := trial.Followed(in); text != "" && s.Type != snippet.Remote {
			r.Options.Values[in.Name] = text
		}

		sent := in.Header == (s.Type == snippet.Remote)
		if !sent || (in.Value == "" && !in.Header && !slices.ContainsFunc(inputs, func(x values.Input) bool { return x.Name == in.Name })) {
			r.Unused = append(r.Unused, in.Name)
		} else if in.Value+in.Example+in.Refers == "" && !slices.ContainsFunc(inputs, func(x values.Input) bool { return x.Name == in.Name && x.Required }) {
			r.Unused = append(r.Unused, "the empty value of "+in.Name) // A required one is asked for.
		}
	}

	return r
}

// placeValues makes paths absolute, and removes placeholders, for which the user is asked. It returns false if the entry
// does not declare a value.
func (o *installOptions) placeValues(m *manifest.Manifest, key string, given map[string]string) bool {
	inputs := values.InputsOf(m, m.Servers[key])
	at := o.place()

	for name, text := range given {
		i := slices.IndexFunc(inputs, func(in values.Input) bool { return in.Name == name })
		if i < 0 {
			return false
		}

		var lines []string

		for line := range strings.SplitSeq(text, "\n") {
			if scheme, path, ok := at.PathIn(line); ok && scheme != "" {
				return false // A database in a file needs other permissions.
			} else if ok && inputs[i].Type == "filepath" {
				lines = append(lines, path)
			} else if !snippet.Placeholder(line) {
				lines = append(lines, line)
			}
		}

		given[name] = strings.Join(lines, "\n")

		if len(lines) == 0 {
			delete(given, name)
		}
	}

	return true
}

// asCommand returns the entry that an AI application would have for a server.
func asCommand(s snippet.Server) migrate.Server {
	out := migrate.Server{
		Key:        s.Name,
		Kind:       s.Type,
		Identifier: s.ID,
		Version:    s.Version,
		Env:        map[string]string{},
		Headers:    map[string]string{},
	}
	if s.Version == "latest" {
		out.Version = ""
	}

	switch s.Type {
	case model.RegistryTypeNPM:
		out.Command = "npx"
		out.Args = append([]string{"-y", s.ID}, s.Args...)
	case model.RegistryTypePyPI:
		out.Command = "uvx"
		out.Args = append([]string{s.ID + s.Extras}, s.Args...)
	case model.RegistryTypeOCI:
		out.Command = "docker"
		out.Args = append([]string{"run", "-i", "--rm", s.ID}, s.Args...)
	}

	for _, in := range s.Inputs {
		switch {
		case in.Value == "":
		case in.Header:
			out.Headers[in.Name] = in.Prefix + in.Value
		default:
			out.Env[in.Name] = in.Value
		}
	}

	return out
}
