package store

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// Registry validates the URL of a hub. from is the file or variable that set it.
func Registry(value, from, key string) (string, error) {
	value = strings.TrimRight(input.Pasted(value), "/")

	if !isBaseURL(value) {
		return "", core.Errorf(core.Invalid, "%s: %s %q is not an http or https URL", from, key, redact.Address(value)).
			WithHint("for example https://hub.example.com")
	}

	return value, nil
}

// OneOf checks that a value is one of a list.
func OneOf(value, from, key string, allowed ...string) error {
	if slices.Contains(allowed, value) {
		return nil
	}

	return core.Errorf(core.Invalid, "%s: %s is %q; it must be one of %s", from, key, value, strings.Join(allowed, ", "))
}

var byDigest = lazyregexp.New(`^([a-z0-9][A-Za-z0-9._:/-]*@)?sha256:[0-9a-f]{64}$`)

// Image validates the name of a container image. It must have a digest, since tags can change.
func Image(value, from, key string) error {
	if byDigest.MatchString(value) && !strings.Contains(value, "..") && !strings.Contains(value, "//") {
		return nil
	}

	return core.Errorf(core.Invalid, "%s: %s %q is not an image with a digest", from, key, value).
		WithHint("use NAME@sha256:DIGEST; to list local images: docker image ls --digests")
}

// Groups merges groups of servers from a .mcpmrc: {"writing": ["@acme/notes", "files"]}. Groups with the same name are
// replaced.
func Groups(known map[string][]string, value any, file string) (map[string][]string, error) {
	wrong := core.Errorf(core.Invalid, "%s: \"groups\" must contain lists of servers", file).
		WithHint(`for example "groups": {"writing": ["@acme/notes", "files"]}`)

	groups, ok := value.(map[string]any)
	if !ok {
		return known, wrong
	}

	out := map[string][]string{}
	maps.Copy(out, known)

	for name, v := range groups {
		list, ok := v.([]any)
		if !ok || len(list) == 0 {
			return known, wrong
		}

		out[name] = nil

		for _, server := range list {
			text, ok := server.(string)
			if !ok || text == "" {
				return known, wrong
			}

			out[name] = append(out[name], text)
		}
	}

	return out, nil
}

// isBaseURL reports whether a text is an http or https URL to which paths can be appended, and that has no login.
func isBaseURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil {
		return false
	}

	isWeb := u.Scheme == "http" || u.Scheme == "https"
	hasExtras := u.User != nil || u.RawQuery != "" || u.Fragment != ""

	return isWeb && u.Host != "" && !hasExtras
}
