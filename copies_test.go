package mcphub

import (
	"go/ast"
	"go/types"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// singletons are the problems that one package solves for all. Each pattern matches what a second solution would contain: an
// import path, a string, a tag of a field, or the name of a called function.
var singletons = []struct {
	pattern string
	owners  []string
	advice  string
}{
	{`^core\.ParseRetryAfter$`, []string{"core/retry", "hub/backend/cluster", "hub/search/embed"}, "use retry.Busy and retry.Policy"},
	{`/semver(/v\d)?$`, []string{"format/semver"}, "use format/semver for ranges, and core.ParseSemVer for versions"},
	{`^\^\[(A-Z)?a-z\]\[(A-Z)?a-z0-9(\._)?-\](\*|\{0,63\})\$$`, []string{"format/semver"}, "use semver.IsTag or semver.ValidHubTag"},
	{`/hujson$`, []string{"format/jsonedit", "format/manifest/jsonc", "lib/input"}, "use jsonedit to change JSON, and input to read it"},
	{`^2\.0$|json:"jsonrpc|"jsonrpc":`, []string{"format/jsonrpc", "hub/api", "mcpm/cli/runcmd"}, "use jsonrpc.Message"},
	{`^'\\''$`, []string{"lib/shell"}, "use shell.Quote or shell.QuotePOSIX"},
	{`%\.\df ?[kKMG]i?B\b`, []string{"lib/human"}, "use human.Bytes"},
	{`json:"(bom-ref|bomFormat)`, []string{"format/cyclonedx", "format/findings/imported"}, "use the types of format/cyclonedx"},
	{`require\\\(|(import|from)\\[sb]|^__import__$`, []string{"format/imports", "engine/scan/code", "engine/scan/malware", "engine/scan/text"}, "use imports.Node or imports.Python"},
	{`^CVSS:\d`, []string{"format/osv"}, "use osv.CVSS"},
}

func TestOneOfEach(t *testing.T) {
	patterns := make([]*regexp.Regexp, len(singletons))
	for i, rule := range singletons {
		patterns[i] = regexp.MustCompile(rule.pattern)
	}

	for _, s := range readSources(t) {
		if _, ok := below(s.dir, "cmd", "internal"); !ok || s.test || s.generated {
			continue
		}

		for node := range ast.Preorder(s.file) {
			text := ""

			switch n := node.(type) {
			case *ast.BasicLit:
				text, _ = strconv.Unquote(n.Value)
			case *ast.CallExpr:
				text = types.ExprString(n.Fun)
			}

			if text == "" || strings.HasPrefix(text, module) {
				continue
			}

			for i, rule := range singletons {
				_, owner := below(strings.TrimPrefix(s.dir, "internal/"), rule.owners...)
				if f := (function{source: s}); !owner && patterns[i].MatchString(text) && !f.explained(node) {
					f.report(t, node, rule.advice)
				}
			}
		}
	}
}

// A cut at a byte can split a character.
func TestTextsAreShortenedByHuman(t *testing.T) {
	cutAndMarked := regexp.MustCompile(`\[:.*\].* \+ " ?(\.\.\.|…)"$`)

	for _, f := range functions(t, "cmd", "internal") {
		for node := range ast.Preorder(f.decl) {
			sum, ok := node.(*ast.BinaryExpr)
			if ok && f.dir != "internal/lib/human" && cutAndMarked.MatchString(types.ExprString(sum)) && !f.explained(sum) {
				f.report(t, sum, "use human.Shorten, Fit, or FitWords")
			}
		}
	}
}

// A file that is written and renamed by hand tends to miss a sync, or to stay behind after an error.
func TestFilesAreReplacedByAtomicfile(t *testing.T) {
	for _, f := range functions(t, "cmd", "internal") {
		if f.dir == "internal/lib/atomicfile" || len(f.callsOf("atomicfile.Commit", "atomicfile.Replace")) == 0 {
			continue
		}

		for _, c := range f.callsOf("os.CreateTemp") {
			if !f.explained(c) {
				f.report(t, c, "use atomicfile.Write or WriteCache")
			}
		}
	}
}

// A loop that sleeps and sends requests is a retry, and a loop that compares characters with both quotes splits words.
func TestLoopsAreShared(t *testing.T) {
	for _, f := range functions(t, "cmd", "internal") {
		// The bridge reopens a stream for as long as a session lasts, which is no retry of a request.
		if f.dir != "internal/engine/transport" && f.mentions("StatusTooManyRequests") && len(f.callsOf("core.Sleep", "time.Sleep", "time.After")) > 0 {
			f.report(t, f.decl, "use retry.Policy")
		}

		characters := map[string]bool{}

		for node := range ast.Preorder(f.decl) {
			if literal, ok := node.(*ast.BasicLit); ok {
				characters[literal.Value] = true
			}
		}

		splits := characters[`'\''`] && characters[`'"'`] && characters[`' '`] && f.mentions("words")
		if splits && f.dir != "internal/lib/shell" {
			f.report(t, f.decl, "use shell.Split")
		}
	}
}
