//go:build linux && !race

package checks

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// The applications of the lost node: each host has one service, and one of its instances dies.
const lostHosts, lostPerHost = 100, 30

// BenchmarkLostNode kills or pauses a node with 3,000 clients, whose instances listen at addresses of their own. The
// clients move when the Java SDK would. It measures the time until no dead instance is healthy, and fails if a living
// one is not. Run it with -benchtime 1x.
func BenchmarkLostNode(b *testing.B) {
	for _, probes := range []bool{true, false} {
		b.Run(fmt.Sprint("killed,probes=", probes), func(b *testing.B) { loseNode(b, probes, (*Node).Kill, 0) })
		b.Run(fmt.Sprint("paused,probes=", probes), func(b *testing.B) { loseNode(b, probes, (*Node).Pause, Secs(17)) })
	}
}

// listeningClient is an application that registers its own port.
type listeningClient struct {
	*OpenPort
	ip string // also the name of its service
}

func (a listeningClient) registerAt(b *testing.B, n *Node) {
	b.Helper()
	conn, err := TryConnect(n.GRPCAddr(), WithSource(a.ip))
	if err == nil {
		b.Cleanup(conn.Close)
		_, err = conn.TryRegister(Service{Name: a.ip}, Instance(a.ip, a.Number))
	}
	if err != nil {
		b.Error(err)
	}
}

func loseNode(b *testing.B, probes bool, fail func(*Node, testing.TB), noticed time.Duration) {
	b.Helper()
	network := StartNetwork(b)
	c := StartCluster(b, 3, network.On(), WithArgs("--move-rate=0", fmt.Sprint("--check-ephemeral=", probes)))
	var apps []listeningClient
	for host := range lostHosts {
		ip := network.Address(100 + host)
		require.NoError(b, RunCommand("ip", "addr", "add", ip+"/24", "dev", fmt.Sprintf("rc%dx", network.Subnet)))
		for range lostPerHost {
			a := listeningClient{ListenAsApplication(b, ip), ip}
			a.registerAt(b, c.Nodes[2])
			apps = append(apps, a)
		}
	}
	accepted := func() (sum float64) {
		for _, a := range apps {
			sum += float64(a.Accepted.Load())
		}
		return sum
	}
	require.Eventually(b, func() bool { return !probes || int(accepted()) >= 3*len(apps) }, 2*time.Minute, time.Second)
	<-time.After(time.Second) // for the replication of the last instance
	learned := accepted()

	fail(c.Nodes[2], b)
	failed := time.Now()
	var moves sync.WaitGroup
	defer moves.Wait()
	for k, a := range apps {
		if k%lostPerHost == 0 {
			require.NoError(b, a.Close())
			continue
		}
		moves.Go(func() {
			<-time.After(noticed + rand.N(FleetRedo))
			a.registerAt(b, c.Nodes[k%2])
		})
	}
	for healthyDead(b, c.Nodes[:2], apps) > 0 {
		require.Less(b, time.Since(failed), 5*time.Minute)
		<-time.After(time.Second / 2)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(time.Since(failed).Seconds(), "s")
	moves.Wait()
	require.Zero(b, healthyDead(b, c.Nodes[:2], apps))
	b.ReportMetric(learned, "probes-before")
	b.ReportMetric(accepted()-learned, "probes-after")
}

// healthyDead counts the dead instances that nodes show as healthy, and requires that all living ones are.
func healthyDead(b *testing.B, nodes []*Node, apps []listeningClient) (count int) {
	b.Helper()
	for _, n := range nodes {
		for k := 0; k < len(apps); k += lostPerHost {
			var list ShortInfo
			n.Do(b, http.MethodGet, V1List, Params{"serviceName": apps[k].ip}).JSON(b, &list)
			living := 0
			for _, h := range list.Hosts {
				if h.Healthy && h.Port == apps[k].Number {
					count++
				} else if h.Healthy {
					living++
				}
			}
			require.Equal(b, lostPerHost-1, living)
		}
	}
	return count
}
