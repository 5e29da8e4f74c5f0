#!/usr/bin/env bash
# Builds a release of mcpm as users get it, which fails above its size limit, and the hub for other systems. Nothing is published.
set -euo pipefail
cd "$(dirname "$0")/.."
eval "$(make -s env-optimized)"

# One processor for each system, and the other one where our code depends on it. Every further pair takes minutes.
targets='darwin/arm64 windows/amd64'

rm -rf .cache/dist
go run ./tools/dist -version 0.0.1-ci -targets "$(go env GOOS)/$(go env GOARCH) $targets" -hub=false \
	-url https://releases.invalid -npm @example/mcpm -out .cache/dist
(cd .cache/dist && sha256sum --quiet -c SHA256SUMS)

GOARCH=arm64 go build ./internal/engine/sandbox/...
make cross TARGETS="$targets" PROGRAMS=mcphub
