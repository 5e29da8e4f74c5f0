package setupcmd

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/valuestore"
)

// store applies --set, --unset, and --in-args. It makes all changes or none.
func (o *configOptions) store(ctx context.Context, s *server) error {
	_, isInput := s.input(values.All)
	if slices.Equal(o.unset, []string{values.All}) && len(o.set)+len(o.inArgs) == 0 && !isInput && o.profiles.edit == "" {
		return o.unsetAll(ctx, s)
	}

	for _, k := range o.unset {
		if _, known := s.input(k); !known && !hasStoredValue(s, k) {
			return errUnknownValue(s, k)
		}
	}

	for _, k := range o.inArgs {
		if in, known := s.input(k); !known || !in.Secret {
			return app.Usage("--in-args %q: %s has no secret with this name", k, s.name).WithHint("%s", valuesHint(s))
		}
	}

	set, typed, err := o.readSetFlags(ctx, s)
	if err != nil {
		return err
	}

	if err := o.apply(ctx, s, set, o.unset); err != nil {
		return err
	}

	if err := o.allowInArgs(s); err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, map[string]any{"name": s.name.String(), "set": sortedKeys(set), "unset": orEmpty(o.unset), "inArgs": orEmpty(o.inArgs), "dryRun": o.dryRun})
	}

	if len(typed) > 0 {
		o.IO.Notef("%s may now be in your shell history. To enter it at a prompt: mcpm config%s %s --set %s\n",
			core.List(typed), s.flag, s.name, typed[0])
	}

	return nil
}

// unsetAll deletes everything that is stored for a server in its project, including profiles, arguments, and the sign-in.
func (o *configOptions) unsetAll(ctx context.Context, s *server) error {
	h, err := o.Store()
	if err != nil {
		return err
	}

	own, err := h.OwnValues(s.project, s.name)
	if err != nil {
		return err
	}

	if !o.dryRun {
		if _, err := o.Values().Set(ctx, s.project, s.name, nil, nil, slices.Collect(maps.Keys(own))); err != nil {
			return err
		}
	}

	switch {
	case o.JSON:
		app.PrintJSON(o.IO, map[string]any{"name": s.name.String(), "set": []string{}, "unset": o.unset, "inArgs": []string{}, "dryRun": o.dryRun})
	case o.dryRun:
		o.IO.Notef("Nothing was changed (--dry-run).\n")
	default:
		o.IO.Notef("Deleted all values of %s.\n", s.name)
	}

	return nil
}

// readSetFlags reads the values of --set. typed are secrets that were written in the command line.
func (o *configOptions) readSetFlags(ctx context.Context, s *server) (set map[string]string, typed []string, err error) {
	set = map[string]string{}
	piped := ""

	for _, kv := range o.set {
		k, v, written := strings.Cut(kv, "=")

		in, known := s.input(k)
		if !known {
			return nil, nil, errUnknownValue(s, k)
		}

		if _, twice := set[k]; twice || slices.Contains(o.unset, k) {
			return nil, nil, app.Usage("%s is given twice", k)
		}

		switch {
		case written && in.Secret && !values.IsReference(v):
			typed = append(typed, k)
		case written:
		case o.IO.Interactive():
			if v, err = o.ask(ctx, s, in); err != nil {
				return nil, nil, err
			}
		case piped != "":
			return nil, nil, app.Usage("stdin can only provide one value, not both %s and %s", piped, k).WithHint("run mcpm config once for each value")
		default:
			piped = k
			if v, err = o.readPipedValue(k); err != nil {
				return nil, nil, err
			}
		}

		if set[k], err = o.check(in, v); err != nil {
			return nil, nil, err
		}
	}

	return set, typed, nil
}

// ask asks for one value, and hides secrets while they are typed.
func (o *configOptions) ask(ctx context.Context, s *server, in values.Input) (string, error) {
	question := in.Name + " for " + s.name.String()

	var (
		v   string
		err error
	)
	if in.Secret {
		v, err = o.IO.Secret(ctx, question)
	} else {
		v, err = o.IO.Line(ctx, question, "")
	}

	if err == nil && v == "" {
		err = app.Usage("the value of %s is empty", in.Name).WithHint("to delete it: mcpm config%s %s --unset %s", s.flag, s.name, in.Name)
	}

	return v, err
}

func (o *configOptions) readPipedValue(k string) (string, error) {
	v, err := o.IO.ReadSecret(manifest.Max)
	if err == nil && v == "" {
		err = app.Usage("stdin contains no value for %s", k).WithHint("use --set %s=VALUE, or pipe the value to stdin", k)
	}

	return v, err
}

// check validates a value and returns it in its stored form. It warns about a path that does not exist.
func (o *configOptions) check(in values.Input, v string) (string, error) {
	if err := in.Check(v); err != nil {
		return "", err
	}

	v, isPath := in.Path(v, o.Machine().Cwd(), o.Env.UserHome)
	if !isPath {
		return v, nil
	}

	if _, err := os.Stat(v); err != nil {
		o.IO.Warnf("%s is %s, which does not exist", in.Name, v)
	}

	return v, nil
}

// apply stores and removes values, and prints what changed.
func (o *configOptions) apply(ctx context.Context, s *server, set map[string]string, unset []string) error {
	var secrets []string

	for _, in := range s.inputs {
		if v, managed := s.managed[in.Name]; managed && slices.Contains(sortedKeys(set), in.Name) {
			return store.Refused("%s", v).WithHint("to see the rules and who sets them: mcpm rules")
		}

		if _, there := set[in.Name]; there && in.Secret {
			secrets = append(secrets, in.Name)
		}
	}

	app.WarnWeak(o.IO, set, secrets)

	if o.dryRun {
		if len(set) > 0 {
			o.IO.Notef("Would store %s for %s.\n", core.List(sortedKeys(set)), s.name)
		}

		if len(unset) > 0 {
			o.IO.Notef("Would delete %s of %s.\n", core.List(unset), s.name)
		}

		return nil
	}

	if len(set) == 0 && len(unset) == 0 {
		return nil
	}

	done, err := o.save(ctx, s, set, secrets, unset)
	if err != nil {
		return err
	}

	before := s.stored
	if err := o.loadValues(s); err != nil {
		return err
	}

	if !o.JSON {
		o.printChanges(s, before, set, unset, done)
	}

	if done.CleanupErr != nil {
		o.IO.Warnf("the old value could not be deleted: %v", done.CleanupErr)
	}

	return nil
}

// printChanges prints what changed, and where each secret is stored.
func (o *configOptions) printChanges(s *server, before map[string]store.Value, set map[string]string, unset []string, done valuestore.Stored) {
	where := s.inProfile()
	if s.project.Global {
		where += " for all projects"
	}

	if len(set) > 0 {
		o.IO.Notef("Stored %s for %s%s.\n", core.List(sortedKeys(set)), s.name, where)
	}

	var removed []string

	for _, k := range unset {
		was := before[k]
		switch {
		case s.inProfile() != "" && was.Profile == "" && !strings.Contains(k, ":"):
			o.IO.Notef("%s has no value%s.\n", k, s.inProfile())
		case was.Shared:
			o.IO.Notef("%s is set in mcp.json. Remove it from \"options\" there, and run mcpm install%s.\n", k, s.flag)
		case was.Global && !s.project.Global:
			o.IO.Notef("%s has no value for this project. To delete the one for all projects: mcpm config -g %s --unset %s\n", k, s.name, k)
		case was == (store.Value{}):
			o.IO.Notef("%s has no stored value.\n", k)
		default:
			removed = append(removed, k)
		}
	}

	if len(removed) > 0 {
		o.IO.Notef("Deleted %s of %s%s.\n", core.List(removed), s.name, where)
	}

	app.PrintPlaces(o.IO, done)
}

// allowInArgs records that a secret may be in the command line of its server.
func (o *configOptions) allowInArgs(s *server) error {
	if len(o.inArgs) == 0 {
		return nil
	}

	if o.dryRun {
		o.IO.Notef("Would pass %s as an argument to %s.\n", core.List(o.inArgs), s.name)
		return nil
	}

	h, err := o.Store()
	if err != nil {
		return err
	}

	if err := valuestore.AllowInArgs(h, s.project, s.name, o.inArgs); err != nil {
		return err
	}

	if !o.JSON {
		o.IO.Notef("%s can now be passed as an argument to %s. Other users of this machine can read it while the server runs.\n", core.List(o.inArgs), s.name)
	}

	return o.loadValues(s)
}

func hasStoredValue(s *server, k string) bool { _, there := s.stored[k]; return there }

func sortedKeys(set map[string]string) []string {
	return orEmpty(slices.Sorted(maps.Keys(set)))
}

// orEmpty returns an empty list instead of nil, for [] in JSON.
func orEmpty(list []string) []string {
	if list == nil {
		return []string{}
	}

	return list
}
