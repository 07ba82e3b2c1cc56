# `make help` lists the targets. docs/contribute/development.md explains the three tiers of tests.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-builtin-rules --no-print-directory

# The binary is static and contains no paths of the build machine. Tests use the same flags, and so share its build
# cache. Compiler and linker are faster with fewer garbage collections.
export CGO_ENABLED := 0
export GOFLAGS += -trimpath '-toolexec=env GOGC=400'

GO ?= go
VERSION ?= $(shell packaging/version.sh)
UI := server/internal/frontend/console/ui
GOLANGCI := $(CURDIR)/bin/golangci-lint-v2.16.0
# nfpm 2.49.2 needs an untagged revision of github.com/anchore/ar, which not every module proxy serves.
NFPM := $(CURDIR)/bin/nfpm-v2.48.0

.PHONY: help run demo build docs console proto fmt
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-19s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

run: build ## start a standalone node (ARGS='--port 8858' adds flags)
	exec bin/rollcall server $(ARGS)

demo: build ## start a temporary cluster with a small shop, and suggest things to try
	exec bin/rollcall demo

build: ## build the static binary bin/rollcall
	$(GO) build -ldflags '-s -w -X main.version=$(shell packaging/version.sh binary '$(VERSION)')' -o bin/rollcall ./cmd/rollcall

docs: ## generate the tables of docs/reference from the code; commit the result
	$(GO) test ./cmd/rollcall/internal/settings ./cmd/rollcall/internal/command ./server/internal/frontend/adminapi ./internal/problem -run '^TestReference_' -update
	$(GO) test -p 1 ./server ./cmd/rollcall/internal/command/link -run '^TestReference_' -update # both write metrics.md

console: $(UI)/node_modules ## build the web console from its sources (needs Node); commit the result
	$(GO) test ./server/internal/frontend/adminapi -run '^TestConsole_' -update
	cd $(UI) && $(GO) run ./build

proto: ## generate Go code from the .proto files (needs protoc)
	$(GO) build -o bin/protoc-gen-go google.golang.org/protobuf/cmd/protoc-gen-go
	protoc --plugin=bin/protoc-gen-go --go_out=. --go_opt=paths=source_relative $$(git ls-files '*.proto' ':!integration')

fmt: $(GOLANGCI) ## format all Go files
	$(GOLANGCI) fmt

# RUN=regexp selects tests, and GOTESTFLAGS='-count=1 -v' adds flags. Most tests wait for timers, so three packages run at once.
TEST = $(GO) test -vet=off -p 3 -run '$(RUN)' $(GOTESTFLAGS)
# On a virtual machine, idle nodes spend most of their CPU time on waking up. A slack of 1 ms lets Linux merge timers.
MERGE_TIMERS := [ ! -w /proc/self/timerslack_ns ] || echo 1000000 >/proc/self/timerslack_ns;
RACE = $(MERGE_TIMERS) CGO_ENABLED=1 GOGC=400 GORACE=atexit_sleep_ms=0 $(TEST) -short -timeout 30m -race -gcflags=golang.org/x/crypto/blowfish=-race=false
# Go's test cache does not know the binary, so it is off.
INTEGRATION = $(MERGE_TIMERS) cd integration && ROLLCALL_BINARY=$(CURDIR)/bin/rollcall $(TEST) -count=1 -timeout 1h

# The packages of integration that are named after a subject. They all start at once, because the harness admits their
# tests by the room on the machine.
SUBJECTS := ./protocol ./ephemeral ./persistent ./nodes ./drain ./appconfig ./access ./checks ./monitor ./sdk ./deploy \
  ./migration ./capacity
ALL_SUBJECTS := -p $(words $(SUBJECTS)) $(SUBJECTS)

# The two tests of real processes that test-integration runs.
FAILOVERS := Cluster_AcknowledgedWritesSurviveKillsOfTheLeader$$|Ephemeral_KilledNodeIsNotSeen$$

# The tests of these packages start whole nodes, or take long. Those that wait for timers come first, so that the
# others use that time.
HEAVY_PACKAGES := ./server ./cmd/rollcall/internal/move/link ./client ./client/clienttest ./cmd/... ./raftstore \
  ./deploy ./docs ./examples ./distro/internal/replica ./internal/config/syntax ./server/internal/config/appconfig \
  ./server/internal/frontend/adminapi ./server/internal/frontend/httpapi

# Many goroutines share the state of these packages. The race detector is too slow for all packages.
CONCURRENT_PACKAGES := ./client $(addprefix ./server/internal/,access ai cluster/... config/delivery config/watch \
  frontend/grpcapi monitor/events monitor/live request/... service/...)

## Tier 1: two minutes

.PHONY: test
test: ## the light packages, and a cluster on simulated time
	@GOGC=400 $(TEST) $$($(GO) list ./... | grep -vxF "$$($(GO) list $(HEAVY_PACKAGES))")
	cd integration && $(TEST) ./smoke

## Tier 2: twelve minutes, in .ci/run

.PHONY: check lint console-check test-node test-race-core test-integration test-browser
check: test lint console-check test-node test-race-core test-integration test-browser ## everything that a commit must pass

lint: $(GOLANGCI) ## linters and format of all Go modules
	for module in . integration $(UI); do scripts/lint.sh $(GOLANGCI) $$module || exit; done

console-check: $(UI)/node_modules ## types, lint and unit tests of the console, and whether its bundle is current
	GO='$(GO)' $(UI)/check.sh

test-node: ## whole nodes, commands, the Go SDK, stored data and the other heavy packages
	$(MERGE_TIMERS) GOGC=400 $(TEST) $(HEAVY_PACKAGES)

test-race-core: ## the stores and push with the race detector
	$(RACE) ./raftstore ./push ./distro ./consistency/...

test-integration: build ## simulated clusters, the Go SDKs of Nacos, and two failovers of real processes
	$(INTEGRATION) -short -p 4 $(filter-out ./capacity,$(SUBJECTS)) \
	  . ./lifecycle ./compat ./wire ./fleet ./manual ./soak ./benchplot ./benchtables
	$(INTEGRATION) -run '^Test($(FAILOVERS))' ./persistent ./ephemeral

test-browser: build $(UI)/node_modules ## one short pass through the console in Chromium
	$(INTEGRATION) -run '^Test(FirstStart_|Service_Newcomer|Configuration_FromCreation|Shell_FirstLoad)' ./console

## Tier 3: ninety minutes, before a release

SUITES := test-simulations test-chaos test-fleet test-race test-cluster test-console test-manual test-clients \
  test-deploy test-compose test-dist

.PHONY: release-check test-kubernetes $(SUITES)
release-check: ## each suite below once (ONLY='test-fleet test-manual' selects)
	@MAKE='$(MAKE)' scripts/release-check.sh $(or $(ONLY),$(SUITES))

test-race: ## connections, services and the SDK with the race detector (PACKAGES=./... selects others)
	$(RACE) $(or $(PACKAGES),$(CONCURRENT_PACKAGES))

# Unless RUN selects tests, this leaves out the simulations and failovers of test-integration.
test-cluster: build ## clusters of real processes, and long simulations: faults, upgrades, proxies and DNS
	export ROLLCALL_TEST_SKIP_CHECKED=$(if $(RUN),,1); $(INTEGRATION) \
	  -skip '^Test(Chaos$$|Runtimes|Helm_|Kubernetes_$(if $(RUN),,|$(FAILOVERS)))' $(ALL_SUBJECTS)

test-chaos: build ## random faults for CHAOS (5m); SEED=n repeats the choices of a run
	export ROLLCALL_LONG=1 ROLLCALL_TEST_CHAOS=$(or $(CHAOS),5m) ROLLCALL_TEST_SEED=$(SEED); $(INTEGRATION) -v -run '^TestChaos$$' ./nodes

test-simulations: ## 200 seeds of simulate, 5 of simulate-nodes, and one week of test-alarms
	$(MAKE) simulate test-alarms SEEDS=200 WEEKS=1
	$(MAKE) simulate-nodes SEEDS=5

test-console: build $(UI)/node_modules ## the whole console in Chromium
	$(INTEGRATION) ./console

test-manual: build ## the shell blocks of the manual, and those of the last release (RUN=/page.md)
	$(INTEGRATION) -parallel 4 ./manual

test-fleet: build ## all real SDKs under nine events (EVENTS=regexp, SDKS=regexp)
	export ROLLCALL_TEST_FLEET_DIR=$(CURDIR)/bin/fleet ROLLCALL_TEST_SDKS='$(SDKS)'; $(INTEGRATION) -v ./fleet \
	  -run '^Test$(if $(ROLLCALL_TEST_NACOS),Nacos,Fleet)$$/$(or $(EVENTS),^(kill|pause|upgrade|all-down|drain-one-ip|stop-balancer|rebalance|reset|batch)$$)'

test-clients: build ## unmodified clients and frameworks in their own runtimes
	$(INTEGRATION) -v -run '$(or $(RUN),^TestRuntimes)' $(ALL_SUBJECTS)

test-deploy: build ## the Helm chart and the alert rules (needs helm and promtool)
	command -v helm && command -v promtool
	$(TEST) -count=1 ./deploy
	$(INTEGRATION) -run '^Test(Helm|Kubernetes)_' ./deploy

test-kubernetes: build ## the chart and the hooks on a real cluster (needs root; RUN=regexp selects steps)
	RUN='$(RUN)' integration/kubernetes/test.sh

test-compose: build ## the image and the compose file (needs a container engine)
	scripts/test-compose.sh

test-dist: $(NFPM) ## install the last commit as deb, archive and clone, and use it (needs root, systemd, dpkg and rpm)
	NFPM='$(NFPM)' scripts/test-dist.sh

## Tools

# $(call install-tool,package) installs the version that ends the name of the target.
install-tool = GOBIN=$(CURDIR)/bin $(GO) install -ldflags '-s -w' $(1)@$(patsubst $(notdir $(1))-%,%,$(notdir $@)) && mv bin/$(notdir $(1)) $@

$(GOLANGCI):
	$(call install-tool,github.com/golangci/golangci-lint/v2/cmd/golangci-lint)

$(UI)/node_modules: $(UI)/package-lock.json
	cd $(UI) && npm ci --ignore-scripts && touch node_modules

include packaging/targets.mk scripts/on-demand.mk
