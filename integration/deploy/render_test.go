//go:build linux && !race

package deploy

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
	"rollcall/naming"
)

func ordersProvider(tb testing.TB, nodes []*Node, instances ...naming.Instance) *client.Client {
	tb.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers = nil
	for _, n := range nodes {
		cfg.Servers = append(cfg.Servers, n.Addr())
	}
	c, err := client.New(tb.Context(), cfg)
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = c.Close() })
	require.NoError(tb, c.RegisterBatch(tb.Context(), naming.ServiceKey{Name: "orders"}, instances))
	return c
}

// callSteadily sends requests to a proxy until the test ends, and fails it for each that is not served. One caller
// makes a connection for each request, and one keeps its connection. The others open theirs long before they use
// them, as browsers and pools do. Those reach a worker from before the reload, and need the retries of the recipe.
func callSteadily(t *testing.T, e *external.Edge) {
	t.Helper()
	dialEarly := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		<-time.After(2500 * time.Millisecond) // longer than a drain takes after the reload
		return conn, err
	}
	var callers sync.WaitGroup
	t.Cleanup(callers.Wait)
	start := func(transport *http.Transport, address string) {
		callers.Go(func() { call(t, &http.Client{Transport: transport, Timeout: external.RenderWait}, address) })
	}
	start(&http.Transport{DisableKeepAlives: true}, e.Address)
	start(new(http.Transport), e.RecipeAddress)
	for range 5 {
		start(&http.Transport{DisableKeepAlives: true, DialContext: dialEarly}, e.RecipeAddress)
	}
}

func call(t *testing.T, caller *http.Client, address string) {
	t.Helper()
	defer caller.CloseIdleConnections()
	request, _ := http.NewRequestWithContext(context.Background(), http.MethodGet, "http://"+address, nil) // it is valid
	calls := 0
	for tick := time.Tick(5 * time.Millisecond); t.Context().Err() == nil; <-tick {
		response, err := caller.Do(request)
		if err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK {
			calls++
		} else if t.Context().Err() == nil {
			t.Errorf("request %d has failed: %v %v", calls, response, err)
			return
		}
	}
	t.Log(calls, "requests, none failed")
}

// proxy is a program that reads a rendered file.
type proxy struct {
	template, file, reload string
	start                  func(*external.Edge)
}

// Requests flow through a proxy while its instances are drained and stopped. Each drain meets one fault.
func TestRender_NoRequestFailsInDrains(t *testing.T) {
	Long(t)
	t.Parallel()
	for name, p := range map[string]proxy{
		"nginx":   {"orders.tmpl", upstreams, reloadNginx, (*external.Edge).StartNginx},
		"HAProxy": {"haproxy.tmpl", "haproxy.cfg", reloadHAProxy, (*external.Edge).StartHAProxy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			drainUnderLoad(t, p)
		})
	}
}

func drainUnderLoad(t *testing.T, p proxy) {
	t.Helper()
	c := StartCluster(t, 3)
	e := external.NewEdge(t)
	random := rand.New(rand.NewPCG(TestSeed(t), 0))
	balancer := StartMoveBalancer(t, c.Nodes)
	type backend struct {
		*httptest.Server
		registration *client.Client
	}
	start := func() backend {
		s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		t.Cleanup(s.Close)
		return backend{s, ordersProvider(t, c.Nodes, naming.NewInstance("127.0.0.1", s.Listener.Addr().(*net.TCPAddr).Port))}
	}
	backends := []backend{start(), start(), start(), start(), start()}
	require.NoError(t, e.Render(c.Nodes[0], p.template, p.file, "--once").Wait())
	p.start(e)
	follow := func() *external.Background {
		return e.Render(balancer.Front, p.template, p.file, "--reload", p.reload)
	}
	renderer := follow()
	callSteadily(t, e)

	// A fault begins before the wait, and may return a part that happens during it.
	faults := []func(n, other *Node, address string) (during func()){
		func(*Node, *Node, string) func() { e.Write("delay", "2.5"); return nil },
		func(*Node, *Node, string) func() { e.Write("fail", ""); return balancer.CloseConnections },
		func(*Node, *Node, string) func() { e.Write("delay", "2.5"); return balancer.CloseConnections },
		func(_, other *Node, _ string) func() { return func() { other.Kill(t); other.Restart(t) } },
		func(n, _ *Node, address string) func() { // the next renderer never receives the instance
			renderer.Kill()
			awaitRenderers(t, n, 0)
			n.RequireTool(t, "instance", "drain", "orders", address, "--wait=0")
			e.Write("delay", "2.5")
			renderer = follow()
			awaitRenderers(t, n, 1)
			return nil
		},
	}
	drains := len(faults)
	if FullSize() {
		drains = 200
	}
	for round := range drains {
		k, at := random.IntN(len(backends)), random.IntN(len(c.Nodes))
		n, old := c.Nodes[at], backends[k]
		address := old.Listener.Addr().String()
		e.Await("loaded", address+" ")
		awaitRenderers(t, n, 1)
		during := faults[round%len(faults)](n, c.Nodes[(at+1)%len(c.Nodes)], address)
		var drain sync.WaitGroup
		drain.Go(func() {
			out, notes, code := n.Tool(t, "instance", "drain", "orders", address, "--wait")
			if code != 0 || strings.Contains(e.Read("loaded"), address+" ") {
				t.Errorf("drain %d of %s has exited with %d:\n%s%s\nthe proxy has:\n%s", round, address, code, out, notes,
					e.Read("loaded"))
			}
			old.Close()
		})
		if during != nil {
			Pause(t, 200*time.Millisecond+time.Duration(random.Int64N(int64(time.Second))))
			during()
		}
		drain.Wait()
		require.False(t, t.Failed())
		require.NoError(t, old.registration.Close())
		backends[k] = start()
		e.Await("loaded", backends[k].Listener.Addr().String()+" ")
	}
}

func TestRender_ContentThatNginxRefuses_FailsTheWait_AlsoAfterAReconnect(t *testing.T) {
	Long(t)
	t.Parallel()
	c := StartCluster(t, 3)
	e := external.NewEdge(t)
	n := c.Nodes[0]
	balancer := StartMoveBalancer(t, c.Nodes)
	const good = "upstream orders { server 127.0.0.1:1; }\n"
	e.Write(upstreams, good)
	e.Write("bad", "upstream orders { sever 127.0.0.1:2; }\n")
	n.RequireTool(t, "appconfig", "set", "orders.conf", e.Path(upstreams))
	e.StartNginx()
	renderer := e.Render(balancer.Front, "--data-id", "orders.conf", upstreams, "--reload", reloadNginx)
	e.Await("loaded", good)
	for range 2 {
		out, notes, code := n.Tool(t, "appconfig", "set", "orders.conf", e.Path("bad"), "--wait=4s")
		require.Equal(t, 1, code)
		require.Contains(t, out+notes, "127.0.0.1")
		balancer.CloseConnections()
	}
	renderer.AwaitOutput(t, `unknown directive "sever"`)
	e.Await(upstreams, good)
	n.RequireTool(t, "appconfig", "rollback", "orders.conf", "--wait")
}

func TestRender_FileSurvivesKillsAFullDiskAndStoppedNodes(t *testing.T) {
	Long(t)
	t.Parallel()
	c := StartCluster(t, 3)
	e := external.NewEdge(t)
	n := c.Nodes[0]
	random := rand.New(rand.NewPCG(TestSeed(t), 0))
	good, bad := strings.Repeat("good\n", 100_000), strings.Repeat("bad\n", 100_000)
	e.Write("file", good)
	e.Write("bad", bad)
	n.RequireTool(t, "appconfig", "set", "file", e.Path("bad"))
	const check = "touch began; sleep 0.02; ! grep -q bad file"
	for round := range 40 {
		_ = os.Remove(e.Path("began")) // the last renderer may not have got that far
		renderer := e.Render(n, "--data-id", "file", "file", "--reload", check)
		for end := time.Now().Add(time.Duration(random.Int64N(int64(200 * time.Millisecond)))); time.Now().Before(end); {
			require.True(t, slices.Contains([]string{good, bad}, e.Read("file")), "a reader has seen a part of the file")
		}
		if round%4 == 0 {
			require.Eventually(t, func() bool { return e.Read("file") == bad }, external.RenderWait, time.Millisecond)
		}
		renderer.Kill()
		offline := e.Render(NodeAt("127.0.0.1", 1), "--data-id", "file", "file")
		offline.AwaitOutput(t, "connection failed")
		offline.Kill()
		//nolint:testifylint // a difference would have 100,000 lines
		require.True(t, e.Read("file") == good, "round %d", round)
	}

	path, err := Binary()
	require.NoError(t, err)
	full := e.Start("sh", "-c", `ulimit -f 100; exec "$@"`, "sh", path, "render", "--server", n.Addr(), "--data-id",
		"file", "file")
	full.AwaitOutput(t, "file cannot be written")
	require.Len(t, e.Read("file"), len(good))

	ordersProvider(t, c.Nodes, naming.NewInstance("127.0.0.1", 8080))
	renderer := e.Render(n, "orders.tmpl", upstreams)
	e.Await(upstreams, ":8080 ")
	c.StopAll(t)
	renderer.AwaitOutput(t, "connection")
	const byHand = "upstream orders { server 127.0.0.1:9090; }"
	e.Write(upstreams, byHand)
	Always(t, 11*time.Second, func() error { // longer than the interval of repairs
		if e.Read(upstreams) != byHand {
			return errors.New("the last list has replaced a repair by hand")
		}
		return nil
	})
	c.StartAll(t)
	ordersProvider(t, c.Nodes, naming.NewInstance("127.0.0.1", 8081))
	e.Await(upstreams, ":8081 ")
	require.Contains(t, e.Read(upstreams), ":8080 ")
	require.NotContains(t, renderer.Log.String(), "no instance")
}

func TestRender_ProxiesAcceptAnyRegistration(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t)
	e := external.NewEdge(t)
	const zone = `{{with .Meta "zone"}} # {{.}}{{end}}`
	e.Write("orders.tmpl", strings.Replace(external.Recipe(t, "orders.tmpl"), ".Weight}};", ".Weight}};"+zone, 1))
	e.Write("haproxy.tmpl", strings.Replace(external.Recipe(t, "haproxy.tmpl"), ".Weight}}", ".Weight}}"+zone, 1))
	with := func(ip string, port int, weight float64, zone string) naming.Instance {
		i := naming.NewInstance(ip, port)
		i.Weight, i.Metadata = weight, map[string]string{"zone": zone}
		return i
	}
	provider := ordersProvider(t, []*Node{n})
	n.RequireTool(t, "service", "set", "orders", "--create")
	for _, instances := range [][]naming.Instance{
		nil,
		{with("127.0.0.1", 1, 0, "east")},
		{with("127.0.0.1", 1, 0.01, "a; foreign;"), with("::1", 1, 10_000, "a\nforeign"), with("localhost", 1, 1, "east"), with("127.0.0.1", 0, 1, "")},
	} {
		require.NoError(t, provider.RegisterBatch(t.Context(), naming.ServiceKey{Name: "orders"}, instances))
		require.NoError(t, e.Render(n, "orders.tmpl", upstreams, "--once").Wait())
		require.NoError(t, e.Render(n, "haproxy.tmpl", "haproxy.cfg", "--once").Wait())
		e.Require("nginx", "-e", "stderr", "-c", e.Path("nginx.conf"), "-t")
		e.Require("haproxy", "-c", "-f", "haproxy.cfg")
		require.NotContains(t, e.Read(upstreams)+e.Read("haproxy.cfg"), "foreign")
	}
	require.Contains(t, e.Read("haproxy.cfg"), "[::1]:1 weight 256\n")
	require.Contains(t, e.Read(upstreams), "localhost:1 weight=1; # east\n")
}

func TestRender_HangupReadsTheTemplate_AndItsMistakesReachTheStatus(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t)
	e := external.NewEdge(t)
	ordersProvider(t, []*Node{n}, naming.NewInstance("127.0.0.1", 8080))
	const orders = `{{instances "orders"}}`
	e.Write("template", orders)
	renderer := e.Render(n, "template", "file")
	e.Await("file", "[127.0.0.1:8080]")
	change := func(template string) {
		e.Write("template", template)
		require.NoError(t, renderer.Process.Signal(syscall.SIGHUP))
	}
	change(orders + `{{instances "ordres"}}`)
	e.Await("file", "[127.0.0.1:8080][]")
	change("{{")
	renderer.AwaitOutput(t, "the previous template stays")
	e.Write("mistaken", "{{.Mistake}}"+orders)
	e.Render(n, "mistaken", "other")

	awaitStatus := func(present bool, texts ...string) {
		Eventually(t, 3*time.Minute, func() error {
			out, _, _ := n.Tool(t, "status")
			if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(out, text) != present }) {
				return errors.New(out)
			}
			return nil
		})
	}
	const unknown, invalid = "do not exist: ordres", "cannot read its changed template"
	awaitStatus(true, unknown, invalid, "render:other at 127.0.0.1 keeps failing")
	change(orders + "!")
	e.Await("file", "[127.0.0.1:8080]!")
	awaitStatus(false, unknown, invalid)
}

// BenchmarkRender_Instances measures the time from a registration until the file has it, and the renderer's peak memory.
func BenchmarkRender_Instances(b *testing.B) {
	for _, size := range []int{10, 1000, 10_000} {
		b.Run(strconv.Itoa(size), func(b *testing.B) {
			n := StartNode(b)
			e := external.NewEdge(b)
			var instances []naming.Instance
			for k := range size {
				instances = append(instances, naming.NewInstance(fmt.Sprintf("127.1.%d.%d", k/250, 1+k%250), 8080))
			}
			for batch := range slices.Chunk(instances, 100) {
				ordersProvider(b, []*Node{n}, batch...)
			}
			provider := ordersProvider(b, []*Node{n})
			renderer := e.Render(n, "orders.tmpl", upstreams, "--reload", "true")
			renderer.AwaitOutput(b, "reloaded")
			var times []time.Duration
			for port := range 20 {
				<-time.After(1200 * time.Millisecond) // reloads are a second apart
				before, err := os.Stat(e.Path(upstreams))
				require.NoError(b, err)
				began, added := time.Now(), naming.NewInstance("127.0.0.1", 1+port)
				require.NoError(b, provider.Register(b.Context(), naming.ServiceKey{Name: "orders"}, added))
				require.Eventually(b, func() bool {
					now, err := os.Stat(e.Path(upstreams))
					return err == nil && !os.SameFile(before, now)
				}, external.RenderWait, time.Millisecond)
				times = append(times, time.Since(began))
				require.Contains(b, e.Read(upstreams), added.Key().Address()+" ")
			}
			status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", renderer.Process.Pid))
			require.NoError(b, err)
			peakKB, err := strconv.ParseFloat(string(regexp.MustCompile(`VmHWM:\s+(\d+)`).FindSubmatch(status)[1]), 64)
			require.NoError(b, err)
			slices.Sort(times)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(times[len(times)/2].Seconds()*1000, "p50-ms")
			b.ReportMetric(times[len(times)-1].Seconds()*1000, "max-ms")
			b.ReportMetric(peakKB/1024, "MB")
		})
	}
}
