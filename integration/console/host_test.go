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
	b.click("2")                                 // its callers
	b.sees("orders 2/2", "Listens to cart.yaml") // the map and the timeline move the rows
	b.click(ip)
	b.sees("Instances 2", ip+":8080", ip+":8081", "Removed in the last hour 1", ip+":8082 Deregistered · by hand",
		"Clients 2", "shop-app", "Configurations that it listens to 1", "cart.yaml")
	require.NotContains(t, b.text(), "127.0.0.77")
	require.True(t, b.offers(`css=td[data-label=Address] > a[href*="name=cart"]`), "the address is a link")

	n.RequireTool(t, "instance", "drain", "orders", ip+":8080", "--reason", "heap dump", "--for", "1h", "--wait=false")
	earlier := instancesOf(t, n)[0].Override.Drain
	b.sees("1 instance out of traffic. Do not stop yet.", "Callers still get 1 instance of cart")
	b.click("Drain all…")
	b.sees("This takes 1 instance out of traffic", "No instance will be left in traffic in:", "cart (DEFAULT_GROUP)", "1 instance is drained already")
	b.fill("Reason", "kernel update")
	b.shoot("host-drain")
	b.click("Drain anyway")
	b.sees("Reason: heap dump (" + ip + ":8080); kernel update (" + ip + ":8081)")
	b.sees(ip+" out of traffic. Do not stop yet.", "Drained · kernel update", "Waiting for integration 127.0.0.78")
	b.check("host")
	require.Equal(t, earlier, instancesOf(t, n)[0].Override.Drain)
	late.Collect(t, 100*time.Millisecond) // these pushes have timed out; the node repeats the last one
	b.until("the host is safe to stop", func() bool {
		_, m := late.NextPushMessage(t, patience)
		late.Answer(t, m, integration.Fields{"resultCode": 200, "success": true})
		return len(m.Info(t).Hosts) == 1
	})
	b.sees(ip+" out of traffic. Safe to stop.", "but not for those of DNS clients")
	b.shoot("host-safe")

	b.click("Back into traffic")
	b.sees("Drains to end")
	b.check("host-back")
	b.click("Back into traffic")
	b.lacks("kernel update")
	require.Equal(t, earlier, instancesOf(t, n)[0].Override.Drain)
	b.click("Back into traffic")
	b.lacks("heap dump")
	require.Equal(t, api.InstanceHealthy, instancesOf(t, n)[0].State)

	b.visit("host?ip=127.0.0.9")
	b.sees("No instance is registered at this address", "No client is connected from this address", "This address listens to no configuration")
	require.False(t, b.offers("Drain all…"))
	b.shoot("host-empty")
	b.visit("host?ip=no/address")
	b.sees("This is not valid")
}

func TestHost_WarnsOfTheLastInstanceAndClaimsOnlyWhatIsKnown(t *testing.T) {
	t.Parallel()
	n, orders := integration.StartNode(t), integration.Service{Name: "orders"}
	register(t, n, "orders", 8080, nil)
	n.RequireTool(t, "role", "allow", "team", "rw", "public:*:*")
	integration.Connect(t, n.GRPCAddr(), integration.WithLogin(n.AddApplication(t, "web", "team"))).Subscribe(t, orders, "")
	b := openAs(t, n, "team", "host?ip=127.0.0.1")

	const warning = "This leaves the callers of orders without an instance."
	b.click("More actions: orders 127.0.0.1:8080")
	b.click("Drain with a reason…")
	b.sees(warning)
	b.click("Cancel")
	b.click("Drain all…")
	b.until("the button warns too", func() bool { return b.offers("Drain anyway") })
	b.click("Cancel")
	b.click("Drain")
	b.sees(warning)
	b.shoot("drain-last")
	require.True(t, instancesOf(t, n)[0].InTraffic)
	b.click("Drain anyway")
	b.sees("Do not stop yet.", "Callers have no working instance in traffic in orders")
	b.shoot("host-emptied")

	register(t, n, "payroll", 9090, integration.Params{"namespaceId": "hidden"})
	register(t, n, "orders", 8080, integration.Params{"ip": "127.0.0.2"})
	b.lacks("Callers have no working instance")
	b.sees("Do not stop yet.", "that you may not read")
	require.NotContains(t, b.text(), "payroll")
	require.NotContains(t, b.text(), "Safe to stop")
	require.Zero(t, eval[int](b, "document.querySelectorAll('.notice.good').length"))
	b.shoot("host-restricted")

	eval[bool](b, `window.realFetch = fetch, window.fetch = (url, init) => url.includes('/listeners')
		? Promise.resolve(Response.json({items: [], total: 0, missing: ['n3']})) : realFetch(url, init), true`)
	b.visit("host?ip=127.0.0.2")
	b.sees("Configurations that it listens to ?", "No answer from n3", "None on the nodes that answered")
}
