#!/usr/bin/env bash
# Installs a private package registry for the tests, and prints the path of its program.
#
#   scripts/registry-tools.sh verdaccio|devpi
#
# The directory is in the user's cache and is named after the version, so that all clones share it.
set -euo pipefail

case ${1:-} in
verdaccio) version=6.8.0 program=node_modules/.bin/verdaccio ;; # Later versions need Node.js 22.
devpi) version=6.20.3 program=bin/devpi-server ;;
*)
	echo "usage: $0 verdaccio|devpi" >&2
	exit 2
	;;
esac

dir=${XDG_CACHE_HOME:-$HOME/.cache}/mcphub/registry-tools/$1-$version
mkdir -p "$dir"

# Tests of several clones may start at the same time. macOS has no flock.
exec 9>"$dir.lock"
if command -v flock >/dev/null; then flock 9; fi

install_verdaccio() { npm install --prefix "$dir" --ignore-scripts --no-audit --no-fund --loglevel=error "verdaccio@$version"; }

install_devpi() {
	python3 -m venv --clear "$dir"
	"$dir/bin/pip" install --quiet --disable-pip-version-check --no-compile "devpi-server==$version"
}

if [ ! -f "$dir/installed" ]; then
	"install_$1" >&2
	touch "$dir/installed"
fi

echo "$dir/$program"
