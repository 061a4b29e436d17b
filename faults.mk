# The fault suite. Makefile includes this file, and .ci/faults.plan has the order of the tests.
FAULTS ?= build/faults
FOR    ?= 5m
PKG    ?= ./e2e

FAULTS_ENV  = LANTERNIST_SIZE=full LANTERNIST_FAULTS=all LANTERNIST_FAULTS_FOR=$(FOR) LANTERNIST_FAULTS_DIR=$(abspath $(FAULTS))
FAULTS_PLAN = $(FAULTS_ENV) $(TESTRUN) -strict -record $(FAULTS)/tests.jsonl .ci/faults.plan
FAULTS_TEST = $(FAULTS_ENV) LANTERNIST_E2E_BINARY=$(E2E_BINARY) $(GO) test -count=1 -timeout 0 -v

.PHONY: faults faults-lane faults-one faults-random faults-race faults-report migrations predictions wagtail year year-table

faults: programs e2e-binary ## cause every fault, heavy ones too, and write the results to build/faults/report.md
	rm -rf $(FAULTS)
	mkdir -p $(FAULTS)
	$(FAULTS_PLAN); failed=$$?; $(MAKE) --no-print-directory faults-race || failed=1; \
		$(MAKE) --no-print-directory faults-report && exit $$failed

faults-lane: programs e2e-binary ## run one LANE of the fault suite: memory, storms, waiting or rest
	$(if $(LANE),,$(error name a lane, as in: make faults-lane LANE=memory))
	mkdir -p $(FAULTS)
	$(FAULTS_PLAN) $(LANE)

faults-one: e2e-binary ## run the fault tests of PKG (default ./e2e) that match RUN, heavy ones too
	$(if $(value RUN),,$(error name a test, as in: make faults-one RUN=TestFaultAlone/cache/redis-paused))
	mkdir -p $(FAULTS)
	$(FAULTS_TEST) -run '$(value RUN)' $(PKG)

faults-random: e2e-binary ## cause faults at random for FOR, under traffic, and judge everything
	mkdir -p $(FAULTS)
	$(FAULTS_TEST) -run '^TestFaultRandom$$' ./e2e

faults-race: ## faults-random on a daemon with the race detector
	$(WITH_RACE) faults-random FAULTS=$(FAULTS)/race

faults-report: ## write the stored results of faults to build/faults/report.md
	$(GO) run ./internal/testing/faults/report $(FAULTS) > $(FAULTS)/report.md

# The comment of TestMigrations in e2e/migrations_test.go describes the variables. AT_ONCE sequences run in parallel.
migrations: e2e-binary ## run COUNT (default 1000) generated sequences of migrations from SEED, with steps of KINDS
	rm -rf build/migrations
	$(foreach name,SEED KINDS SEQUENCE SEARCH,LANTERNIST_MIGRATIONS_$(name)='$($(name))') \
		LANTERNIST_MIGRATIONS_COUNT=$(or $(COUNT),1000) LANTERNIST_MIGRATIONS_PATIENCE=$(or $(PATIENCE),20s) \
		LANTERNIST_MIGRATIONS_REDUCE=$(or $(REDUCE),2m) LANTERNIST_MIGRATIONS_DIR=$(abspath build/migrations) \
		LANTERNIST_E2E_BINARY=$(E2E_BINARY) \
		$(GO) test -count=1 -timeout 0 -v -parallel $(or $(AT_ONCE),4) -run '^TestMigrations$$' ./e2e

# Most migrations let views continue. A step that KINDS names again is drawn more often.
DESTRUCTIVE = drop-column,retype-column,rename-column,change-key,drop-id,drop-table,rename-table
predictions: KINDS ?= all,$(DESTRUCTIVE),$(DESTRUCTIVE),$(DESTRUCTIVE)
predictions: e2e-binary ## compare check --schema-only with the daemon, for COUNT (default 100) sequences of migrations from SEED
	$(foreach name,SEED KINDS SEQUENCE SEARCH,LANTERNIST_MIGRATIONS_$(name)='$($(name))') \
		LANTERNIST_MIGRATIONS_COUNT=$(or $(COUNT),100) LANTERNIST_MIGRATIONS_PATIENCE=$(or $(PATIENCE),20s) \
		LANTERNIST_E2E_BINARY=$(E2E_BINARY) \
		$(GO) test -count=1 -timeout 0 -v -parallel $(or $(AT_ONCE),4) -run '^TestPredictions$$' ./e2e

wagtail: e2e-binary ## upgrade Wagtail from 2.16 beside a daemon, under reads and writes; needs python3 and PyPI
	LANTERNIST_WAGTAIL=1 LANTERNIST_E2E_BINARY=$(E2E_BINARY) $(GO) test -count=1 -timeout 1h -v -run '^TestWagtail$$' ./e2e

# docs/about/reliability.md describes the variables. Runs with different folders can go side by side.
YEAR_DIR := build/year/nodes$(or $(NODES),1)$(STATE:%=-%)-seed$(or $(SEED),1)

year: e2e-binary ## EVENTS (default 100) failovers, restores, upgrades and more from SEED, on NODES daemons, under traffic
	rm -rf $(YEAR_DIR)
	$(foreach name,SEED KINDS STATE,LANTERNIST_YEAR_$(name)='$($(name))') LANTERNIST_YEAR_NODES=$(or $(NODES),1) \
		LANTERNIST_YEAR_EVENTS=$(or $(EVENTS),$(if $(KINDS),,100)) LANTERNIST_YEAR_DIR=$(abspath $(YEAR_DIR)) \
		LANTERNIST_E2E_BINARY=$(E2E_BINARY) $(GO) test -count=1 -timeout 0 -v -run '^TestYear$$' ./e2e/year

year-table: ## write the results of all runs in build/year to docs/about/reliability.md
	$(GO) run ./internal/tools/doctables year build/year docs/about/reliability.md
