package console

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestInstances_AreChangedFromTheirRows(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	for k := range 3 {
		register(t, n, "orders", 8080+k, integration.Params{"metadata": fmt.Sprintf(`{"preserved.heart.beat.timeout":"3600000",
			"preserved.ip.delete.timeout":"3600000","rollcall.start":"X%d","zone":"east","version":"2.14.0","a=b":"one\ntwo"}`, k)})
	}
	register(t, n, "billing", 8090, nil)
	register(t, n, "mail", 8091, nil)
	register(t, n, "mail", 8092, integration.Params{"healthy": "false"})
	register(t, n, "stock", 8093, integration.Params{"weight": "0"})
	b := open(t, n, "services")
	b.resize(1440, 900)
	b.sees("stock 0 / 1")
	require.Equal(t, []string{"stock", "mail", "billing", "orders"}, eval[[]string](b, "[...document.querySelectorAll('.row-link')].map((a) => a.innerText)"))
	b.click("More actions: billing")
	b.shoot("services-menu")
	b.click("Callers")
	b.sees("No client subscribes to this service")

	b.visit("service?name=orders")
	b.sees("zone=east")
	require.NotContains(t, b.text(), "rollcall.start")
	const heights = "[...document.querySelectorAll('tbody tr')].map((row) => Math.round(row.offsetHeight / 8))"
	before := eval[[]int](b, heights)
	b.click("Edit 127.0.0.1:8081")
	lines := eval[string](b, "document.querySelector('textarea').value")
	require.Contains(t, lines, `"a=b"="one\ntwo"`)
	b.fill("Weight", "3")
	b.fill("Metadata", lines+"\n"+`"c=d"="three\nfour"`)
	b.shoot("instance-edit")
	b.click("Save")
	b.sees("1 → 3")
	require.Equal(t, map[string]string{"c=d": "three\nfour"}, instancesOf(t, n)[1].Override.Metadata)

	b.click("More actions: 127.0.0.1:8082")
	b.shoot("instance-menu")
	b.click("Drain with a reason…")
	b.fill("Reason", "heap dump")
	b.choose("End time", "After 1 h at the latest")
	b.click("Drain")
	b.sees("Safe to stop.", "Reason: heap dump", "Drained · heap dump")
	require.Equal(t, before, eval[[]int](b, heights), "a badge or a reason wraps no row")
	b.shoot("instances-1440")
	b.click("Reason and end…")
	b.fill("Reason", "thread dump")
	b.click("Save")
	b.sees("Reason: thread dump")
	require.NotZero(t, instancesOf(t, n)[2].Override.Drain.Until, "a new reason keeps the end")
	n.RequireTool(t, "instance", "drain", "orders", "127.0.0.1:8081", "--reason", "new disk")
	b.sees("Reason: new disk (127.0.0.1:8081); thread dump (127.0.0.1:8082)", "1 of 2 drains ends at", "The rest end when the process starts again")
	b.click("Reason and end…")
	b.sees("Drain to change")
	b.fill("Reason", "new fan")
	b.shoot("drain-change")
	b.click("Save")
	b.sees("Reason: new fan (127.0.0.1:8081); thread dump (127.0.0.1:8082)")

	// A failed wait is a read.
	eval[bool](b, `window.realFetch = fetch,
		window.fetch = (url, init) => url.includes('/wait') ? Promise.reject(new TypeError()) : realFetch(url, init), true`)
	b.sees("so it is not known which callers have the new list")
	require.NotContains(t, b.text(), "may not have been made")
	eval[bool](b, "window.fetch = realFetch, true")

	b.visit("service?name=billing")
	b.resize(360, 740)
	b.sees("127.0.0.1:8090")
	b.shoot("instances-360")
	require.Less(t, eval[float64](b, "document.querySelector('tbody tr').getBoundingClientRect().top + scrollY"), 420.0)
	b.resize(1280, 800)
	n.RequireTool(t, "instance", "deregister", "billing", "127.0.0.1:8090")
	b.sees("All instances have been removed", "Removed in the last hour 1", "127.0.0.1:8090 Deregistered · by hand")
	require.NotContains(t, b.text(), "To try it")
	b.check("service-emptied")
	b.click("127.0.0.1:8090")
	b.sees("Gone: deregistered")
}

func TestInstances_HealthIsSetAndProductionAsksForItsID(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	created := n.Raw(t, "POST", "/rollcall/v1/namespaces", "namespace=prod", `{"production":true}`,
		integration.WithHeader("Content-Type", "application/json"))
	require.Equal(t, http.StatusOK, created.Status, created.Body)
	for _, port := range []int{n.HTTPPort(), n.GRPCPort()} {
		r := n.Do(t, "POST", "/nacos/v1/ns/instance",
			integration.Params{"namespaceId": "prod", "serviceName": "db", "ip": "127.0.0.1", "port": fmt.Sprint(port), "ephemeral": "false"})
		require.Equal(t, http.StatusOK, r.Status, r.Body)
	}
	n.RequireTool(t, "checks", "set", "db", "--namespace", "prod", "--type", "none")
	n.RequireTool(t, "instance", "set", "db", n.Addr(), n.GRPCAddr(), "--namespace", "prod", "--healthy")
	b := open(t, n, "service?ns=prod&name=db")
	b.click("More actions: " + n.Addr())
	b.click("Mark as unhealthy")
	b.sees("Unhealthy · set by hand", "1 of 2 in traffic")
	b.click("Undo")
	b.sees("2 of 2 in traffic")

	n.RequireTool(t, "instance", "set", "db", n.Addr(), "--namespace", "prod", "--enabled=false")
	b.sees("1 of 2 in traffic")
	b.click("Enable")
	b.sees("2 of 2 in traffic")

	b.click("Edit protection and metadata")
	b.fill("Protection threshold (%)", "100")
	b.click("Save")
	b.sees("Protection is active")

	b.click("Select all rows")
	b.click("Deregister…")
	b.sees("Type prod to confirm")
	require.False(t, b.offers("Deregister"))
	b.fill("Type prod to confirm", "prod")
	b.shoot("instances-production")
	b.click("Deregister")
	b.sees("Removed in the last hour 2")
	b.click("More actions")
	b.click("Delete the service…")
	b.click("Delete the service")
	b.sees("No services yet")
}
