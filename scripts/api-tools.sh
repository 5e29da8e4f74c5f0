#!/usr/bin/env bash
# Installs the linters, client generators, and contract tester that check the OpenAPI document, and prints their directory.
#
#   scripts/api-tools.sh typescript   Redocly, Spectral, openapi-typescript, and tsc, from npm
#   scripts/api-tools.sh python       openapi-python-client and schemathesis, from PyPI
#   scripts/api-tools.sh go           oapi-codegen
#
# The versions are pinned in internal/hub/api/testdata/clients. The directory is in the user's cache and is named after
# them, so that all clones share it.
set -euo pipefail

language=${1:-}
case $language in
typescript) pins=(package.json package-lock.json .npmrc) ;;
python) pins=(requirements.txt) ;;
go) pins=(go.mod go.sum) ;;
*)
	echo "usage: $0 typescript|python|go" >&2
	exit 2
	;;
esac

cd "$(dirname "$0")/../internal/hub/api/testdata/clients/$language"
dir=${XDG_CACHE_HOME:-$HOME/.cache}/mcphub/api-tools/$language-$(cat "${pins[@]}" | cksum | cut -d' ' -f1)
mkdir -p "$dir"

# Tests of several clones may start at the same time. macOS has no flock.
exec 9>"$dir.lock"
if command -v flock >/dev/null; then flock 9; fi

install_typescript() { npm ci --no-update-notifier; } # .npmrc turns off install scripts, one of which reports usage

install_python() {
	python3 -m venv --clear venv
	if command -v uv >/dev/null; then
		uv pip install --python venv/bin/python --no-deps --compile-bytecode -r requirements.txt
	else
		venv/bin/pip install --disable-pip-version-check --no-deps -r requirements.txt
	fi
}

install_go() {
	go mod download
	go build -o oapi-codegen github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen
}

if [ ! -f "$dir/installed" ]; then
	cp "${pins[@]}" "$dir"/
	cd "$dir"
	"install_$language" >&2
	touch installed
fi

echo "$dir"
