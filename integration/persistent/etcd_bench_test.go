//go:build linux && !race

package persistent

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/encoding/protowire"

	. "rollcall/integration"
	"rollcall/integration/wire"
)

// BenchmarkPersistent_BesideEtcd writes to three nodes and to the members of etcd at ROLLCALL_TEST_ETCD,
// in turns, and reports the medians. Each write changes one of 10,000 instances. etcd gets the instance
// as JSON in a Put without a login; the nodes get a registration with a login, and make no health checks.
// The connections are spread over all members.
func BenchmarkPersistent_BesideEtcd(b *testing.B) {
	members := os.Getenv("ROLLCALL_TEST_ETCD")
	if members == "" {
		b.Skip("SKIP: ROLLCALL_TEST_ETCD has the client addresses of three etcd members, as host:port separated by commas")
	}
	addresses := strings.Split(members, ",")
	require.Len(b, addresses, 3, "ROLLCALL_TEST_ETCD")
	c := StartCluster(b, len(addresses), WithArgs("--anonymous", "none"))
	token := c.Nodes[0].AddApplication(b, "bench", "writer")
	for n := range writtenServices {
		s := Service{Name: fmt.Sprint("service-", n)}
		RegisterHosts(b, s, 8080, 1, c.Nodes[0]) // only a service that exists has settings
		CheckWith(b, c.Nodes[0], s, "NONE")
	}
	for _, load := range []struct{ connections, workers int }{{3, 1}, {48, 1}, {12, 32}} {
		b.Run(fmt.Sprintf("connections=%d/workers=%d", load.connections, load.workers), func(b *testing.B) {
			var nodes, etcd []*Conn
			for n := range load.connections {
				nodes = append(nodes, Connect(b, c.Nodes[n%len(c.Nodes)].GRPCAddr(), WithLogin(token)))
				etcd = append(etcd, Dial(b, addresses[n%len(addresses)]))
			}
			var ours, theirs, ratios []float64
			for b.Loop() {
				our, their := writeRate(b, nodes, load.workers, registerAtNode), writeRate(b, etcd, load.workers, putAtEtcd)
				ours, theirs, ratios = append(ours, our), append(theirs, their), append(ratios, our/their)
			}
			for unit, values := range map[string][]float64{"writes/s": ours, "etcd-writes/s": theirs, "ratio": ratios} {
				b.ReportMetric(slices.Sorted(slices.Values(values))[len(values)/2], unit)
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

const writtenServices, writtenHosts = 100, 100

// writeRate writes for a second and a half, and returns the writes per second.
func writeRate(b *testing.B, conns []*Conn, workers int, write func(c *Conn, service, ip string, instance []byte) error) float64 {
	b.Helper()
	var (
		all    errgroup.Group
		writes atomic.Int64
	)
	began := time.Now()
	for n := range len(conns) * workers {
		all.Go(func() (err error) {
			for err == nil && time.Since(began) < Secs(1.5) {
				at := writes.Add(1)
				ip := fmt.Sprint("127.0.9.", 1+at/writtenServices%writtenHosts)
				instance := fmt.Appendf(nil, `{"ip":%q,"port":8080,"weight":1,"healthy":true,"enabled":true,"ephemeral":false,`+
					`"clusterName":"DEFAULT","metadata":{"zone":"a","revision":"%d"}}`, ip, time.Now().UnixNano())
				err = write(conns[n%len(conns)], fmt.Sprint("service-", at%writtenServices), ip, instance)
			}
			return err
		})
	}
	require.NoError(b, all.Wait())
	return float64(writes.Load()) / time.Since(began).Seconds()
}

func registerAtNode(c *Conn, service, _ string, instance []byte) error {
	var reply Reply
	err := c.Ask("PersistentInstanceRequest",
		fmt.Appendf(nil, `{"namespace":"public","groupName":"DEFAULT_GROUP","serviceName":%q,`+
			`"type":"registerInstance","module":"naming","instance":%s}`, service, instance), &reply)
	if err == nil && !reply.Success {
		return fmt.Errorf("registration refused: %s", reply.Message)
	}
	return err
}

// putAtEtcd sends a PutRequest with the key in field 1 and the value in field 2. etcd reports errors as a
// gRPC status, so the body of the response is not checked.
func putAtEtcd(c *Conn, service, ip string, instance []byte) error {
	request := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), "/public/DEFAULT_GROUP/"+service+"/"+ip+":8080")
	request = protowire.AppendBytes(protowire.AppendTag(request, 2, protowire.BytesType), instance)
	ctx, cancel := context.WithTimeout(context.Background(), c.CallTime)
	defer cancel()
	return c.ClientConn.Invoke(ctx, "/etcdserverpb.KV/Put", request, new(wire.Payload))
}
