#!/usr/bin/env bash
# Installs the scanners that tests and benchmarks run, and prints a directory with their programs.
#
#   scripts/scan-tools.sh         semgrep from PyPI; yara and clamscan from Debian, unless they are on PATH
#   scripts/scan-tools.sh cisco   cisco-ai-mcp-scanner from PyPI, for the comparison in bench/scan
#
# The Python packages are pinned in internal/engine/scan/testdata/tools. The directory is in the user's cache and is named
# after the pins, so that all clones share it. Nothing is installed system-wide, and ClamAV gets no signatures.
set -euo pipefail

what=${1:-semgrep}
if [ "$what" != semgrep ] && [ "$what" != cisco ]; then
	echo "usage: $0 [cisco]" >&2
	exit 2
fi

pins=$(cd "$(dirname "$0")/../internal/engine/scan/testdata/tools" && pwd)/$what.txt
dir=${XDG_CACHE_HOME:-$HOME/.cache}/mcphub/scan-tools/$what-$(cksum <"$pins" | cut -d' ' -f1)
mkdir -p "$dir/bin"

# Tests of several packages may start at the same time. macOS has no flock.
exec 9>"$dir.lock"
if command -v flock >/dev/null; then flock 9; fi

install_python() {
	python3 -m venv --clear --without-pip venv
	if command -v uv >/dev/null; then
		uv pip install --python venv/bin/python --no-deps -r "$pins"
	else
		venv/bin/python -m ensurepip
		venv/bin/python -m pip install --disable-pip-version-check --no-deps -r "$pins"
	fi
}

# wrap NAME PROGRAM [ASSIGNMENT] writes bin/NAME.
wrap() {
	printf '#!/bin/sh\n%s exec "%s" "$@"\n' "${3:-}" "$2" >"bin/$1"
	chmod +x "bin/$1"
}

# unpack PROGRAM PACKAGE unpacks a Debian package with the libraries that this machine lacks.
unpack() {
	if command -v "$1" >/dev/null; then
		wrap "$1" "$(command -v "$1")"
		return
	fi

	if ! command -v apt-get >/dev/null; then
		echo "$1 is not on PATH: install $2 with your package manager" >&2
		exit 1
	fi

	libraries=$(apt-get install --simulate --no-install-recommends "$2" | awk '$1 == "Inst" && $2 ~ /^lib/ { print $2 }')
	# shellcheck disable=SC2086 # one word for each package
	apt-get download "$2" $libraries
	for deb in ./*.deb; do dpkg -x "$deb" debian && rm "$deb"; done
	wrap "$1" "$dir/debian/usr/bin/$1" "LD_LIBRARY_PATH=\"$(echo "$dir"/debian/usr/lib/*-linux-*)\""
}

install_semgrep() {
	wrap semgrep "$dir/venv/bin/semgrep" "PATH=\"$dir/venv/bin:\$PATH\""
	unpack yara yara
	unpack clamscan clamav
}

install_cisco() { wrap cisco-python "$dir/venv/bin/python"; }

if [ ! -f "$dir/installed" ]; then
	cd "$dir"
	install_python >&2
	"install_$what" >&2
	touch installed
fi

echo "$dir/bin"
