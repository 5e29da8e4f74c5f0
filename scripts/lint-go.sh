#!/usr/bin/env bash
# Checks the Go code of all modules in one run of golangci-lint, which it installs into the user's cache. Arguments replace
# the list of packages: scripts/lint-go.sh ./internal/hub/registry/...
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/programs.sh

version=2.12.2
linter=$programs/bin/golangci-lint

# The build of conda-forge does not know its version, but the name of its directory has it.
if [ ! -x "$linter" ] || [[ $(readlink "$linter") != *"$version"/* ]]; then
	from_conda golangci-lint "$version" || from_source github.com/golangci/golangci-lint/v2/cmd/golangci-lint "v$version"
fi

# golangci-lint does not notice a change of rules.go, and would repeat its earlier results. Those have absolute paths, so each
# clone needs its own cache.
GOLANGCI_LINT_CACHE=$cache/lint-go-$({ pwd && cat scripts/lint/rules/rules.go; } | cksum | cut -d' ' -f1)
export GOLANGCI_LINT_CACHE

if [ $# = 0 ]; then
	set -- ./... ./bench/... ./tools/...
fi

exec "$linter" run "$@"
