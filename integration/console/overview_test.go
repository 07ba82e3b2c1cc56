package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestOverview_CausesSearchEventsAndClients(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t, integration.WithArgs("--node", "berlin-1", "--empty-service-expiry", "1s"))
	const dubbo = "providers:org.example.shop.inventory.api.WarehouseReservationService:1.0.0:east"
	app := application(t, n, "storefront", "2.5.1")
	app.Register(t, integration.Service{Name: dubbo}, integration.Instance("127.0.0.8", 20880)).OK(t)
	register(t, n, "db", 1, integration.Params{"ephemeral": "false"}) // nothing listens there
	for k := range 6 {
		register(t, n, fmt.Sprint("orders-", k), 8080+k, integration.Params{"healthy": "false", "namespaceId": "prod"})
	}
	register(t, n, "mail", 25, integration.Params{
		"ip": "127.0.0.9", "namespaceId": "prod",
		"metadata": `{"preserved.heart.beat.interval":"500","preserved.heart.beat.timeout":"1000","preserved.ip.delete.timeout":"2000"}`,
	})
	storeConfig(t, n, "app.yaml", "a: 1", integration.Params{"group": "DEFAULT_GROUP"})
	storeConfig(t, n, "App-old.yaml", "a: 1", integration.Params{"tenant": "prod"})
	require.Equal(t, 200, n.Do(t, "DELETE", "/nacos/v1/cs/configs", integration.Params{"tenant": "prod", "group": "SHOP", "dataId": "App-old.yaml"}).Status)
	at := func(b *tab, part string) {
		t.Helper()
		b.until("the place has "+part, func() bool { return strings.Contains(eval[string](b, "location.hash"), part) })
	}

	// Events name the application, also after it has gone.
	b := open(t, n, "events?everywhere=true")
	b.sees("Expired mail", "Unhealthy db") // both move the rows
	b.click("css=.event-fold")
	b.sees("Registered " + dubbo + " 127.0.0.8:20880 storefront")
	eval[bool](b, "scrollTo(0, 1000), true")
	b.shoot("events-dubbo")
	eval[bool](b, "scrollTo(0, 0), true")
	app.Abort(t)
	b.sees("Connection lost " + dubbo)
	b.sees("127.0.0.8:20880 storefront")
	b.click("127.0.0.8:20880")
	at(b, "host?ip=127.0.0.8")

	// The search finds what is gone, in another namespace.
	b.press("/127.0.0.9")
	b.sees("127.0.0.9:25 Gone Instance · mail Namespace: prod")
	b.click("css=[role=option]:has(.badge.bad)")
	b.sees("its heartbeats stopped")
	b.visit("clients?ns=public")
	b.press("/app")
	b.sees("app.yaml Configuration · DEFAULT_GROUP App-old.yaml Removed Configuration · SHOP Namespace: prod")
	b.shoot("search-removed")
	b.press(kb.ArrowDown + kb.Enter)
	b.sees("Roll back")

	// A client is one search away, with the configurations that it listens to.
	listener := integration.Connect(t, n.GRPCAddr(), integration.WithSetup(integration.Fields{
		"clientVersion": "Nacos-Java-Client:v2.5.1", "labels": integration.Fields{"source": "sdk", "module": "config", "AppName": "Billing"},
	}))
	listenToAppYAML(t, listener, "a: 1")
	b.press("/billing" + kb.Enter)
	b.sees("Listens to 1 app.yaml", "Up to date")
	b.shoot("client-listens")
	b.click("css=tr.chosen [popovertarget]")
	b.click("Host")
	at(b, "host?ip=")

	// A client goes by its address, and a node is found by its name.
	integration.ListenUDP(t, true).Subscribe(t, n, integration.Params{"serviceName": "unused"})
	b.visit("clients")
	b.sees("UDP")
	require.NotContains(t, b.text(), "#true")
	b.press("/berlin" + kb.Enter)
	at(b, "#/nodes")

	// Problems of one kind share a card, and state their causes.
	b.visit("overview?ns=public")
	b.sees("orders-0 prod 1 of 1 instances are unhealthy: registered as unhealthy", "7 problems", "Configurations 1 ")
	require.Equal(t, 1, strings.Count(b.text(), "Unhealthy instances"))
	require.NotContains(t, b.text(), "rollcall explain")
	b.shoot("overview-problems")
	b.click("Show 3 more")
	b.sees("db 1 of 1 instances are unhealthy: TCP check failed: connection refused")

	// A failing service is one problem. Its outage is found after the service has expired, and can be dismissed.
	application(t, n, "reports", "2.5.1").Subscribe(t, integration.Service{Name: "db"}, "")
	b.sees("Callers have no instance", "7 problems", "TCP check failed: connection refused")
	b.shoot("overview-outage")
	require.Equal(t, 200, n.Do(t, "DELETE", "/nacos/v1/ns/instance", integration.Params{
		"serviceName": "db", "ip": "127.0.0.1", "port": "1", "ephemeral": "false",
	}).Status)
	b.sees("Callers have no instance", "the last instance was removed")
	b.until("the service has expired", func() bool {
		return n.Do(t, "GET", "/rollcall/v1/service", integration.Params{"service": "db"}).Status == 404
	})
	b.press("/db")
	b.sees("db Service")
	b.press(kb.Escape)
	b.click("Dismiss…")
	b.click("Dismiss")
	b.lacks("Callers have no instance")

	// The number of the namespace leads to its list.
	storeConfig(t, n, "other.yaml", "a: 1", integration.Params{"tenant": "prod"})
	b.sees("Configurations 2 1 in this namespace")
	b.click("css=.figure > a[href^='#/configurations']:not(.total)")
	b.lacks("Latest events")
	b.sees("app.yaml")
	require.NotContains(t, b.text(), "other.yaml")
}
