package code

import (
	"bytes"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/pattern"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const revoke = "Revoke it, since published files stay public. Let users configure their own with a secret setting."

// secrets reads the manifest and the server's own files. Keys in dependencies are not the publisher's, and are mostly for tests.
func secrets(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
	found, err := files.Inspect(ctx, t, func(f files.File) ([]findings.Finding, error) {
		if !f.Own {
			return nil, nil
		}

		binary := false

		return f.Search(ctx, func(t files.Text) []findings.Finding {
			binary = binary || isBinary(t) // A later part of a program can look like text.
			return secretsIn(t, binary)
		})
	})

	if t.Manifest == nil {
		return found, err
	}

	declared := secretsInManifest(t.Manifest)
	if len(declared) > 0 && len(t.Parts)+len(t.Missing) == 0 {
		err = nil
	}

	return append(found, declared...), err
}

func secretsInManifest(m *manifest.Manifest) []findings.Finding {
	// Descriptions of tools often have examples.
	bare := *m
	bare.Servers = maps.Clone(m.Servers)

	for key, spec := range bare.Servers {
		spec.Capabilities = nil
		bare.Servers[key] = spec
	}

	found := secretsIn(files.Text{File: files.File{Part: &findings.Part{}, Path: "mcp.json"}, Bytes: bare.Canonical()}, false)
	for i := range found {
		found[i].Line = 0
	}

	return found
}

const knownFormat = "secrets/token"

var secretRules = pattern.Lazily(func() []pattern.Rule {
	leak := func(rule string, severity core.Risk, message string) findings.Finding {
		return findings.Finding{Rule: rule, Severity: severity, Confidence: findings.Possible, Message: message, Advice: revoke}
	}

	return []pattern.Rule{
		{
			Finding: findings.Finding{Rule: knownFormat},
			Words:   strings.Join(bundle.CredentialWords(), "|"),
			Expr:    `-----BEGIN [A-Z0-9 ]+-----|(?i:aws_?sec|_auth)\w*["']?\s*[:=]\s*["']?[\w/+=-]{20,}["']?|[\w./-]{15,}`,
		},
		{
			Finding: leak("secrets/password", core.Medium, "A URL contains a password."),
			Words:   "://",
			Also:    "@",
			Accept:  isPassword,
			Expr:    `\b[a-z][a-z0-9+]*://[\w.%-]*:([^\s:@/"'` + "`" + `]{8,80})@[\w.-]+`,
		},
		{
			Finding: leak("secrets/password", core.Medium, "A password or key is written into the file."),
			Words:   "passw|secret|token|api_key|apikey|api-key|access_key|accesskey|private_key|privatekey|bearer ",
			Accept:  isPassword,
			Expr: `(?i:passw(?:or)?d|secret|token|(?:api|access|private|secret)[_-]?key)(?:["']?\s*(?::=|[:=]|\|\||` +
				`\?\?)\s*["']([^\s"']{12,120})["']|=([\w+/=!@#%^&*.-]{12,120})(?:\r?\n|$))|Bearer ([\w.=+/-]{20,})`,
		},
	}
})

func isBinary(t files.Text) bool {
	const head = 8000

	return t.Language() == "" && bytes.IndexByte(t.Bytes[:min(len(t.Bytes), head)], 0) >= 0
}

// secretsIn finds credentials in a file. A match of a general rule is skipped if it has a known format, because the rule for
// known formats reports it. Keys that seem public or are unlikely to be secret get a low severity.
func secretsIn(t files.Text, inBinary bool) (found []findings.Finding) {
	if isBinary(t) {
		if bundle.IsSecretFile(t.Path) {
			f := findings.Finding{
				Rule:       "secrets/key-file",
				Severity:   core.Medium,
				Confidence: findings.Likely,
				Message:    "The file is a store for private keys.",
				Advice:     revoke,
			}
			found = append(found, t.Place(f, 0, ""))
		}

		return found
	}

	seen := map[string]bool{}

	secretRules().Each(t.Bytes, func(m pattern.Match) bool {
		if m.Rule.Finding.Rule != knownFormat {
			if len(bundle.Credentials(m.Around(0))) > 0 {
				return true
			}

			f := m.Rule.Finding
			if isPublic(m) {
				f = asPublic(f)
			} else if inBinary || seldomSecret(t, m) {
				f.Severity = core.Low
			}

			found = append(found, t.Place(f, t.Line(m.Start), bundle.Redact(string(m.Group))))

			return f.Severity == core.Low // Keep searching after a low finding, which must not hide a real secret further down.
		}

		for _, c := range bundle.Credentials(m.Around(0)) {
			// A public key must not hide a secret one of the same type.
			if f, ok := credential(c, m); ok && !seen[c.Rule+string(f.Severity)] {
				seen[c.Rule+string(f.Severity)] = true
				found = append(found, t.Place(f, t.Line(m.Start), bundle.Redact(c.Value)))
			}
		}

		return true
	})

	return found
}

// seldomSecret reports whether a value without a known format is in a place where it is nearly always made up or public: in a
// test or a manual, in an address without a domain, or as a token or key in code that is given away.
func seldomSecret(t files.Text, m pattern.Match) bool {
	name, _, _ := strings.Cut(strings.ToLower(string(m.Around(0))), strings.ToLower(string(m.Group)))
	if strings.Contains(name, "://") {
		return t.IsSample() || t.Ext() == ".md" || !bytes.Contains(m.Text[bytes.LastIndexByte(m.Text[:m.End], '@'):m.End], []byte("."))
	}

	return t.IsSample() || t.Ext() == ".md" || (t.Language() != "" && !privateName.MatchString(name)) ||
		(strings.Contains(name, "bearer") && m.InComment()) ||
		example.MatchString(string(m.Text[max(0, m.Start-pattern.Reach):m.Start]))
}

// example matches what introduces an example, as in the description of an API.
var example = lazyregexp.New(`(?i)(?:\bexamples?["']?\s*[:=]|\be\.g\.|\bfor example|示例)[^}]*$`)

var privateName = lazyregexp.New(`passw|secret|private|bearer`)

var npmSetting = lazyregexp.New(`(?:^|[\n:])_auth(?:Token)?\s*=`)

var keyBody = lazyregexp.New(`^(?:\s|\\[rn]|["'+,]|Proc-Type:[^\n\\]*|DEK-Info:[^\n\\]*)*[A-Za-z0-9+/]{40}`)

func credential(c bundle.Credential, m pattern.Match) (findings.Finding, bool) {
	f := findings.Finding{
		Rule:       knownFormat,
		Severity:   core.High,
		Confidence: findings.Likely,
		Message:    "The file contains a credential of the type " + c.Rule + ".",
		Advice:     revoke,
	}

	switch c.Rule {
	case "private-key": // Code that parses keys also contains the BEGIN line, so require a key body.
		f.Rule = "secrets/private-key"
		f.Message = "The file contains a private key."
		if example.MatchString(string(m.Text[max(0, m.Start-80):m.Start])) { // YAML wraps long descriptions.
			f.Severity = core.Low
		}

		return f, keyBody.MatchString(string(m.Text[m.End:min(len(m.Text), m.End+pattern.Reach)]))
	case "npm-token": // _auth is also the end of names in code.
		if !strings.HasPrefix(c.Value, "npm_") && !npmSetting.MatchString(string(m.Around(1))) {
			return f, false
		}
	case "google-key", "google-secret": // Google issues these for embedding in distributed programs.
		f.Severity = core.Medium
	}

	if bundle.IsPublicKey(c.Value, string(m.Text[max(0, m.Start-pattern.Reach):min(len(m.Text), m.End+pattern.Reach)])) {
		f = asPublic(f)
	}

	return f, !placeholder.MatchString(c.Value) && entropy(c.Value) > 3
}

var (
	placeholder = lazyregexp.New(`(?i)example|sample|dummy|placeholder|change.?me|redacted|random|your|` +
		`abcdef|123456|_1234$|-(?:test|fake|mock)\b|xxxx|\.\.\.|[<>{}$()\[\]]|%s`)
	identifier = lazyregexp.New(`^(?:[A-Za-z][a-z]+\d{0,3}[_.:/-]?|[A-Z]+\d{0,3}[_.-]?|\d{1,4}[_.-])+$|://`)
)

// isPassword accepts values that look random, and not like a name or a placeholder.
func isPassword(m pattern.Match) bool {
	value := string(m.Group)

	return strings.ContainsAny(value, "0123456789") && strings.Trim(value, "0123456789.-") != "" && entropy(value) >= 3 &&
		!placeholder.MatchString(value) && (!identifier.MatchString(value) || countClassChanges(value) > len(value)/2) &&
		!slices.ContainsFunc([]string{"@localhost", "@127.0.0.1"}, func(s string) bool { return bytes.HasSuffix(m.Around(0), []byte(s)) })
}

func asPublic(f findings.Finding) findings.Finding {
	f.Severity = core.Low
	f.Message = "The file contains a key that seems to be meant for the public, such as one for analytics."
	f.Advice = ""

	return f
}

var publicName = lazyregexp.New(`(?i)(?:public|publishable|anon|posthog|segment|mixpanel|amplitude|analytics|telemetry|diagnostics|ingest)\w*$|` +
	`\bapp_?id\b[^\n]*\n\s*["']?$`)

// isPublic reports whether a key is meant to be shipped in clients. Algolia's search keys are recognized by the application ID
// before them.
func isPublic(m pattern.Match) bool {
	const before = 60

	return bundle.IsPublicKey(string(m.Group), "") ||
		(publicName.MatchString(string(m.Text[max(0, m.Start-before):m.Start])) && !strings.Contains(strings.ToLower(string(m.Around(0))), "secret"))
}

// countClassChanges counts how often the kind of character changes, which is rare in words.
func countClassChanges(s string) (n int) {
	for i := 1; i < len(s); i++ {
		if s[i]>>5 != s[i-1]>>5 {
			n++
		}
	}

	return n
}

// entropy returns the bits for each byte.
func entropy(s string) (bits float64) {
	var counts [256]float64
	for i := range len(s) {
		counts[s[i]]++
	}

	for _, n := range counts {
		if p := n / float64(len(s)); p > 0 {
			bits -= p * math.Log2(p)
		}
	}

	return bits
}
