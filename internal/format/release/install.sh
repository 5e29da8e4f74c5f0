#!/bin/sh
# Installs mcpm, the package manager for MCP servers, for the current user:
#
#   MCPM_INSTALL_DIR   directory for the program; default: ~/.local/bin
#
# It downloads one archive, compares it with its SHA-256 digest, and changes no other file than the program and, if there
# is none, ~/.mcpmrc.
set -eu

fail() {
	printf 'error: %s\n' "$1" >&2
	[ -z "${2:-}" ] || printf 'hint: %s\n' "$2" >&2
	exit 1
}

fetch() { # URL FILE
	if command -v curl >/dev/null; then
		curl -fsSL --retry 3 -o "$2" "$1"
	elif command -v wget >/dev/null; then
		wget -q -O "$2" "$1"
	else
		fail 'curl and wget are missing' 'install one of them'
	fi || fail "cannot download $1" 'check your connection and proxy'
}

digest() { # FILE
	if command -v sha256sum >/dev/null; then
		sha256sum "$1"
	elif command -v shasum >/dev/null; then
		shasum -a 256 "$1"
	else
		openssl dgst -r -sha256 "$1"
	fi | cut -d ' ' -f 1
}

main() {
	base='@BASE@'
	settings='@SETTINGS@'
	dir=${MCPM_INSTALL_DIR:-$HOME/.local/bin}

	case $(uname -s) in
	Linux) os=linux ;;
	Darwin) os=darwin ;;
	*) fail "mcpm has no program for $(uname -s)" ;;
	esac

	case $(uname -m) in
	x86_64 | amd64) arch=amd64 ;;
	aarch64 | arm64) arch=arm64 ;;
	*) fail "mcpm has no program for the processor $(uname -m)" ;;
	esac

	tmp=$(mktemp -d)
	trap 'rm -rf "$tmp"' EXIT
	trap 'exit 130' INT TERM

	fetch "$base/SHA256SUMS" "$tmp/sums"
	line=$(grep -E "^[0-9a-f]{64}  mcpm_[^ ]+_${os}_$arch\.tar\.gz$" "$tmp/sums" | head -n 1) || true
	[ -n "$line" ] || fail "$base has no program for $os on $arch"
	name=${line#*  }

	fetch "$base/$name" "$tmp/archive"
	[ "$(digest "$tmp/archive")" = "${line%% *}" ] || fail "$name is damaged" 'try again; if it happens again, tell the operator'

	mkdir -p "$dir" || fail "cannot create $dir" 'set MCPM_INSTALL_DIR to another directory'
	tar -xzf "$tmp/archive" -C "$tmp" mcpm
	new="$dir/.mcpm.$$"
	{ cp "$tmp/mcpm" "$new" && chmod 755 "$new" && mv -f "$new" "$dir/mcpm"; } || fail "cannot write to $dir" 'set MCPM_INSTALL_DIR to another directory'

	printf 'Installed %s in %s\n' "$("$dir/mcpm" version)" "$dir"

	if [ -n "$settings" ]; then
		if [ "$settings" = "$(cat "$HOME/.mcpmrc" 2>/dev/null)" ]; then
			:
		elif [ -e "$HOME/.mcpmrc" ]; then
			printf 'Your settings are unchanged. To use this hub, add this to ~/.mcpmrc: %s\n' "$settings"
		else
			printf '%s\n' "$settings" >"$HOME/.mcpmrc"
		fi
	fi

	case :$PATH: in
	*:"$dir":*) ;;
	*) printf 'Add it to your PATH: export PATH="%s"\n' "$dir:\$PATH" ;;
	esac
}

main
