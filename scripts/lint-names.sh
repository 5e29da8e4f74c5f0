#!/usr/bin/env bash
# Finds commands and addresses that get a program by a name which the project does not own, in the code, the manual, the site,
# and the installers. mcpm is another program on npm, PyPI, and Homebrew, and nothing shows that the account mcphub is ours.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

runners='npx|pnpx|bunx|uvx'
managers='npm|pnpm|yarn|bun|deno|pip3?|pipx|uv|brew|scoop|choco|winget|apt|apt-get|dnf|yum|apk|snap|cargo|conda|nix'
verbs='i|install|reinstall|add|up|update|upgrade|exec|dlx|x|run'
names='mcpm|mcphub|@mcphub/[\w-]+|mcphub/[\w/-]+|mcphub\.mcpm'

git --no-pager grep --untracked -I --line-number --only-matching --ignore-case --perl-regexp \
	-e "\b($runners|($managers)( (global|tool|pip|profile))? ($verbs))( --?[\w=-]+)* [\"']?(npm:|nixpkgs#)?($names)(\$|[^\w/.-]|\.( |\$))" \
	-e '\bgo (install|run|get) github\.com/mcphub/' \
	-e '\b(git clone|curl|wget|irm|iwr)\b.*\b(github\.com|githubusercontent\.com)[/:]mcphub/' \
	-e 'github\.com/mcphub/[\w-]+/(releases|archive|raw)\b' \
	-e '\b(uses: |ghcr\.io/|docker\.io/|docker (pull|run) )mcphub/' \
	-- . ':!*.jsonl' ':!scripts/lint-names.sh'

case $? in
0)
	echo "These lines get a program by a name that is not ours. Take names and addresses from the settings in tools/dist." >&2
	exit 1
	;;
1) exit 0 ;; # No line matches.
*) exit 2 ;;
esac
