#!/bin/sh
# Runs a command as root on a runner that is discarded afterwards. The tests install programs and create namespaces.
set -eu
[ "$(id -u)" = 0 ] || exec sudo --preserve-env env "PATH=$PATH" "$0" "$@"

# PostgreSQL and sandboxed servers run as other users, and must reach the checkout.
chmod o+x "$HOME"
exec "$@"
