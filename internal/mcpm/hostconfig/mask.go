package hostconfig

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// mask replaces a secret.
const mask = "********"

// Masked returns the text of a configuration file with asterisks for all values of environment variables and headers,
// and everything that looks like a secret. It fails with Invalid if a secret would remain readable, for example because
// it is escaped in the text.
func Masked(h hosts.Host, text []byte) (string, error) {
	if len(strings.TrimSpace(string(text))) == 0 {
		return string(text), nil
	}

	values, err := secretsIn(h, text)
	if err != nil {
		return "", err
	}

	slices.SortFunc(values, func(a, b string) int { return len(b) - len(a) }) // Longer values come first, because they can contain others.

	out := string(text)
	for _, v := range slices.Compact(values) {
		out = hide(out, v, h.Format == hosts.YAML)
	}

	for _, line := range strings.Split(out, "\n") { // Comments are not part of the values.
		for s := bundle.FindSecret(line); s != "" && strings.Contains(out, s); s = bundle.FindSecret(line) {
			out = strings.ReplaceAll(out, s, mask)
			line = strings.ReplaceAll(line, s, mask)
		}
	}

	left, err := secretsIn(h, []byte(out))
	if err != nil || slices.ContainsFunc(left, func(s string) bool { return s != mask }) {
		return "", core.Errorf(core.Invalid, "the secrets in the file cannot be hidden")
	}

	return out, nil
}

// hide replaces a value. It replaces a short one only if it is a complete value, because it could be part of other
// words. In YAML, unquoted asterisks would be an alias.
func hide(text, value string, yaml bool) string {
	if yaml {
		for _, front := range []string{": ", "- "} {
			for _, end := range []string{"\n", "\r\n"} {
				text = strings.ReplaceAll(text, front+value+end, front+`"`+mask+`"`+end)
			}

			if rest, ok := strings.CutSuffix(text, front+value); ok {
				text = rest + front + `"` + mask + `"`
			}
		}
	}

	spelled := []string{value}
	if q, err := json.Marshal(value); err == nil {
		spelled = append(spelled, strings.Trim(string(q), `"`))
	}

	for _, s := range spelled {
		if len(s) >= 6 {
			text = strings.ReplaceAll(text, s, mask)
			continue
		}

		for _, around := range [][2]string{{`"`, `"`}, {`'`, `'`}, {"=", `"`}, {"=", `'`}, {": ", "\n"}, {"= ", "\n"}, {": ", "\r\n"}} {
			text = strings.ReplaceAll(text, around[0]+s+around[1], around[0]+mask+around[1])
		}
	}

	return text
}

// secretFields are the fields whose values are all treated as secrets.
var secretFields = []string{"env", "envs", "environment", "headers", "http_headers"}

func secretsIn(h hosts.Host, text []byte) ([]string, error) {
	raw, err := h.JSON(text)
	if err != nil {
		return nil, err
	}

	var all any
	if err := json.Unmarshal(raw, &all); err != nil {
		return nil, err
	}

	var out []string
	collectSecrets(all, false, &out)

	return slices.DeleteFunc(out, func(s string) bool { return s == "" }), nil
}

// collectSecrets finds secrets in a configuration. If held is true, all values are secrets.
func collectSecrets(v any, held bool, out *[]string) {
	switch v := v.(type) {
	case map[string]any:
		for k, child := range v {
			if strings.HasPrefix(k, "MCPM_") {
				continue
			}

			collectSecrets(child, held || manifest.LooksSecret(k) || slices.Contains(secretFields, strings.ToLower(k)), out)
		}
	case []any:
		for i, child := range v {
			after := ""
			if i > 0 {
				after, _ = v[i-1].(string)
			}

			collectSecrets(child, held || isSecretFlag(after), out)
		}
	case string:
		if held {
			*out = append(*out, v)
			return
		}

		*out = append(*out, secretPartsOf(v)...)
	}
}

// isSecretFlag reports whether the next argument is a secret.
func isSecretFlag(arg string) bool {
	return strings.HasPrefix(arg, "-") && !strings.Contains(arg, "=") && manifest.LooksSecret(strings.ReplaceAll(arg, "-", "_"))
}

// MaskArguments returns the arguments of a command with asterisks for secrets.
func MaskArguments(args []string) []string {
	var out []string

	for i, arg := range args {
		if i > 0 && isSecretFlag(args[i-1]) {
			arg = mask
		}

		for _, part := range secretPartsOf(arg) {
			if part != "" {
				arg = strings.ReplaceAll(arg, part, mask)
			}
		}

		out = append(out, arg)
	}

	return out
}

// secretPartsOf returns the secret parts of a value: of --token=VALUE and KEY=VALUE, the password and query of an address,
// and everything that looks like a credential.
func secretPartsOf(v string) []string {
	var out []string
	if name, value, ok := strings.Cut(v, "="); ok &&
		manifest.LooksSecret(strings.ReplaceAll(strings.TrimLeft(name, "-"), "-", "_")) && !strings.Contains(name, "/") {
		out = append(out, value)
	}

	if strings.Contains(v, "://") || strings.Contains(strings.ToLower(v), "password") {
		out = append(out, redact.Secrets(v)...)
	}

	if u, err := url.Parse(v); err == nil && u.Host != "" {
		for part := range strings.SplitSeq(u.RawQuery, "&") {
			if _, value, ok := strings.Cut(part, "="); ok {
				out = append(out, value)
			}
		}
	}

	if s := bundle.FindSecret(v); s != "" {
		out = append(out, s)
	}

	return out
}
