package bundle

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Secret is a possible credential in a file.
type Secret struct {
	File     string // File is the path relative to the root.
	Line     int    // Line starts at 1. It is 0 if the whole file is the secret.
	Rule     string // Rule is a name such as "github-token" or "private-key".
	Redacted string // Redacted has the first characters and the length.
}

type secretRule struct {
	name string
	hint string // hint is a text that all matches contain; other lines are skipped.
	re   func() *regexp.Regexp
}

// lazyRegexp compiles a pattern at its first use, since most runs of mcpm do not need it.
func lazyRegexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}

const serviceRoleKey = "supabase-service-role-key"

// secretRules are credential formats documented by their issuers.
var secretRules = []secretRule{
	{"private-key", "PRIVATE KEY", lazyRegexp(`-----BEGIN (?:[A-Z0-9]+ )*PRIVATE KEY(?: BLOCK)?-----`)},
	{"mcphub-key", "mcph_", lazyRegexp(`\bmcph_[A-Za-z0-9_-]{20,}`)},
	{"aws-access-key", "A", lazyRegexp(`\b(?:AKIA|ASIA|ABIA|ACCA)[0-9A-Z]{16}\b`)},
	{"aws-secret-key", "", lazyRegexp(`(?i)aws_?(?:secret|sec)[a-z_]*["']?\s*[:=]\s*["']?([A-Za-z0-9/+]{40})(?:["'\s]|$)`)},
	{"github-token", "gh", lazyRegexp(`\bgh[pousr]_[A-Za-z0-9]{36,251}\b`)},
	{"github-token", "github_pat_", lazyRegexp(`\bgithub_pat_[A-Za-z0-9_]{22,255}\b`)},
	{"gitlab-token", "glpat-", lazyRegexp(`\bglpat-[A-Za-z0-9_-]{20,}`)},
	{"slack-token", "xox", lazyRegexp(`\bxox[abeoprs]-[A-Za-z0-9-]{10,}`)},
	{"slack-webhook", "hooks.slack.com", lazyRegexp(`hooks\.slack\.com/(?:services|workflows)/T[A-Za-z0-9]+/[A-Za-z0-9]+/[A-Za-z0-9]+`)},
	{"npm-token", "npm_", lazyRegexp(`\bnpm_[A-Za-z0-9]{36}\b`)},
	{"npm-token", "_auth", lazyRegexp(`_auth(?:Token)?\s*=\s*["']?([A-Za-z0-9+/=_-]{20,})`)},
	{"pypi-token", "pypi-", lazyRegexp(`\bpypi-AgE[A-Za-z0-9_-]{50,}`)},
	{"google-key", "AIza", lazyRegexp(`\bAIza[0-9A-Za-z_-]{35}`)},
	{"google-secret", "GOCSPX-", lazyRegexp(`\bGOCSPX-[A-Za-z0-9_-]{28}`)},
	{"stripe-key", "k_live_", lazyRegexp(`\b[sr]k_live_[A-Za-z0-9]{16,}`)},
	{"anthropic-key", "sk-ant-", lazyRegexp(`\bsk-ant-[a-z0-9]+-[A-Za-z0-9_-]{32,}`)},
	{"openai-key", "sk-", lazyRegexp(`\bsk-(?:[A-Za-z0-9_-]{20,}T3BlbkFJ[A-Za-z0-9_-]{20,}|proj-[A-Za-z0-9_-]{40,}|[A-Za-z0-9]{48})\b`)},
	{"huggingface-token", "hf_", lazyRegexp(`\bhf_[A-Za-z]{34}\b`)},
	{"sendgrid-key", "SG.", lazyRegexp(`\bSG\.[A-Za-z0-9_-]{22}\.[A-Za-z0-9_-]{43}\b`)},
	{"digitalocean-token", "_v1_", lazyRegexp(`\bdo[opr]_v1_[a-f0-9]{64}\b`)},
	{"supabase-secret-key", "sb_secret_", lazyRegexp(`\bsb_secret_[A-Za-z0-9_-]{30,}`)},
	{serviceRoleKey, "eyJhbGciOi", lazyRegexp(`\beyJhbGciOi[\w-]+\.eyJ[\w-]+\.[\w-]{20,}`)},
	{"mapbox-secret-token", "sk.eyJ", lazyRegexp(`\bsk\.eyJ[\w-]{30,}\.[\w-]{20,}`)},
	{"posthog-personal-key", "phx_", lazyRegexp(`\bphx_[A-Za-z0-9]{40,}\b`)},
}

// secretFiles are names of credential files.
var secretFiles = lazyRegexp(`(?i)^(\.env(\..*)?|\.netrc|_netrc|\.pypirc|\.git-credentials|id_(rsa|dsa|ecdsa|ed25519)|.*\.(p12|pfx|jks|keystore|ppk))$`)

// exampleRE matches placeholders in documentation.
var exampleRE = lazyRegexp(`(?i)example|x{6,}|0{8,}|\*{4,}|1234567890abcdef|your[_-]`)

// FindSecrets searches the listed files below root for credentials: private keys, tokens in known formats, and
// credential files by name. It cannot find secrets in other formats. Binary files are only checked by name. It skips
// node_modules, since packages are public and may contain sample keys.
func FindSecrets(root string, files []File) ([]Secret, error) {
	r, err := os.OpenRoot(root)
	if err != nil {
		return nil, err
	}
	defer r.Close()

	var found []Secret

	for _, f := range files {
		if inPackages(f.Path) {
			continue
		}

		if IsSecretFile(f.Path) {
			found = append(found, Secret{File: f.Path, Rule: "secret-file", Redacted: path.Base(f.Path)})
			continue
		}

		src, err := r.Open(f.Path)
		if err != nil {
			return nil, err
		}

		more, err := scan(f.Path, src)
		_ = src.Close()

		if err != nil {
			return nil, err
		}

		found = append(found, more...)
	}

	return found, nil
}

func scan(name string, r io.Reader) ([]Secret, error) {
	// PowerShell writes UTF-16, whose NUL bytes look like a binary file.
	lines := bufio.NewReaderSize(transform.NewReader(r, unicode.BOMOverride(transform.Nop)), 64<<10)
	if head, _ := lines.Peek(8000); bytes.IndexByte(head, 0) >= 0 {
		return nil, nil
	}

	var found []Secret

	for n := 1; ; {
		line, err := lines.ReadSlice('\n')
		for _, rule := range secretRules {
			if s := rule.find(line); s != "" {
				found = append(found, Secret{File: name, Line: n, Rule: rule.name, Redacted: Redact(s)})
			}
		}

		switch {
		case err == nil:
			n++
		case errors.Is(err, bufio.ErrBufferFull):
		case errors.Is(err, io.EOF):
			return found, nil
		default:
			return nil, err
		}
	}
}

// FindSecret returns the first credential in a known format in a text, or "". It uses the same rules as FindSecrets.
func FindSecret(text string) string {
	for _, rule := range secretRules {
		if s := rule.find([]byte(text)); s != "" {
			return s
		}
	}

	return ""
}

// Credential is a text in a known format.
type Credential struct {
	Rule   string
	Value  string
	Offset int
}

// Credentials returns all credentials in a text. It uses the same rules as FindSecrets.
func Credentials(text []byte) []Credential {
	var found []Credential

	for _, rule := range secretRules {
		found = append(found, rule.all(text)...)
	}

	return found
}

// CredentialWords returns words for a fast search in large files: each credential contains one of them, ignoring case.
func CredentialWords() []string {
	// The hints of the AWS and GitHub rules are too short for a fast search, so longer words replace them.
	words := []string{"AKIA", "ASIA", "ABIA", "ACCA", "aws_sec", "awssec", "ghp_", "gho_", "ghu_", "ghs_", "ghr_"}

	for _, rule := range secretRules {
		if len(rule.hint) > 2 {
			words = append(words, rule.hint)
		}
	}

	return words
}

// IsSecretFile reports whether a file with this name usually holds credentials.
func IsSecretFile(name string) bool {
	return secretFiles().MatchString(path.Base(name)) && !strings.HasSuffix(name, ".example")
}

func (r secretRule) find(line []byte) string {
	if found := r.all(line); len(found) > 0 {
		return found[0].Value
	}

	return ""
}

func (r secretRule) all(text []byte) []Credential {
	if !bytes.Contains(text, []byte(r.hint)) {
		return nil
	}

	var found []Credential

	for _, m := range r.re().FindAllSubmatchIndex(text, -1) {
		start := m[len(m)-2]
		end := m[len(m)-1]
		if r.name == serviceRoleKey && !claimsOf(string(text[start:end])).bypassesRules() {
			continue
		}

		if r.name == "private-key" || !exampleRE().Match(text[start:end]) {
			found = append(found, Credential{Rule: r.name, Value: string(text[start:end]), Offset: start})
		}
	}

	return found
}

// Redact shows enough to identify a secret, but not enough to use it.
func Redact(s string) string {
	if strings.HasPrefix(s, "-----") {
		return s
	}

	keep := min(6, len(s)/4)

	return s[:keep] + "… (" + strconv.Itoa(len(s)) + " characters)"
}
