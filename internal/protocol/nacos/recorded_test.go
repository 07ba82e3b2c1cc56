package nacos_test

import (
	"errors"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/nacos"
	"rollcall/internal/protocol/nacos/nacostest"
	"rollcall/naming"
)

type stamps = map[naming.ServiceKey]string

func key(namespace, name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: "G", Name: name}
}

func text(content string) nacos.Config { return nacos.Config{Content: content} }

func sum(content string) string { return text(content).Checksum() }

// must returns a result without an error.
func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

// change publishes a configuration as another application does, or removes it if the content is empty.
func change(t *testing.T, s *nacostest.Server, k naming.ServiceKey, content string) {
	t.Helper()
	method, path, form := http.MethodPost, "/v1/cs/configs", url.Values{"tenant": {k.Namespace}, "group": {k.Group}}
	if s.Version >= "3" {
		path, form = "/v3/admin/cs/config", url.Values{"namespaceId": {k.Namespace}, "groupName": {k.Group}}
	}
	if content == "" {
		method = http.MethodDelete
	}
	form["dataId"], form["content"] = []string{k.Name}, []string{content}
	require.NoError(t, adminOf(s.URL).CallNacos(t.Context(), method, path, form, nil))
}

// requireChanged requires that a long poll finds a change, or tells that the version has no long polls.
func requireChanged(t *testing.T, s *nacostest.Server, r *nacos.Reader, known stamps, k naming.ServiceKey) {
	t.Helper()
	changed, err := r.Changed(t.Context(), known)
	if s.Version >= "3.2" {
		require.ErrorIs(t, err, errors.ErrUnsupported)
		return
	}
	require.NoError(t, err)
	require.Equal(t, []naming.ServiceKey{k}, changed)
}

func adminOf(address string) *admin.Client { return must(admin.New(address, "", "test")) }

func TestRecorded_RepeatedList_HasNoContents(t *testing.T) {
	nacostest.Run(t, func(t *testing.T, s *nacostest.Server) {
		r, ctx := adminOf(s.URL).NacosReader("ghost"), t.Context()
		a, b, c := key("ghost", "a"), key("ghost", "b"), key("ghost", "c")
		change(t, s, a, "large")
		require.Equal(t, stamps{a: sum("large")}, must(r.List(ctx)))
		change(t, s, b, "1")
		require.Equal(t, stamps{a: sum("large"), b: sum("1")}, must(r.List(ctx)))

		s.Sent()
		known := must(r.List(ctx))
		change(t, s, b, "2")
		requireChanged(t, s, r, known, b)
		require.Equal(t, stamps{a: sum("large"), b: sum("2")}, must(r.List(ctx)))
		require.NotContains(t, s.Sent(), "large")

		change(t, s, b, "")
		change(t, s, c, "3")
		require.Equal(t, stamps{a: sum("large"), c: sum("3")}, must(r.List(ctx)), "the count is the same")
	})
}

func TestRecorded_CompareAndSet_KeepsAnotherWrite(t *testing.T) {
	nacostest.Run(t, func(t *testing.T, s *nacostest.Server) {
		r, ctx, k := adminOf(s.URL).NacosReader("shop"), t.Context(), key("shop", "app")
		require.NoError(t, r.CompareAndSet(ctx, k, text("a"), ""))
		for _, stale := range []string{"", sum("other")} {
			require.Error(t, r.CompareAndSet(ctx, k, text("b"), stale))
		}
		next := nacos.Config{Content: "a: 1", Type: "yaml", Description: "d", Tags: "t", App: "orders"}
		require.NoError(t, r.CompareAndSet(ctx, k, next, sum("a")))
		c := must(r.Read(ctx, k))
		require.Equal(t, []string{"a: 1", "yaml", "d", "t", "orders"}, []string{c.Content, c.Type, c.Description, c.Tags, c.App})
	})
}

func TestRecorded_TenantPublic(t *testing.T) {
	nacostest.Run(t, func(t *testing.T, s *nacostest.Server) {
		r, ctx, k := adminOf(s.URL).NacosReader("public"), t.Context(), key("public", "own")
		change(t, s, k, "1")
		known := must(r.List(ctx))
		require.Equal(t, stamps{k: sum("1")}, known)
		require.NoError(t, r.CompareAndSet(ctx, k, text("2"), sum("1")))
		requireChanged(t, s, r, known, k)
		require.Equal(t, "2", must(r.Read(ctx, k)).Content)
		if s.Version != "2.2.3" { // the others have one tenant
			return
		}
		change(t, s, key("", "own"), "2")
		require.NoError(t, r.CompareAndSet(ctx, k, text("3"), sum("2")))
		require.Equal(t, stamps{k: sum("3")}, must(r.List(ctx)))

		change(t, s, k, "2")
		require.NotContains(t, []string{"", sum("2"), sum("3")}, must(r.List(ctx))[k])
		_, err := r.Read(ctx, k)
		require.ErrorContains(t, err, `different contents under the tenants "" and "public"`)
		require.ErrorIs(t, r.CompareAndSet(ctx, k, text("4"), sum("3")), admin.ErrConfigRefused)
		change(t, s, key("", "own"), "")
		require.Equal(t, "2", must(r.Read(ctx, k)).Content)
	})
}

func TestRecorded_Services(t *testing.T) {
	nacostest.Run(t, func(t *testing.T, s *nacostest.Server) {
		c, ctx, k := nacos.New(adminOf(s.URL).CallNacos), t.Context(), key("data", "db")
		require.Empty(t, must(c.Services(ctx, "data")))
		shop := nacos.Namespace{ID: "shop", Name: "Shop", Description: "d"}
		require.NoError(t, c.WriteNamespace(ctx, nacos.Namespace{ID: "shop", Name: "old"}, false))
		require.NoError(t, c.WriteNamespace(ctx, shop, true))
		require.Contains(t, must(c.Namespaces(ctx)), shop)

		settings := nacos.Settings{ProtectThreshold: 0.5, Metadata: map[string]string{"a": "1"}}
		settings.Selector.Type = "none"
		east := nacos.Cluster{Checker: map[string]any{"type": "NONE"}, Metadata: settings.Metadata, CheckPort: 81}
		i := naming.Instance{IP: "127.0.0.1", Port: 1, Cluster: "east", Weight: 1, Enabled: true}
		require.NoError(t, c.WriteService(ctx, k, settings, false, false))
		require.False(t, must(c.Service(ctx, k)).Ephemeral)
		require.NoError(t, c.WriteCluster(ctx, k, "east", east))
		require.NoError(t, c.Register(ctx, k, i))
		i.Weight, i.Enabled, i.Metadata = 5, false, settings.Metadata
		require.NoError(t, c.Override(ctx, k, i))
		got := must(c.Service(ctx, k))
		i.ID = got.Instances[0].ID
		clusters := map[string]nacos.Cluster{"east": east}
		require.Equal(t, nacos.Service{Settings: settings, Clusters: clusters, Instances: []naming.Instance{i}}, got)

		require.Equal(t, []string{"G@@db"}, must(c.ServiceNames(ctx, "data")))
		require.Subset(t, must(c.NamespaceIDs(ctx)), []string{"public", "shop"})
		require.Equal(t, []string{"data"}, must(c.NamespacesOfServices(ctx)))
	})
}

func TestRecorded_Accounts(t *testing.T) {
	nacostest.Run(t, func(t *testing.T, s *nacostest.Server) {
		c, ctx, rule := nacos.New(adminOf(s.URL).CallNacos), t.Context(), api.Rule{Resource: "shop:*:*", Action: "r"}
		require.Equal(t, s.Version >= "3", must(c.Accounts(ctx)).V3)
		require.NoError(t, c.Grant(ctx, "nacos", "team"))
		require.NoError(t, c.Allow(ctx, "team", rule))
		got := must(c.Accounts(ctx))
		require.Len(t, got.Roles, 2)
		require.Equal(t, rule, got.Permissions[0].Rule)
		_, err := adminOf(s.URL).WithNacosLogin(ctx, "nacos", "wrong")
		require.ErrorIs(t, err, admin.ErrNotAllowed)
	})
}

func TestRecorded_Connections(t *testing.T) {
	nacostest.Run(t, func(t *testing.T, s *nacostest.Server) {
		c, ctx := nacos.New(adminOf(s.URL).CallNacos), t.Context()
		require.Equal(t, []nacos.Node{{Address: "127.0.0.1:8848"}}, must(c.Nodes(ctx)))
		legacy := naming.NewInstance("127.0.0.2", 1)
		legacy.Metadata = map[string]string{"preserved.heart.beat.timeout": "600000", "preserved.ip.delete.timeout": "600000"}
		require.NoError(t, c.Register(ctx, key("data", "legacy"), legacy))
		want := []nacos.Connection{{IP: "127.0.0.1", App: "orders", Version: "Recorder:v1"}, {IP: "127.0.0.2", Version: "HTTP"}}
		require.Equal(t, want, must(c.Connections(ctx)))
	})
}
