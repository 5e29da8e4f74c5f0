#!/usr/bin/env bash
# Runs a command as root on a runner that is discarded afterwards. The tests install programs and create namespaces.
set -euo pipefail

# The variables are arguments of env, because the sudo of Ubuntu 26.04 ignores --preserve-env without a list.
if [ "$(id -u)" != 0 ]; then
	variables=()

	for name in $(compgen -e); do
		case $name in
		HOME | PATH | CI | LANG | XDG_CACHE_HOME | GO* | JAVA_HOME | MAMBA_* | MCPHUB_*) variables+=("$name=${!name}") ;;
		esac
	done

	exec sudo env "${variables[@]}" "$0" "$@"
fi

# PostgreSQL and sandboxed servers run as other users, and must reach the checkout.
chmod o+x "$HOME"
exec "$@"
