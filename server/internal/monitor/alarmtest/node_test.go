package alarmtest

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/distro"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/links"
	"rollcall/server/internal/monitor/overview"
	"rollcall/server/internal/monitor/recipients"
	"rollcall/server/internal/monitor/webhook"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
	"rollcall/server/internal/service/timers"
)

// alone is a healthy standalone node.
type alone struct{}

func (alone) Nodes() []api.NodeState {
	return []api.NodeState{{Name: "n1", Self: true, Alive: true, Ready: true, Voter: true, Role: "leader", Leader: "n1"}}
}

func (a alone) Survey(context.Context) []api.NodeState { return a.Nodes() }

// startNode wires the parts that diagnose, as package server does.
func (w *week) startNode(t *testing.T, receiver http.RoundTripper) {
	t.Helper()
	dir, metrics, nodes, records := t.TempDir(), prometheus.NewRegistry(), fanout.New("", nil), storetest.NewFake()
	w.log, _ = problemtest.Part()
	w.store = storetest.NewFake()
	router, wheel, drain := consistency.NewRouter(w.store, records), timers.New(w.log.Logger), new(presence.DrainState)
	engine, err := push.New(push.DefaultConfig(), w.log, metrics)
	require.NoError(t, err)
	unused, err := distro.New(distro.Config{Node: "n1", Boot: 1}, problem.NewReporter(nil))
	require.NoError(t, err)
	heartbeats := presence.New(presence.Config{}, consistency.NewRouter(unused, records), unused, wheel, drain, w.log.Logger)
	services := registry.New(registry.Config{}, router, heartbeats, wheel, drain, engine,
		registry.Standalone{Clock: unused}, nil, w.log, metrics)
	require.NoError(t, services.CreateNamespace(t.Context(), router.Direct(), naming.Namespace{
		ID: "prod", Name: "prod", Production: new(true),
	}))
	require.NoError(t, services.CreateNamespace(t.Context(), router.Direct(), naming.Namespace{
		ID: "dev", Name: "dev", Production: new(false),
	}))
	guard := access.New(access.Config{Observe: true, TokenTTL: time.Hour}, router, peernet.New("", w.log), w.log, nil)
	w.configs = appconfig.New(router, guard, appconfig.DefaultLimits(), w.log, nil)
	records.Listen(w.configs.Changed)
	checker := checks.New(checks.Config{Rate: 1, InFlight: 1}, records, w.store, nil, checks.Alone{}, wheel, services.Switches, guard.Last,
		w.log, metrics)

	w.readers = recipients.NewLog("")
	w.history = history.New(filepath.Join(dir, "history"), router, w, nodes, w.log)
	router.Watch(w.history.Watch)
	matcher := recipients.NewMatcher(recipients.Sources{Log: w.readers, Router: router, Connections: w, Heartbeats: w}, w.history, nodes)
	linked := links.New(router, w.Sessions(), w.history.Called, w.history.Flush, nodes)
	w.history.Follow(matcher, linked)
	runtest.Start(t, w.history.Run)
	w.reporter = overview.New(overview.Sources{
		Registry: services, Records: router, Configs: w.configs, Nodes: alone{}, Checker: checker,
		Health:  instances.New(services, router, heartbeats, checker, linked, nodes),
		History: w.history, Links: linked,
		Conditions: func() []problemapi.Condition { return problemapi.Conditions(w.log.Table.List()) },
	}, nodes, w.log.Logger)
	go w.reporter.Latest.Run(t.Context())

	write := func(name, content string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
		return filepath.Join(dir, name)
	}
	file := write("webhooks.yaml", "team:\n  type: standard\n  url-file: "+write("url", "http://127.0.0.1/")+
		"\n  secret-file: "+write("secret", "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"))
	webhooks, err := webhook.New(file, webhook.Sources{
		Records: records, Leads: func() uint64 { return 1 }, Audit: func() audit.View { return nil },
		Problems: w.reporter.Latest.Listing, Transport: receiver,
	}, nodes, w.log)
	require.NoError(t, err)
	runtest.Start(t, webhooks.Run)
}

func (w *week) Publishers() map[string]int {
	all := make(map[string]int)
	for address := range w.beating.Range {
		all[address.(string)] = 1
	}
	return all
}

// mute is what the team does about a job that has callers.
func (w *week) mute(k naming.ServiceKey) {
	_, err := w.reporter.Mute(context.Background(), overview.Reader{
		Configs: naming.AllVisible(), Services: naming.AllVisible(),
	}, nil, api.ProblemNoInstances, k, 720*time.Hour)
	w.check(err)
}
