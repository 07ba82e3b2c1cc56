//go:build linux && !race

package capacity

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// The resources of one node.
const (
	needCores   = iota
	needData    // bytes of memory, without garbage
	needNetwork // bytes sent in a second
	needDisk    // bytes written in a second
)

type need [needDisk + 1]float64

// plus returns n + factor × other.
func (n need) plus(factor float64, other need) need {
	for k := range n {
		n[k] += factor * other[k]
	}
	return n
}

func (n need) times(factor float64) need { return need{}.plus(factor, n) }

// resident returns the memory of a node with so much data, as docs/operate/sizing.md has it.
func resident(data float64) float64 { return 40e6 + data + max(64e6, data/2) }

// installation is the load of a whole cluster. Rates are per second. Ten instances are a service, which has a
// subscriber at each node besides the "subscriptions". For that, the number of connections must be a multiple
// of three, and have no common factor with that of the services.
type installation map[string]int

// sum returns the costs of all units.
func (x installation) sum(costs map[string]need) (total need) {
	for unit, count := range x {
		total = total.plus(float64(count), costs[unit])
	}
	return total
}

// Each load first runs unmeasured, and then for two of the intervals in which a node checks a silent connection.
const sizingWarmUp, sizingTime = 6 * time.Second, 12 * time.Second

// measure puts the load on a new cluster, and returns what one node needs.
func (x installation) measure(b *testing.B, name string) (measured need, memory float64) {
	b.Helper()
	require.True(b, b.Run(name, func(b *testing.B) {
		c := startSizedCluster(b, 3)
		measured, memory = x.load(c)
		b.ReportMetric(0, "ns/op")
	}))
	require.NotZero(b, memory, "-bench must select all parts")
	return measured, memory
}

// load puts the load on a cluster, and returns what one node needs. The clients stay connected afterwards.
func (x installation) load(c sizedCluster) (measured need, memory float64) {
	subscriptions := len(c.Nodes)*x["instances"]/10 + x["subscriptions"]
	c.hold("fill --connections %d --instances %d --subscribers %d", x["connections"], x["instances"], subscriptions)
	c.await("rollcall_subscriptions", subscriptions)
	c.await("rollcall_instances", len(c.Nodes)*x["instances"])
	var finishes []func()
	for unit, scenario := range map[string]string{"changes": "register", "queries": "query", "heartbeats": "beat", "persistent": "grpc-persistent"} {
		if x[unit] > 0 {
			finishes = append(finishes, c.call(scenario, x[unit], sizingWarmUp+sizingTime))
		}
	}
	if x["pushes"] > 0 {
		c.hold("rollout --instances 10 --rate 10 --subscribers %d", x["pushes"]/10)
	}
	<-time.After(sizingWarmUp)
	pushes, began := c.total("rollcall_push_sent_total"), time.Now()
	measured, memory = c.watch(sizingTime)
	pushes = (c.total("rollcall_push_sent_total") - pushes) / time.Since(began).Seconds()
	require.InDelta(c.b, x["pushes"], pushes, float64(x["pushes"])/10, "pushes a second")
	for _, finish := range finishes {
		finish()
	}
	return measured, memory
}

// BenchmarkSizing measures the unit costs of docs/operate/sizing.md: it adds one kind of load at a time to a base.
// Then it compares their sum with two clusters that have all kinds at once. The rates leave two cores enough
// room for the nodes and the load generators. Run it with -benchtime 1x.
func BenchmarkSizing(b *testing.B) {
	base := installation{"connections": 21, "instances": 50_000, "subscriptions": 5000}
	atBase, _ := base.measure(b, "base")
	costOf := func(unit string, added int) need {
		x := maps.Clone(base)
		x[unit] += added
		measured, _ := x.measure(b, fmt.Sprint(unit, "+", added))
		cost := measured.plus(-1, atBase).times(1 / float64(added))
		if base[unit] == 0 { // a rate holds no data; the connections of its load generator do
			cost[needData] = 0
		}
		show("1,000 "+unit, cost.times(1000))
		return cost
	}
	costs := map[string]need{
		"connections": costOf("connections", 4500), "instances": costOf("instances", 150_000), "subscriptions": costOf("subscriptions", 80_000),
		"changes": costOf("changes", 300), "pushes": costOf("pushes", 3000), "queries": costOf("queries", 300),
		"heartbeats": costOf("heartbeats", 300), "persistent": costOf("persistent", 30),
	}
	costOf("changes", 3000) // they share messages and log entries
	costOf("persistent", 1000)
	fixed := atBase.plus(-1, base.sum(costs))
	show("any node", fixed)

	for _, x := range []installation{
		{"connections": 1503, "instances": 20_000, "subscriptions": 10_000, "changes": 50, "pushes": 500, "queries": 50, "heartbeats": 50, "persistent": 5},
		{"connections": 6003, "instances": 250_000, "subscriptions": 100_000, "changes": 300, "pushes": 3000, "queries": 300, "heartbeats": 300, "persistent": 30},
	} {
		predicted := fixed.plus(1, x.sum(costs))
		// The sizing page provisions twice the cores for each node, and the load generator needs as much as one node.
		if cores := (3 + 1) * 2 * predicted[needCores]; cores > float64(runtime.NumCPU()) {
			show(fmt.Sprintf("SKIP: %d instances need %.1f cores; predicted", x["instances"], cores), predicted)
			continue
		}
		measured, memory := x.measure(b, fmt.Sprint("all-", x["instances"]))
		show(fmt.Sprintf("predicted, %.0f MB resident", resident(predicted[needData])/1e6), predicted)
		show(fmt.Sprintf("measured, %.0f MB resident", memory/1e6), measured)
	}
}

// BenchmarkSizing_OneNode gives one node the data of the medium and the large size, and the clients that it has while
// another one is down. The large size has a tenth of its rates. The node then takes a publication, and restarts after a
// crash. Run it with -benchtime 1x.
func BenchmarkSizing_OneNode(b *testing.B) {
	for _, x := range []installation{
		{"connections": 3001, "instances": 250_000, "subscriptions": 50_000, "changes": 300, "pushes": 1500, "queries": 150, "heartbeats": 150, "persistent": 30},
		// One address may use a quarter of the open files, of which the benchmarks require 20,000.
		{"connections": 4501, "instances": 1_000_000, "subscriptions": 200_000, "changes": 100, "pushes": 500, "queries": 50, "heartbeats": 50, "persistent": 10},
	} {
		b.Run(fmt.Sprint("instances=", x["instances"]), func(b *testing.B) {
			c := startSizedCluster(b, 1)
			measured, memory := x.load(c)
			n, began := c.Nodes[0], time.Now()
			form := Params{"dataId": "sizing", "group": "g", "content": "1", "accessToken": c.token}
			require.Equal(b, "true", n.Do(b, http.MethodPost, "/nacos/v1/cs/configs", form).Body)
			b.ReportMetric(time.Since(began).Seconds()*1000, "ms/publication")
			n.Pause(b) // it must not notice the end of the clients
			c.endLoad()
			n.Kill(b)
			began = time.Now()
			require.NoError(b, n.Start())
			b.ReportMetric(time.Since(began).Seconds(), "s/restart")
			require.GreaterOrEqual(b, int(c.total("rollcall_instances")), x["instances"])
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(measured[needCores], "cores")
			b.ReportMetric(memory/1e6, "MB")
		})
	}
}

// BenchmarkSizing_Nodes measures what a change costs each node in clusters of three and of five. The clients are spread
// over all nodes, and the traffic includes the answers to them. Run it with -benchtime 1x.
func BenchmarkSizing_Nodes(b *testing.B) {
	for _, load := range []struct {
		scenario string
		rate     int
	}{{"register", 100}, {"register", 1000}, {"grpc-persistent", 100}} {
		for _, size := range []int{3, 5} {
			b.Run(fmt.Sprintf("%s/rate=%d/nodes=%d", load.scenario, load.rate, size), func(b *testing.B) {
				c := startSizedCluster(b, size)
				idle, _ := c.watch(sizingWarmUp)
				finish := c.call(load.scenario, load.rate, sizingWarmUp+sizingTime)
				<-time.After(sizingWarmUp)
				loaded, _ := c.watch(sizingTime)
				finish()
				change := loaded.plus(-1, idle).times(1 / float64(load.rate))
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(change[needCores]*1e6, "µs/change")
				b.ReportMetric(change[needNetwork], "B-sent/change")
			})
		}
	}
}

// show prints a result. The log of a benchmark would be cut after ten lines.
func show(name string, n need) {
	_, _ = fmt.Fprintf(os.Stdout, "%s: %.4f cores, %.2f MB of data, %.1f KB/s sent, %.1f KB/s written\n",
		name, n[needCores], n[needData]/1e6, n[needNetwork]/1e3, n[needDisk]/1e3)
}
