package server

import (
	"fmt"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/naming"
)

func TestCatalog_CountsSubscribersAndReportsLimits(t *testing.T) {
	cfg := DefaultConfig()
	cfg.Auth, cfg.DataDir, cfg.Bind, cfg.Port = "observe", t.TempDir(), "127.0.0.1", 0
	cfg.Limit.Namespaces, cfg.Limit.Services = 1, 4
	n, err := New(cfg, "test", problem.NewReporter(nil))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	require.Eventually(t, func() bool { return n.Ready() == nil }, time.Minute, time.Millisecond)
	admin, err := admin.New(n.HTTPAddr(), "", "test")
	require.NoError(t, err)
	for number := range 2 {
		require.NoError(t, n.registry.RegisterAddress(t.Context(), crowdedService(number), member(number, 0)))
	}
	subscribeOverUDP(t, n, crowdedService(1))

	for sort, want := range map[string][]int{api.SortName: {0, 1}, api.SortSubscribers: {1, 0}} {
		list, err := admin.FindServices(t.Context(), api.ServicesQuery{Sort: sort}, 0)
		require.NoError(t, err)
		require.Equal(t, want, []int{list.Items[0].Subscribers, list.Items[1].Subscribers}, sort)
	}
	list, err := admin.All(t.Context(), endpoint.ListNamespaces, api.Page{})
	require.NoError(t, err)
	require.Equal(t, "limit-services", list.Items[0].Limit)
	require.InDelta(t, 0.5, list.Items[0].LimitUsed, 0)

	_, err = admin.Call(t.Context(), endpoint.CreateNamespace, api.NamespaceQuery{Namespace: "first"},
		api.NamespaceChange{})
	require.NoError(t, err)
	_, err = admin.Call(t.Context(), endpoint.CreateNamespace, api.NamespaceQuery{Namespace: "second"},
		api.NamespaceChange{})
	var refused *api.Error
	require.ErrorAs(t, err, &refused)
	require.Equal(t, api.CodeLimit, refused.Code)
}

// subscribeOverUDP subscribes as a 1.x client does.
func subscribeOverUDP(t *testing.T, n *Node, svc naming.ServiceKey) {
	t.Helper()
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, socket.Close()) })
	target := fmt.Sprintf("http://%s/nacos/v1/ns/instance/list?serviceName=%s&clientIP=127.0.0.1&udpPort=%d", n.HTTPAddr(), svc.Name, socket.LocalAddr().(*net.UDPAddr).Port)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, target, http.NoBody)
	require.NoError(t, err)
	request.Close = true
	request.Header.Set("User-Agent", "Nacos-Java-Client:v1.4.1")
	answer, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	require.Equal(t, http.StatusOK, answer.StatusCode)
}
