#!/usr/bin/env bash
# Finds texts that must not be written, or only in one place. golangci-lint cannot look into strings, templates, or the manual.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

status=0

# forbid ADVICE PATTERN PATH... reports the lines in these paths of Git that match a regular expression of Perl.
forbid() {
	git --no-pager grep --untracked -I --line-number --only-matching --perl-regexp -e "$2" -- "${@:3}" ':!scripts/lint-texts.sh'

	case $? in
	0) echo "$1" >&2 && status=1 ;;
	1) ;; # No line matches.
	*) exit 2 ;;
	esac
}

# mcpm is another program on npm, PyPI, and Homebrew, and nothing shows that the account mcphub is ours.
runners='npx|pnpx|bunx|uvx'
managers='npm|pnpm|yarn|bun|deno|pip3?|pipx|uv|brew|scoop|choco|winget|apt|apt-get|dnf|yum|apk|snap|cargo|conda|nix'
verbs='i|install|reinstall|add|up|update|upgrade|exec|dlx|x|run'
names='mcpm|mcphub|@mcphub/[\w-]+|mcphub/[\w/-]+|mcphub\.mcpm'

for pattern in \
	"\b($runners|($managers)( (global|tool|pip|profile))? ($verbs))( --?[\w=-]+)* [\"']?(npm:|nixpkgs#)?($names)(\$|[^\w/.-]|\.( |\$))" \
	'\bgo (install|run|get) github\.com/mcphub/' \
	'\b(git clone|curl|wget|irm|iwr)\b.*\b(github\.com|githubusercontent\.com)[/:]mcphub/' \
	'github\.com/mcphub/[\w-]+/(releases|archive|raw)\b' \
	'\b(uses: |ghcr\.io/|docker\.io/|docker (pull|run) )mcphub/'; do
	forbid "These lines get a program by a name that is not ours. In a page, link to the installation in docs/start/mcpm.md; in code, use the settings in tools/dist." \
		"(?i)$pattern" . ':!*.jsonl'
done

code=({cmd,internal}/'*.go' 'internal/*.templ' ':!*_test.go' ':!*_templ.go' ':!*/testdata/*' ':!*/conform/*' ':!*test/*')

forbid "Only code that knows what was not checked may give an all-clear. Use Report.Brief or scanView.short." \
	'No known vuln|None known' "${code[@]}" ':!internal/mcpm/cli/securitycmd/audit_report.go' ':!internal/hub/web/scans.templ'

forbid "Use view.ListTable or view.ListEntries, which have a search and filters." \
	'<table' internal/hub/web/{'account/*','admin/*',statuspage/consoles,approvals,configuration,exceptions,'moderation*',notifications}.templ

forbid "Use jsonrpc.Message." \
	'"2\.0"|json:"jsonrpc|"jsonrpc\\?":' "${code[@]}" ':!internal/format/jsonrpc' ':!internal/hub/api'

forbid "Use the types of format/cyclonedx." \
	'json:"(bom-ref|bomFormat)' "${code[@]}" ':!internal/format/cyclonedx' ':!internal/format/findings/imported'

forbid "Use imports.Node or imports.Python." \
	'require\\\(|(import|from)\\[sb]|"__import__"' "${code[@]}" ':!internal/format/imports' ':!internal/engine/scan'

forbid "Use osv.CVSS." '[ (]"CVSS:\d' "${code[@]}" ':!internal/format/osv' ':!*.templ'

forbid "Read options with draft.use, which names those that have no effect." \
	'range given' internal/mcpm/snippet ':!internal/mcpm/snippet/unused.go'

forbid "Add the table to TestEveryOptionIsUsedOrNamed, and its name to this rule." \
	'^var (?!(npm|uv|docker|agent|bridge|inspector)Options )\w+ = options\{' internal/mcpm/snippet

forbid "A skip needs a package, a test, and a reason." '^(?![#\[]|$|\S+ \S+ \S+ \S).*' scripts/wine-skips.txt

exit "$status"
