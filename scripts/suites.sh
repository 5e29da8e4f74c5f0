# shellcheck shell=bash disable=SC2034 # The scripts that source this file read the variables.
# The suites that need a heavy outside program. `make test` leaves them out, `make test-NAME` runs one, and .ci/run runs
# those whose files changed since they last passed.

suites="browser containers api-clients registries scanners templates failover opensearch weaviate influxdb otlp operation redis windows cdn regions deploy-files cross"

# These take too long for .ci/run. `make test-all` includes them.
manual_suites="compose kubernetes cloud pipelines"

# These mostly wait, in a network of their own, so `make test-all` runs them beside the others.
waiting_suites="cloud pipelines"

# suite NAME sets these variables:
#
#   tests      a regular expression for the names of its tests, in whichever package they are
#   packages   directories whose tests all belong to it
#   script     a program that tests something other than Go
#   services   what scripts/services.sh starts for it
#   covers     the paths whose changes make CI run it, besides the files with its tests
#   budget     its seconds on two cores with warm caches
suite() {
	tests='' packages='' script='' services='' budget=240

	case $1 in
	browser)
		tests='TestSite|TestSiteAccessible|TestSiteLight|TestPasskeysInBrowser|TestPublishingFromCI|TestSingleSignOnAndMcpmLogin'
		covers='internal/hub/web internal/hub/auth internal/mcpm/cli docs/reference/cli.md e2e/passkeys_test.go e2e/testdata/browser scripts/browser.sh'
		budget=360
		;;
	containers)
		tests='TestDocker|TestDockerScripts|TestPodmanScripts|TestOtherClients|TestContainer[A-Za-z]+|TestRootless'
		services='engines oras'
		covers='internal/engine/sandbox internal/engine/launcher internal/engine/packages/images internal/hub/registry/oci internal/hub/platform/backend/blobstore internal/mcpm/draft internal/mcpm/cli/publishcmd e2e/testdata/docker'
		budget=480
		;;
	api-clients)
		tests='TestTypeScriptClient|TestPythonClient|TestGoClient|TestLinters|TestSchemathesis'
		services=tools
		covers='internal/hub/api internal/format/wire scripts/api-tools.sh'
		;;
	registries)
		tests='TestVerdaccio|TestDevpi|TestDownloadedRuntimes'
		services=tools
		covers='internal/engine/packages internal/engine/launcher/runtime.go internal/engine/store/runtimes.go scripts/registry-tools.sh'
		;;
	scanners)
		tests='TestCorpusWithPrograms|TestCorpusWithLockedSemgrep|TestSemgrepReadsWhatPackagesHide|TestOperatorsSignatures'
		services=tools
		covers='internal/engine/scan internal/format/findings scripts/scan-tools.sh'
		;;
	templates)
		tests=TestTemplates
		services='tools actionlint'
		covers='internal/mcpm/templates internal/mcpm/draft internal/mcpm/cli/publishcmd/template.go internal/engine/project e2e/testdata/templates'
		budget=360
		;;
	failover)
		packages=bench/week
		services='postgres nginx redis'
		covers='cmd/mcphub internal/hub/app internal/hub/platform/selfcheck internal/hub/platform/jobs internal/hub/platform/backend/sqlstore/engine docs/operate/deploy.md'
		;;
	opensearch)
		packages=internal/hub/platform/backend/opensearch
		services=opensearch
		covers='internal/hub/platform/backend/cluster internal/hub/platform/backend/conform internal/core/ports_search.go scripts/opensearch scripts/search.sh'
		;;
	weaviate)
		tests='TestLostSearchEngine|TestSharedSearchEngines'
		packages=internal/hub/platform/backend/weaviate
		services='postgres opensearch weaviate'
		covers='internal/hub/search internal/hub/platform/jobs internal/hub/platform/backend/cluster internal/hub/platform/backend/opensearch internal/hub/platform/backend/conform scripts/search.sh'
		;;
	influxdb)
		tests=TestInfluxDB
		services=influxdb
		covers='internal/hub/platform/backend/influx internal/hub/platform/backend/points internal/hub/platform/backend/conform/series.go scripts/metrics.sh'
		budget=60
		;;
	redis)
		tests='TestRedis[A-Za-z]*'
		services=redis
		covers='internal/hub/platform/backend/rediscache internal/hub/platform/backend/conform/cache.go'
		budget=60
		;;
	otlp)
		tests='TestCollector[A-Za-z]*'
		services=otelcol
		covers='internal/mcpm/meter internal/mcpm/relay/meters.go internal/mcpm/cli/runcmd/metrics.go internal/mcpm/cli/runcmd/metrics_print.go internal/mcpm/cli/runcmd/analytics.go internal/format/otlphttp internal/hub/platform/telemetry scripts/otelcol scripts/metrics.sh'
		budget=60
		;;
	operation)
		tests='TestPromtool|TestPebble|TestAgeProgram'
		services=operation
		covers='deploy/prometheus internal/hub/platform/certificates internal/hub/platform/backup internal/hub/platform/telemetry'
		budget=60
		;;
	cdn)
		tests='TestVarnish[A-Za-z]+'
		services=varnish
		covers='internal/hub/platform/cdn internal/hub/platform/backend/purge internal/hub/app/testdata/access deploy/varnish'
		budget=60
		;;
	regions)
		packages=bench/regions
		services=postgres
		covers='internal/hub/platform/region internal/hub/app/region.go docs/operate/regions.md'
		budget=120
		;;
	windows)
		tests=TestWindows
		services='postgres engines wine tools'
		covers='cmd/mcpm internal/lib internal/format internal/engine internal/mcpm e2e/testdata/windows e2e/testdata/winapp scripts/wine.sh scripts/wine-skips.txt'
		budget=300
		;;
	deploy-files)
		script=deploy/test/files.sh
		tests='TestChart[A-Za-z]+'
		services=helm
		covers='deploy .github action.yml internal/hub/app/config'
		budget=60
		;;
	cross)
		script=scripts/other-systems.sh
		covers='cmd internal tools/dist'
		;;
	compose | kubernetes | cloud | pipelines)
		script=deploy/test/$1.sh
		covers='deploy .github action.yml'
		budget=1800
		;;
	*)
		echo "unknown suite $1; there are: $suites $manual_suites" >&2
		return 2
		;;
	esac
}

# test_files prints the files with the tests of the current suite.
test_files() {
	[ -z "$tests" ] || git grep --untracked -lE "^func ($tests)\(" -- '*_test.go'
}
