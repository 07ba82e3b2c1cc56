package diagnose

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestClients_ShowAnApplicationOnce(t *testing.T) {
	connection := func(ip, app string, configOnly bool) api.Client {
		caller := api.Caller{IP: ip, App: app, Agent: "Nacos-Java-Client:v3.2.1", Transport: api.TransportGRPC}
		return api.Client{Caller: caller, ConfigOnly: configOnly}
	}
	orders := connection("127.0.0.1", "orders", false)
	stock := connection("127.0.0.1", "stock", false)
	second := connection("127.0.0.1", "", true)
	job := connection("127.0.0.1", "job", true)
	elsewhere := connection("127.0.0.2", "", true)
	beating := func(node string) api.Client {
		return api.Client{Caller: api.Caller{Client: "127.0.0.3:80", Node: node, Transport: api.TransportHTTP}}
	}
	for name, c := range map[string]struct{ all, want []api.Client }{
		"one":                 {[]api.Client{second, orders}, []api.Client{orders}},
		"two on one host":     {[]api.Client{orders, second, second, stock}, []api.Client{orders, stock}},
		"one only configured": {[]api.Client{orders, second, second}, []api.Client{orders, second}},
		"at two nodes":        {[]api.Client{beating("n1"), beating("n2")}, []api.Client{beating("n1")}},
		"another name":        {[]api.Client{orders, job}, []api.Client{orders, job}},
		"another host":        {[]api.Client{orders, elsewhere}, []api.Client{orders, elsewhere}},
	} {
		require.Equal(t, c.want, withoutSecondConnections(c.all), name)
	}
}
