# Long tests and benchmarks that belong to no tier. docs/contribute/development.md says which change calls for which.
# The Makefile includes this file.

.PHONY: simulate simulate-nodes test-alarms test-full-size soak fuzz test-nacos test-nacos-client test-differential console-screenshots
simulate: ## simulate the replication of ephemeral data and pushes with SEEDS (10000) seeds, from FIRST (1)
	GOGC=400 ROLLCALL_SIM_SEEDS=$(or $(SEEDS),10000) ROLLCALL_SIM_FIRST=$(or $(FIRST),1) \
	  $(TEST) -count=1 -timeout 0 -run '^TestSimulate$$' ./distro/internal/replica ./push

simulate-nodes: ## check the lists of three simulated nodes under faults with SEEDS (100) seeds, from FIRST (1)
	cd integration && ROLLCALL_SIM_SEEDS=$(or $(SEEDS),100) ROLLCALL_SIM_FIRST=$(or $(FIRST),1) \
	  $(TEST) -count=1 -timeout 0 ./lifecycle

test-alarms: ## count false and missing alarms in WEEKS (100) simulated weeks
	GOGC=400 ROLLCALL_SIM_WEEKS=$(or $(WEEKS),100) $(TEST) -count=1 -timeout 0 -v ./server/internal/monitor/alarmtest

test-full-size: build ## the tests of RUN=regexp at the size that the manual promises
	$(if $(RUN),,$(error select tests with RUN=regexp, because all of them take hours))
	ROLLCALL_LONG=1 $(TEST) -count=1 -timeout 0 ./...
	export ROLLCALL_LONG=1; $(INTEGRATION) -timeout 0 -v $(ALL_SUBJECTS)

soak: build ## three nodes under a steady mix for SOAK (80m); fails on growth, and draws it in bin/soak
	rm -rf bin/soak
	export ROLLCALL_TEST_SOAK='$(or $(SOAK),80m)' ROLLCALL_TEST_SOAK_DIR=$(CURDIR)/bin/soak; \
	  $(INTEGRATION) -timeout 0 -v -run '^TestSoak$$' ./soak

fuzz: ## each fuzz target for FUZZTIME (1m)
	@mapfile -t targets < <(grep -rHoE --include='*_test.go' --exclude-dir={bin,integration} '^func Fuzz[A-Za-z0-9_]+' . | sort); \
	  [ $${#targets[@]} -gt 0 ] || { echo 'no fuzz targets'; exit 0; }; \
	  for t in "$${targets[@]}"; do \
	    dir=$$(dirname "$${t%%:*}"); name=$${t##*func }; echo "== $$name in $$dir"; \
	    $(GO) test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(or $(FUZZTIME),1m) "$$dir"; \
	  done

test-nacos: build ## imports, links and moves against the Nacos at ROLLCALL_TEST_NACOS (RUN=regexp)
	export ROLLCALL_LONG=1; $(INTEGRATION) -v -run '$(or $(RUN),_RealNacos)' -p 1 ./appconfig ./migration

test-nacos-client: ## the Go SDK against the Nacos at ROLLCALL_TEST_NACOS
	$(TEST) -count=1 -timeout 30m -v -run '_Nacos$$' ./client

test-differential: build ## compare the answers of a node with those of the Nacos 2.5.1 at ROLLCALL_TEST_NACOS
	$(INTEGRATION) -v -parallel 32 ./differential

# The images are those of the READMEs and of docs/use/console.md.
console-screenshots: ## write the screenshots of the console into docs/images
	ROLLCALL_TEST_IMAGES=$(CURDIR)/docs/images $(MAKE) test-console RUN='^TestScreenshots'

## Benchmarks

BENCH ?= .
BENCHTIME ?= 1s
BENCHSTAT := $(CURDIR)/bin/benchstat-v0.0.0-20260908200009-22c9c6c9d4da

$(BENCHSTAT):
	$(call install-tool,golang.org/x/perf/cmd/benchstat)

# $(call home,path) expands the ~ that a shell may leave in NAME=~/file.
home = $(1:~/%=$(HOME)/%)

# Results that hardly depend on the speed and load of the machine.
STEADY := .unit:(ratio OR cpu-ratio OR "allocs/op" OR "B/instance" OR "B/subscription" OR "B/conn" OR "RSS-MB")

.PHONY: bench
bench: $(BENCHSTAT) ## benchmarks (BENCH=regexp, BENCHTIME=1s or 1x), compared with the saved ones
	@mapfile -t pkgs < <(grep -rl --include='*_test.go' --exclude-dir=integration '^func Benchmark' . | xargs -r -n1 dirname | sort -u); \
	  [ $${#pkgs[@]} -gt 0 ] || { echo 'no benchmarks'; exit 0; }; \
	  $(GO) test -run '^$$' -bench '$(BENCH)' -benchmem -benchtime $(BENCHTIME) -timeout 60m "$${pkgs[@]}" | tee bin/bench.txt
	@echo; echo 'Ratios, allocations and memory beside docs/reference/benchmarks/baseline.txt:'
	@$(BENCHSTAT) -filter '$(STEADY)' $(wildcard docs/reference/benchmarks/baseline.txt) bin/bench.txt

# A peer's file is relative to this directory, so the program does not run through `go run -C`.
.PHONY: bench-tables
bench-tables: build ## measure clusters of this build, RNACOS and NACOS (files or addresses), and write the tables of the docs
	$(GO) build -C integration -o ../bin/benchtables ./benchtables
	exec bin/benchtables -rollcall bin/rollcall -runs '$(or $(RUNS),3)' \
	  -rnacos '$(call home,$(RNACOS))' -nacos '$(call home,$(NACOS))' -nacos-no-delay '$(NACOS_NO_DELAY)'
	$(MAKE) bench-overload

.PHONY: bench-overload
bench-overload: build ## the part of bench-tables with starts, blackouts and a flood (ONLY=regexp, and with it PREVIOUS=binary)
	$(GO) build -C integration -o ../bin/benchtables ./benchtables
	exec bin/benchtables -overload -rollcall bin/rollcall -runs '$(or $(RUNS),3)' $(if $(ONLY),-only '$(value ONLY)') \
	  -previous '$(call home,$(PREVIOUS))' -rnacos '$(call home,$(RNACOS))' -nacos '$(call home,$(NACOS))'

.PHONY: bench-baseline
bench-baseline: ## save the results of the last `make bench` for comparisons
	cp bin/bench.txt docs/reference/benchmarks/baseline.txt

.PHONY: bench-growth
bench-growth: ## cost of an operation by number of instances, drawn in bin/growth.svg
	$(GO) test ./server -run '^$$' -bench Growth -benchtime $(BENCHTIME) -timeout 30m | tee bin/growth.txt
	cd integration && $(GO) run ./benchplot -json ../bin/growth.json < ../bin/growth.txt && \
	  $(GO) run ./benchplot -svg ../bin/growth.svg < ../bin/growth.json

.PHONY: bench-cluster
bench-cluster: build ## benchmarks of three real processes (BENCH=regexp)
	cd integration && ROLLCALL_BINARY=$(CURDIR)/bin/rollcall $(GO) test -run '^$$' -bench '$(BENCH)' -benchtime 1x -timeout 30m \
	  -p 1 $(SUBJECTS)
