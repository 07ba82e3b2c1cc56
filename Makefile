# `make help` lists the targets.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-builtin-rules

# The binary is static and contains no paths of the build machine. All other builds use the
# same flags, so that they share its build cache.
export CGO_ENABLED := 0
export GOFLAGS += -trimpath
# Compiler, linker and the fast tests need less CPU time with fewer garbage collections. Real nodes set their own pace.
GOFLAGS += '-toolexec=env GOGC=400'
test race test-split simulate test-alarms: export GOGC := 400

GO ?= go
VERSION ?= $(shell packaging/version.sh)
IMAGE ?= rollcall:dev
# Extra flags of every `go test`, such as GOTESTFLAGS='-count=1 -v'.
GOTESTFLAGS ?=
# The tests of integration that a target runs.
RUN ?= .
# The directory in which the targets of CI store the time of each test.
export TEST_TIMES := $(CURDIR)/bin/test-times
BENCHTIME ?= 1s
BENCH ?= .
FUZZTIME ?= 1m
CHAOS ?= 10m
SOAK ?= 80m
SEED ?=
# Arguments of the server that `make run` starts.
ARGS ?=
# `make install` writes below $(DESTDIR)$(PREFIX).
PREFIX ?= /usr/local
DESTDIR ?=
# The systems that `make dist` builds for.
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64

# The race detector links C.
RACE := CGO_ENABLED=1 $(GO)
# With instrumented Blowfish, each check of a stored bcrypt hash takes seconds.
RACE_FLAGS := -race -gcflags=golang.org/x/crypto/blowfish=-race=false
# A test binary would wait for a second before it exits.
export GORACE ?= atexit_sleep_ms=0
# The race detector runs everything but these packages and tests, which are slow with it and have no concurrency.
# A test is named in full, or by its subject.
RACE_SKIP_PACKAGES := deploy distro/replica docs examples internal/config/bundle internal/config/syntax naming server/internal/alarmtest
RACE_SKIP_TESTS := TestAllocations_.* TestBadInput_.* TestOpenAPI_.* TestLimit_.* \
  TestCache_CountsTheRealSizeOfEncodings TestConfig_LargestContent_PassesFullyEscaped \
  TestConfigLists_LargeFiles_NeedLittleMemory TestDataStore_AgreesWithTheModel TestJudge_Simulate \
  TestLargestContent_IsAcceptedOrRefusedWithItsReason TestLegacy_RecordAboveTheSizeOfAWriteIsConvertedInSteps \
  TestCommandTree_MistakesExitWith2 TestCommandTree_HelpHasExamplesAndOnlyOptionsWithAnEffect \
  TestCommandTree_ReadingVerbGetsOnlyReadingSuggestions TestCommandTree_MistakenVerbIsNoName \
  TestPage_FiltersAndCounts TestPublication_ReplicatesOneVersion TestChecker_CountsFalseWarningsAndMisses
# These make one request at a time, to code that other tests run with the race detector. `make test-long` adds it.
RACE_LONG_TESTS := TestFormats TestFormats_Releases TestRequests_CostlyInput_AllocateLittle TestSender_ALossIsOneGap \
  TestUndo_OfAnyPlansInReverse_GivesTheEarlierStates TestDrain_WithAnEndTime_OutlastsAbsences TestAppConfigFiles_Properties
RACE_SKIP := ^($(subst $() ,|,$(strip $(RACE_SKIP_TESTS) $(RACE_LONG_TESTS))))$$
RACE_PACKAGES = $(filter-out $(RACE_SKIP_PACKAGES:%=rollcall/%),$(shell $(GO) list ./...))

# Most tests wait for timers, so more packages than CPUs run at once, the slowest first. `make lint` includes vet.
UNIT_FLAGS := -vet=off -p $(shell echo $$(($$(getconf _NPROCESSORS_ONLN) + 1)))
SLOWEST := rollcall/server rollcall/client rollcall/raftstore
# The packages of integration that have fast tests. The others need the Nacos SDKs or a browser driver to compile.
FAST_INTEGRATION = $(filter-out ./console/,$(sort $(dir $(patsubst integration/%,./%,$(wildcard integration/*/*_test.go)))))

UI := server/internal/frontend/console/ui

# The root module, the one with the tests that drive whole clusters, and the bundler of the console.
MODULES := . integration $(UI)

GOLANGCI_VERSION := v2.15.0
GOLANGCI := $(CURDIR)/bin/golangci-lint-$(GOLANGCI_VERSION)
GOTESTSUM_VERSION := v1.13.0
GOTESTSUM := $(CURDIR)/bin/gotestsum-$(GOTESTSUM_VERSION)
BENCHSTAT_VERSION := v0.0.0-20260908200009-22c9c6c9d4da
BENCHSTAT := $(CURDIR)/bin/benchstat-$(BENCHSTAT_VERSION)
NFPM_VERSION := v2.48.0
NFPM := $(CURDIR)/bin/nfpm-$(NFPM_VERSION)

COMPOSE := $(shell if docker compose version >/dev/null 2>&1; then echo docker compose; else echo docker-compose; fi)
# A client without the buildx plugin can only use the engine's own builder.
DOCKER_ENV = $(shell docker buildx version >/dev/null 2>&1 || echo DOCKER_BUILDKIT=0)

# $(call home,path) expands the ~ that a shell may leave in NAME=~/file.
home = $(1:~/%=$(HOME)/%)

# $(call each-module,command) runs the command in each module, also after a failure.
each-module = @rc=0; for m in $(MODULES); do echo "== module $$m"; (cd "$$m" && $(1)) || rc=1; done; exit $$rc

.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-19s %s\n", $$1, $$2}' $(firstword $(MAKEFILE_LIST))

## Running and building

# `go run` would report Ctrl-C as a failure.
.PHONY: run
run: build ## start a standalone node (ARGS='--port 8858' adds flags)
	exec bin/rollcall server $(ARGS)

.PHONY: demo
demo: build ## start a temporary cluster with a small shop, and suggest things to try
	exec bin/rollcall demo

.PHONY: build
build: ## build the static binary bin/rollcall
	$(GO) build -ldflags '-s -w -X main.version=$(shell packaging/version.sh binary '$(VERSION)')' -o bin/rollcall ./cmd/rollcall

# Under sudo nothing is built: root may have no Go, and would own the result. A shell may leave the ~ of PREFIX=~/.local.
INSTALL_ROOT = $(DESTDIR)$(if $(filter ~/%,$(firstword $(PREFIX))),$(PREFIX:~/%=$(HOME)/%),$(PREFIX))

.PHONY: install
install: $(if $(SUDO_USER),,build) ## install the binary and its shell completions below PREFIX (/usr/local)
	@packaging/install.sh install '$(INSTALL_ROOT)'

.PHONY: uninstall
uninstall: ## remove what `make install` has installed
	@packaging/install.sh uninstall '$(INSTALL_ROOT)'

.PHONY: dist
dist: build $(if $(findstring linux,$(PLATFORMS)),$(NFPM)) ## archives, deb, rpm and checksums in bin/dist (PLATFORMS=linux/amd64 selects)
	@GO='$(GO)' NFPM='$(NFPM)' VERSION='$(VERSION)' PLATFORMS='$(PLATFORMS)' packaging/dist.sh

.PHONY: proto
proto: ## generate Go code from the .proto files
	@command -v protoc >/dev/null || { echo 'protoc is missing: apt-get install protobuf-compiler' >&2; exit 1; }
	$(GO) build -o bin/protoc-gen-go google.golang.org/protobuf/cmd/protoc-gen-go
	@shopt -s nullglob; files=(naming/namingpb/*.proto server/peers/internal/peerpb/*.proto raftstore/*.proto raftstore/internal/*/*.proto); \
	  [ $${#files[@]} -gt 0 ] || { echo 'no .proto files'; exit 0; }; \
	  protoc --plugin=protoc-gen-go=bin/protoc-gen-go --proto_path=. --go_out=. --go_opt=paths=source_relative "$${files[@]}"; \
	  printf 'generated from %s\n' "$${files[@]}"

.PHONY: docs
docs: ## generate the tables of docs/reference from the code; commit the result
	$(GO) test ./cmd/rollcall/internal/settings ./cmd/rollcall/internal/command ./server/internal/frontend/adminapi ./internal/problem -run '^TestReference_' -update
	$(GO) test -p 1 ./server ./cmd/rollcall/internal/command/link -run '^TestReference_' -update # both write metrics.md

$(UI)/node_modules: $(UI)/package-lock.json
	cd $(UI) && npm ci --ignore-scripts && touch node_modules

.PHONY: console
console: $(UI)/node_modules ## build the web console from its sources (needs Node); commit the result
	$(GO) test ./server/internal/frontend/adminapi -run '^TestConsole_' -update
	cd $(UI) && $(GO) run ./build

.PHONY: console-check
console-check: $(UI)/node_modules ## types, format, lint and unit tests of the console, and whether the built files are those of the sources
	cd $(UI) && npx tsc && npx tsc -p test && npx biome ci --error-on-warnings --colors=off
	cd $(UI) && built=$$(mktemp -d) && trap 'rm -r "$$built"' EXIT && \
	  $(GO) run github.com/evanw/esbuild/cmd/esbuild test/*.test.ts --bundle --platform=node --log-level=warning --outdir="$$built" && \
	  node --test --test-reporter=spec "$$built"/*.js
	cd $(UI) && built=$$(mktemp -d) && trap 'rm -r "$$built"' EXIT && $(GO) run ./build -o "$$built" && diff -rq ../dist "$$built" || \
	  { echo 'the built console differs from its sources: run make console' >&2; exit 1; }

.PHONY: tools
tools: $(GOLANGCI) ## install the pinned linter into bin/

.PHONY: test-tools
test-tools: $(GOTESTSUM) ## install the pinned test runner into bin/

# $(call install-tool,package@version) tries again, because a download can time out on a busy machine.
install-tool = for _ in 1 2 3 4; do GOBIN=$(CURDIR)/bin $(GO) install -ldflags '-s -w' $(1) && exit; sleep 10; done; exit 1

$(GOLANGCI):
	$(call install-tool,github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(GOLANGCI_VERSION))
	mv bin/golangci-lint $@

$(GOTESTSUM):
	$(call install-tool,gotest.tools/gotestsum@$(GOTESTSUM_VERSION))
	mv bin/gotestsum $@

$(BENCHSTAT):
	$(call install-tool,golang.org/x/perf/cmd/benchstat@$(BENCHSTAT_VERSION))
	mv bin/benchstat $@

$(NFPM):
	$(call install-tool,github.com/goreleaser/nfpm/v2/cmd/nfpm@$(NFPM_VERSION))
	mv bin/nfpm $@

## Checks

.PHONY: check
check: fmt-check lint test gate race console-check test-console ## fmt-check, lint, test, gate, race, console-check, test-console

.PHONY: fmt
fmt: $(GOLANGCI) ## format all Go files
	$(GOLANGCI) fmt

.PHONY: fmt-check
fmt-check: $(GOLANGCI) ## fail when a Go file is not formatted
	$(GOLANGCI) fmt --diff

.PHONY: lint
lint: $(GOLANGCI) ## run the linters over all modules
	$(call each-module,$(GOLANGCI) run --allow-parallel-runners --config $(CURDIR)/.golangci.yml ./...)

.PHONY: test
test: ## the fast tests
	$(GO) test $(UNIT_FLAGS) $(GOTESTFLAGS) $(SLOWEST) ./...
	$(GO) test -C integration $(UNIT_FLAGS) $(GOTESTFLAGS) $(FAST_INTEGRATION)

.PHONY: gate
gate: export ROLLCALL_TEST_GATE := gate
gate: RUN = ^TestGate$$
gate: build $(GOTESTSUM) ## fail when a name of the last release is gone, or a command of its manual has another exit code
	$(call twice,'./gate ./manual')

.PHONY: gate-lists
gate-lists: ## after a release: write the lists of the gate from LastRelease in integration/builds.go
	cd integration && ROLLCALL_TEST_GATE=$@ $(GO) test -count=1 -run '^TestWriteLists$$' $(GOTESTFLAGS) ./gate

.PHONY: race
race: ## the packages with goroutines under the race detector
	@$(RACE) test $(RACE_FLAGS) $(UNIT_FLAGS) -skip '$(RACE_SKIP)' $(GOTESTFLAGS) $(RACE_PACKAGES)

# `make test-cluster` includes the fast tests of integration.
.PHONY: test-split
test-split: $(GOTESTSUM) ## test and race for CI: each test runs once, with the race detector or without
	@GOTESTSUM='$(GOTESTSUM)' RACE_FLAGS='$(RACE_FLAGS)' RACE_PACKAGES='$(RACE_PACKAGES)' RACE_SKIP='$(RACE_SKIP)' \
	  scripts/test-split.sh $(UNIT_FLAGS) $(GOTESTFLAGS)

.PHONY: compile-tests
compile-tests: ## fill the build cache for `make test` and `make race`
	$(GO) list -test -export ./... >/dev/null
	@$(RACE) list $(RACE_FLAGS) -test -export $(RACE_PACKAGES) >/dev/null

# $(call twice,packages) runs tests of integration, and repeats those whose setup or deadline has failed.
twice = ROLLCALL_BINARY=$(CURDIR)/bin/rollcall GOTESTSUM='$(GOTESTSUM)' scripts/test-twice.sh $@ '$(RUN)' $(1) $(GOTESTFLAGS)

.PHONY: test-cluster
test-cluster: build $(GOTESTSUM) ## whole clusters, simulated and of real processes (RUN=regexp)
	$(call twice,./...)

.PHONY: test-manual
test-manual: export ROLLCALL_TEST_MANUAL := 1
test-manual: build $(GOTESTSUM) ## the shell blocks of README and docs (RUN=/page.md)
	$(call twice,./manual)

.PHONY: test-console
test-console: export ROLLCALL_TEST_CONSOLE := 1
test-console: build $(GOTESTSUM) $(UI)/node_modules ## the web console in Chromium (RUN=regexp)
	$(call twice,./console)

# The images are those of the READMEs and of docs/use/console.md.
.PHONY: console-screenshots
console-screenshots: ## write the screenshots of the console into docs/images
	ROLLCALL_TEST_IMAGES=$(CURDIR)/docs/images $(MAKE) test-console RUN='^TestScreenshots'

.PHONY: release-check
release-check: ## all checks of a release on a clone of the last commit; it continues an interrupted run (ONLY=regexp)
	@scripts/release-check.sh '$(value ONLY)'

# scripts/release-check.sh runs these parts one by one.
LONG_PARTS := test-long-unit test-long-cluster test-long-checks test-long-console test-long-manual test-long-race test-long-alarms

.PHONY: test-long $(LONG_PARTS)
test-long: simulate test-deploy test-clients test-chaos $(LONG_PARTS) ## before a release: all of integration at full size, clients and chaos included, and simulations

FULL_SIZE = cd integration && ROLLCALL_LONG=1 ROLLCALL_TEST_PROCESSES=1 ROLLCALL_BINARY=$(CURDIR)/bin/rollcall \
  $(GO) test -count=1 -timeout 0 $(GOTESTFLAGS)

# The packages of the root module that have long tests, except those of test-deploy and test-long-alarms.
test-long-unit:
	ROLLCALL_LONG=1 $(GO) test -count=1 -timeout 30m $(GOTESTFLAGS) ./client ./cmd/rollcall/internal/command/appconfig ./distro/replica

# It leaves out the tests of the other parts.
test-long-cluster: build
	$(FULL_SIZE) -run . -skip '^Test(Checks_|Runtimes|Chaos$$|Helm_|Kubernetes_)' ./...

test-long-checks: build
	$(FULL_SIZE) -run '^TestChecks_' .

test-long-console:
	ROLLCALL_LONG=1 $(MAKE) console-check test-console

test-long-manual:
	ROLLCALL_LONG=1 $(MAKE) test-manual

# The second command runs the tests of one node on a build with the race detector.
test-long-race:
	$(MAKE) race RACE_LONG_TESTS=
	cd integration && ROLLCALL_RACE=1 ROLLCALL_TEST_PROCESSES=1 $(GO) test -count=1 -timeout 30m -run '^Test([A-Z][0-9]|SDK)' $(GOTESTFLAGS) .

test-long-alarms:
	ROLLCALL_LONG=1 $(MAKE) test-alarms WEEKS=100
	ROLLCALL_LONG=1 $(GO) test -count=1 -run '^TestChecker_' $(GOTESTFLAGS) ./server/internal/monitor/history

.PHONY: test-nacos
test-nacos: RUN = _RealNacos
test-nacos: build ## imports, links and moves against the Nacos at ROLLCALL_TEST_NACOS (RUN=regexp)
	cd integration && ROLLCALL_LONG=1 ROLLCALL_BINARY=$(CURDIR)/bin/rollcall $(GO) test -count=1 -v -timeout 1h -run '$(RUN)' .

.PHONY: test-nacos-client
test-nacos-client: ## the Go SDK against the Nacos at ROLLCALL_TEST_NACOS
	$(GO) test -count=1 -v -timeout 30m -run '_Nacos$$' ./client

.PHONY: test-differential
test-differential: build ## compare the answers of a node with those of the Nacos 2.5.1 at ROLLCALL_TEST_NACOS
	cd integration && ROLLCALL_BINARY=$(CURDIR)/bin/rollcall $(GO) test -count=1 -v -parallel 32 -timeout 1h ./differential

.PHONY: test-alarms
test-alarms: ## count false and missing alarms in WEEKS (2) simulated weeks
	ROLLCALL_SIM_WEEKS=$(or $(WEEKS),2) $(GO) test -vet=off -count=1 -timeout 0 -v ./server/internal/alarmtest

.PHONY: test-chaos
test-chaos: build ## the part of test-long that makes random faults for CHAOS (10m); SEED=n repeats the choices of a run
	cd integration && ROLLCALL_LONG=1 ROLLCALL_TEST_CHAOS=$(CHAOS) ROLLCALL_TEST_SEED=$(SEED) ROLLCALL_BINARY=$(CURDIR)/bin/rollcall \
	  $(GO) test -count=1 -v -timeout 0 -run '^TestChaos$$' .

.PHONY: soak
soak: build ## three nodes under a steady mix for SOAK (80m); fails on growth, and draws it in bin/soak
	rm -rf bin/soak
	cd integration && ROLLCALL_TEST_SOAK='$(or $(SOAK),80m)' ROLLCALL_TEST_SOAK_DIR=$(CURDIR)/bin/soak ROLLCALL_BINARY=$(CURDIR)/bin/rollcall \
	  $(GO) test -count=1 -v -timeout 0 -run '^TestSoak$$' ./soak

.PHONY: test-clients
test-clients: build ## the part of test-long with unmodified clients in their own runtimes
	cd integration && ROLLCALL_LONG=1 ROLLCALL_BINARY=$(CURDIR)/bin/rollcall $(GO) test -count=1 -v -timeout 2h -run '^TestRuntimes' .

# With ROLLCALL_TEST_NACOS, the fleet runs against that server instead.
.PHONY: test-fleet
test-fleet: $(if $(ROLLCALL_BINARY)$(ROLLCALL_TEST_NACOS),,build) ## before a release: all real SDKs under all events (RUN=regexp, SDKS=regexp)
	cd integration && ROLLCALL_TEST_FLEET_DIR='$(or $(FLEET_DIR),$(CURDIR)/bin/fleet)' ROLLCALL_TEST_SDKS='$(SDKS)' \
	  ROLLCALL_BINARY='$(abspath $(call home,$(or $(ROLLCALL_BINARY),bin/rollcall)))' \
	  $(GO) test -vet=off -count=1 -v -timeout 2h -run '^Test$(if $(ROLLCALL_TEST_NACOS),Nacos,Fleet)$$/($(value RUN))' $(GOTESTFLAGS) ./fleet

.PHONY: test-fleet-short
test-fleet-short: ## the part of test-fleet with Java, Go and Python under a batch, a node drain and a graceful stop
	$(MAKE) test-fleet RUN='batch|drain-one-ip|stop-one-ip' SDKS='java-2.5.1|go-v2|python-3'

.PHONY: test-deploy
test-deploy: export ROLLCALL_LONG := 1
test-deploy: build ## the part of test-long with the Helm chart, the alert rules and the dashboard (needs helm and promtool)
	@command -v helm >/dev/null || { echo 'helm is missing: see https://helm.sh, or install kubernetes-helm from conda-forge' >&2; exit 1; }
	@command -v promtool >/dev/null || { echo 'promtool is missing: apt-get install prometheus' >&2; exit 1; }
	$(GO) test -count=1 $(GOTESTFLAGS) ./deploy
	cd integration && ROLLCALL_BINARY=$(CURDIR)/bin/rollcall $(GO) test -count=1 -run '^Test(Helm|Kubernetes)_' $(GOTESTFLAGS) .

.PHONY: test-compose
test-compose: build $(GOTESTSUM) ## the image and the compose file, driven from outside (needs a container engine)
	GOTESTSUM='$(GOTESTSUM)' scripts/test-compose.sh

.PHONY: test-dist
test-dist: $(NFPM) ## install the last commit as deb, archive and clone, and use it (needs root, systemd, dpkg and rpm)
	NFPM='$(NFPM)' scripts/test-dist.sh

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
bench-overload: build ## the part of bench-tables with starts, blackouts and a flood (PREVIOUS=binary, ONLY=regexp)
	$(GO) build -C integration -o ../bin/benchtables ./benchtables
	exec bin/benchtables -overload -rollcall bin/rollcall -runs '$(or $(RUNS),3)' $(if $(ONLY),-only '$(value ONLY)') \
	  -previous '$(call home,$(PREVIOUS))' -rnacos '$(call home,$(RNACOS))' -nacos '$(call home,$(NACOS))'

.PHONY: bench-baseline
bench-baseline: ## save the results of the last `make bench` for comparisons
	cp bin/bench.txt docs/reference/benchmarks/baseline.txt

.PHONY: bench-growth
bench-growth: ## cost of an operation by number of instances, drawn for docs/reference/benchmarks.md
	$(GO) test ./server -run '^$$' -bench Growth -benchtime $(BENCHTIME) -timeout 30m | tee bin/growth.txt
	cd integration && $(GO) run ./benchplot -json ../docs/reference/benchmarks/growth.json < ../bin/growth.txt && \
	  $(GO) run ./benchplot -svg ../docs/reference/benchmarks/growth.svg < ../docs/reference/benchmarks/growth.json

.PHONY: bench-cluster
bench-cluster: build ## benchmarks of three real processes (BENCH=regexp)
	cd integration && ROLLCALL_BINARY=$(CURDIR)/bin/rollcall $(GO) test -run '^$$' -bench '$(BENCH)' -benchtime 1x -timeout 30m .

.PHONY: simulate
simulate: ## simulate the replication of ephemeral data and pushes with SEEDS (10000) seeds, from FIRST (1)
	ROLLCALL_SIM_SEEDS=$(or $(SEEDS),10000) ROLLCALL_SIM_FIRST=$(or $(FIRST),1) $(GO) test -count=1 -timeout 0 -v -run '^TestSimulate$$' ./distro/replica ./push

.PHONY: fuzz
fuzz: ## each fuzz target for FUZZTIME (1m)
	@mapfile -t targets < <(grep -rHoE --include='*_test.go' --exclude-dir={bin,integration} '^func Fuzz[A-Za-z0-9_]+' . | sort); \
	  [ $${#targets[@]} -gt 0 ] || { echo 'no fuzz targets'; exit 0; }; \
	  for t in "$${targets[@]}"; do \
	    dir=$$(dirname "$${t%%:*}"); name=$${t##*func }; echo "== $$name in $$dir"; \
	    $(GO) test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) "$$dir"; \
	  done

## Containers

.PHONY: image
image: build ## build the container image rollcall:dev
	rm -rf bin/image && mkdir -p bin/image/data && cp bin/rollcall bin/image/
	$(DOCKER_ENV) docker build -t $(IMAGE) -f Dockerfile bin/image

.PHONY: up
up: image ## start docker-compose.yml, and wait until the nodes are ready
	$(COMPOSE) up -d
	@end=$$(($$(date +%s) + 60)); for node in n1 n2 n3; do \
	  until $(COMPOSE) exec -T $$node /rollcall healthcheck >/dev/null 2>&1; do \
	    [ $$(date +%s) -lt $$end ] || { echo "$$node is not ready after 60 s: see $(COMPOSE) logs $$node" >&2; exit 1; }; \
	    sleep 1; \
	  done; \
	done

.PHONY: down
down: ## stop the containers of `make up`; the data volumes remain
	$(COMPOSE) down

.PHONY: logs
logs: ## follow the containers' logs
	$(COMPOSE) logs -f
