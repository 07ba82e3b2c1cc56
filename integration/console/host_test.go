package console

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/integration"
)

func TestHost_ShowsOneAddressAndDrainsAllOfIt(t *testing.T) {
	t.Parallel()
	n, orders := integration.StartNode(t), integration.Service{Name: "orders"}
	const ip = "127.0.0.7"
	host := application(t, n, "shop-app", "2.5.1", integration.WithClientIP(ip))
	host.Register(t, orders, integration.Instance(ip, 8080)).OK(t)
	host.Subscribe(t, orders, "")
	register(t, n, "orders", 8080, integration.Params{"ip": "127.0.0.77"})
	register(t, n, "cart", 8081, integration.Params{"ip": ip, "namespaceId": "shop"})
	register(t, n, "mail", 8082, integration.Params{"ip": ip})
	n.RequireTool(t, "instance", "deregister", "mail", ip+":8082")
	r := n.Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{"tenant": "shop", "dataId": "cart.yaml", "group": "DEFAULT_GROUP", "content": "a: 1"})
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	host.Call(t, "ConfigBatchListenRequest", integration.Fields{
		"listen": true, "configListenContexts": []integration.Fields{{"tenant": "shop", "dataId": "cart.yaml", "group": "DEFAULT_GROUP", "md5": ""}},
	}).OK(t)
	late := integration.Connect(t, n.GRPCAddr(), integration.WithoutAck(), integration.WithClientIP("127.0.0.78"))
	late.Subscribe(t, orders, "")

	b := open(t, n, "services?q=orders")
	b.click("2") // its callers
	b.click(ip)
	b.sees("Instances 2", ip+":8080", ip+":8081", "Removed in the last hour 1", ip+":8082 Deregistered · by hand",
		"Clients 2", "shop-app", "Configurations that it listens to 1", "cart.yaml")
	require.NotContains(t, b.text(), "127.0.0.77")

	b.click("Drain")
	b.sees("1 instance out of traffic. Do not stop yet.", "1 instance of this host is not drained.")
	b.click("Drain all…")
	b.sees("This takes 2 instances out of traffic", "No instance will be left in traffic in: cart")
	b.fill("Reason", "kernel update")
	b.shoot("host-drain")
	b.click("Drain")
	b.sees(ip+" out of traffic. Do not stop yet.", "Reason: kernel update", "Drained · kernel update", "Waiting for integration 127.0.0.78")
	b.check("host")
	require.Equal(t, "kernel update", instancesOf(t, n)[0].Override.Drain.Reason)
	late.Collect(t, 100*time.Millisecond) // these pushes have timed out; the node repeats the last one
	b.until("the host is safe to stop", func() bool {
		_, m := late.NextPushMessage(t, patience)
		late.Answer(t, m, integration.Fields{"resultCode": 200, "success": true})
		return len(m.Info(t).Hosts) == 1
	})
	b.sees(ip + " out of traffic. Safe to stop.")

	b.click("Back into traffic")
	b.lacks("kernel update")
	require.Equal(t, api.InstanceHealthy, instancesOf(t, n)[0].State)

	b.visit("host?ip=127.0.0.9")
	b.sees("No instance is registered at this address", "No client is connected from this address", "This address listens to no configuration")
	require.False(t, b.offers("Drain all…"))
	b.shoot("host-empty")
	b.visit("host?ip=no/address")
	b.sees("This is not valid")
}
