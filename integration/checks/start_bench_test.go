//go:build linux && !race

package checks

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"rollcall/api"
	. "rollcall/integration"
)

// BenchmarkChecks_Start measures a start of 3,000 applications at three nodes, until every node has all of them in
// traffic.
func BenchmarkChecks_Start(b *testing.B) {
	const services, size, concurrent = 100, 30, 200
	for _, check := range []string{"none", "http"} {
		b.Run(check, func(b *testing.B) {
			if ranInOwnNetwork(b) {
				return
			}
			c := StartCluster(b, 3)
			port := serveChecks(b, "HTTP")
			for s := range services {
				c.Nodes[0].RequireTool(b, "service", "set", fmt.Sprint("s", s), "--create")
				c.Nodes[0].RequireTool(b, "checks", "set", fmt.Sprint("s", s), "--type", check)
			}
			before := totalCPU(b, c)
			began := time.Now()
			var starts errgroup.Group
			starts.SetLimit(concurrent)
			for n := range services * size {
				starts.Go(func() error {
					conn, err := TryConnect(c.Nodes[n%len(c.Nodes)].GRPCAddr())
					if err != nil {
						return err
					}
					b.Cleanup(conn.Close)
					ip := fmt.Sprintf("127.1.%d.%d", n/size, 1+n%size)
					_, err = conn.TryRegister(Service{Name: fmt.Sprint("s", n/size)}, Instance(ip, port))
					return err
				})
			}
			require.NoError(b, starts.Wait())
			for _, n := range c.Nodes {
				Eventually(b, 5*time.Minute, func() error { return healthyAre(b, n, services*size) })
			}
			b.ReportMetric(time.Since(began).Seconds(), "s-until-traffic")
			b.ReportMetric((totalCPU(b, c) - before).Seconds(), "s-CPU")
		})
	}
}

func totalCPU(b *testing.B, c *Cluster) (total time.Duration) {
	b.Helper()
	for _, usage := range UsageOf(b, c.Nodes) {
		total += usage.CPU
	}
	return total
}

func healthyAre(b *testing.B, n *Node, want int) error {
	b.Helper()
	var list api.List[api.ServiceRow]
	n.Query(b, "GET", "/rollcall/v1/services", Params{"size": "500"}).JSON(b, &list)
	healthy := 0
	for _, row := range list.Items {
		healthy += row.Healthy
	}
	if healthy != want {
		return fmt.Errorf("%s has %d healthy instances", n.Name, healthy)
	}
	return nil
}
