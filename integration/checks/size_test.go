//go:build linux && !race

package checks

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
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// checksAre waits until the node has this number of checks in a state.
func checksAre(tb testing.TB, state string, count int, nodes ...*Node) {
	tb.Helper()
	Eventually(tb, Secs(90), func() error {
		found := 0
		for _, n := range nodes {
			found += int(n.Metric(tb, "rollcall_check_targets", `state="`+state+`"`))
		}
		if found != count {
			return fmt.Errorf("%d checks are %s, want %d", found, state, count)
		}
		return nil
	})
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
	AloneAtFullSize(t)
	n := StartNode(t, WithArgs("--bind", "127.0.0.1"))
	s := NewService(t)
	count := 60
	during := Secs(10)
	if FullSize() {
		count, during = 5000, 10*time.Minute
	}
	l := listenAt(t, "0.0.0.0", 0)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(Secs(0.8)):
		case <-r.Context().Done():
		}
	})}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	RegisterHosts(t, s, portOf(l), 1, n)
	CheckWith(t, n, s, "HTTP")
	RegisterHosts(t, s, portOf(l), count, n)
	checksAre(t, "up", count, n)
	Pause(t, during)
	require.Zero(t, unhealthyLines(n))
	checksAre(t, "up", count, n)
}

// check-rate lengthens the interval of stable targets, here to five minutes. It does not delay the
// probes that confirm a failure.
func TestChecks_RateDoesNotDelayAVerdict(t *testing.T) {
	t.Parallel()
	n := StartNode(t, WithArgs("--bind", "127.0.0.1", "--check-rate", "1"))
	s := NewService(t)
	port := portOf(acceptAt(t, "0.0.0.0", 0))
	RegisterHosts(t, NewService(t), port, 300, n)
	RegisterHosts(t, s, port, 1, n)
	checksAre(t, "up", 300, n) // equal addresses share a target
	CheckWith(t, n, s, "HTTP") // which the target does not speak
	checksAre(t, "down", 1, n)
}

// A node without a network cannot know whether its targets are alive.
func TestChecks_StandaloneNodeWithoutNetwork(t *testing.T) {
	t.Parallel()
	const count = 100
	network := StartNetwork(t)
	n := StartNode(t, network.On())
	s := NewService(t)
	bridge := network.Address(TestHost)
	for range count {
		Register(t, n, Persistent(s.At(bridge, portOf(listenAt(t, bridge, 0)))))
	}
	checksAre(t, "up", count, n)
	network.CutTest(t, n)
	Eventually(t, Secs(30), func() error {
		if !strings.Contains(n.Logs(), "event=check-frozen") {
			return fmt.Errorf("not noticed")
		}
		return nil
	})
	Pause(t, Secs(5))
	Eventually(t, Secs(30), func() error {
		out, err := exec.CommandContext(t.Context(), "ip", "netns", "exec", n.Netns,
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
	if FullSize() {
		count = 1000
	}
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	s := NewService(t)
	bridge := network.Address(TestHost)
	ports := make([]int, count)
	for k := range ports {
		ports[k] = portOf(listenAt(t, bridge, 0))
		Register(t, c.Nodes[k%3], Persistent(s.At(bridge, ports[k])))
	}
	alive := c.Nodes[0]
	// If all were unhealthy, clients would see all as healthy.
	Register(t, alive, Persistent(s.At(alive.Host, alive.HTTPPort())))
	checksAre(t, "up", count+1, c.Nodes...)
	sub := Subscriber(t, c.Nodes[1], s, "")
	for _, n := range c.Nodes {
		network.Rule(t, n, fmt.Sprintf("-A OUTPUT -d %s -p tcp --dport 1024: --syn -j DROP", bridge))
	}
	began, pushes := time.Now(), 0
	sub.PushUntil(t, Secs(60), func(info ServiceInfo) bool {
		pushes++
		return !slices.ContainsFunc(info.Hosts, func(h Host) bool { return h.Healthy && h.IP == bridge })
	})
	t.Logf("%d instances were unhealthy after %v and %d pushes", count, time.Since(began).Round(time.Millisecond), pushes)
}

// Without checks, instances are healthy whatever was found before.
func TestChecks_None(t *testing.T) {
	t.Parallel()
	n := StartNode(t, WithArgs("--bind", "127.0.0.1"))
	s := NewService(t)
	Register(t, n, Persistent(s.At("127.0.0.1", 1)))
	checksAre(t, "down", 1, n)
	CheckWith(t, n, s, "NONE")
	Eventually(t, Secs(10), func() error {
		if sick(t, n, s) != 0 {
			return fmt.Errorf("unhealthy without a check")
		}
		return nil
	})
	for range 10 {
		n.Restart(t)
		require.Zero(t, sick(t, n, s))
	}
	stayWell(t, Secs(5), s, n)
}

// A job registers a dead instance again and again. It stays unhealthy, and has the metadata of the last
// registration.
func TestChecks_RepeatedRegistration(t *testing.T) {
	t.Parallel()
	n := StartNode(t, WithArgs("--bind", "127.0.0.1"))
	s := NewService(t)
	Register(t, n, Persistent(s.At("127.0.0.1", 1)))
	checksAre(t, "down", 1, n)
	for k := range 20 {
		counter := fmt.Sprint(k)
		Register(t, n, Persistent(s.At("127.0.0.1", 1)).With(Params{"metadata": "counter=" + counter}))
		for end := time.Now().Add(Secs(0.5)); time.Now().Before(end); Pause(t, Secs(0.05)) {
			host := OnlyHost(t, List(t, n, s.Params()))
			require.False(t, host.Healthy)
			require.Equal(t, counter, host.Metadata["counter"])
		}
	}
}

// A verdict does not overwrite a registration that is made at the same time.
func TestChecks_FlappingKeepsRegistrations(t *testing.T) {
	OnlyAtFullSize(t)
	t.Parallel()
	c := StartCluster(t, 3)
	s := NewService(t)
	h := &host{ip: "127.0.4.1"}
	h.listen(t)
	counter := 0
	for change := range 7 {
		healthy := change%2 == 1
		if h.close(); healthy {
			h.listen(t)
		}
		Eventually(t, Secs(30), func() error {
			counter++
			n := c.Nodes[counter%3]
			Register(t, n, Persistent(s.At(h.ip, h.port)).With(Params{"metadata": fmt.Sprint("counter=", counter)}))
			Pause(t, Secs(0.05))
			found := OnlyHost(t, List(t, n, s.Params()))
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
	AloneAtFullSize(t)
	n := StartNode(t, WithArgs("--bind", "127.0.0.1"))
	closed := NewService(t)
	open := NewService(t)
	for port := range 200 {
		Register(t, n, Persistent(closed.At("127.0.0.1", 1+port)))
	}
	probes := func() float64 { return n.Metric(t, "rollcall_check_probes_total") }
	Pause(t, Secs(3))
	began, before := time.Now(), probes()
	Pause(t, Secs(3))
	made := probes() - before
	require.LessOrEqual(t, made, time.Since(began).Seconds()*20+10)

	count := 500
	if FullSize() {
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
	RegisterHosts(t, open, portOf(l), count, n)
	checksAre(t, "up", count, n)
	burstAfterRestart := func() (most int) {
		n.Stop(t)
		mu.Lock()
		times = nil
		mu.Unlock()
		require.NoError(t, n.Start())
		Pause(t, Secs(4))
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
	OnlyAtFullSize(t)
	Alone(t)
	program, err := filepath.Abs(os.Getenv("ROLLCALL_BINARY"))
	require.NoError(t, err)
	script := filepath.Join(t.TempDir(), "rollcall")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\nulimit -n 256\nexec "+program+` "$@"`+"\n"), 0o700)) //nolint:gosec // must run
	c := StartCluster(t, 3)
	s := NewService(t)
	few := StartNode(t, WithArgs("--bind", "127.0.0.1"), WithProgram(script))
	t2 := NewService(t)
	const count, each = 10_000, 500
	for first := 0; first < count; first += each { // the queue of a single listener would overflow
		port := portOf(acceptAt(t, "0.0.0.0", 0))
		RegisterRange(t, s, port, first, first+each, c.Nodes...)
		RegisterRange(t, t2, port, first, first+each, few)
	}
	checksAre(t, "up", count, c.Nodes...)
	checksAre(t, "up", count, few)
	occupyCPUs(t, 4, 0) // goroutines would starve the targets, which this process serves
	Pause(t, 10*time.Minute)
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
	OnlyAtFullSize(t)
	Alone(t)
	if testedInOwnNetwork(t) {
		return
	}
	outages, err := strconv.Atoi(cmp.Or(os.Getenv("ROLLCALL_TEST_OUTAGES"), "2"))
	require.NoError(t, err)
	const count, each = 50_000, 1000
	c := StartCluster(t, 3)
	other := NewService(t)
	port := portOf(acceptAt(t, "0.0.0.0", 0))
	RegisterRange(t, other, port, count, count+each, c.Nodes...)
	zone := make(map[*host]Service)
	for first := 0; first < count; first += each {
		h := &host{ip: "0.0.0.0"}
		h.listen(t)
		t.Cleanup(h.close)
		zone[h] = NewService(t)
		RegisterRange(t, zone[h], h.port, first, first+each, c.Nodes...)
	}
	checksAre(t, "up", count+each, c.Nodes...)
	total := func(name string, labels ...string) (sum int) {
		for _, n := range c.Nodes {
			sum += int(n.Metric(t, name, labels...))
		}
		return sum
	}
	term := c.Nodes[0].Metric(t, "rollcall_raft_term")
	require.Positive(t, term)
	elections := func() int { return int(c.Nodes[0].Metric(t, "rollcall_raft_term") - term) }
	step := func(name, state string, want int, change func(*host)) {
		began, slowest := time.Now(), time.Duration(0)
		for h := range zone {
			change(h)
		}
		for found := -1; found != want; Pause(t, Secs(0.2)) {
			require.Less(t, time.Since(began), 5*time.Minute, "%s: %d are %s", name, found, state)
			for _, n := range c.Nodes {
				sent := time.Now()
				Register(t, n, Persistent(other.At("127.0.0.1", port)).With(Params{"metadata": fmt.Sprint("at=", sent.UnixNano())}))
				slowest = max(slowest, time.Since(sent))
				require.Less(t, n.Metric(t, "process_open_fds"), 4096+2000.0)
			}
			found = total("rollcall_check_targets", `state="`+state+`"`)
		}
		t.Logf("%s: all noticed after %v; slowest registration %v; %.0f MB; %d elections so far", name, time.Since(began).Round(time.Second),
			slowest.Round(time.Millisecond), c.Nodes[0].Metric(t, "process_resident_memory_bytes")/1e6, elections())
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
				ConfigureChecks(t, c.Nodes[0], zone[h], fmt.Sprintf(`{"type":"TCP","timeout":"%dms"}`, 1000+n))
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
