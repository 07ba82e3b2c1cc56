package drain

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	. "rollcall/integration"
	"rollcall/naming"
)

const instancesDrain = "/rollcall/v1/instances/drain"

func TestInstanceDrain_InACluster(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	leader := c.AwaitLeader(t)
	svc := Service{Name: "orders"}
	traffic := &drainTraffic{calls: make(map[string]int)}
	var backends []*drainBackend
	for k := range 7 {
		backends = append(backends, traffic.backend(t, DialClient(t, client.ModeGRPC, "", c.Nodes[k%3]), svc.Name))
	}
	for _, n := range c.Nodes {
		AwaitAddresses(t, n, svc.Name, len(backends))
	}
	for k := range 99 {
		Connect(t, c.Nodes[k%3].GRPCAddr()).Subscribe(t, svc, "")
	}
	stop := callWithOwnSDK(t, c.Nodes[1], svc.Name, 1000)
	for k, b := range backends[:4] {
		result := b.drain(t, c.Nodes[k%3])
		require.Equal(t, 100, result.Acknowledged)
		t.Logf("a drain took %d ms", result.TookMs)
	}
	before := traffic.counts()["rollcall"]
	require.Eventually(t, func() bool { return traffic.counts()["rollcall"] > before+100 }, Secs(20), 10*time.Millisecond)
	require.Empty(t, stop())
	require.Zero(t, traffic.stale)

	frozen := Connect(t, c.Nodes[2].GRPCAddr(), WithoutAck(), WithClientIP("127.0.0.77"))
	frozen.Subscribe(t, svc, "")
	drain := []string{"instance", "drain", svc.Name, backends[4].instance.Key().Address(), "--wait", "300ms"}
	out, stderr, code := leader.Tool(t, drain...)
	require.Equal(t, 1, code)
	require.Regexp(t, `127\.0\.0\.77 +integration +orders +\S+ +`+c.Nodes[2].Name, out)
	require.Contains(t, stderr, "subscribers have not acknowledged")
	frozen.Close()

	dead := c.Nodes[0]
	if dead == leader {
		dead = c.Nodes[1]
	}
	dead.Kill(t)
	out, stderr, code = leader.Tool(t, append(drain, "--for", "1s", "-o", "json")...)
	var result api.DrainResult
	require.NoError(t, json.Unmarshal([]byte(out), &result))
	require.Equal(t, 1, code)
	require.False(t, result.Complete)
	require.Contains(t, result.SilentNodes, dead.Name)
	require.Contains(t, stderr, "start or remove")
	Eventually(t, Secs(20), func() error {
		if _, ok := List(t, leader, Params{"serviceName": svc.Name}).Host(drain[3]); !ok {
			return fmt.Errorf("the drain of %s has not ended while a node is down", drain[3])
		}
		return nil
	})
}

func TestInstanceDrain_Selects(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		for _, i := range [][3]string{{"orders", "127.0.0.7", "80"}, {"orders", "127.0.0.7", "81"}, {"orders", "127.0.0.8", "80"}, {"billing", "127.0.0.7", "80"}} {
			n.Do(t, "POST", "/nacos/v1/ns/instance", Params{"serviceName": i[0], "ip": i[1], "port": i[2], "metadata": "port=" + i[2]})
		}
		listed := func(service string) []string { return List(t, n, Params{"serviceName": service}).Addrs() }

		require.Equal(t, "would drain orders 127.0.0.7:81\n", n.RequireTool(t, "instance", "drain", "orders", "-l", "port=81", "--dry-run"))
		require.Len(t, listed("orders"), 3)
		out, stderr, code := n.Tool(t, "instance", "drain", "127.0.0.7", "--settle", "10ms")
		require.Zero(t, code, stderr)
		require.Contains(t, out, "drained billing 127.0.0.7:80\ndrained orders 127.0.0.7:80\ndrained orders 127.0.0.7:81\ncomplete")
		require.Equal(t, []string{"127.0.0.8:80"}, listed("orders"))
		require.Equal(t, "undrained billing 127.0.0.7:80\nundrained orders 127.0.0.7:80\n", n.RequireTool(t, "instance", "undrain", "127.0.0.7:80"))
		require.Contains(t, n.RequireTool(t, "instance", "undrain", "127.0.0.7:80"), "none of these")

		n.RequireTool(t, "role", "allow", "shop", "rw", "public:DEFAULT_GROUP:naming/orders")
		shop := WithHeader("Authorization", "Bearer "+n.AddApplication(t, "shop", "shop"))
		answer := n.Query(t, "POST", instancesDrain, Params{"address": "127.0.0.7"}, shop)
		require.Contains(t, answer.Body, `"leftOut":false`)
		require.NotContains(t, answer.Body, "billing")
		n.RequireTool(t, "role", "allow", "shop", "r", "public:DEFAULT_GROUP:naming/billing")
		require.Contains(t, n.Query(t, "POST", instancesDrain, Params{"address": "127.0.0.7"}, shop).Body, `"leftOut":true`)
		require.Len(t, listed("billing"), 1)
		require.Equal(t, http.StatusForbidden, n.Query(t, "POST", instancesDrain, Params{"service": "billing", "address": "127.0.0.7"}, shop).Status)

		n.RequireTool(t, "role", "allow", "hook", "w", "public:*:*")
		hook := WithHeader("Authorization", "Bearer "+n.AddApplication(t, "hook", "hook"))
		answer = n.Query(t, "POST", instancesDrain, Params{"address": "127.0.0.7", "force": "true"}, hook)
		require.Contains(t, answer.Body, `"items":[],"leftOut":false,"redacted":true,"safeToStop":true`)
		require.Contains(t, answer.Body, `"complete":true`)
		require.Contains(t, n.RequireTool(t, "instance", "list", "billing"), "drained by hook")

		for query, want := range map[string]string{
			"service=orders":                               "no instance is named",
			"selector=port":                                "no instance is named",
			"address=127.0.0.8&wait=10":                    "wait is",
			"address=127.0.0.8&settle=6m":                  "settle is",
			"address=127.0.0.8&for=0s":                     "for is",
			"address=127.0.0.8,127.0.0.9":                  "no instance at the address 127.0.0.9",
			"address=127.0.0.8:88&service=orders":          "the nearest is 127.0.0.8:80",
			"address=127.0.0.8&service=order":              "did you mean orders",
			"address=127.0.0.8&namespace=other":            "there is no namespace other",
			"address=x&reason=" + strings.Repeat("x", 201): "at most 200",
		} {
			answer := n.Raw(t, "POST", instancesDrain, query, "")
			require.Contains(t, []int{http.StatusBadRequest, http.StatusNotFound}, answer.Status, query)
			require.Contains(t, answer.Body, want)
		}
		require.Equal(t, []string{"127.0.0.8:80"}, listed("orders"))

		n.RequireTool(t, "instance", "undrain", "127.0.0.7")
		for name := range strings.FieldsSeq(n.RequireTool(t, "instance", "list", "orders", "-o", "name")) {
			n.RequireTool(t, "instance", "drain", "orders", name, "--force")
		}
		require.Empty(t, listed("orders"))
	})
}

func TestInstanceDrain_StartMarkerOfTheSDK(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n, key := StartNode(t), naming.ServiceKey{Name: "orders"}
		i := naming.NewInstance("127.0.0.7", 80)
		i.Metadata = map[string]string{"k": strings.Repeat("v", naming.DefaultMetadataLimit-1)}
		Connect(t, n.GRPCAddr()).Register(t, Service{Name: key.Name}, Instance(i.IP, i.Port, Fields{"metadata": Fields{naming.MetaStart: "earlier"}})).OK(t)
		n.RequireTool(t, "instance", "drain", i.IP)

		sdk := DialClient(t, client.ModeGRPC, "", n)
		require.NoError(t, sdk.Register(t.Context(), key, i), "the marker does not count for the limit")
		AwaitAddresses(t, n, key.Name, 1)
		seen, err := sdk.Instances(t.Context(), key, naming.Filter{})
		require.NoError(t, err)
		require.Equal(t, i.Metadata, seen.Instances[0].Metadata, "subscribers do not see the marker")
	})
}

func TestInstanceDrain_WaitsLongerThanTheTimeoutsOfHTTP(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t)
	Connect(t, n.GRPCAddr()).Register(t, Service{Name: "orders"}, Instance("127.0.0.7", 80)).OK(t)
	require.Contains(t, n.RequireTool(t, "instance", "drain", "127.0.0.7", "--settle", "65s"), "complete after 1m")
}
