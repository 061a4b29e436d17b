# make help lists the targets.
GO       ?= go
LINTER   := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
FUZZTIME ?= 30s
FUZZFLAGS ?=

# Everything is built with the flags of a release, so that all targets and all clones share Go's build cache. Only the
# race detector needs cgo. The linter has the checks of vet. Package gobuild explains the file of flags.
RELEASE_FLAGS := $(shell cat test/gobuild/flags)
export CGO_ENABLED := 0
export GOFLAGS     := $(strip $(RELEASE_FLAGS) -vet=off $(subst $(RELEASE_FLAGS) -vet=off,,$(shell $(GO) env GOFLAGS)))
# A failed random test prints its seed, and leaves no file in the tree.
export RAPID_NOFAILFILE := true

E2E_BINARY := $(abspath build/e2e/lanternist)
ENGINES    := $(abspath build/engines)
CASES      := $(abspath build/cases)
COVERAGE   := build/coverage
# Servers and daemons of tests keep their files in memory if 8 GB are free there, and TMPDIR is not set.
TEST_TMPDIR = $(or $(TMPDIR),$(shell findmnt -nbo AVAIL,OPTIONS /dev/shm 2>/dev/null | awk '$$1 > 8e9 && !/noexec/ {print "/dev/shm"; exit}'))
# The build id and the hash of the programs become part of the keys of cached results.
TESTRUN = TMPDIR=$(TEST_TMPDIR) LANTERNIST_E2E_BINARY=$(E2E_BINARY) LANTERNIST_E2E_BUILD_ID=$$($(GO) tool buildid $(E2E_BINARY) | sed 's,.*/,,') \
	LANTERNIST_PROGRAMS=$$(.ci/programs hash) $(if $(SIZE),LANTERNIST_SIZE=$(SIZE)) $(if $(SEED),LANTERNIST_SEED=$(SEED) RAPID_SEED=$(SEED)) \
	$(if $(CI),LANTERNIST_REQUIRE_SERVICES=1 LANTERNIST_CASES=$(CASES)) \
	$(GO) run ./test/tools/testrun $(if $(CI),-strict) $(if $(SIZE),-timeout 3h) $(TESTFLAGS)

WITH_RACE   = GOFLAGS="$(GOFLAGS) -race" $(MAKE) --no-print-directory CGO_ENABLED=1 E2E_BINARY=$(abspath build/race/lanternist)
RACE_WHOLE := ./store/journal ./store/cluster/... ./httpapi/access/... ./httpapi/live
RACE_SHORT := ./store/mirror ./projectors ./projectors/sink ./httpapi ./httpapi/reads ./httpapi/route ./daemon $(addprefix ./daemon/,callers capture follow kind node schedule sinks)
# These repeat the same concurrent code for minutes, or have only one goroutine. make race runs them.
RACE_SKIP  := ^Test(CrashAtEveryStepBetweenRandomTargets|CrashAtEveryOperationOf.*|SummariesFollowRandomChanges|NonInterference.*|LoadMeetsTheStream|RowsSwapTheirKeys|RecordsAreSorted|MirrorEqualsSourceWhateverTheOrder)$$

# The workloads of make performance that need little traffic.
MEASURED := receive,raw-redis,raw-bulk,load-redis,load-elasticsearch,journal,redis,elasticsearch,postgres,load-postgres,raw-postgres
MEASURED := $(MEASURED),wait,recovery,joined,rebuild

.PHONY: help build build-cost test test-full coverage programs e2e-binary examples short race race-core vet lint fuzz engines values relays bench performance idle-cost relevance demo verify release clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / {printf "  %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build the program
	@echo "Building Lanternist. The first build takes a few minutes."
	@$(GO) build -ldflags=-w -o lanternist ./cmd/lanternist
	@echo "The program is $(abspath lanternist)"

build-cost: ## the CPU time of make build with an empty build cache
	@cache=$$(mktemp -d) && trap 'rm -rf "$$cache"' EXIT && GOCACHE=$$cache bash -c 'time $(MAKE) --no-print-directory build'

test: programs e2e-binary ## the core, or a SUBJECT or part of .ci/subjects; ONLY names packages, RUN tests; takes SEED and SIZE=full
	@$(TESTRUN) $(if $(value RUN),-run '$(value RUN)') $(SUBJECT:%='%') $(ONLY)

test-full: ## the core and all subjects
	@$(MAKE) --no-print-directory test SUBJECT='*'

coverage: ## make test-full with counters, also in daemons; prints how much of its coverage the core has
	rm -rf $(COVERAGE)
	$(MAKE) --no-print-directory test-full TESTFLAGS='-cover $(COVERAGE)' DAEMONFLAGS=-cover E2E_BINARY=$(abspath build/cover/lanternist)
	@.ci/coverage $(COVERAGE)

programs: ## install the programs that the tests need, or print the commands that do
	@.ci/programs

e2e-binary: ## build the daemon with fault points, for the end-to-end tests
	$(GO) build -buildvcs=false -ldflags=-w -tags=faultpoint,disable_grpc_modules $(DAEMONFLAGS) -o $(E2E_BINARY) ./cmd/lanternist

examples: e2e-binary ## run the examples of the manual; PAGE names pages, UPDATE=1 writes the real outputs into them
	LANTERNIST_E2E_BINARY=$(E2E_BINARY) LANTERNIST_PAGES='$(PAGE)' \
		$(GO) test ./docs -count=1 -timeout=20m -run '^Test(YAML)?Examples' $(if $(UPDATE),-update)

short: ## the tests that need no service
	$(GO) test -short ./...

race: ## make test with the race detector, also in the daemon
	$(WITH_RACE) test

race-core: ## the race detector on the packages with the most concurrency, as in CI
	CGO_ENABLED=1 $(GO) test -race -count=1 -timeout=20m $(RACE_WHOLE)
	CGO_ENABLED=1 $(GO) test -race -count=1 -timeout=20m -short -skip '$(RACE_SKIP)' $(RACE_SHORT)

vet: ## go vet
	$(GO) vet ./...

lint: ## the linter, fetched at its pinned version
	$(GO) run $(LINTER) run ./...

fuzz: ## fuzz every target in turn, for FUZZTIME each
	@grep -rn --include='*_test.go' '^func Fuzz' . | sed -E 's#^(.*)/[^/]*:[0-9]+:func (Fuzz[A-Za-z0-9]*).*#\1 \2#' | sort | \
	while read -r package target; do \
		echo "== $$package $$target"; \
		$(GO) test $$package -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) $(FUZZFLAGS) </dev/null || exit 1; \
	done

include .ci/faults.mk
include test/tools/site/site.mk

engines: ## run the suites on every search engine, and write down in docs/views/engines.md where they differ
	LANTERNIST_SIZE=full LANTERNIST_ENGINES_DIR=$(ENGINES) $(GO) test -count=1 -timeout=1h \
		-run '^Test(Engines|Differences|StoreSuite|SearchSuite)$$' ./projectors/postgres ./projectors/search
	$(GO) run ./test/tools/doctables engines $(ENGINES) docs/views/engines.md

values: ## compare every type in every use and locale with Postgres; SEED chooses the random values
	LANTERNIST_VALUES=all LANTERNIST_SEED='$(SEED)' $(GO) test -count=1 -timeout=1h -v ./test/valuetest

relays: ## run the suite on every target of relays, and write down the results in docs/events/targets.md
	rm -rf build/relays
	LANTERNIST_RELAYS_DIR=$(abspath build/relays) $(GO) test -count=1 -run '^Test(Suite|Kafka|RabbitMQ|SQS|Others)' ./delivery/relay/...
	$(GO) run ./test/tools/doctables relays build/relays docs/events/targets.md

bench: ## the benchmark: ratios to limits measured in the same run
	$(GO) run ./test/bench

performance: ## the runs of the benchmark that docs/performance/performance.md has
	$(GO) run ./test/bench -runs 3 -traffic 5s -only $(MEASURED)
	$(GO) run ./test/bench -runs 3 -traffic 30s -changes 2000 -only live-elasticsearch,live-postgres,live-redis,query
	$(GO) run ./test/bench -traffic 5s -only debezium,pgsync
	$(GO) run ./test/bench -orders 1000000 -transaction-rows 1000000 -changes 50000 -only random-keys,pgbench,other-views,backfill

idle-cost: e2e-binary ## the CPU time of Postgres beside an idle daemon; TABLES='1000 5000', STATE=folders or source
	LANTERNIST_E2E_BINARY=$(E2E_BINARY) LANTERNIST_IDLE_TABLES='$(or $(TABLES),5000)' LANTERNIST_IDLE_STATE='$(STATE)' \
		$(GO) test ./test/e2e -count=1 -timeout=1h -v -run '^TestIdleCost$$'

relevance: ## the quality of each engine's ranking on the judged data set or catalogue in the folder DATA; FLAGS=-h lists more
	$(GO) run ./test/tools/relevance -data '$(DATA)' $(FLAGS)

demo: build ## build the program and run its demo: a shop with live traffic, on real services
	@./lanternist demo

verify: build ## the demo that checks itself and exits
	@./lanternist demo --once

release: ## programs, images, chart, clients and checksums in build/release; takes PLATFORMS=linux/amd64 and CLIENTS=false
	$(GO) run ./test/tools/release $(if $(PLATFORMS),-targets '$(PLATFORMS)') $(if $(CLIENTS),-clients=$(CLIENTS))

.PHONY: release-test
release-test: ARCH = $(shell $(GO) env GOARCH)
release-test: ## build a release, run its image, and install its chart and clients; needs Linux, root and buildah
	$(MAKE) --no-print-directory release PLATFORMS=linux/$(ARCH)
	LANTERNIST_RELEASE=$(abspath build/release) LANTERNIST_E2E_BINARY=$(abspath build/release/bin/linux-$(ARCH)/lanternist) \
		LANTERNIST_REQUIRE_SERVICES=1 $(GO) test -count=1 -timeout=30m ./test/tools/release ./examples/kubernetes

clean: ## remove what was built
	rm -f lanternist
