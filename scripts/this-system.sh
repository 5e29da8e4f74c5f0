#!/usr/bin/env bash
# Tests what depends on the operating system, on Linux, macOS, or Windows with Git Bash. It needs Go and jq.
#
#   scripts/this-system.sh packages   the tests of mcpm's packages
#   scripts/this-system.sh programs   the sandbox's self-test, and a hub that must pass its smoke test
#
# BIN names a directory with both programs, to use instead of building them.
set -euo pipefail
cd "$(dirname "$0")/.."
export CGO_ENABLED=0

# self_test NAME fails unless the check with this name has passed in mcpm doctor.
self_test() {
	jq -e --arg name "$1" 'any(.checks[]; .group == "sandbox" and .name == $name and .status == "ok")' "$work/doctor.json" >/dev/null ||
		{ echo "The self-test '$1' did not pass." >&2 && return 1; }
}

test_sandbox() {
	MCPM_HOME=$work/home MCPM_REGISTRY=none "$BIN/mcpm" doctor --json --offline >"$work/doctor.json" || true
	jq -r '.checks[] | select(.group == "sandbox") | "\(.status)\t\(.name): \(.text)"' "$work/doctor.json"

	if [ "$(go env GOOS)" != windows ]; then
		self_test sandbox
	elif [ "$(docker info --format '{{.OSType}}' 2>/dev/null)" = linux ]; then
		self_test container
	else
		echo "::warning::The self-test did not run: on Windows, the sandbox needs Linux containers, and this machine has none."
	fi
}

test_hub() {
	local address=127.0.0.1:${PORT:-18295}
	"$BIN/mcphub" serve --addr "$address" --data "$work/data" --offline &
	hub=$!
	"$BIN/mcphub" smoke "http://$address" --wait 2m
}

case ${1:-} in
packages) go test -tags nomsgpack -short -timeout 30m ./internal/lib/... ./internal/format/... ./internal/engine/... ./internal/mcpm/... ;;
programs)
	work=$(mktemp -d) hub=''
	trap '[ -z "$hub" ] || { kill "$hub"; wait "$hub" || true; }; rm -rf "$work"' EXIT

	if [ -z "${BIN:-}" ]; then
		BIN=$work/bin
		go build -trimpath -tags nomsgpack -o "$BIN/" ./cmd/mcphub ./cmd/mcpm

		# A build without a release has no address from which to download the program for its containers.
		if [ "$(go env GOOS)" = windows ]; then
			export MCPM_LINUX_PROGRAM=$BIN/mcpm-linux
			GOOS=linux go build -trimpath -o "$MCPM_LINUX_PROGRAM" ./cmd/mcpm
		fi
	fi

	test_sandbox
	test_hub
	;;
*)
	echo "usage: $0 packages|programs" >&2
	exit 2
	;;
esac
