package mcphub

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
)

// filesWith returns the source files below cmd and internal that match a pattern, without tests and generated files.
func filesWith(t *testing.T, pattern string) map[string]string {
	t.Helper()

	all, err := programTexts()
	if err != nil {
		t.Fatal(err)
	}

	found, re := maps.Clone(all), regexp.MustCompile(pattern)
	maps.DeleteFunc(found, func(_, text string) bool { return !re.MatchString(text) })

	return found
}

// programTexts reads the files for filesWith once.
var programTexts = sync.OnceValues(func() (map[string]string, error) {
	all := map[string]string{}

	for _, root := range []string{"cmd", "internal"} {
		err := fs.WalkDir(os.DirFS("."), root, func(name string, _ fs.DirEntry, err error) error {
			source := strings.HasSuffix(name, ".go") || strings.HasSuffix(name, ".templ")
			if err != nil || !source || strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, "_templ.go") || strings.Contains(name, "/conform/") {
				return err
			}

			text, err := os.ReadFile(name)
			all[name] = string(text)

			return err
		})
		if err != nil {
			return nil, err
		}
	}

	return all, nil
})

// onlyIn fails for a file that matches a pattern and is not listed, and for a listed one that no longer matches.
func onlyIn(t *testing.T, found map[string]string, listed map[string]string, advice string) {
	t.Helper()

	for name := range found {
		if listed[name] == "" {
			t.Errorf("%s: %s", name, advice)
		}
	}

	for name := range listed {
		if found[name] == "" {
			t.Errorf("%s no longer needs its entry", name)
		}
	}
}

// TestEveryVerdictKnowsItsGaps: a number or an all-clear is only shown by code that also knows what was not checked.
func TestEveryVerdictKnowsItsGaps(t *testing.T) {
	onlyIn(t, filesWith(t, `[sS]core\.Total|\.Security(\.Points|\.Known)|srv\.Security|\]\.Security; |Rating\{[KP]|No known vuln|None known`), map[string]string{
		"internal/format/findings/coverage.go":          "decides what counts as scanned",
		"internal/hub/backend/sqlstore/ratings.go":      "stores the result of Score.Rating",
		"internal/hub/security/scans/reports.go":        "stores the result of Score.Rating",
		"internal/hub/security/scans/scores.go":         "corrects stored ratings",
		"internal/core/summary.go":                      "sorts unknown ratings last",
		"internal/format/wire/server.go":                "leaves out an unknown score, and says whether it is complete",
		"internal/hub/web/ui/server.templ":              "says in lists that a score is missing or incomplete",
		"internal/core/quality.go":                      "says Not scanned without a known rating",
		"internal/format/analysis/document.go":          "only a known rating passes a filter",
		"internal/hub/search/quality.go":                "only changes the rank",
		"internal/hub/web/kept.go":                      "only notices that a score has changed",
		"internal/hub/web/scans.go":                     "words the score for all pages and badges",
		"internal/hub/web/scans.templ":                  "says None known only after packages were compared",
		"internal/mcpm/cli/auditcmd/report.go":          "gives the all-clear only without gaps",
		"internal/hub/web/account/attention_sources.go": "only chooses which reports to read first",
	}, "show a score with Score.String, Report.Brief, or scanView.short, which say when a server is not scanned")
}

// TestEveryPathChecksRecalls: a command that fetches or starts a locked server asks the package recall first.
func TestEveryPathChecksRecalls(t *testing.T) {
	found := filesWith(t, `Launcher\(\)\.(Launch|Try|Diagnose)\(|confined\.Launch\(|app\.Startable\(|\.Installer\(\)|\.FetchBundle\(`)
	checks := regexp.MustCompile(`recall\.(NewGate|Gate|Admit|Look)\b|[rR]efuseRecalls\(`)

	maps.DeleteFunc(found, func(name, text string) bool {
		return !strings.HasPrefix(name, "internal/mcpm/cli/") || checks.MatchString(text)
	})

	onlyIn(t, found, map[string]string{
		"internal/mcpm/cli/app/app.go":        "defines Startable, whose callers check",
		"internal/mcpm/cli/allow/flags.go":    "defines Launch, whose callers check",
		"internal/mcpm/cli/apply/tools.go":    "runs after the check in execute",
		"internal/mcpm/cli/apply/retry.go":    "runs after the check in execute",
		"internal/mcpm/cli/apply/apply.go":    "only makes the plan",
		"internal/mcpm/cli/cache/cache.go":    "only repairs stored files",
		"internal/mcpm/cli/apply/hostsync.go": "only asks which values are missing",
		"internal/mcpm/cli/apply/start.go":    "runs after the check in execute",
		"internal/mcpm/cli/publish/probe.go":  "starts the author's own directory",
		"internal/mcpm/cli/publish/tools.go":  "starts the author's own directory",
		"internal/mcpm/cli/scancmd/scan.go":   "is the analysis, among decoys and without a network",
	}, "call recall.Admit before a server is installed, or Gate.Admit before it starts")

	onlyIn(t, filesWith(t, `[bB]lobs\.Open\(ctx, v\.Bundle|Registry\.OpenBundle\(`), map[string]string{
		"internal/hub/registry/read.go":                   "calls RefuseRecalled",
		"internal/hub/registry/bundles.go":                "is for the hub's own checks",
		"internal/hub/registry/incomplete.go":             "looks for missing files",
		"internal/hub/playground/prepare.go":              "only gets published and deprecated versions",
		"internal/hub/security/notary/rebuild/rebuild.go": "compares it with its source",
		"internal/hub/security/scans/scan.go":             "scans it",
		"internal/hub/security/scans/republished.go":      "compares it with a new version",
	}, "call registry.RefuseRecalled before the hub hands out or runs a bundle")

	onlyIn(t, filesWith(t, `State\.Fetchable\(\)`), map[string]string{
		"internal/format/resolve/pack.go":                 "keeps a locked version, which mcpm then compares with the recalls",
		"internal/hub/registry/recalls.go":                "defines Available",
		"internal/hub/mirror/isolated/export.go":          "has skipped recalled versions",
		"internal/hub/security/advisories/quarantines.go": "looks for the end of a quarantine",
		"internal/hub/security/approved/target.go":        "says why a version is not available",
		"internal/hub/security/scans/nightly.go":          "scans it",
		"internal/hub/security/scans/policy.go":           "judges a scan",
		"internal/hub/security/scans/queue.go":            "scans it",
	}, "use registry.Available, since a recalled version is only yanked")
}

// TestOneCacheLibrary protects the compile time: each further use of otter generates its code again in many packages.
func TestOneCacheLibrary(t *testing.T) {
	onlyIn(t, filesWith(t, `maypok86/otter`), map[string]string{"internal/lib/cache/cache.go": "hides the library"}, "use lib/cache")
}
