// Package valuestore stores the values of the settings of servers, and decides where each one goes.
package valuestore

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/secret"
)

// Store stores the settings of servers: plain values in config.json, and secrets in the system keychain or an encrypted
// file.
type Store struct {
	store.Machine
	Report progress.Reporter
	// Keychain opens the system keychain with a service name, or returns nil. It calls waiting if the user has to
	// unlock it.
	Keychain func(service string, waiting func()) secret.Store
}

// Vault returns the store for secrets. It does not access it yet.
func (st *Store) Vault() (*secret.Vault, *secret.File, error) {
	h, err := st.Home()
	if err != nil {
		return nil, nil, err
	}

	mode, err := secret.ParseMode(st.Getenv("MCPM_SECRETS"))
	if err != nil {
		return nil, nil, err
	}

	f := &secret.File{Dir: h.Dir, Key: st.Getenv("MCPM_SECRETS_KEY")}
	v := &secret.Vault{File: f, Mode: mode}

	if st.Keychain != nil {
		service := "mcpm"
		if h.Dir != filepath.Join(st.UserHome, ".mcpm") {
			service = "mcpm in " + h.Dir // Each home has its own secrets.
		}

		v.Keychain = st.Keychain(service, func() { st.Report.Notef("mcpm: waiting for the system keychain to be unlocked\n") })
	}

	return v, f, nil
}

func secretKey(p store.Project, name core.Name, input string) string {
	if p.Global {
		return secret.Key("", name, input)
	}

	return secret.Key(p.Dir, name, input)
}

// Stored is the result of storing values.
type Stored struct {
	Placements  map[string]secret.Placement // Placements holds the place of each secret.
	File        *secret.File
	FileExisted bool  // The file already existed, so the user has seen the warning about it.
	CleanupErr  error // CleanupErr says why the old value of a replaced secret could not be deleted. It is nil if it was.
}

// Set stores values of a server: secrets in the vault, and others in config.json. It removes the values in unset from
// both. If a secret cannot be removed, nothing is removed, so that the user can try again.
func (st *Store) Set(ctx context.Context, p store.Project, name core.Name, set map[string]string, secrets, unset []string) (Stored, error) {
	out := Stored{Placements: map[string]secret.Placement{}}

	h, err := st.Home()
	if err != nil {
		return out, err
	}

	v, f, err := st.Vault()
	if err != nil {
		return out, err
	}

	out.File = f
	out.FileExisted = isRegular(f.Path())

	before, err := h.OwnValues(p, name)
	if err != nil {
		return out, err
	}

	if err := deleteSecrets(ctx, v, p, name, before, func(k string, _ store.Value) bool { return slices.Contains(unset, k) }); err != nil {
		return out, err
	}

	next := map[string]store.Value{}

	for _, k := range slices.Sorted(maps.Keys(set)) {
		value := store.Value{Text: set[k], Plain: true, InArgs: before[k].InArgs, Entry: before[k].Entry}
		if slices.Contains(secrets, k) {
			kept, err := v.Put(ctx, secretKey(p, name, k), set[k])
			if err != nil {
				return out, err
			}

			out.Placements[k] = kept
			value = store.Value{Kept: string(kept.Place), InArgs: before[k].InArgs, Entry: before[k].Entry}
		}

		next[k] = value
	}

	// A running server must restart for a replaced secret, but not for the token of a sign-in, whose name has a colon.
	replacesSecret := slices.ContainsFunc(secrets, func(k string) bool {
		_, input := store.SplitProfileKey(k)
		return before[k].Kept != "" && !strings.Contains(input, ":")
	})
	if replacesSecret {
		if err := h.MarkSecrets(p, name); err != nil {
			return out, err
		}
	}

	if err := h.SetValues(p, name, next, unset); err != nil {
		return out, err
	}

	out.CleanupErr = deleteSecrets(ctx, v, p, name, before, func(k string, was store.Value) bool {
		now, changed := next[k]
		return changed && now.Kept != was.Kept
	})

	return out, nil
}

// AllowInArgs records that secrets may be in the command line of their server.
func AllowInArgs(h store.Home, p store.Project, name core.Name, inputs []string) error {
	return mark(h, p, name, inputs, func(v *store.Value) { v.InArgs = true })
}

// FromEntry records that values came with the entry of their server. Like the variables of an entry in an AI application,
// they take precedence over the environment.
func FromEntry(h store.Home, p store.Project, name core.Name, inputs []string) error {
	return mark(h, p, name, inputs, func(v *store.Value) { v.Entry = true })
}

func mark(h store.Home, p store.Project, name core.Name, inputs []string, change func(*store.Value)) error {
	if len(inputs) == 0 {
		return nil
	}

	own, err := h.OwnValues(p, name)
	if err != nil {
		return err
	}

	set := map[string]store.Value{}

	for _, k := range inputs {
		v := own[k]
		change(&v)
		set[k] = v
	}

	return h.SetValues(p, name, set, nil)
}

// deleteSecrets deletes removed secrets from their places.
func deleteSecrets(ctx context.Context, v *secret.Vault, p store.Project, name core.Name, before map[string]store.Value, gone func(string, store.Value) bool) error {
	for _, k := range slices.Sorted(maps.Keys(before)) {
		was := before[k]
		if was.Kept == "" || !gone(k, was) {
			continue
		}

		place := secret.Place(was.Kept)

		err := v.Remove(ctx, place, []string{secretKey(p, name, k)})
		if ctx.Err() != nil {
			return ctx.Err()
		}

		if err != nil {
			return placeError(err, place, "cannot delete %s of %s from %s", store.DescribeKey(k), name, PlaceName(place))
		}
	}

	return nil
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// placeError returns the error for a keychain or secrets file that is not available. A keychain that does not respond is a
// permission problem, not a network problem.
func placeError(err error, place secret.Place, format string, args ...any) *core.Error {
	kind := core.KindOf(err)
	if kind == core.Unavailable {
		kind = core.Forbidden
	}

	e := core.Errorf(kind, format, args...).WithIssues([]core.Issue{{Message: err.Error()}}).WithCause(err)
	if he, ok := err.(*core.Error); ok && he.Hint != "" {
		return e.WithHint("%s", he.Hint)
	}

	if place == secret.InKeychain {
		return e.WithHint("unlock the keychain and try again")
	}

	return e
}

// PlaceName returns the display name of a place.
func PlaceName(place secret.Place) string {
	if place == secret.InFile {
		return "the encrypted file"
	}

	return "the system keychain"
}

// Reveal returns the values of inputs, including secrets. Errors name the input and a workaround.
func (st *Store) Reveal(ctx context.Context, p store.Project, name core.Name, stored map[string]store.Value) (map[string]string, error) {
	out := map[string]string{}
	asked := map[secret.Place]map[string]string{}

	for k, v := range stored {
		switch {
		case v.Kept != "":
			place := secret.Place(v.Kept)
			of := p
			of.Global = p.Global || v.Global

			if asked[place] == nil {
				asked[place] = map[string]string{}
			}

			asked[place][secretKey(of, name, store.ProfileKey(v.Profile, k))] = k
		case v.Plain:
			out[k] = v.Text
		}
	}

	if len(asked) == 0 {
		return out, nil
	}

	v, _, err := st.Vault()
	if err != nil {
		return nil, err
	}

	for _, place := range slices.Sorted(maps.Keys(asked)) {
		byKey := asked[place]
		inputs := slices.Sorted(maps.Values(byKey))

		got, err := v.Get(ctx, place, slices.Sorted(maps.Keys(byKey)))
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}

		if err != nil {
			return nil, errUnreadable(name, inputs, place, err)
		}

		for key, k := range byKey {
			value, ok := got[key]
			if !ok {
				return nil, core.Errorf(core.NotFound, "%s of %s is no longer in %s", k, name, PlaceName(place)).
					WithHint("mcpm config %s --set %s", name, k)
			}

			out[k] = value
		}
	}

	return out, nil
}

// errUnreadable returns the error for values that cannot be read.
func errUnreadable(name core.Name, inputs []string, place secret.Place, err error) error {
	e := placeError(err, place, "cannot read %s of %s from %s", core.List(inputs), name, PlaceName(place))
	again := fmt.Sprintf("mcpm config %s --set %s", name, inputs[0])

	switch {
	case place == secret.InKeychain:
		return e.WithHint("unlock the keychain, or store it again: %s", again)
	case e.Hint == "":
		return e.WithHint("store it again: %s", again)
	}

	return e
}

// MoveSecrets moves secrets that are still plain text in config.json to the vault, and reports it.
func (st *Store) MoveSecrets(ctx context.Context, p store.Project, name core.Name, inputs []values.Input) error {
	h, err := st.Home()
	if err != nil {
		return err
	}

	for _, at := range []store.Project{p, h.Global()} {
		own, err := h.OwnValues(at, name)
		if err != nil {
			return err
		}

		set := map[string]string{}

		for _, in := range inputs {
			if v := own[in.Name]; in.Secret && v.Plain {
				set[in.Name] = v.Text
			}
		}

		if len(set) == 0 {
			continue
		}

		names := slices.Sorted(maps.Keys(set))

		done, err := st.Set(ctx, at, name, set, names, nil)
		if err != nil {
			return core.Errorf(core.KindOf(err), "cannot move %s of %s, which is stored as plain text in %s: %v",
				core.List(names), name, h.ValuesPath(), err).WithCause(err)
		}

		for _, k := range names {
			st.Report.Notef("mcpm: moved %s of %s from %s to %s\n", k, name, h.ValuesPath(), PlaceName(done.Placements[k].Place))
		}
	}

	return nil
}
