package store

import (
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// DefaultProfile names the values that belong to no profile. Profiles add to them.
const DefaultProfile = "default"

// Profiles are stored among the values of a server, under names that no input can have. Earlier releases therefore keep them and
// ignore them.
const (
	SelectedProfile = "run:profile" // SelectedProfile stores the name of the profile in use.
	profilePrefix   = "profile:"
)

var profileRE = lazyregexp.New(`^[a-z0-9][a-z0-9._-]{0,39}$`)

// CheckProfile validates the name of a profile.
func CheckProfile(name string) error {
	if !profileRE.MatchString(name) {
		return core.Errorf(core.Invalid, "%.60q is not the name of a profile", name).
			WithHint("use up to 40 lowercase letters, digits, dots, hyphens, and underscores, such as staging")
	}

	return nil
}

// ProfileKey returns the name under which a profile stores a value.
func ProfileKey(profile, input string) string {
	if profile == "" || profile == DefaultProfile || input == SelectedProfile || strings.HasPrefix(input, profilePrefix) {
		return input
	}

	return profilePrefix + profile + ":" + input
}

// SplitProfileKey is the inverse of ProfileKey. profile is "" for a default value.
func SplitProfileKey(key string) (profile, input string) {
	if rest, ok := strings.CutPrefix(key, profilePrefix); ok {
		profile, input, _ = strings.Cut(rest, ":")
		return profile, input
	}

	return "", key
}

// IsInternalKey reports whether the name of a stored value is one that mcpm made up, as for a profile or a sign-in. Messages do not
// show such names.
func IsInternalKey(key string) bool { return strings.Contains(key, ":") }

// DescribeKey returns what a stored value is called in messages, such as "SHOP_NAME in the profile staging".
func DescribeKey(key string) string {
	profile, input := SplitProfileKey(key)

	switch {
	case strings.HasPrefix(input, "oauth:"):
		input = "the sign-in"
	case IsInternalKey(input):
		input = "a setting"
	}

	if profile == "" {
		return input
	}

	return input + " in the profile " + profile
}

// Profiles returns the sorted names of the profiles among the values of a server, after DefaultProfile.
func Profiles(stored map[string]Value) []string {
	names := map[string]bool{}

	for key := range stored {
		if profile, _ := SplitProfileKey(key); profile != "" {
			names[profile] = true
		}
	}

	return append([]string{DefaultProfile}, slices.Sorted(maps.Keys(names))...)
}

// ErrNoProfile is the cause of the errors of NoProfile.
var ErrNoProfile = errors.New("unknown profile")

// NoProfile returns the error about a profile that a server does not have.
func NoProfile(p Project, name core.Name, profile string, stored map[string]Value) *core.Error {
	return core.Errorf(core.NotFound, "%s has no profile %s; it has %s", name, profile, core.List(Profiles(stored))).
		WithHint("to create it: mcpm config%s %s --profile %s --set KEY=VALUE", p.Flag(), name, profile).WithCause(ErrNoProfile)
}

// Values returns the values of a server in a project, with those of Home.Profile, or else of its selected profile. A missing
// profile is an error, because falling back to the default values could connect the server to the wrong system.
func (h Home) Values(p Project, name core.Name) (map[string]Value, error) {
	stored, err := h.DefaultValues(p, name)
	if err != nil {
		return stored, err
	}

	if h.Profile == "" && !stored[SelectedProfile].Set() {
		return stored, nil
	}

	profile := h.Profile
	known := Profiles(stored)
	if profile == "" || (h.ProfileOptional && !slices.Contains(known, profile)) {
		profile = stored[SelectedProfile].Text
	}

	if profile != "" && !slices.Contains(known, profile) {
		return nil, NoProfile(p, name, profile, stored)
	}

	return WithProfile(stored, profile), nil
}

// WithProfile returns the values with those of a profile in place of the default ones. The environment does not replace them,
// because the user chose the profile.
func WithProfile(stored map[string]Value, profile string) map[string]Value {
	out := maps.Clone(stored)

	for key, v := range stored {
		if of, input := SplitProfileKey(key); of != "" && of == profile {
			v.Profile = profile
			v.Entry = true
			v.InArgs = stored[input].InArgs
			out[input] = v
		}
	}

	return out
}

func (h Home) secretsMark(p Project, name core.Name) string {
	return h.Path("secrets-changed", ShortHash(p.Key()+"\n"+name.String()))
}

// MarkSecrets records that a secret of a server was replaced, which config.json does not show.
func (h Home) MarkSecrets(p Project, name core.Name) error {
	return WriteFile(h.secretsMark(p, name), []byte(rand.Text()), 0o600)
}

// SecretsStamp returns a text that changes with each call of MarkSecrets that concerns a server in a project.
func (h Home) SecretsStamp(p Project, name core.Name) (stamp string) {
	for _, at := range []Project{p, h.Global()} {
		text, _ := ReadFile(h.secretsMark(at, name), 100) // Without the file, no secret was replaced.
		stamp += string(text)
	}

	return stamp
}
