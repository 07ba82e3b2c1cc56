package adminapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/web"
)

// stockCatalog registers services in two namespaces, and stores a configuration in a third.
func stockCatalog(t *testing.T, n *node) {
	t.Helper()
	for _, s := range []struct {
		namespace, group, name, ip string
		healthy                    bool
	}{
		{"public", "a", "Orders", "10.0.0.1", true},
		{"public", "a", "Orders", "10.0.0.11", false},
		{"public", "b", "billing", "10.0.0.11", true},
		{"public", "b", "mail", "2001:db8::1", true},
		{"shop", "a", "cart", "10.0.0.1", true},
		{"shop", "b", "secret", "10.0.0.1", true},
	} {
		i := naming.NewRegistration(s.ip, 80)
		i.Healthy = s.healthy
		i.Ephemeral = false
		i.Metadata = naming.MetadataOf(map[string]string{"of": s.name})
		require.NoError(t, n.backend.Registry.RegisterAddress(t.Context(), naming.ServiceKey{Namespace: s.namespace, Group: s.group, Name: s.name}, &i))
	}
	_, err := n.backend.Configs.Set(t.Context(), naming.ServiceKey{Namespace: "settings", Group: "g", Name: "app"}, appconfig.Config{Content: "a"}, appconfig.Write{})
	require.NoError(t, err)
	n.backend.Configs.Reload()
	require.Eventually(t, func() bool { return n.backend.Configs.Counts()["settings"] == 1 }, wait, wait/1000)
}

func readCatalog[T any](t *testing.T, n *node, path string, login http.Header) (out T) {
	t.Helper()
	r := n.do(t, "GET "+prefix+path, login, nil)
	require.Equal(t, 200, r.status, r.body)
	require.NoError(t, json.Unmarshal([]byte(r.body), &out))
	return out
}

func namesOfRows(list api.ServiceList) (names []string) {
	for _, row := range list.Items {
		names = append(names, row.Service)
	}
	return names
}

func TestServices_FiltersAndPages(t *testing.T) {
	n := start(t)
	stockCatalog(t, n)
	mail := naming.ServiceKey{Namespace: "public", Group: "b", Name: "mail"}
	require.NoError(t, n.backend.Registry.ChangeInstance(
		t.Context(), mail, new(naming.NewRegistration("2001:db8::1", 80)).Key(),
		naming.Change{Metadata: map[string]string{"of": "ops"}},
	))
	for query, want := range map[string][]string{
		"": {"Orders", "billing", "mail"}, "group=b": {"billing", "mail"}, "namespace=settings": nil, "namespace=*&group=a": {"Orders", "cart"},
		"q=order": {"Orders"}, "q=b@@": {"billing", "mail"}, "q=10.0.0.1": {"Orders"}, "q=10.0.0.11:80": {"Orders", "billing"}, "q=10.0.0.11:81": nil,
		"q=2001:DB8:0::1": {"mail"}, "q=2001:db8::1:80": {"mail"}, "q=" + url.QueryEscape("[2001:db8::1]:80"): {"mail"},
		"q=of=billing": {"billing"}, "q=of=ops": {"mail"}, "q=of=mail": nil, "q=none=": nil,
		"state=unhealthy": {"Orders"}, "state=overridden": {"mail"}, "state=empty": nil, "sort=changed&size=1": {"mail"},
	} {
		require.Equal(t, want, namesOfRows(readCatalog[api.ServiceList](t, n, "services?"+query, nil)), query)
	}
	first := readCatalog[api.ServiceList](t, n, "services?size=2", nil)
	require.Equal(t, api.ServiceCounts{All: 3, Unhealthy: 1, Overridden: 1}, first.Counts)
	require.Equal(t, []string{"a", "b"}, first.Groups)
	require.Equal(t, []int{1, 2}, []int{first.Items[0].Healthy, first.Items[0].Instances})
	require.Equal(t, []string{"mail"}, namesOfRows(readCatalog[api.ServiceList](t, n, "services?after="+first.Next, nil)))

	for query, words := range map[string]string{
		"state=bad": "unhealthy, empty", "sort=bad": "name, unhealthy", "namespace=a.b": "a.b", "after=AAAA": "next", "sort=changed&after=" + first.Next: "same sort",
	} {
		n.do(t, "GET "+prefix+"services?"+query, nil, nil).requireError(t, 400, api.CodeInvalid, words)
	}
	n.do(t, "GET "+prefix+"services?namespace=shpo", nil, nil).requireError(t, 404, api.CodeNotFound, "the namespaces are shop, ")
}

func TestServicesAndNamespaces_ShowOnlyWhatTheCallerMayRead(t *testing.T) {
	n := guarded(t)
	stockCatalog(t, n)
	require.NoError(t, n.backend.Accounts.AddRule(t.Context(), n.backend.Router.Direct(), "carts", "shop:a:*", "r"))
	require.NoError(t, n.backend.Accounts.AddUser(t.Context(), "carts", "", "carts"))
	carts := n.login(t, "carts")
	for _, query := range []string{"namespace=shop", "namespace=*", "namespace=*&q=10.0.0.1", "namespace=shop&group=a"} {
		list := readCatalog[api.ServiceList](t, n, "services?"+query, carts)
		require.Equal(t, []string{"cart"}, namesOfRows(list), query)
		require.Equal(t, api.ServiceCounts{All: 1}, list.Counts, query)
		require.NotContains(t, list.Groups, "b", query)
	}
	n.do(t, "GET "+prefix+"services", carts, nil).requireError(t, 403, api.CodeForbidden, "")
	list := readCatalog[api.List[api.Namespace]](t, n, "namespaces", carts)
	require.Equal(t, []api.Namespace{{ID: "shop", Services: 1, Instances: 1, MetadataBytes: 38}}, list.Items)
}

func TestNamespaces_CreateChangeDelete(t *testing.T) {
	n := start(t)
	stockCatalog(t, n)
	write := func(method, id, body string) response {
		return n.send(t, method+" "+prefix+"namespaces?namespace="+id, nil, web.JSON, body)
	}
	require.Equal(t, 200, write("POST", "test", `{"description":"nightly"}`).status)
	require.Equal(t, 200, write("PATCH", "test", `{"name":"Testing"}`).status)
	var rows []string
	for _, ns := range readCatalog[api.List[api.Namespace]](t, n, "namespaces", nil).Items {
		rows = append(rows, fmt.Sprintf("%s %s %s %t %d %d %d", ns.ID, ns.Name, ns.Description, ns.Created, ns.Services, ns.Instances, ns.Configurations))
	}
	require.Equal(t, []string{"public public Default Namespace true 3 4 0", "settings   false 0 0 1", "shop   false 2 2 0", "test Testing nightly true 0 0 0"}, rows)
	n.do(t, "GET "+prefix+"services?namespace=testing", nil, nil).requireError(t, 404, api.CodeNotFound, "use the id test")

	write("POST", "test", `{}`).requireError(t, 409, api.CodeConflict, `namespace is "test"`)
	write("POST", "other", `{"name":"a#b"}`).requireError(t, 400, api.CodeInvalid, `name is "a#b"`)
	write("PATCH", "test", `{}`).requireError(t, 400, api.CodeInvalid, "changes nothing")
	write("PATCH", "shop", `{"name":"x"}`).requireError(t, 404, api.CodeNotFound, "was not created")
	write("DELETE", "shop", "").requireError(t, 409, api.CodeConflict, "services: 2")
	write("DELETE", "settings", "").requireError(t, 409, api.CodeConflict, "configurations: 1")
	write("DELETE", "public", "").requireError(t, 400, api.CodeInvalid, "default")
	require.Equal(t, 204, write("DELETE", "test", "").status)
	write("DELETE", "test", "").requireError(t, 404, api.CodeNotFound, "no namespace test")
}
