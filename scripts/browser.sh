#!/usr/bin/env bash
# Gets what the tests of the pages need: Chromium, from Debian when this user may install it, and axe-core, from
# npm into the user's cache. Prints where both are, one a line; what cannot be had is said on stderr.
set -u

root=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=scripts/programs.sh
. "$root/scripts/programs.sh"
dir=$cache/browser
mkdir -p "$dir"

# Tests start at the same time. macOS has no flock.
exec 8>"$dir.lock"
if command -v flock >/dev/null; then flock 8; fi

find_chromium() { command -v chromium || command -v chromium-browser || command -v google-chrome; }

find_chromium >/dev/null || from_debian chromium
find_chromium || echo "browser: no Chromium; install the package chromium" >&2

axe=$dir/node_modules/axe-core/axe.min.js
if ! cmp -s "$root/e2e/testdata/browser/package-lock.json" "$dir/package-lock.json" || [ ! -f "$axe" ]; then
	cp "$root"/e2e/testdata/browser/package*.json "$root"/e2e/testdata/browser/.npmrc "$dir"/
	(cd "$dir" && npm ci --silent >"$dir/npm.log" 2>&1)
fi
if [ -f "$axe" ]; then echo "$axe"; else echo "browser: axe-core could not be fetched, see $dir/npm.log" >&2; fi
