#!/usr/bin/env bash
# Runs the tests for the Makefile, which sets the flags of Go. CONTRIBUTING.md describes the targets.
#
#   scripts/test.sh test|unit|e2e|race|cover [FLAG...]   a part of the tests; the flags are for go test
#   scripts/test.sh ci                                   test and race, without running a package twice in the same way
#   scripts/test.sh suite NAME [FLAG...]                 one of the suites in scripts/suites.sh
#   scripts/test.sh suites                               all of them
#
# PACKAGES limits a run to some packages, such as './internal/lib/... ./e2e'.
# shellcheck disable=SC2046,SC2086 # Lists of packages and services are split into words.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/steps.sh
. scripts/suites.sh

# The lists of packages have one directory in each line, such as ./internal/core.
without() { grep -vxFf <(printf '%s\n' "$@") || true; }
among() { grep -xFf <(printf '%s\n' "$@") || true; }
directories() { sed -E 's|^|./|; s|/[^/]*$||' | sort -u; }
selected() { go list -e ${PACKAGES:-./...} | sed "s|^$(go list -m)|.|"; }
containing() { { git grep --untracked -lE "$1" -- '*.go' ':!*/testdata/*' "${@:2}" || true; } | directories; }

skip='' heavy=''
for name in $suites $manual_suites; do
	suite "$name"
	skip=$skip${tests:+${skip:+|}$tests}
	for dir in $packages; do heavy="$heavy ./$dir"; done
done

light() { selected | without $heavy; }

# concurrent prints the packages for the race detector: those that start goroutines or have locks or atomic values, also
# in their tests.
concurrent() {
	light | grep -vE '^\./(e2e|bench)' | among $(containing '^[[:space:]]+go [a-z]|\.Go\(|sync\.(Mutex|RWMutex|Map)|atomic\.[A-Z]|AfterFunc\(') || true
}

# These tests compute, or send thousands of requests one after another, and take minutes with the race detector. They run without it.
# TestEveryRouteIsReached still requests each route with it.
long='TestAccess|TestPrivateServersDoNotShow|TestWithdrawalsArePurged|TestNothingPrivateInASharedCache|TestEveryRouteFollowsARename'
long+='|TestStarterServersHelpToChoose|TestVSCode|TestContractWithRealServers|TestLongFilteredList|TestOpenAPI|TestCrawl|TestAnchors'
long+='|TestSearchLikeBruteForce|TestLockFitsEverywhere|TestRandomChoices|TestSourceChoices|TestMarkers|TestAgainstBruteForce|TestHostile'
long+='|TestArchivesHaveLimits|TestInsertRemoveGolden|TestAllOperationsWorkOnTheNextSchema'

# The tests of these packages run one after another, and take longest. If they started last, the other cores would be idle.
slowest=(./internal/hub/app ./internal/mcpm/cli)

slowest_first() {
	local all
	all=$(cat)
	among "${slowest[@]}" <<<"$all"
	without "${slowest[@]}" <<<"$all"
}

# start SERVICE... starts services, and tells the tests where they are.
start() {
	if [ $# -gt 0 ]; then
		step "start $*" 60 scripts/services.sh start "$@"
	fi

	eval "$(scripts/services.sh env)"
}

# run NAME BUDGET ARGUMENT... runs go test. Tests often wait, so more run at once than there are cores. `make lint` has vet.
run() {
	local name=$1 budget=$2 status=0 cores
	shift 2
	cores=$(getconf _NPROCESSORS_ONLN)
	step "$name" "$budget" go tool gotestsum --format-hide-empty-pkg --jsonfile "$MCPHUB_TEST_RUN/last.json" --raw-command -- \
		env GOOS="${TEST_GOOS:-}" go test -json -vet=off -timeout 30m -p $((cores + 1)) -parallel $((cores + 2)) "$@" || status=$?
	cat "$MCPHUB_TEST_RUN/last.json" >>"$MCPHUB_TEST_RUN/tests.json"
	return "$status"
}

# run_light is run without the tests of the suites.
run_light() { run "$1" "$2" -skip "^($skip)\$" "${@:3}"; }

# SQLite is translated C with its own memory, and scrypt only computes, so the detector finds nothing there and takes most of
# the time. SQLite's driver must not be left out: the linker could take its copy of sync.Map for the whole program, and the
# detector would miss what that orders.
run_race() {
	CGO_ENABLED=1 skip="$skip|$long" run_light "race tests" 480 -race -short \
		-gcflags='modernc.org/sqlite/lib=-race=false' -gcflags='modernc.org/libc/...=-race=false' \
		-gcflags='golang.org/x/crypto/scrypt=-race=false' "$@" $(concurrent | slowest_first)
}

# run_in_wine runs the tests of mcpm's packages that use files or processes, built for Windows. Only a hub runs most of the scans.
# Go's cache of results does not see the files that a test reads under Wine.
run_in_wine() {
	if ! scripts/wine.sh start; then
		remark "Left out the tests for Windows: Wine cannot be set up here."
		[ -z "${MCPHUB_TEST_ALL:-}" ]
		return
	fi

	local packages
	packages=$(selected | grep -E '^\./internal/(lib|format|engine|mcpm)/' | grep -v '^\./internal/engine/scan' |
		among $(containing '^func Test') | among $(containing '"(os|os/exec|path/filepath|syscall)"$' ':!*_test.go') |
		without $(awk '$2 == "*" { print "./internal/" $1 }' scripts/wine-skips.txt))
	TEST_GOOS=windows run "suite windows: packages" "$budget" -short -count=1 -exec "$PWD/scripts/wine.sh test" "$@" $packages
}

run_suite() {
	local name=$1 status=0 engines
	shift
	suite "$name"
	engines=$(printf '%s\n' $services | among opensearch weaviate wine)

	start $services || status=$?
	if [ "$status" = 0 ] && [ -n "$packages" ]; then
		run "suite $name: packages" "$budget" "$@" $(printf './%s\n' $packages) || status=$?
	fi

	if [ "$status" = 0 ] && [ -n "$script" ]; then
		step "suite $name" "$budget" "$script" || status=$?
	fi

	if [ "$status" = 0 ] && [ "$name" = windows ]; then
		run_in_wine "$@" || status=$?
	fi

	if [ "$status" = 0 ] && [ -n "$tests" ]; then
		run "suite $name" "$budget" -run "^($tests)\$" "$@" $(test_files | directories) || status=$?
	fi

	[ -z "$engines" ] || scripts/services.sh stop $engines # They use CPU time even when they are idle.
	return "$status"
}

# run_cover merges the profile of the packages' tests with what the programs of the end-to-end tests record.
run_cover() {
	local dir=$MCPHUB_TEST_RUN status=0 others
	others=$(light | without ./e2e)
	mkdir "$dir/programs"
	touch "$dir/packages.out" "$dir/programs.out"

	if [ -n "$others" ]; then
		run_light "tests with coverage" 900 -coverpkg=./cmd/...,./internal/... -coverprofile="$dir/packages.out" "$@" $others || status=$?
	fi

	if [ -n "$(light | among ./e2e)" ]; then
		MCPHUB_TEST_COVER=$dir/programs run_light "end-to-end tests with coverage" 900 -count=1 "$@" ./e2e || status=$?
		go tool covdata textfmt -i "$dir/programs" -o "$dir/programs.out"
	fi

	awk -v module="$(go list -m)/" -v profile=coverage.out -f scripts/cover.awk "$dir/packages.out" "$dir/programs.out" >>"$dir/notes"
	remark "Details: go tool cover -html coverage.out"
	return "$status"
}

command=${1:-}
shift || true

case $command in
test)
	remark "Left out: $suites $manual_suites. Run one with make test-NAME, or everything with make test-all."
	start postgres s3 tools
	run_light tests 540 "$@" $(light)
	;;
unit) run_light "unit tests" 300 "$@" $(light | without ./e2e) ;;
e2e)
	start postgres tools
	run_light "end-to-end tests" 360 "$@" ./e2e
	;;
race)
	start postgres s3 tools
	run_race "$@"
	;;
ci)
	# A package whose tests are the same with -short and -race only runs with the detector, except for its long tests.
	only_race=$(concurrent | without $(containing 'testing\.Short\(\)|go:build.*(race|cgo)'))
	start postgres s3 tools
	run_light tests 480 $(light | without $only_race | slowest_first)
	run "long tests" 180 -run "^($long)\$" $(among $(containing "^func ($long)\(") <<<"$only_race" | slowest_first)
	run_race
	;;
cover)
	start postgres s3 tools
	run_cover "$@"
	;;
suite) run_suite "$@" ;;
suites) for name in $suites $manual_suites; do run_suite "$name"; done ;;
*)
	echo "usage: $0 test|unit|e2e|race|cover|ci|suite NAME|suites" >&2
	exit 2
	;;
esac
