# mcphub: `make run` starts a hub, and `make test` tests it. Both work on a fresh machine with Go.
export CGO_ENABLED ?= 0

# Nested calls of make start from the user's flags again.
USER_GOFLAGS ?= $(GOFLAGS)
export USER_GOFLAGS := $(USER_GOFLAGS)

# Without the tag, Gin brings 9 MB of unused codecs.
# The linker drops the information for debuggers from programs and tests, so the compiler need not write it.
# The compiler spends a third of its time on garbage collection; with COMPILER_MEMORY to spare, it rarely collects.
COMPILER_MEMORY ?= 1500MiB
OPTIMIZED = $(USER_GOFLAGS) -trimpath -tags=nomsgpack -gcflags=all=-dwarf=false '-toolexec=env GOGC=off GOMEMLIMIT=$(COMPILER_MEMORY)'

# Inlining takes almost half of the compiler's time. `make run` and the tests only have it in the packages that compute.
INLINED = std modernc.org/... $(addprefix github.com/mcphub/mcphub/internal/,lib/... core/... format/... engine/... hub/search/... hub/platform/backend/localvec)
QUICK = $(OPTIMIZED) '-gcflags=all=-dwarf=false -l' $(INLINED:%=-gcflags=%=-dwarf=false)

export GOFLAGS := $(strip $(QUICK))
build linux-hub dist cross bench bench-security env-optimized: GOFLAGS := $(strip $(OPTIMIZED))

# Between releases, the version is the first number in the changelog, with the commit: 1.2.0-dev+0123abc.
NEXT     = $(shell awk '$$1 == "\043\043" { print $$2; exit }' CHANGELOG.md)
SOURCE   = $(shell git describe --always --exclude '*' --dirty=.dirty 2>/dev/null)
VERSION ?= $(or $(shell git describe --tags --exact-match --dirty 2>/dev/null),$(NEXT)-dev$(SOURCE:%=+%))
COMMIT  ?= $(shell git rev-parse --short HEAD 2>/dev/null)
LDFLAGS  = -s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)
MCPM_LDFLAGS = -s -w -X github.com/mcphub/mcphub/internal/mcpm/cli/app.version=$(VERSION)
FUZZTIME ?= 20s
MIRROR  ?= http://127.0.0.1:18200
TARGETS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64
PROGRAMS ?= mcphub mcpm
ARCH    ?= $(shell go env GOARCH)
IMAGE   ?= mcphub

.PHONY: help env env-optimized run build bin/mcphub bin/mcpm linux-hub image test test-full test-all suites vulnerabilities race e2e cover \
	services stop-services lint lint-go lint-scripts bench bench-security generate manual readme dist catalog man fuzz cross

# The programs need nothing from the modules bench and tools, so Go need not download their requirements.
run bin/mcphub bin/mcpm linux-hub cross: export GOWORK = off

help: ## list the targets
	@grep -hE '^[a-z% -]+:.*##' $(MAKEFILE_LIST) | sed -E 's/:[^#]*##/\t/' | expand -t 20

env env-optimized: ## print the variables for go commands that share the build cache with the tests, or with build: eval "$(make -s env)"
	@echo "export CGO_ENABLED=$$CGO_ENABLED USER_GOFLAGS=\"$$USER_GOFLAGS\" GOFLAGS=\"$$GOFLAGS\""

run: ## build and start a hub on http://localhost:8080, and then build mcpm
	@exec scripts/run.sh

build: bin/mcphub bin/mcpm ## build both programs with all optimizations

bin/mcphub:
	go build $(BUILDFLAGS) -ldflags '$(LDFLAGS)' -o $@ ./cmd/mcphub

bin/mcpm:
	go build $(BUILDFLAGS) -ldflags '$(MCPM_LDFLAGS)' -o $@ ./cmd/mcpm

linux-hub: ## build the hub and mcpm for deploy/Dockerfile, for the processor in ARCH
	GOOS=linux GOARCH=$(ARCH) go build -ldflags '$(LDFLAGS)' -o bin/dist/linux_$(ARCH)/mcphub ./cmd/mcphub
	GOOS=linux GOARCH=$(ARCH) go build -ldflags '$(MCPM_LDFLAGS)' -o bin/dist/linux_$(ARCH)/mcpm ./cmd/mcpm

image: linux-hub ## build the container image IMAGE
	docker build --file deploy/Dockerfile --platform linux/$(ARCH) --build-arg PROGRAM=prebuilt --build-arg VERSION='$(VERSION)' --tag '$(IMAGE)' .

test: ## the quick tests, which need only Go; it names what it skipped
	@scripts/test.sh test $(TESTFLAGS)

test-full: ## test, and then what it skipped: all end-to-end scripts, PostgreSQL, S3, and real packages
	@scripts/test.sh full $(TESTFLAGS)

test-%: ## a suite of scripts/suites.sh, such as browser, containers, or kubernetes
	@scripts/test.sh suite $* $(TESTFLAGS)

test-all: ## test-full, race, and all suites
	@scripts/test.sh all

suites: ## list the suites
	@bash -c '. scripts/suites.sh && echo $$suites $$manual_suites'

vulnerabilities: ## look for known vulnerabilities in the Go modules
	go tool govulncheck ./... ./tools/...

race: ## concurrent packages, and a whole hub, under the race detector (needs a C compiler)
	@scripts/test.sh race $(TESTFLAGS)

e2e: ## the built programs, as people use them
	@scripts/test.sh e2e $(TESTFLAGS)

cover: ## the tests of `make test-full`, with their coverage by folder and in coverage.out
	@scripts/test.sh cover $(TESTFLAGS)

services: ## install and start the services of `make test-full`, or those in SERVICES
	@scripts/services.sh start $(SERVICES)

stop-services: ## stop what `make services` started
	@scripts/services.sh stop

lint: lint-go lint-scripts ## both of the following

lint-go: ## gofmt, vet, staticcheck, and the rules in .golangci.yml, in one run of golangci-lint
	@scripts/lint-go.sh

lint-scripts: ## ShellCheck, Ruff, mypy, ESLint, and tsc
	@scripts/lint-scripts.sh

bench: ## load against the hub, a bare net/http handler and the official registry, in one run
	@# The benchmark of publishing needs a PostgreSQL that waits for the disk, unlike that of the tests.
	@scripts/services.sh stop postgres && MCPHUB_POSTGRES_FSYNC=on scripts/services.sh start postgres
	@eval "$$(scripts/services.sh env)"; go run ./bench $(BENCH)

bench-security: ## what verification, an audit, and a scan cost, in one run; needs `go run ./bench/mirror`
	go test ./internal/hub/security/notary -run '^$$' -bench Verification -benchtime 200x
	go test ./e2e -run '^$$' -bench Audit -benchtime 30x
	PATH=$$(scripts/scan-tools.sh):$$PATH npm_config_registry=$(MIRROR)/npm/ PIP_INDEX_URL=$(MIRROR)/simple/ UV_DEFAULT_INDEX=$(MIRROR)/simple/ go run ./bench/nightly -sample 8

generate: ## regenerate files: pages, schema, references, and with Node the style
	go generate ./...
	@# npm ci refuses a lock without the packages of other systems, which npm leaves out of it
	@if command -v npm >/dev/null; then cd internal/hub/web/style && npm install --no-save --silent --no-audit --no-fund && node build.js; \
	else echo "no npm: internal/hub/web/static/assets stay as they are"; fi

manual: ## run the examples of the manual, or of the pages in PAGES='install|export', and write their output into it
	go test ./e2e -count=1 -run '^TestManual$$/^($(or $(PAGES),.*))$$' -update

readme: build ## regenerate the terminal session in README.md, and the picture of the site
	scripts/readme.sh

dist: ## build a release in dist/: archives, packages, installers, and manifests for all systems
	go run ./tools/dist -version '$(VERSION)' -targets '$(TARGETS)' -out dist $(DIST)

catalog: ## update and scan the servers of the starter catalog, and report what changed
	go run ./tools/catalog -write $(SERVERS)
	go run ./tools/catalogscans $(SERVERS)
	go run ./tools/catalogprofiles
	go generate ./internal/mcpm/catalog
	go run ./tools/npmcommon

man: ## write the manual pages of mcpm into bin/man, for packages
	@mkdir -p bin/man
	go run ./tools/reference man bin/man

fuzz: ## run each fuzz target for FUZZTIME
	scripts/fuzz.sh $(FUZZTIME)

cross: ## build PROGRAMS for every system, or for those in TARGETS
	@for t in $(TARGETS); do for p in $(PROGRAMS); do \
		echo "$$p for $$t"; GOOS=$${t%/*} GOARCH=$${t#*/} go build -ldflags '-s -w' -o /dev/null ./cmd/$$p || exit 1; \
	done; done
