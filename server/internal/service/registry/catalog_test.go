package registry

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/service/presence"
)

func TestSearch(t *testing.T) {
	f := newFixture(t)
	f.begin(t)
	other := naming.ServiceKey{Namespace: "dev", Group: "G-2", Name: "a.b"}
	require.NoError(t, f.RegisterAddress(t.Context(), other, host("10.0.0.1")))
	require.NoError(t, f.RegisterAddress(t.Context(), service("ab"), host("10.0.0.1")))
	require.NoError(t, f.CreateService(t.Context(), service("empty"), naming.Settings{}))
	for _, c := range []struct {
		q    naming.Search
		want []naming.ServiceKey
	}{
		{naming.Search{Visible: naming.AllVisible()}, []naming.ServiceKey{other, service("ab"), service("empty")}},
		{
			naming.Search{Visible: naming.AllVisible(), Namespace: "public"},
			[]naming.ServiceKey{service("ab"), service("empty")},
		},
		{naming.Search{Visible: naming.AllVisible(), Namespace: "nobody"}, nil},
		{naming.Search{Visible: naming.AllVisible(), NotEmpty: true}, []naming.ServiceKey{other, service("ab")}},
		{naming.Search{Visible: naming.AllVisible(), Name: " a.b "}, []naming.ServiceKey{other}},
		{naming.Search{Visible: naming.AllVisible(), Group: "-"}, []naming.ServiceKey{other}},
		{naming.Search{Visible: naming.AllVisible(), Name: ".*"}, nil},
	} {
		require.Equal(t, c.want, f.Search(c.q), "%+v", c.q)
	}
}

func TestUpdateCluster(t *testing.T) {
	f := newFixture(t)
	f.begin(t)
	c := naming.Cluster{CheckPort: 81, Checker: naming.Checker{Type: naming.CheckNone}}
	fault(t, naming.FaultServiceUnknown, f.UpdateCluster(t.Context(), service("a"), "c", c, naming.TLSChoice{}))
	require.NoError(t, f.RegisterAddress(t.Context(), service("a"), host("10.0.0.1", persistent)))
	for _, bad := range []string{"", " ", "a,b", "a b", strings.Repeat("a", 65)} {
		fault(t, naming.FaultParam, f.UpdateCluster(t.Context(), service("a"), bad, c, naming.TLSChoice{}))
	}
	s, _ := f.Service(service("a"))
	require.Nil(t, s.Settings)
	require.NoError(t, f.UpdateCluster(t.Context(), service("a"), "c_1", c, naming.TLSChoice{}))
	s, _ = f.Service(service("a"))
	require.Equal(t, map[string]*naming.Cluster{"c_1": &c}, s.Clusters)
	require.Equal(t, &naming.Settings{Kind: naming.KindPersistent, NoThreshold: true, Selector: naming.Selector{Type: "none"}}, s.Settings)

	require.NoError(t, f.DeregisterAddress(t.Context(), service("a"), false, naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
	require.NoError(t, f.DeleteService(t.Context(), service("a")))
	require.Empty(t, f.router.Services(""), "its clusters went with it")
}

func TestSetHealth(t *testing.T) {
	f := newFixture(t)
	var log strings.Builder
	f.log = problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil)))
	f.begin(t)
	p, e := host("10.0.0.1", persistent), host("10.0.0.2")
	require.NoError(t, f.RegisterAddress(t.Context(), service("p"), p))
	require.NoError(t, f.RegisterAddress(t.Context(), service("e"), e))
	fault(t, naming.FaultHealthChecked, f.SetHealth(t.Context(), service("p"), p.Key(), false))
	for _, svc := range []string{"p", "e"} {
		require.NoError(t, f.UpdateCluster(t.Context(), service(svc), "DEFAULT", naming.Cluster{Checker: naming.Checker{Type: naming.CheckTCP}}, naming.TLSChoice{}))
	}
	fault(t, naming.FaultHealthChecked, f.SetHealth(t.Context(), service("p"), p.Key(), false))
	for _, svc := range []string{"p", "e"} {
		require.NoError(t, f.UpdateCluster(t.Context(), service(svc), "DEFAULT", naming.Cluster{Checker: naming.Checker{Type: naming.CheckNone}}, naming.TLSChoice{}))
	}
	fault(t, naming.FaultHealthChecked, f.SetHealth(t.Context(), service("e"), e.Key(), false))
	fault(t, naming.FaultInstanceUnknown, f.SetHealth(t.Context(), service("p"), e.Key(), false))
	fault(t, naming.FaultHealthChecked, f.SetHealth(t.Context(), service("unknown"), e.Key(), false))
	for _, healthy := range []bool{false, false, true} {
		require.NoError(t, f.SetHealth(t.Context(), service("p"), p.Key(), healthy))
		i, err := f.Instance(service("p"), p.Key())
		require.NoError(t, err)
		require.Equal(t, healthy, i.Healthy)
		require.InDelta(t, p.Weight, i.Weight, 0)
	}
	require.Equal(t, 2, strings.Count(log.String(), "health changed"), log.String())
	require.Regexp(t, `event=unhealthy .* cause="operator request"\n.* event=healthy `, log.String())
}

func TestNamespaces(t *testing.T) {
	f := newFixture(t)
	f.begin(t)
	ids := func(r *fixture) (out []string) {
		for _, n := range r.Namespaces() {
			out = append(out, n.ID+"="+n.Name)
		}
		return out
	}
	require.Equal(t, []string{"public=public"}, ids(f))
	require.NoError(t, f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{ID: "dev", Name: "Dev"}))
	fault(t, naming.FaultNamespaceExists, f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{
		ID: "dev", Name: "Dev",
	}))
	fault(t, naming.FaultNamespaceExists, f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{
		ID: "public", Name: "second",
	}))
	fault(t, naming.FaultParam, f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{ID: "a b", Name: "n"}))
	fault(t, naming.FaultParam, f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{ID: "a", Name: "n@"}))
	fault(t, naming.FaultParam, f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{
		ID: "a", Name: "n", Description: strings.Repeat("d", 257),
	}))
	require.NoError(t, f.renameNamespace(t, "dev", "Other"))
	fault(t, naming.FaultNamespaceUnknown, f.renameNamespace(t, "nobody", "n"))
	fault(t, naming.FaultNamespace, f.renameNamespace(t, "public", "n"))
	require.Equal(t, []string{"public=public", "dev=Other"}, ids(f))
	require.Equal(t, []string{"public=public", "dev=Other"}, ids(f.reopen(t)), "after a restart")
	require.Empty(t, f.Search(naming.Search{Visible: naming.AllVisible()}), "a namespace is no service")

	require.NoError(t, f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{Name: "made up"}))
	made := f.Namespaces()[1] // digits come before letters
	require.Regexp(t, `^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$|^dev$`, made.ID)

	for range 2 {
		require.NoError(t, f.DeleteNamespace(t.Context(), f.router.Direct(), "dev"))
		require.NoError(t, f.DeleteNamespace(t.Context(), f.router.Direct(), "public"))
	}
	_, err := f.Namespace("dev")
	fault(t, naming.FaultNamespaceUnknown, err)
	n, err := f.Namespace("public")
	require.NoError(t, err)
	require.Equal(t, "Default Namespace", n.Description)
	f.persistent.Fail(consistency.ErrNoLeader)
	require.ErrorIs(t, f.CreateNamespace(t.Context(), f.router.Direct(), naming.Namespace{ID: "x", Name: "x"}),
		consistency.ErrNoLeader)
}

func TestClients(t *testing.T) {
	f := newFixture(t)
	f.begin(t)
	before := time.Now()
	f.connections.clients = []naming.Client{{ID: "1_10.0.0.7_5", Ephemeral: true, Connection: true, App: "shop"}}
	require.NoError(t, f.RegisterAddress(t.Context(), service("a"), host("10.0.0.1")))
	require.NoError(t, f.RegisterAddress(t.Context(), service("b"), host("10.0.0.1")))
	require.NoError(t, f.RegisterAddress(t.Context(), service("p"), host("10.0.0.2", persistent)))
	require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "1_10.0.0.7_5", []*naming.Registration{
		host("10.0.0.3"), host("10.0.0.4"),
	}))
	require.NoError(t, f.Register(t.Context(), service("a"), "2_10.0.0.8_6", host("10.0.0.5")), "of another node")
	require.NoError(t, f.RegisterAddress(t.Context(), service("p"), host("10.0.0.1", persistent)))

	all := make(map[string]naming.Client)
	for _, c := range f.Clients() {
		all[fmt.Sprint(c.ID, " ", c.Ephemeral)] = c
	}
	require.Equal(t, []string{"10.0.0.1:80 false", "10.0.0.1:80 true", "10.0.0.2:80 false", "1_10.0.0.7_5 true", "2_10.0.0.8_6 true"}, slices.Sorted(maps.Keys(all)))
	c := all["10.0.0.1:80 true"]
	require.False(t, f.LastContact(c).Before(before.Add(-time.Second)))
	require.Equal(t, []any{false, "10.0.0.1", 80}, []any{c.Connection, c.IP, c.Port})
	require.Equal(t, "shop", all["1_10.0.0.7_5 true"].App)
	require.True(t, all["2_10.0.0.8_6 true"].Connection)

	require.Len(t, f.Publishers(service("a")), 4)
	var services []string
	for _, p := range f.PublishedBy("10.0.0.1:80", true) {
		services = append(services, p.Service.Name+" "+p.Instance.IP)
	}
	require.Equal(t, []string{"a 10.0.0.1", "b 10.0.0.1"}, services)
	require.Len(t, f.PublishedBy("1_10.0.0.7_5", true), 2)
	require.Empty(t, f.PublishedBy("nobody", true))
}

// A client that was asked to move deregisters over its new connection. The instance is gone at
// once, although the grace period of the former connection is not over.
func TestDeregister_EndsTheGracePeriodOfTheFormerConnection(t *testing.T) {
	f := newFixture(t, func(c *config) { c.presence.Grace, c.presence.MoveGrace = time.Hour, time.Hour })
	f.begin(t)
	svc := service("a")
	require.NoError(t, f.RegisterBatch(t.Context(), svc, "old", []*naming.Registration{
		host("10.0.0.1"), host("10.0.0.2"),
	}))
	require.NoError(t, f.Register(t.Context(), svc, "other", host("10.0.0.1", cluster("c"))))
	f.ConnectionLost("old", []naming.ServiceKey{svc}, presence.Disconnect{Moved: true})
	require.NoError(t, f.Register(t.Context(), svc, "new", host("10.0.0.1")))
	require.NoError(t, f.Deregister(t.Context(), svc, "new", naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
	require.Len(t, f.Publishers(svc), 2)
	s, _ := f.Service(svc)
	require.Len(t, s.Instances, 2)
	require.Equal(t, []string{"10.0.0.2", "10.0.0.1"}, []string{s.Instances[0].IP, s.Instances[1].IP}, "what else is there stays")
	require.Equal(t, "c", s.Instances[1].Cluster)
}
