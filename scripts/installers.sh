#!/usr/bin/env bash
# Tries the installers of a release in containers, without a network beyond this machine:
#
#   scripts/installers.sh DIST IMAGE...      for example: scripts/installers.sh dist debian:13 fedora alpine
#
# A hub from the release serves install.sh and install.ps1 on 127.0.0.1. Each image tries the installers for which it has
# the programs: curl or wget, dpkg, rpm, npm, and pwsh.
set -euo pipefail

[ $# -ge 2 ] || { echo "usage: $0 DIST IMAGE..." >&2; exit 2; }
dist=$(cd "$1" && pwd)
shift

arch=$(go env GOARCH)
version=$(sed -nE "s/.*  mcpm_(.*)_linux_$arch\.tar\.gz$/\1/p" "$dist/SHA256SUMS")
port=${MCPHUB_INSTALLERS_PORT:-18290}
work=$(mktemp -d)
hub=
trap '[ -z "$hub" ] || { kill "$hub"; wait "$hub" || true; }; rm -rf "$work"' EXIT

tar -xzf "$dist/mcphub_${version}_linux_$arch.tar.gz" -C "$work" mcphub
"$work/mcphub" serve --addr "127.0.0.1:$port" --base-url "http://127.0.0.1:$port" --data "$work/data" --starter=false --osv-url=off >"$work/log" 2>&1 &
hub=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused -o /dev/null "http://127.0.0.1:$port/readyz"
"$work/mcphub" admin client import "$dist" --data "$work/data" >/dev/null

# What runs in a container. It must work with the shell of BusyBox.
cat >"$work/try.sh" <<'END'
has() { command -v "$1" >/dev/null; }
get() { if has curl; then curl -fsSL "$1"; else wget -qO- "$1"; fi; }
works() { "$1" version | grep -qF "$VERSION"; }

script() { get "$HUB/install.sh" | sh && works ~/.local/bin/mcpm && grep -qF "$HUB" ~/.mcpmrc; }
deb() { dpkg -i /dist/mcpm_*_"$ARCH".deb && works /usr/bin/mcpm && dpkg -r "$(dpkg-deb -f /dist/mcpm_*_"$ARCH".deb Package)" && [ ! -e /usr/bin/mcpm ]; }
rpm_() { rpm -i /dist/mcpm_*_"$ARCH".rpm && works /usr/bin/mcpm && rpm -Vf /usr/bin/mcpm && rpm -e "$(rpm -qf /usr/bin/mcpm)" && [ ! -e /usr/bin/mcpm ]; }

npm_() {
	npm install -g --offline --ignore-scripts --prefix ~/npm "/dist/npm/mcpm-$VERSION.tgz" "/dist/npm/mcpm-linux-$(node -p process.arch)-$VERSION.tgz" &&
		works ~/npm/bin/mcpm
}

# The program for Windows cannot start here, so only the last line of the script may fail.
powershell() {
	rm -f ~/.mcpmrc
	MCPM_INSTALL_ONLY=1 MCPM_INSTALL_DIR=~/windows pwsh -NoProfile -Command "irm $HUB/install.ps1 | iex"
	[ ! -e ~/.mcpmrc ] || return 1

	MCPM_INSTALL_DIR=~/windows pwsh -NoProfile -Command "irm $HUB/install.ps1 | iex"
	[ "$(head -c 2 ~/windows/mcpm.exe)" = MZ ] && grep -qF "$HUB" ~/.mcpmrc
}

failed=0
try() { # NAME FUNCTION
	if out=$("$2" 2>&1); then echo "  ok      $1"; else echo "  FAILED  $1: $out"; failed=1; fi
}

if has curl || has wget; then try install.sh script; fi
if has dpkg-query; then try deb deb; fi
if has rpmkeys; then try rpm rpm_; fi
if has npm && [ -d /dist/npm ]; then try npm npm_; fi
if has pwsh; then try install.ps1 powershell; fi
exit $failed
END

failed=0
for image in "$@"; do
	echo "$image"
	docker run --rm -i --network host -v "$dist:/dist:ro" -e HOME=/root -e "HUB=http://127.0.0.1:$port" -e "VERSION=$version" -e "ARCH=$arch" \
		"$image" sh -c "$(cat "$work/try.sh")" </dev/null || failed=1
done

exit $failed
