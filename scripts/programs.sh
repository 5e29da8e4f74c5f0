# shellcheck shell=bash
# Installs programs for tests: built ones from Debian and conda-forge where this machine has them, and others from their Go
# source. They are kept in the user's cache, which all clones share. Scripts source this file. Each function fails with a
# note if it cannot install the program.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/mcphub
programs=$cache/programs
mkdir -p "$programs/bin"
PATH=$PATH:$programs/bin

note() { echo "$(basename "$0" .sh): $*" >&2; }

# from_debian PACKAGE... installs packages system-wide, which needs root. RUNLEVEL=1 keeps their daemons from starting.
from_debian() {
	if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
		note "cannot install $* from Debian: needs root and apt-get"
		return 1
	fi

	(
		flock 9 # Several services are installed at once.
		export DEBIAN_FRONTEND=noninteractive RUNLEVEL=1
		apt-get install -y --no-install-recommends "$@" || { apt-get update && apt-get install -y --no-install-recommends "$@"; }
	) 9>"$programs/apt.lock" >"$programs/apt.log" 2>&1 && return
	note "cannot install $* from Debian: see $programs/apt.log"
	return 1
}

# from_conda NAME VERSION installs the package and program with this name from conda-forge.
from_conda() {
	command -v micromamba >/dev/null || return 1

	if ! micromamba create --yes --quiet --prefix "$programs/$1-$2" --override-channels --channel conda-forge "$1=$2" >"$programs/$1.log" 2>&1; then
		note "cannot install $1 from conda-forge: see $programs/$1.log"
		return 1
	fi

	ln -sf "$programs/$1-$2/bin/$1" "$programs/bin/$1"
}

# from_source PACKAGE VERSION builds a Go program, unless the cache has this version.
from_source() {
	local name=${1##*/}
	local dir=$programs/$name-$2

	if [ ! -x "$dir/$name" ]; then
		note "building $name $2"

		if ! CGO_ENABLED=0 GOBIN=$dir go install -ldflags '-s -w' "$1@$2" >"$programs/$name.log" 2>&1; then
			note "cannot build $name: see $programs/$name.log"
			return 1
		fi
	fi

	ln -sf "$dir/$name" "$programs/bin/$name"
}
