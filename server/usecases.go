package server

import (
	"errors"
	"path/filepath"

	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/access/provider"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/events"
	"rollcall/server/internal/monitor/live"
	"rollcall/server/internal/monitor/recipients"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/credentials"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
	"rollcall/server/internal/service/timers"
)

// useCases are the parts between the stores and the front ends, besides those that [Node] keeps.
type useCases struct {
	*stores
	push    *push.Engine
	timers  *timers.Wheel
	tls     *access.TLS
	vault   *credentials.Vault
	checker *checks.Checker
	viewers *live.Hub
	events  *events.Log

	notes      *audit.Notes
	providers  *provider.Set
	recipients *recipients.Log
}

// newUseCases makes the use cases.
func (n *Node) newUseCases(s *stores) (_ *useCases, err error) {
	u := &useCases{stores: s, timers: timers.New(n.log.Logger), viewers: new(live.Hub)}
	u.push, err = push.New(n.cfg.push(), n.log, n.metrics)
	if err != nil {
		return nil, err
	}
	n.presence = presence.New(n.cfg.presence(), n.router, s.ephemeral, u.timers, &n.drain, n.log.Logger)
	if err := n.newGuard(u); err != nil {
		return nil, err
	}
	sources, err := transfer.ParseSources(n.cfg.AppConfigSeed)
	if err != nil {
		return nil, err
	}
	n.seed = transfer.NewSeed(sources, n.log.Logger)

	cluster, probing := seeded{registry.Standalone{Clock: s.ephemeral}, n.seed}, checks.Cluster(checks.Alone{})
	if s.cluster != nil {
		cluster.Cluster, probing = s.cluster, s.cluster
	}
	u.vault = credentials.New(n.router, n.guard, n.log)
	n.registry = registry.New(n.cfg.registry(), n.router, n.presence, u.timers, &n.drain, u.push, cluster, u.vault, n.log, n.metrics)

	u.checker = checks.New(n.cfg.checks(s.members), s.persistent, s.ephemeral, u.vault, probing, u.timers,
		n.registry.Switches, n.guard.Last, n.log, n.metrics)

	u.events = events.New(filepath.Join(n.cfg.DataDir, "events"), n.router, n.presence, s.fanout, n.log)
	u.events.NodeStarted(n.cfg.Node, s.boot)

	n.configs = appconfig.New(n.router, n.guard, n.cfg.appConfig(), n.log, n.metrics)
	n.ai = ai.New(n.configs, n.registry)
	u.recipients = recipients.NewLog(n.cfg.Node)
	return u, nil
}

// newGuard makes authentication, the audit and TLS.
func (n *Node) newGuard(u *useCases) (err error) {
	u.notes = audit.NewNotes(n.router.Direct(), n.log.Logger)
	auditLog, err := n.openAudit()
	if err != nil {
		return err
	}
	token, err := newOperatorToken(n.cfg.DataDir, n.http.Addr().String())
	if err != nil {
		return err
	}
	settings := n.cfg.access(token, auditLog, u.notes.Add)
	settings.AwaitsRestore = n.persistent.AwaitsRestore
	settings.CaughtUp = n.persistent.CaughtUp
	settings.StateFile = filepath.Join(n.cfg.DataDir, "access")
	settings.FirstStart = !u.ranBefore && !n.persistent.DataLost()
	settings.Providers, err = n.newProviders()
	if err != nil {
		return err
	}
	u.providers = settings.Providers
	n.guard = access.New(settings, n.router, u.network, n.log, n.metrics)
	u.tls, err = access.NewTLS(n.cfg.tls(), n.guard, n.metrics)
	n.certificate = certificate{u.tls, n.cfg.Node, n.cfg.ip()}
	return err
}

// seeded is a cluster in which this node is not ready before the seed is in. Clients would otherwise be told
// that its configurations do not exist.
type seeded struct {
	registry.Cluster
	seed *transfer.Seed
}

// Ready implements [registry.Cluster].
func (s seeded) Ready() error { return errors.Join(s.Cluster.Ready(), s.seed.Ready()) }
