# make help lists the targets.
GO       ?= go
LINTER   := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0
FUZZTIME ?= 30s
FUZZFLAGS ?=
FAULTS   ?= build/faults
FOR      ?= 5m

.PHONY: help build test short race vet lint fuzz faults faults-alone faults-random faults-report engines relays bench demo verify release clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build the binary
	$(GO) build -trimpath -o lanternist ./cmd/lanternist

test: ## all tests, on real services that start by themselves
	$(GO) test ./...

short: ## the tests that need no service
	$(GO) test -short ./...

race: ## all tests with the race detector
	$(GO) test -race ./...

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

faults: ## cause every fault, heavy ones too, and write the results to build/faults/report.md
	rm -rf $(FAULTS)
	$(MAKE) --no-print-directory faults-alone
	$(MAKE) --no-print-directory faults-random
	$(MAKE) --no-print-directory faults-report

# Those that take minutes each run beside the others, which wait more than they compute.
LONG  := TestFault(Alone|Elasticsearch|Redis|Stop|Memory|LargeRow|LargeRowJetStream|TransactionOfTwoMillionRows|SchemaChanges)
CAUSE := LANTERNIST_REQUIRE_SERVICES=1 LANTERNIST_FAULTS_DIR=$(abspath $(FAULTS)) $(GO) test -count=1 -timeout 3h

faults-alone: ## cause every fault by itself
	mkdir -p $(FAULTS)
	export LANTERNIST_FAULTS=all; $(CAUSE) -run '^$(LONG)$$' ./e2e & long=$$!; \
	$(CAUSE) -p 1 -run '^Test(Fault|Sabotage)' -skip '^$(LONG)$$' ./...; failed=$$?; \
	wait $$long && exit $$failed

faults-random: ## cause faults at random for FOR, under traffic, and judge everything
	mkdir -p $(FAULTS)
	LANTERNIST_FAULTS_FOR=$(FOR) $(CAUSE) -v -run '^TestFaultRandom$$' ./e2e

faults-report: ## write the stored results of faults to build/faults/report.md
	$(GO) run ./internal/testing/faults/report $(FAULTS) > $(FAULTS)/report.md

engines: ## run the suites on every search engine, and write down in docs/engines.md where they differ
	LANTERNIST_REQUIRE_SERVICES=1 LANTERNIST_ENGINES_DIR=$(abspath build/engines) $(GO) test -count=1 -run '^Test(Engines|Differences)$$' ./projectors/...
	$(GO) run ./internal/tools/enginetable build/engines docs/engines.md

relays: ## run the suite on every target of relays, and write down the results in docs/targets.md
	rm -rf build/relays
	LANTERNIST_REQUIRE_SERVICES=1 LANTERNIST_RELAYS_DIR=$(abspath build/relays) $(GO) test -count=1 -run '^Test(Suite|Kafka|RabbitMQ|SQS|Others)' ./internal/relay/...
	$(GO) run ./internal/tools/targettable build/relays docs/targets.md

bench: ## the benchmark: ratios to limits measured in the same run
	$(GO) run ./bench

demo: ## the demo: real services, live traffic
	$(GO) run ./cmd/lanternist demo

verify: ## the demo that checks itself and exits
	$(GO) run ./cmd/lanternist demo --once

release: ## archives, Debian packages, module lists and checksums in build/release
	$(GO) run ./internal/tools/release

clean: ## remove what was built
	rm -f lanternist
