#!/usr/bin/env bash
# Decides whether CI runs a slow check.
#
#   scripts/due.sh check NAME PATH...    succeeds if the check is due; otherwise prints the reason and ends with 1
#   scripts/due.sh passed NAME PATH...   records that it passed with the files as they are now
#
# A check is due if one of its paths, or go.mod, changed in the 24 hours before the last commit or is changed now, unless it has
# passed on this machine with the same files. MCPHUB_TEST_SINCE=COMMIT replaces the 24 hours, and MCPHUB_TEST_SINCE=always
# makes every check due.
set -euo pipefail
trap 'exit 0' ERR # A check is due if Git cannot tell.

command=$1 name=$2
shift 2
set -- go.mod "$@"

record=${XDG_CACHE_HOME:-$HOME/.cache}/mcphub/passed/$name-$({ git ls-files --stage -- "$@" && git diff -- "$@"; } | git hash-object --stdin)

if [ "$command" = passed ]; then
	mkdir -p "$(dirname "$record")"
	touch "$record"
	exit 0
fi

since=${MCPHUB_TEST_SINCE:-}
if [ "$since" = always ]; then
	exit 0
fi

if [ -z "$since" ]; then
	since=$(git rev-list -1 --first-parent --before="@$(($(git log -1 --format=%ct) - 24 * 3600))" HEAD)
fi

if [ -f "$record" ]; then
	echo "it has passed with the same files"
	exit 1
fi

# A history without an older commit counts as new.
if [ -n "$since" ] && git diff --quiet "$since" -- "$@"; then
	echo "nothing that it covers changed since $(git rev-parse --short "$since")"
	exit 1
fi
