#!/usr/bin/env bash
# Runs programs for Windows on Linux, with Wine 10 and with Node.js and Python for Windows.
#
#   scripts/wine.sh start                installs what is missing, and starts Wine's server
#   scripts/wine.sh stop                 ends the server and its programs
#   scripts/wine.sh run PROGRAM ARG...   runs a program
#   scripts/wine.sh test PROGRAM ARG...  runs a test program for `go test -exec`, without the tests in wine-skips.txt
#
# Wine 8 of Debian 12 cannot run Go's tests, so the packages of Debian 13 are unpacked in the cache. Nothing is installed in
# the system: each program sees them as /usr in its own mount namespace, which needs root.
set -u

root=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=scripts/programs.sh
. "$root/scripts/programs.sh"

system=$programs/wine-10
log=$programs/wine.log

export WINEPREFIX=$root/.cache/services/wine WINEARCH=win64 WINEDEBUG=${WINEDEBUG:--all} LC_ALL=C.UTF-8
export WINEDLLOVERRIDES='mscoree=;mshtml=;winemenubuilder.exe=d' WINEPATH='C:\runtimes;C:\runtimes\Library\bin'

# wine PROGRAM ARG... runs one of Wine's programs.
wine() {
	# shellcheck disable=SC2016 # The inner shell expands them.
	unshare --mount sh -c 'mount --bind "$0/usr" /usr && program=$1 && shift && exec "/usr/lib/wine/$program" "$@"' "$system" "$@"
}

# name_runtimes chooses the version of this machine's Python, of which the tests make their container image.
name_runtimes() {
	python=$(python3 -c 'import sys; print("%d.%d" % sys.version_info[:2])' 2>/dev/null || echo 3.13)
	runtimes=$programs/windows-node-22-python-$python
}

supported() {
	[ "$(uname -sm)" = 'Linux x86_64' ] || { note "Wine needs Linux on x86-64"; return 1; }
	command -v apt-get >/dev/null || { note "Wine is downloaded with apt-get, which is missing"; return 1; }
	unshare --mount true 2>/dev/null || { note "Wine needs root, with the right to create a mount namespace"; return 1; }
	[ -d "$runtimes" ] || command -v micromamba >/dev/null || { note "Node.js and Python for Windows are downloaded with micromamba, which is missing"; return 1; }
}

# add_zlib replaces the install script of Debian's package. Wine only loads a library from there that has its mark.
add_zlib() {
	local dll=$1/usr/lib/x86_64-linux-gnu/wine/x86_64-windows/zlib1.dll
	cp "$1/usr/x86_64-w64-mingw32/lib/zlib1.dll" "$dll" &&
		printf 'Wine builtin DLL' | dd of="$dll" bs=32 seek=2 conv=sync,notrunc status=none
}

# debian_mirror prints the address from which this machine gets Debian.
debian_mirror() {
	# shellcheck disable=SC2016 # apt fills in these fields.
	apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' | awk '$1 ~ /^(bookworm|trixie|stable)$/ && $2 ~ /\/debian\/$/ { print $2; exit }'
}

# unpack_wine gives apt an empty system, so that it downloads all libraries. The folder gets its name when it is complete.
unpack_wine() {
	local new=$system.new deb mirror=${MCPHUB_TEST_DEBIAN_MIRROR:-$(debian_mirror)}
	local apt=(apt-get --yes -o "Dir::State=$new/apt" -o "Dir::State::Status=$new/apt/status" -o "Dir::Cache=$new/apt"
		-o "Dir::Etc::SourceList=$new/apt/sources.list" -o Dir::Etc::SourceParts=- -o APT::Sandbox::User=root -o Acquire::Retries=3)

	if [ -z "$mirror" ]; then
		echo "apt has no source for Debian; set MCPHUB_TEST_DEBIAN_MIRROR to the address of one" >&2
		return 1
	fi

	rm -rf "$new"
	mkdir -p "$new/apt/lists/partial" "$new/apt/archives/partial"
	touch "$new/apt/status"
	echo "deb [arch=amd64 signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >"$new/apt/sources.list"
	"${apt[@]}" update && "${apt[@]}" install --download-only --no-install-recommends wine64 wine libgnutls30t64 libc-bin dash || return 1

	for deb in "$new"/apt/archives/*.deb; do
		dpkg --extract "$deb" "$new" || return 1
	done

	add_zlib "$new" && rm -rf "$new/apt" && mv "$new" "$system"
}

unpack_runtimes() {
	rm -rf "$runtimes.new"
	micromamba create --yes --quiet --prefix "$runtimes.new" --platform win-64 --override-channels --channel conda-forge nodejs=22 "python=$python" &&
		mv "$runtimes.new" "$runtimes"
}

install() {
	flock 9 # Clones share the cache.
	[ -d "$system" ] || unpack_wine >"$log" 2>&1 || { note "cannot download Wine 10 from Debian 13: see $log"; return 1; }
	[ -d "$runtimes" ] || unpack_runtimes >"$log" 2>&1 || { note "cannot download Node.js and Python for Windows: see $log"; return 1; }
} 9>"$programs/wine.lock"

start() {
	name_runtimes
	supported && install || return 1
	mkdir -p "$WINEPREFIX"

	# Wine's services start with the first program and keep its output open, so that must not be a test.
	wine wineserver64 --persistent </dev/null >"$log" 2>&1
	wine wine64 wineboot </dev/null >>"$log" 2>&1 || { note "Wine did not start: see $log"; return 1; }
	ln -sfn "$runtimes" "$WINEPREFIX/drive_c/runtimes"
}

run() {
	# These name files of Linux.
	unset PIP_FIND_LINKS PIP_CERT SSL_CERT_DIR SSL_CERT_FILE REQUESTS_CA_BUNDLE CURL_CA_BUNDLE NODE_EXTRA_CA_CERTS TMPDIR
	# Tests only use the container engines that they start.
	export DOCKER_HOST=${MCPM_TEST_ENGINE:-npipe:////./pipe/mcpm-test-none} CONTAINER_HOST=npipe:////./pipe/mcpm-test-none
	wine wine64 "$@"
}

# skips prints a regular expression for the tests to leave out in the current directory.
skips() {
	awk -v package="${PWD##*/internal/}" '$1 == package { list = list "|" $2 } END { print "^(" list ")$" }' "$root/scripts/wine-skips.txt"
}

case ${1:-} in
start) start ;;
stop) [ ! -d "$WINEPREFIX" ] || wine wineserver64 --kill 2>/dev/null || true ;;
run) run "${@:2}" ;;
test) run "${@:2}" -test.skip "$(skips)" ;;
*)
	echo "usage: $0 start|stop|run|test PROGRAM [ARGUMENT...]" >&2
	exit 2
	;;
esac
