//go:build linux && !race

package checks

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	. "rollcall/integration"
)

// serveChecks answers checks of a type at all addresses of this machine, and returns the port.
func serveChecks(tb testing.TB, kind string) int {
	tb.Helper()
	if kind != "HTTP" && kind != "GRPC" {
		return portOf(acceptAt(tb, "0.0.0.0", 0))
	}
	l := listenAt(tb, "0.0.0.0", 0)
	switch kind {
	case "HTTP":
		server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
		go func() { _ = server.Serve(l) }()
	case "GRPC":
		server := grpc.NewServer()
		grpc_health_v1.RegisterHealthServer(server, health.NewServer())
		go func() { _ = server.Serve(l) }()
		tb.Cleanup(server.Stop)
	}
	return portOf(l)
}

// inOwnNetwork returns a command that runs this program in a new network namespace, and nil within
// that namespace. On a machine with a stateful firewall, thousands of probes in a second fill the
// connection tracking table, and the kernel then drops packets, also on loopback.
func inOwnNetwork(tb testing.TB, args ...string) *exec.Cmd {
	tb.Helper()
	const variable = "ROLLCALL_TEST_OWN_NETWORK"
	if os.Getenv(variable) != "" {
		return nil
	}
	cmd := exec.CommandContext(tb.Context(), "unshare", "--map-root-user", "--net", "sh", "-c", `ip link set lo up && exec "$@"`, "sh", os.Args[0])
	cmd.Args = append(cmd.Args, args...)
	cmd.Env = append(os.Environ(), variable+"=1")
	cmd.SysProcAttr = ChildAttr()
	return cmd
}

// testedInOwnNetwork runs a test again by [inOwnNetwork]. It returns false within that namespace.
func testedInOwnNetwork(t *testing.T) bool {
	t.Helper()
	cmd := inOwnNetwork(t, "-test.v", "-test.run=^"+t.Name()+"$")
	if cmd == nil {
		return false
	}
	AwaitTurn(t)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	require.NoError(t, cmd.Run())
	return true
}

// ranInOwnNetwork runs a benchmark again by [inOwnNetwork], and reports its metrics. It returns false
// within that namespace.
func ranInOwnNetwork(b *testing.B) bool {
	b.Helper()
	cmd := inOwnNetwork(b, "-test.run=^$", "-test.benchtime=1x", "-test.bench=^"+strings.ReplaceAll(b.Name(), "/", "$/^")+"$")
	if cmd == nil {
		return false
	}
	output, err := cmd.CombinedOutput()
	require.NoError(b, err, "%s", output)
	result := regexp.MustCompile(`(?m)^` + b.Name() + `\S*\s+1\s+(.+)$`).FindSubmatch(output)
	require.NotNil(b, result, "%s", output)
	b.ReportMetric(0, "ns/op")
	for metric := range slices.Chunk(strings.Fields(string(result[1])), 2) {
		value, err := strconv.ParseFloat(metric[0], 64)
		require.NoError(b, err)
		b.ReportMetric(value, metric[1])
	}
	return true
}

// BenchmarkChecks_Ephemeral measures what HTTP checks of 10,000 ephemeral instances add to the CPU time of a node.
func BenchmarkChecks_Ephemeral(b *testing.B) {
	if ranInOwnNetwork(b) {
		return
	}
	const services, size, during = 100, 100, 20 * time.Second
	n, port := StartNode(b, WithArgs("--bind", "127.0.0.1")), serveChecks(b, "HTTP")
	conn := Connect(b, n.GRPCAddr())
	for s := range services {
		var instances []Fields
		for k := range size {
			instances = append(instances, Instance(fmt.Sprintf("127.1.%d.%d", s, 1+k), port))
		}
		conn.Batch(b, Service{Group: "DEFAULT_GROUP", Name: fmt.Sprint("s", s)}, instances...).OK(b)
	}
	share := func() float64 {
		before := UsageOf(b, []*Node{n})[0]
		<-time.After(during)
		return 100 * (UsageOf(b, []*Node{n})[0].CPU - before.CPU).Seconds() / during.Seconds()
	}
	b.ReportMetric(share(), "%core-unchecked")
	for s := range services {
		n.RequireTool(b, "checks", "set", fmt.Sprint("s", s), "--type", "http")
	}
	checksAre(b, "up", services*size, n)
	probes := n.Metric(b, "rollcall_check_probes_total")
	b.ReportMetric(share(), "%core")
	b.ReportMetric((n.Metric(b, "rollcall_check_probes_total")-probes)/during.Seconds(), "checks/s")
}

// BenchmarkChecks_Cost measures the processor time of one check at 5,000 checks per second, and
// with as many as the machine can make.
func BenchmarkChecks_Cost(b *testing.B) {
	for _, x := range []struct {
		name, kind, interval string
		count, rate          int
	}{
		{"TCP", "TCP", "2s", 10_000, 5000},
		{"HTTP", "HTTP", "2s", 10_000, 5000},
		{"GRPC", "GRPC", "2s", 10_000, 5000},
		{"GRPC-reused", "GRPC", "500ms", 2000, 5000}, // the most that reused connections allow
		{"TCP-unlimited", "TCP", "500ms", 10_000, 1_000_000},
		{"HTTP-unlimited", "HTTP", "500ms", 10_000, 1_000_000},
	} {
		b.Run(x.name, func(b *testing.B) {
			if ranInOwnNetwork(b) {
				return
			}
			const during = 20 * time.Second
			n, s := StartNode(b, WithArgs("--bind", "127.0.0.1", "--check-rate", fmt.Sprint(x.rate))), Service{Name: "targets"}
			port := serveChecks(b, x.kind)
			RegisterHosts(b, s, port, 1, n)
			ConfigureChecks(b, n, s, fmt.Sprintf(`{"type":%q,"interval":%q}`, x.kind, x.interval))
			RegisterHosts(b, s, port, x.count, n)
			checksAre(b, "up", x.count, n)
			probes := n.Metric(b, "rollcall_check_probes_total")
			before := UsageOf(b, []*Node{n})[0]
			<-time.After(during)
			after := UsageOf(b, []*Node{n})[0]
			made := n.Metric(b, "rollcall_check_probes_total") - probes
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(made/during.Seconds(), "checks/s")
			b.ReportMetric(100*(after.CPU-before.CPU).Seconds()/during.Seconds(), "%core")
			b.ReportMetric(float64(after.RSS)/(1<<20), "MB")
			if made > 0 {
				b.ReportMetric(float64((after.CPU-before.CPU).Microseconds())/made, "µs/check")
			}
			b.ReportMetric(n.Metric(b, "process_open_fds"), "files")
			sockets, err := os.ReadFile("/proc/net/sockstat")
			require.NoError(b, err)
			for line := range strings.Lines(string(sockets)) {
				var inUse, orphan, wait int
				if k, _ := fmt.Sscanf(line, "TCP: inuse %d orphan %d tw %d", &inUse, &orphan, &wait); k == 3 {
					b.ReportMetric(float64(wait), "TIME_WAIT")
				}
			}
		})
	}
}

// BenchmarkChecks_Memory measures the memory of each of three nodes with 100,000 persistent
// instances that clients have listed: the live heap, and the resident size.
func BenchmarkChecks_Memory(b *testing.B) {
	for _, kind := range []string{"NONE", "TCP"} {
		b.Run(kind, func(b *testing.B) {
			if ranInOwnNetwork(b) {
				return
			}
			const count, each = 100_000, 1000
			c := StartCluster(b, 3)
			var services []Service
			for first := 0; first < count; first += each {
				s, port := Service{Name: fmt.Sprint("targets-", first)}, serveChecks(b, kind)
				services = append(services, s)
				RegisterRange(b, s, port, first, first+1, c.Nodes[0])
				CheckWith(b, c.Nodes[0], s, kind)
				RegisterRange(b, s, port, first, first+each, c.Nodes...)
			}
			if kind != "NONE" {
				checksAre(b, "up", count, c.Nodes...)
			}
			for _, n := range c.Nodes {
				for _, s := range services {
					r, err := n.TryRaw(http.MethodGet, "/nacos/v1/ns/instance/list", s.Params().Encode(), "")
					require.NoError(b, err)
					require.Equal(b, http.StatusOK, r.Status, r.Body)
				}
			}
			for range 30 { // scrapes make garbage, so both heaps grow to their limits as on a busy node
				<-time.After(2 * time.Second)
				for _, n := range c.Nodes {
					n.Metric(b, "process_resident_memory_bytes")
				}
			}
			var heap, resident float64
			for _, n := range c.Nodes {
				heap += n.Metric(b, "go_memstats_next_gc_bytes") / 2
				resident += n.Metric(b, "process_resident_memory_bytes")
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(heap/3e6, "heap-MB")
			b.ReportMetric(resident/3e6, "RSS-MB")
		})
	}
}

// BenchmarkChecks_Notice measures the time from an event at an instance to the push at a subscriber of
// another node, beside 900 healthy instances.
func BenchmarkChecks_Notice(b *testing.B) {
	const count = 100
	c, port := StartCluster(b, 3), serveChecks(b, "TCP")
	RegisterHosts(b, Service{Name: "others"}, port, 900, c.Nodes...)
	hosts, subscribers := make([]*host, count), make([]*Conn, count)
	for k := range hosts {
		hosts[k] = &host{ip: fmt.Sprint("127.100.0.", k+1)}
		hosts[k].listen(b)
		b.Cleanup(hosts[k].close)
		s := Service{Name: fmt.Sprint("watched-", k)}
		RegisterHosts(b, s, port, 1, c.Nodes[k%3]) // if all are unhealthy, clients see all as healthy
		r, err := c.Nodes[k%3].TryRaw(http.MethodPost, "/nacos/v1/ns/instance",
			Persistent(s.At(hosts[k].ip, hosts[k].port)).Encode(), "")
		require.NoError(b, err)
		require.Equal(b, http.StatusOK, r.Status, r.Body)
		subscribers[k] = Connect(b, c.Nodes[(k+1)%3].GRPCAddr())
		subscribers[k].Subscribe(b, s, "")
	}
	checksAre(b, "up", 900+count, c.Nodes...)
	for _, x := range []struct {
		name    string
		change  func(h *host)
		healthy bool
	}{
		{"refused", func(h *host) { h.close() }, false},
		{"back after refusals", func(h *host) { h.listen(b) }, true},
		{"silent", func(h *host) { h.fallSilent(b) }, false},
		{"back after silence", func(h *host) { h.close(); h.listen(b) }, true},
	} {
		b.Run(x.name, func(b *testing.B) {
			times := make([]time.Duration, count)
			var wg sync.WaitGroup
			for k, h := range hosts {
				<-time.After(53 * time.Millisecond) // so that they meet each moment between two checks
				wg.Go(func() {
					began := time.Now()
					x.change(h)
					subscribers[k].PushUntil(b, 30*time.Second, func(info ServiceInfo) bool {
						found, ok := info.Host(h.l.Addr().String())
						return ok && found.Healthy == x.healthy
					})
					times[k] = time.Since(began)
				})
			}
			wg.Wait()
			ReportLatencies(b, times)
			<-time.After(10 * time.Second) // checks are as seldom as before
		})
	}
}
