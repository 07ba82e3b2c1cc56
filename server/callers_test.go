package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"rollcall/api"
	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
	"rollcall/internal/wire"
)

// askAboutCallers reads a route of our API.
func askAboutCallers[R any](t *testing.T, n *Node, path string) (result R) {
	t.Helper()
	u, err := url.Parse(path)
	require.NoError(t, err)
	status, body := request(t, n, "GET", "/rollcall/v1/"+u.Path, u.Query())
	require.Equal(t, http.StatusOK, status, body)
	require.NoError(t, json.Unmarshal([]byte(body), &result))
	return result
}

// rawCaller is a gRPC connection that reads no push unless it is told to.
type rawCaller struct {
	conn   *grpc.ClientConn
	stream grpc.ClientStream
}

func connectRawCaller(t *testing.T, n *Node) *rawCaller {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+n.GRPCAddr(), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(socket.DialTCP), grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{})))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, "/BiRequestStream/requestBiStream")
	require.NoError(t, err)
	require.NoError(t, stream.SendMsg(&wire.Payload{Type: wire.TypeConnectionSetup, Body: [][]byte{[]byte(`{"labels":{"AppName":"unknown"}}`)}, ClientIP: "10.0.9.9"}))
	c := &rawCaller{conn, stream}
	wait(t, func() bool { return c.succeeds(t, wire.TypeHealthCheck, "{}") })
	return c
}

func (c *rawCaller) succeeds(t *testing.T, typ, body string) bool {
	t.Helper()
	reply := new(wire.Payload)
	err := c.conn.Invoke(t.Context(), "/Request/request", &wire.Payload{Type: typ, Body: [][]byte{[]byte(body)}}, reply)
	return err == nil && bytes.Contains(reply.JSON(), []byte(`"resultCode":200`))
}

// acknowledgePushes answers the pushes of a connection until it ends.
func acknowledgePushes(c *rawCaller) {
	for p := new(wire.Payload); c.stream.RecvMsg(p) == nil; p = new(wire.Payload) {
		var push struct{ RequestID string }
		_ = json.Unmarshal(p.JSON(), &push)
		_ = c.stream.SendMsg(&wire.Payload{Type: "NotifySubscriberResponse", Body: [][]byte{fmt.Appendf(nil, `{"requestId":%q,"resultCode":200}`, push.RequestID)}})
	}
}

func TestCallers_EveryNodeKnowsTheClientsOfAllNodes(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		instance := url.Values{"serviceName": {"orders"}, "ip": {"127.0.0.1"}, "port": {"80"}, "metadata": {"preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000"}}
		status, body := request(t, nodes[0], "POST", "/nacos/v1/ns/instance", instance)
		require.Equal(t, http.StatusOK, status, body)
		const orders = `{"serviceName":"orders","groupName":"DEFAULT_GROUP","subscribe":true}`
		var conns []*rawCaller
		for k, n := range nodes {
			wait(t, func() bool { return n.hosts("orders") == 1 })
			c := connectRawCaller(t, n)
			require.True(t, c.succeeds(t, "SubscribeServiceRequest", orders))
			require.True(t, c.succeeds(t, "ServiceQueryRequest", orders))
			if conns = append(conns, c); k < 2 { // the third reads nothing
				require.True(t, c.succeeds(t, "InstanceRequest", fmt.Sprintf(`{"serviceName":"web","groupName":"DEFAULT_GROUP","type":"registerInstance",
				"instance":{"ip":"127.0.0.1","port":%d,"healthy":true,"enabled":true,"ephemeral":true,"weight":1}}`, 81+k)))
				go acknowledgePushes(c)
			}
		}
		request(t, nodes[1], "GET", "/nacos/v1/ns/instance/list", url.Values{"serviceName": {"orders"}, "app": {"reports"}})
		const holders = "holders?service=orders&address=127.0.0.1:80"
		h := askAboutCallers[api.Holders](t, nodes[0], holders)
		require.Equal(t, []int{3, 0, 1, 3}, []int{h.Holding, h.Acknowledged, h.Polling, len(h.ListingNodes)})
		h = askAboutCallers[api.Holders](t, nodes[0], "holders?service=orders&address=127.0.0.1:79,127.0.0.1:80")
		require.Equal(t, 3, h.Holding, "a subscriber holds several addresses if it has one of them")

		for _, n := range nodes {
			wait(t, func() bool { return n.hosts("web") == 2 })
			var graph api.Graph
			wait(t, func() bool { // a busy node may answer too late
				graph = askAboutCallers[api.Graph](t, n, "graph?service=orders")
				return len(graph.Missing) == 0
			})
			of := api.ServiceName{Namespace: "public", Group: "DEFAULT_GROUP", Service: "orders"}
			require.Equal(t, []api.Neighbor{
				{Kind: api.NeighborService, Name: "web", Namespace: "public", Group: "DEFAULT_GROUP", Instances: 2, Healthy: 2, Clients: 2, Depth: 1, Of: of},
				{Kind: api.NeighborAddress, Name: "10.0.9.9", Clients: 1, Depth: 1, Of: of},
				{Kind: api.NeighborApplication, Name: "reports", Clients: 1, Depth: 1, Of: of},
			}, graph.Callers)
		}
		first := askAboutCallers[api.List[api.Client]](t, nodes[0], "clients?size=3")
		second := askAboutCallers[api.List[api.Client]](t, nodes[1], "clients?size=3&after="+first.Next)
		require.Equal(t, []int{4, 3, 1, 0}, []int{first.Total, len(first.Items), len(second.Items), len(second.Next)})
		require.Equal(t, 1, second.Items[0].Publications)
		require.Equal(t, []string{"127.0.0.1:80"}, askAboutCallers[api.ClientDetails](t, nodes[2], "client?id="+second.Items[0].Client).Publishes[0].Addresses)

		request(t, nodes[0], "DELETE", "/nacos/v1/ns/instance", instance)
		wait(t, func() bool {
			h = askAboutCallers[api.Holders](t, nodes[0], holders)
			return h.Acknowledged == 2 && len(h.ListingNodes) == 0
		})
		require.False(t, h.Complete)
		require.Equal(t, nodes[2].cfg.Node, h.Pending[0].Node)
		for _, n := range nodes {
			all := askAboutCallers[api.List[api.Subscriber]](t, n, "subscribers?service=orders").Items
			require.Len(t, all, 3)
			require.Equal(t, []bool{false, true, true}, []bool{all[0].Current, all[1].Current, all[2].Current})
			require.Equal(t, nodes[2].cfg.Node, all[0].Node)
		}
		go acknowledgePushes(conns[2])
		wait(t, func() bool { return askAboutCallers[api.Holders](t, nodes[0], holders).Complete })

		require.NoError(t, nodes[2].Close())
		h = askAboutCallers[api.Holders](t, nodes[0], holders)
		require.False(t, h.Complete)
		require.Equal(t, []string{nodes[2].cfg.Node}, h.SilentNodes)
	})
}
