//go:build linux && !race

package integration

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// registerHosts registers persistent instances on different hosts, which are all this machine.
func registerHosts(tb testing.TB, s Service, port, count int, nodes ...*Node) {
	tb.Helper()
	registerRange(tb, s, port, 0, count, nodes...)
}

// registerRange registers the hosts from number first up to end, exclusive.
func registerRange(tb testing.TB, s Service, port, first, end int, nodes ...*Node) {
	tb.Helper()
	var (
		wg     sync.WaitGroup
		next   atomic.Int64
		failed atomic.Pointer[string]
	)
	next.Store(int64(first))
	for range 32 { // a node with 256 files accepts 64 connections of one address
		wg.Go(func() {
			for k := int(next.Add(1)) - 1; k < end; k = int(next.Add(1)) - 1 {
				query := persistent(s.at(fmt.Sprintf("127.%d.%d.%d", 1+k/40000, k/200%200, 1+k%200), port)).encode()
				if r, err := nodes[k%len(nodes)].TryRaw(http.MethodPost, "/nacos/v1/ns/instance", query, ""); err != nil || r.Status != http.StatusOK {
					text := fmt.Sprint(err, r.Status, r.Body)
					failed.Store(&text)
				}
			}
		})
	}
	wg.Wait()
	if text := failed.Load(); text != nil {
		require.Fail(tb, "a registration failed", *text)
	}
}

// checkWith sets the type of a service's checks.
func checkWith(tb testing.TB, n *Node, s Service, kind string) {
	tb.Helper()
	configureChecks(tb, n, s, `{"type":"`+kind+`"}`)
}

// configureChecks sets all their settings, as JSON.
func configureChecks(tb testing.TB, n *Node, s Service, checker string) {
	tb.Helper()
	r, err := n.TryRaw(http.MethodPut, "/nacos/v1/ns/cluster", s.Params().With(Params{
		"clusterName": "DEFAULT", "checkPort": "80", "useInstancePort4Check": "true", "healthChecker": checker,
	}).encode(), "")
	require.NoError(tb, err)
	require.Equal(tb, http.StatusOK, r.Status, r.Body)
}

// checksAre waits until the node has this number of checks in a state.
func checksAre(tb testing.TB, state string, count int, nodes ...*Node) {
	tb.Helper()
	eventually(tb, secs(90), func() error {
		found := 0
		for _, n := range nodes {
			found += int(n.metric(tb, "rollcall_check_targets", `state="`+state+`"`))
		}
		if found != count {
			return fmt.Errorf("%d checks are %s, want %d", found, state, count)
		}
		return nil
	})
}

// metric returns the sum of a metric's series with these labels.
func (n *Node) metric(tb testing.TB, name string, labels ...string) float64 {
	tb.Helper()
	r, err := n.TryRaw(http.MethodGet, "/metrics", "", "")
	require.NoError(tb, err)
	sum := 0.0
	for line := range strings.Lines(r.Body) {
		series, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		base, rest, _ := strings.Cut(series, "{")
		if base != name || slices.ContainsFunc(labels, func(l string) bool { return !strings.Contains(rest, l) }) {
			continue
		}
		v, err := strconv.ParseFloat(value, 64)
		require.NoError(tb, err)
		sum += v
	}
	return sum
}

// unhealthyLines counts the changes to unhealthy that the nodes logged.
func unhealthyLines(nodes ...*Node) int {
	count := 0
	for _, n := range nodes {
		count += strings.Count(n.Logs(), "event=unhealthy")
	}
	return count
}

// Instances that need nearly a second for an answer are healthy.
func TestChecks_SlowAnswers(t *testing.T) {
	aloneAtFullSize(t)
	n, s, count, during := StartNode(t, WithArgs("--bind", "127.0.0.1")), newService(t), 60, secs(10)
	if fullSize() {
		count, during = 5000, 10*time.Minute
	}
	l := listenAt(t, "0.0.0.0", 0)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(secs(0.8)):
		case <-r.Context().Done():
		}
	})}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	registerHosts(t, s, portOf(l), 1, n)
	checkWith(t, n, s, "HTTP")
	registerHosts(t, s, portOf(l), count, n)
	checksAre(t, "up", count, n)
	pause(t, during)
	require.Zero(t, unhealthyLines(n))
	checksAre(t, "up", count, n)
}

// check-rate lengthens the interval of stable targets, here to five minutes. It does not delay the
// probes that confirm a failure.
func TestChecks_RateDoesNotDelayAVerdict(t *testing.T) {
	t.Parallel()
	n, s := StartNode(t, WithArgs("--bind", "127.0.0.1", "--check-rate", "1")), newService(t)
	port := portOf(acceptAt(t, "0.0.0.0", 0))
	registerHosts(t, newService(t), port, 300, n)
	registerHosts(t, s, port, 1, n)
	checksAre(t, "up", 300, n) // equal addresses share a target
	checkWith(t, n, s, "HTTP") // which the target does not speak
	checksAre(t, "down", 1, n)
}

// A node without a network cannot know whether its targets are alive.
func TestChecks_StandaloneNodeWithoutNetwork(t *testing.T) {
	t.Parallel()
	const count = 100
	network := StartNetwork(t)
	n, s := StartNode(t, network.On()), newService(t)
	bridge := network.address(testHost)
	for range count {
		register(t, n, persistent(s.at(bridge, portOf(listenAt(t, bridge, 0)))))
	}
	checksAre(t, "up", count, n)
	network.CutTest(t, n)
	eventually(t, secs(30), func() error {
		if !strings.Contains(n.Logs(), "event=check-frozen") {
			return fmt.Errorf("not noticed")
		}
		return nil
	})
	pause(t, secs(5))
	eventually(t, secs(30), func() error {
		out, err := exec.CommandContext(t.Context(), "ip", "netns", "exec", n.netns,
			"curl", "-s", "--noproxy", "*", "-H", "Authorization: Bearer "+n.OperatorToken(), "http://"+n.Addr()+"/metrics").Output()
		if err == nil && !strings.Contains(string(out), "\nrollcall_check_frozen 1") {
			return fmt.Errorf("rollcall_check_frozen is not 1")
		}
		return err
	})
	network.Heal(t)
	checksAre(t, "up", count, n)
	require.Zero(t, unhealthyLines(n))
}

// All instances of a host fail with it. The log shows how soon subscribers know, and after how many pushes.
func TestChecks_DeadHost(t *testing.T) {
	t.Parallel()
	count := 100
	if fullSize() {
		count = 1000
	}
	network := StartNetwork(t)
	c, s := StartCluster(t, 3, network.On()), newService(t)
	bridge := network.address(testHost)
	ports := make([]int, count)
	for k := range ports {
		ports[k] = portOf(listenAt(t, bridge, 0))
		register(t, c.Nodes[k%3], persistent(s.at(bridge, ports[k])))
	}
	alive := c.Nodes[0]
	register(t, alive, persistent(s.at(alive.host, alive.HTTPPort()))) // if all were unhealthy, clients would see all as healthy
	checksAre(t, "up", count+1, c.Nodes...)
	sub := subscriber(t, c.Nodes[1], s, "")
	for _, n := range c.Nodes {
		network.rule(t, n, fmt.Sprintf("-A OUTPUT -d %s -p tcp --dport 1024: --syn -j DROP", bridge))
	}
	began, pushes := time.Now(), 0
	sub.PushUntil(t, secs(60), func(info ServiceInfo) bool {
		pushes++
		return !slices.ContainsFunc(info.Hosts, func(h Host) bool { return h.Healthy && h.IP == bridge })
	})
	t.Logf("%d instances were unhealthy after %v and %d pushes", count, time.Since(began).Round(time.Millisecond), pushes)
}

// Without checks, instances are healthy whatever was found before.
func TestChecks_None(t *testing.T) {
	t.Parallel()
	n, s := StartNode(t, WithArgs("--bind", "127.0.0.1")), newService(t)
	register(t, n, persistent(s.at("127.0.0.1", 1)))
	checksAre(t, "down", 1, n)
	checkWith(t, n, s, "NONE")
	eventually(t, secs(10), func() error {
		if sick(t, n, s) != 0 {
			return fmt.Errorf("unhealthy without a check")
		}
		return nil
	})
	for range 10 {
		n.Restart(t)
		require.Zero(t, sick(t, n, s))
	}
	stayWell(t, secs(5), s, n)
}

// A job registers a dead instance again and again. It stays unhealthy, and has the metadata of the last
// registration.
func TestChecks_RepeatedRegistration(t *testing.T) {
	t.Parallel()
	n, s := StartNode(t, WithArgs("--bind", "127.0.0.1")), newService(t)
	register(t, n, persistent(s.at("127.0.0.1", 1)))
	checksAre(t, "down", 1, n)
	for k := range 20 {
		counter := fmt.Sprint(k)
		register(t, n, persistent(s.at("127.0.0.1", 1)).With(Params{"metadata": "counter=" + counter}))
		for end := time.Now().Add(secs(0.5)); time.Now().Before(end); pause(t, secs(0.05)) {
			host := onlyHost(t, list(t, n, s.Params()))
			require.False(t, host.Healthy)
			require.Equal(t, counter, host.Metadata["counter"])
		}
	}
}

// A verdict does not overwrite a registration that is made at the same time.
func TestChecks_FlappingKeepsRegistrations(t *testing.T) {
	onlyAtFullSize(t)
	t.Parallel()
	c, s, h := StartCluster(t, 3), newService(t), &host{ip: "127.0.4.1"}
	h.listen(t)
	counter := 0
	for change := range 7 {
		healthy := change%2 == 1
		if h.close(); healthy {
			h.listen(t)
		}
		eventually(t, secs(30), func() error {
			counter++
			n := c.Nodes[counter%3]
			register(t, n, persistent(s.at(h.ip, h.port)).With(Params{"metadata": fmt.Sprint("counter=", counter)}))
			pause(t, secs(0.05))
			found := onlyHost(t, list(t, n, s.Params()))
			require.Equal(t, fmt.Sprint(counter), found.Metadata["counter"])
			if found.Healthy != healthy {
				return fmt.Errorf("healthy is not %v", healthy)
			}
			return nil
		})
	}
}

// A registration must not make the node scan the ports of a host, and a start must not open connections
// to all known targets at once.
func TestChecks_Connections(t *testing.T) {
	aloneAtFullSize(t)
	n, closed, open := StartNode(t, WithArgs("--bind", "127.0.0.1")), newService(t), newService(t)
	for port := range 200 {
		register(t, n, persistent(closed.at("127.0.0.1", 1+port)))
	}
	probes := func() float64 { return n.metric(t, "rollcall_check_probes_total") }
	pause(t, secs(3))
	began, before := time.Now(), probes()
	pause(t, secs(3))
	made := probes() - before
	require.LessOrEqual(t, made, time.Since(began).Seconds()*20+10)

	count := 500
	if fullSize() {
		count = 10_000
	}
	l := listenAt(t, "0.0.0.0", 0)
	var mu sync.Mutex
	var times []time.Time
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_ = conn.Close()
			mu.Lock()
			times = append(times, time.Now())
			mu.Unlock()
		}
	}()
	registerHosts(t, open, portOf(l), count, n)
	checksAre(t, "up", count, n)
	burstAfterRestart := func() (most int) {
		n.Stop(t)
		mu.Lock()
		times = nil
		mu.Unlock()
		require.NoError(t, n.Start())
		pause(t, secs(4))
		mu.Lock()
		defer mu.Unlock()
		for from, to := 0, 0; to < len(times); to++ {
			for times[to].Sub(times[from]) > 100*time.Millisecond {
				from++
			}
			most = max(most, to-from+1)
		}
		t.Logf("%d connections in the first 4 s, at most %d in 100 ms", len(times), most)
		return most
	}
	// A busy machine also makes bursts: connections queue up while this process waits for a CPU.
	most := burstAfterRestart()
	for again := 0; again < 4 && most >= count/4; again++ {
		most = burstAfterRestart()
	}
	require.Less(t, most, count/4)
}

// A node with few file descriptors and a busy machine takes no instance out.
func TestChecks_BusyMachine(t *testing.T) {
	onlyAtFullSize(t)
	program, err := filepath.Abs(os.Getenv("ROLLCALL_BINARY"))
	require.NoError(t, err)
	script := filepath.Join(t.TempDir(), "rollcall")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\nulimit -n 256\nexec "+program+` "$@"`+"\n"), 0o700)) //nolint:gosec // must run
	c, s := StartCluster(t, 3), newService(t)
	few, t2 := StartNode(t, WithArgs("--bind", "127.0.0.1"), WithProgram(script)), newService(t)
	const count, each = 10_000, 500
	for first := 0; first < count; first += each { // the queue of a single listener would overflow
		port := portOf(acceptAt(t, "0.0.0.0", 0))
		registerRange(t, s, port, first, first+each, c.Nodes...)
		registerRange(t, t2, port, first, first+each, few)
	}
	checksAre(t, "up", count, c.Nodes...)
	checksAre(t, "up", count, few)
	occupyCPUs(t, 4, 0) // goroutines would starve the targets, which this process serves
	pause(t, 10*time.Minute)
	require.Zero(t, unhealthyLines(append(c.Nodes, few)...))
}

// host is a machine of its own as far as checks can see.
type host struct {
	ip      string
	port    int
	l       net.Listener
	waiting []net.Conn
}

func (h *host) listen(tb testing.TB) {
	tb.Helper()
	h.l = acceptAt(tb, h.ip, h.port)
	h.port = portOf(h.l)
}

// fallSilent makes the host ignore new connections. It opens a listener that accepts none, and fills its queue.
func (h *host) fallSilent(tb testing.TB) {
	tb.Helper()
	require.NoError(tb, h.l.Close())
	h.l = listenAt(tb, h.ip, h.port)
	raw, err := h.l.(*net.TCPListener).SyscallConn()
	require.NoError(tb, err)
	require.NoError(tb, raw.Control(func(fd uintptr) { err = syscall.Listen(int(fd), 0) })) //nolint:gosec // a file descriptor
	require.NoError(tb, err)
	for {
		conn, err := (&net.Dialer{Timeout: 50 * time.Millisecond}).DialContext(tb.Context(), "tcp", h.l.Addr().String())
		if err != nil {
			return
		}
		h.waiting = append(h.waiting, conn)
	}
}

func (h *host) close() {
	_ = h.l.Close()
	for _, conn := range h.waiting {
		_ = conn.Close()
	}
	h.waiting = nil
}

// A whole zone fails and returns, twice or as often as ROLLCALL_TEST_OUTAGES says. The cluster keeps its
// leader, accepts registrations, and takes no other instance out. The log shows how long each step took.
func TestChecks_MassOutage(t *testing.T) {
	onlyAtFullSize(t)
	if testedInOwnNetwork(t) {
		return
	}
	outages, err := strconv.Atoi(cmp.Or(os.Getenv("ROLLCALL_TEST_OUTAGES"), "2"))
	require.NoError(t, err)
	const count, each = 50_000, 1000
	c, other := StartCluster(t, 3), newService(t)
	port := portOf(acceptAt(t, "0.0.0.0", 0))
	registerRange(t, other, port, count, count+each, c.Nodes...)
	zone := make(map[*host]Service)
	for first := 0; first < count; first += each {
		h := &host{ip: "0.0.0.0"}
		h.listen(t)
		t.Cleanup(h.close)
		zone[h] = newService(t)
		registerRange(t, zone[h], h.port, first, first+each, c.Nodes...)
	}
	checksAre(t, "up", count+each, c.Nodes...)
	total := func(name string, labels ...string) (sum int) {
		for _, n := range c.Nodes {
			sum += int(n.metric(t, name, labels...))
		}
		return sum
	}
	term := c.Nodes[0].metric(t, "rollcall_raft_term")
	require.Positive(t, term)
	elections := func() int { return int(c.Nodes[0].metric(t, "rollcall_raft_term") - term) }
	step := func(name, state string, want int, change func(*host)) {
		began, slowest := time.Now(), time.Duration(0)
		for h := range zone {
			change(h)
		}
		for found := -1; found != want; pause(t, secs(0.2)) {
			require.Less(t, time.Since(began), 5*time.Minute, "%s: %d are %s", name, found, state)
			for _, n := range c.Nodes {
				sent := time.Now()
				register(t, n, persistent(other.at("127.0.0.1", port)).With(Params{"metadata": fmt.Sprint("at=", sent.UnixNano())}))
				slowest = max(slowest, time.Since(sent))
				require.Less(t, n.metric(t, "process_open_fds"), 4096+2000.0)
			}
			found = total("rollcall_check_targets", `state="`+state+`"`)
		}
		t.Logf("%s: all noticed after %v; slowest registration %v; %.0f MB; %d elections so far", name, time.Since(began).Round(time.Second),
			slowest.Round(time.Millisecond), c.Nodes[0].metric(t, "process_resident_memory_bytes")/1e6, elections())
	}
	for n := range outages {
		if n%2 == 0 {
			step(fmt.Sprint(n+1, " refused"), "down", count, (*host).close)
		} else {
			step(fmt.Sprint(n+1, " silent"), "down", count, func(h *host) { h.fallSilent(t) })
		}
		step(fmt.Sprint(n+1, " back"), "up", count+each+1, func(h *host) {
			h.close()
			h.listen(t)
			if n >= 2 { // flapping instances return ever later, unless their checks change
				configureChecks(t, c.Nodes[0], zone[h], fmt.Sprintf(`{"type":"TCP","timeout":"%dms"}`, 1000+n))
			}
		})
	}
	t.Logf("%d outages, %d elections", outages, elections())
	require.Zero(t, elections(), raftLines(c.Nodes))
	require.Equal(t, outages*count, unhealthyLines(c.Nodes...))
}

// raftLines returns what the nodes have logged about Raft. The end of a log has only verdicts.
func raftLines(nodes []*Node) string {
	var out strings.Builder
	for _, n := range nodes {
		for line := range strings.Lines(n.Logs()) {
			if strings.Contains(line, "component=raftstore") {
				out.WriteString(line)
			}
		}
	}
	return out.String()
}
