package doctor

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/secret"
)

// damagedValues finds values that an earlier mcpm stored incorrectly, because the piped file was not in UTF-8. It
// prints their names only.
func (d *Doctor) damagedValues(ctx context.Context, h store.Home) []Finding {
	all, err := h.AllValues()
	if err != nil {
		return []Finding{{Name: "values", Status: Problem, Text: err.Error()}}
	}

	secrets, out := d.secrets(ctx, all)

	for _, v := range all {
		text := v.Value.Text
		if v.Value.Kept != "" {
			text = secrets[secretKey(v)]
		}

		wrong := encodingProblem(text)
		if wrong == "" && v.Value.Kept != "" && migrate.Reference(text) { // An earlier mcpm migrate stored the reference as the secret.
			wrong = "is a placeholder that only an AI application can replace, such as {env:NAME}"
		}

		if wrong == "" {
			continue
		}

		profile, input := store.SplitProfileKey(v.Input)
		if store.IsInternalKey(input) {
			continue
		}

		out = append(out, Finding{
			Name:   v.Server.String(),
			Status: Problem,
			Text:   store.DescribeKey(v.Input) + projectPhrase(v.Project) + " has a wrong value: it " + wrong,
			Hint:   "mcpm config " + d.projectFlags(v.Project) + v.Server.String() + phrase.Prefixed(" --profile ", profile) + " --set " + input,
		})
	}

	return out
}

// secrets reads all stored secrets, each place once, and reports a place that does not answer in time.
func (d *Doctor) secrets(ctx context.Context, all []store.Stored) (map[string]string, []Finding) {
	vault, _, err := d.Values.Vault()
	if err != nil {
		return nil, []Finding{{Name: "secrets", Status: Problem, Text: err.Error()}}
	}

	keys := map[secret.Place][]string{}

	for _, v := range all {
		if v.Value.Kept != "" {
			place := secret.Place(v.Value.Kept)
			keys[place] = append(keys[place], secretKey(v))
		}
	}

	ctx, cancel := context.WithTimeout(ctx, shortTimeout)
	defer cancel()

	found := map[string]string{}

	var out []Finding

	for _, place := range []secret.Place{secret.InKeychain, secret.InFile} {
		if len(keys[place]) == 0 {
			continue
		}

		got, err := vault.Get(ctx, place, keys[place])
		if err != nil {
			f := Finding{Name: "secrets", Status: Notice, Text: "secrets could not be checked: " + err.Error()}
			if e, ok := err.(*core.Error); ok {
				f.Hint = e.Hint
			}

			out = append(out, f)
		}

		for key, text := range got {
			found[key] = text
		}
	}

	return found, out
}

func secretKey(v store.Stored) string {
	if v.Project.Global {
		return secret.Key("", v.Server, v.Input)
	}

	return secret.Key(v.Project.Dir, v.Server, v.Input)
}

// encodingProblem returns what is wrong with a value, or "".
func encodingProblem(text string) string {
	switch {
	case strings.HasPrefix(text, "\ufeff"):
		return "begins with a byte-order mark"
	case strings.ContainsRune(text, 0):
		return "contains zero bytes, like UTF-16"
	case strings.ContainsRune(text, '\ufffd'):
		return "contains characters that could not be decoded (U+FFFD)"
	}

	return ""
}
