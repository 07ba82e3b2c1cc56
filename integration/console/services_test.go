package console

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// register registers an ephemeral instance on loopback that needs no heartbeats for an hour.
func register(t testing.TB, n *integration.Node, service string, port int, more integration.Params) {
	t.Helper()
	r := n.Do(t, "POST", "/nacos/v1/ns/instance", integration.Params{
		"serviceName": service, "ip": "127.0.0.1", "port": fmt.Sprint(port),
		"metadata": `{"preserved.heart.beat.timeout":"3600000","preserved.ip.delete.timeout":"3600000"}`,
	}.With(more))
	require.Equal(t, 200, r.Status, r.Body)
}

func TestServices_ListIsLiveAndPaged(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := open(t, n, "services")
	b.sees("No services yet")
	b.check("services-empty")
	for k, name := range []string{"billing", "orders", "orders", "orders", "stock", "mail"} {
		register(t, n, name, 8080+k, integration.Params{"healthy": fmt.Sprint(k != 2 && k != 5)})
	}
	b.sees("orders DEFAULT_GROUP 2 / 3")
	for k := range 60 {
		register(t, n, fmt.Sprintf("worker-%02d", k), 9000, nil)
	}
	b.sees("1–50 of 64")
	b.check("services")
	b.click("Next page")
	b.sees("51–64 of 64", "worker-59")
	b.fill("Name, ip:port or key=value", "127.0.0.1:8084")
	b.sees("stock")
	b.lacks("worker")

	register(t, n, "providers:com.acme.shop.api.OrderQueryService:1.0.0:shop", 8084, nil)
	b.sees("OrderQueryService")
	b.shoot("services-dubbo")
	require.Equal(t, 1, eval[int](b, `(() => {
		const word = 'OrderQueryService', range = new Range()
		const text = [...document.querySelector('.row-link bdi').childNodes].find((n) => n.data?.includes(word))
		range.setStart(text, text.data.indexOf(word))
		range.setEnd(text, text.data.indexOf(word) + word.length)
		return range.getClientRects().length
	})()`), "lines of one word")
}
