# Installation, packages and containers. The Makefile includes this file.

# `make install` writes below $(DESTDIR)$(PREFIX).
PREFIX ?= /usr/local
DESTDIR ?=
# The systems that `make dist` builds for.
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64
IMAGE ?= rollcall:dev

COMPOSE := $(shell if docker compose version >/dev/null 2>&1; then echo docker compose; else echo docker-compose; fi)
# A client without the buildx plugin can only use the engine's own builder.
DOCKER_ENV = $(shell docker buildx version >/dev/null 2>&1 || echo DOCKER_BUILDKIT=0)

$(NFPM):
	$(call install-tool,github.com/goreleaser/nfpm/v2/cmd/nfpm)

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
