package trial

import (
	"slices"
	"strconv"

	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
)

// isSecret is migrate.Secret, except that numbers, as for --max-tokens, are not secret.
func isSecret(name, value string) bool {
	if _, err := strconv.ParseInt(value, 10, 20); err == nil || value == "" {
		return false
	}

	return migrate.Secret(name, value)
}

// shareable returns an example for the lockfile, or "" if one of its fields is already filled in with a secret.
func shareable(example string) string {
	if slices.ContainsFunc(migrate.SecretFields(example), func(secret string) bool { return !snippet.Placeholder(secret) }) {
		return ""
	}

	return example
}
