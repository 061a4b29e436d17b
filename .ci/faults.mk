# Runs of faults and generators that are longer than their subjects. Makefile includes this file.
FAULTS ?= build/faults
FOR    ?= 5m

.PHONY: faults faults-random faults-race migrations predictions year year-table

faults: ## cause every fault at full size, and write the results to build/faults/report.md
	rm -rf $(FAULTS)
	mkdir -p $(FAULTS)
	LANTERNIST_FAULTS_FOR=$(FOR) LANTERNIST_FAULTS_DIR=$(abspath $(FAULTS)) \
		$(MAKE) --no-print-directory test CI=1 SIZE=full RUN='^TestFault'; failed=$$?; \
		$(MAKE) --no-print-directory faults-race || failed=1; \
		$(GO) run ./test/faults/report $(FAULTS) > $(FAULTS)/report.md && exit $$failed

faults-random: SIZE = full
faults-random: e2e-binary ## cause faults at random for FOR, under traffic, and judge everything
	LANTERNIST_SIZE=$(SIZE) LANTERNIST_FAULTS_FOR=$(FOR) LANTERNIST_E2E_BINARY=$(E2E_BINARY) \
		$(GO) test -count=1 -timeout 0 -v -run '^TestFaultRandom$$' ./test/e2e

# With the race detector and full traffic, the daemon falls minutes behind on two processors, and answers almost no read.
faults-race: ## faults-random with less traffic, on a daemon with the race detector
	$(WITH_RACE) faults-random SIZE=

# The comment of TestMigrations in test/e2e/migrations_test.go describes the variables. AT_ONCE sequences run in parallel.
migrations: e2e-binary ## run COUNT (default 1000) generated sequences of migrations from SEED, with steps of KINDS
	rm -rf build/migrations
	LANTERNIST_SEED=$(or $(SEED),1) $(foreach name,KINDS SEQUENCE SEARCH,LANTERNIST_MIGRATIONS_$(name)='$($(name))') \
		LANTERNIST_MIGRATIONS_COUNT=$(or $(COUNT),1000) LANTERNIST_MIGRATIONS_PATIENCE=$(or $(PATIENCE),20s) \
		LANTERNIST_MIGRATIONS_REDUCE=$(or $(REDUCE),2m) LANTERNIST_MIGRATIONS_DIR=$(abspath build/migrations) \
		LANTERNIST_E2E_BINARY=$(E2E_BINARY) \
		$(GO) test -count=1 -timeout 0 -v -parallel $(or $(AT_ONCE),4) -run '^TestMigrations$$' ./test/e2e

# Most migrations let views continue. A step that KINDS names again is drawn more often.
DESTRUCTIVE = drop-column,retype-column,rename-column,change-key,drop-id,drop-table,rename-table
predictions: KINDS ?= all,$(DESTRUCTIVE),$(DESTRUCTIVE),$(DESTRUCTIVE)
predictions: e2e-binary ## compare check --schema-only with the daemon, for COUNT (default 100) sequences of migrations from SEED
	LANTERNIST_SEED=$(or $(SEED),1) $(foreach name,KINDS SEQUENCE SEARCH,LANTERNIST_MIGRATIONS_$(name)='$($(name))') \
		LANTERNIST_MIGRATIONS_COUNT=$(or $(COUNT),100) LANTERNIST_MIGRATIONS_PATIENCE=$(or $(PATIENCE),20s) \
		LANTERNIST_E2E_BINARY=$(E2E_BINARY) \
		$(GO) test -count=1 -timeout 0 -v -parallel $(or $(AT_ONCE),4) -run '^TestPredictions$$' ./test/e2e

# test/e2e/year/README.md describes the variables. Runs with different folders can go side by side.
YEAR_DIR := build/year/nodes$(or $(NODES),1)$(STATE:%=-%)-seed$(or $(SEED),1)

year: e2e-binary ## EVENTS (default 100) failovers, restores, upgrades and more from SEED, on NODES daemons, under traffic
	rm -rf $(YEAR_DIR)
	LANTERNIST_SEED=$(or $(SEED),1) $(foreach name,KINDS STATE,LANTERNIST_YEAR_$(name)='$($(name))') LANTERNIST_YEAR_NODES=$(or $(NODES),1) \
		LANTERNIST_YEAR_EVENTS=$(or $(EVENTS),$(if $(KINDS),,100)) LANTERNIST_YEAR_DIR=$(abspath $(YEAR_DIR)) \
		LANTERNIST_E2E_BINARY=$(E2E_BINARY) $(GO) test -count=1 -timeout 0 -v -run '^TestYear$$' ./test/e2e/year

year-table: ## write the results of all runs in build/year to test/e2e/year/README.md
	$(GO) run ./test/tools/doctables year build/year test/e2e/year/README.md
