#!/usr/bin/env bash
# Runs the timed benchmarks for the section "Results" of README.md, one after another. Close other programs first.
set -euo pipefail
cd "$(dirname "$0")/.."
eval "$(make -s env-optimized)"
make build

status=0

run() {
	printf '\n== %s\n' "$*"
	"$@" || status=1
}

run go run ./bench/search -latency 27000 -duration 5s
run go run ./bench -peer=false -postgres= -duration 5s
run go run ./bench/startup -rounds 6 -ten=false
run go run ./bench/startup -compare 3 -tools bun,uv -delay 20ms -bandwidth 62500000
run go run ./bench/startup -first 5 -packages wikipedia-mcp
run go run ./bench/hosting
run go run ./bench/gateway
run go run ./bench/gateway -idle 30s

exit "$status"
