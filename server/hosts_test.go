package server

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// listedAs returns a text for each item of a list, which it reads in pages of one.
func listedAs[T any](t *testing.T, n *Node, path string, text func(T) string) (texts []string) {
	t.Helper()
	for after := ""; ; {
		page := askAboutCallers[api.List[T]](t, n, path+"&size=1&after="+after)
		for _, item := range page.Items {
			texts = append(texts, text(item))
		}
		if after = page.Next; after == "" {
			return texts
		}
	}
}

func TestHost_InstancesClientsAndWaitSpanItsServices(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	change := func(method, namespace, service, ip, port string) {
		status, body := request(t, n, method, "/nacos/v1/ns/instance", url.Values{
			"namespaceId": {namespace}, "serviceName": {service}, "ip": {ip}, "port": {port},
			"metadata": {"preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000"},
		})
		require.Equal(t, http.StatusOK, status, body)
	}
	change("POST", "public", "orders", "127.0.0.2", "80")
	change("POST", "public", "orders", "127.0.0.22", "80")
	change("POST", "shop", "cart", "127.0.0.2", "81")
	instances := func(query string) []string {
		return listedAs(t, n, "instances?"+query, func(i api.Instance) string { return i.Service + " " + i.Address + " " + i.Health.Cause })
	}
	require.Equal(t, []string{"orders 127.0.0.2:80 heartbeat", "cart 127.0.0.2:81 heartbeat"}, instances("address=127.0.0.2"))
	require.Equal(t, []string{"cart 127.0.0.2:81 heartbeat"}, instances("address=127.0.0.2&namespace=shop"))
	require.Empty(t, instances("address=127.0.0.2&group=other"))
	require.Equal(t, []string{"127.0.0.2:80", "127.0.0.2:81"}, listedAs(t, n, "clients?ip=127.0.0.2", func(c api.Client) string { return c.Client }))

	caller := connectRawCaller(t, n)
	require.True(t, caller.succeeds(t, "SubscribeServiceRequest", `{"serviceName":"orders","groupName":"DEFAULT_GROUP","subscribe":true}`))
	drain := func(address string) {
		_, err := adminOf(t, n).DrainInstances(t.Context(), api.DrainQuery{
			DrainTarget: api.DrainTarget{InstanceFilter: api.InstanceFilter{Address: address}}, Wait: "0s", Force: true,
		})
		require.NoError(t, err)
	}
	holders := func() api.Holders { return askAboutCallers[api.Holders](t, n, "holders?address=127.0.0.2") }
	drain("127.0.0.2")
	require.Equal(t, 1, holders().Holding)
	go acknowledgePushes(caller)
	wait(t, func() bool { return holders().Complete })
	require.False(t, holders().NoneInTraffic, "cart has no callers")
	drain("127.0.0.22")
	require.True(t, holders().NoneInTraffic)
	require.Equal(t, []api.ServiceName{{Namespace: "public", Group: "DEFAULT_GROUP", Service: "orders"}}, holders().Unserved)
	require.True(t, askAboutCallers[api.Holders](t, n, "holders?address=127.0.0.3").UnknownAddress)

	removed := func(query string) []string {
		return listedAs(t, n, "explain?removed=true&"+query, func(e api.Explanation) string { return e.Service + " " + e.Address + " " + e.Reason })
	}
	require.Empty(t, removed("address=127.0.0.3"))
	require.Empty(t, removed("service=orders"))
	change("DELETE", "public", "orders", "127.0.0.2", "80")
	wait(t, func() bool { return len(removed("service=orders")) == 1 })
	change("DELETE", "shop", "cart", "127.0.0.2", "81")
	wait(t, func() bool { return len(removed("address=127.0.0.2")) == 2 })
	require.Equal(t, []string{"cart 127.0.0.2:81 deregistered", "orders 127.0.0.2:80 deregistered"}, removed("address=127.0.0.2"))
	change("POST", "public", "orders", "127.0.0.2", "80")
	require.Empty(t, removed("service=orders"), "it has returned")
}

func TestServices_FailingOrder_BeginsWithAnEmptiedServiceThatHasCallers(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	caller := connectRawCaller(t, n)
	require.True(t, caller.succeeds(t, "SubscribeServiceRequest", `{"serviceName":"d-called","groupName":"DEFAULT_GROUP","subscribe":true}`))
	key := func(name string) naming.ServiceKey {
		return naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: name}
	}
	i := naming.NewRegistration("127.0.0.1", 80)
	sick := naming.NewRegistration("127.0.0.1", 81)
	sick.Healthy = false
	require.NoError(t, n.registry.RegisterAddress(t.Context(), key("c-unhealthy"), &sick))
	for _, name := range []string{"a-sound", "b-unused", "c-unhealthy", "d-called"} {
		require.NoError(t, n.registry.RegisterAddress(t.Context(), key(name), new(i)))
	}
	for _, name := range []string{"b-unused", "d-called"} {
		require.NoError(t, n.registry.DeregisterAddress(t.Context(), key(name), true, i.Key()))
	}
	wait(t, func() bool { // the order must not change between two pages
		return askAboutCallers[api.ServiceList](t, n, "services?sort=failing").Items[0].Service == "d-called"
	})
	require.Equal(t, []string{"d-called", "c-unhealthy", "a-sound", "b-unused"},
		listedAs(t, n, "services?sort=failing", func(s api.ServiceRow) string { return s.Service }))
}

func TestServices_FailingOrder_KeepsAnExpiredServiceUntilItsOutageIsDismissed(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.EmptyServiceExpiry = time.Second
	n := runNode(t, cfg)
	require.True(t, connectRawCaller(t, n).succeeds(t, "SubscribeServiceRequest", `{"serviceName":"lost","groupName":"OLD","subscribe":true}`))
	lost := naming.ServiceKey{Namespace: "public", Group: "OLD", Name: "lost"}
	i := naming.NewRegistration("127.0.0.1", 80)
	require.NoError(t, n.registry.RegisterAddress(t.Context(), naming.ServiceKey{Namespace: "public", Group: "NEW", Name: "kept"}, new(i)))
	require.NoError(t, n.registry.RegisterAddress(t.Context(), lost, new(i)))
	require.NoError(t, n.registry.DeregisterAddress(t.Context(), lost, true, i.Key()))
	names := func(query string) []string {
		return listedAs(t, n, "services?"+query, func(s api.ServiceRow) string { return s.Service })
	}
	wait(t, func() bool { return len(names("sort=name")) == 1 && len(names("sort=failing")) == 2 })

	require.Equal(t, []string{"lost", "kept"}, names("sort=failing"))
	for _, filter := range []string{"state=empty", "q=los", "group=OLD"} {
		require.Equal(t, []string{"lost"}, names("sort=failing&"+filter), filter)
	}
	require.Equal(t, []string{"kept"}, names("sort=failing&group=NEW"))
	require.Empty(t, names("sort=failing&state=unhealthy"))
	list := askAboutCallers[api.ServiceList](t, n, "services?sort=failing")
	require.Equal(t, api.ServiceCounts{All: 2, Empty: 1}, list.Counts)
	require.Equal(t, []string{"NEW", "OLD"}, list.Groups)
	require.Equal(t, 1, list.Items[0].Subscribers)

	require.NoError(t, adminOf(t, n).Do(t.Context(), endpoint.DismissOutage, api.ServiceNameOf(lost), nil))
	require.Equal(t, []string{"kept"}, names("sort=failing"))
}
