#!/usr/bin/env bash
# Builds sigstorecheck, with which tests give bundles to sigstore-go, and prints its path.
#
# The version is pinned in internal/hub/security/notary/testdata/sigstorecheck. The program is in the user's cache and is named after
# its sources, so that all clones share it.
set -euo pipefail

cd "$(dirname "$0")/../internal/hub/security/notary/testdata/sigstorecheck"
program=${XDG_CACHE_HOME:-$HOME/.cache}/mcphub/trust-tools/sigstorecheck-$(cat go.mod go.sum main.go | cksum | cut -d' ' -f1)
mkdir -p "$(dirname "$program")"

# Tests of several packages may start at the same time. macOS has no flock.
exec 9>"$program.lock"
if command -v flock >/dev/null; then flock 9; fi

if [ ! -x "$program" ]; then
	CGO_ENABLED=0 go build -trimpath -o "$program.new" . >&2
	mv "$program.new" "$program"
fi

echo "$program"
