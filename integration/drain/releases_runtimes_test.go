//go:build linux && !race

package drain

import (
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// flaw is what distinguishes a release from a good one.
type flaw struct {
	broken     bool          // it answers 500
	opensAfter time.Duration // its registration
	exitsAfter time.Duration // its registration; 0: never
}

// releases is a deployment whose providers each have a [front].
type releases struct {
	*deployment
	fronts       map[string]*front // of the last process, by registered port
	nginxFailure atomic.Pointer[string]
}

// The script of deployments.md deploys three flawed releases to four checked services. No caller repeats a call.
func TestRuntimes_BadReleases(t *testing.T) {
	OnlyAtFullSize(t) // the script waits five minutes for the release that never passes
	Alone(t)
	c := StartCluster(t, 3)
	c.AwaitLeader(t)
	var finished sync.WaitGroup
	for _, kind := range deployedKinds() {
		finished.Go(func() { // t.Parallel would run only as many as there are CPUs
			t.Run(kind.client, func(t *testing.T) { deployFlawedReleases(t, startReleases(t, c, kind)) })
		})
	}
	finished.Wait()
}

func deployFlawedReleases(t *testing.T, r *releases) {
	t.Helper()
	began := time.Now()
	all := r.addresses()
	_, firstPort, err := net.SplitHostPort(all[0])
	require.NoError(t, err)
	stopsAtTheFirst := func(f flaw) {
		second := r.running[all[1]]
		require.Error(t, r.deploy(t, f, all))
		require.Same(t, second, r.running[all[1]])
		for _, address := range all[1:] {
			r.callers.AwaitAnswer(t, r.caller, r.running[address], r.target)
		}
	}

	stopsAtTheFirst(flaw{broken: true})
	require.Zero(t, r.fronts[firstPort].calls.Load(), "calls to the release that answers 500")
	require.NoError(t, r.deploy(t, flaw{}, all[:1]))
	r.awaitTraffic(t, all)

	require.NoError(t, r.deploy(t, flaw{opensAfter: 15 * time.Second}, all))
	r.awaitTraffic(t, all)
	r.requireCalls(t, began)
	require.Nil(t, r.nginxFailure.Load())

	stopsAtTheFirst(flaw{exitsAfter: 5 * time.Second}) // it has passed its check, so calls to it can fail
	require.NoError(t, r.deploy(t, flaw{}, all[:1]))
	r.awaitTraffic(t, all)
}

// startReleases starts three good providers and their callers, and sets the check.
func startReleases(t *testing.T, c *Cluster, kind deployedKind) *releases {
	t.Helper()
	r := &releases{deployment: newDeployment(t, c, kind), fronts: make(map[string]*front)}
	byPort := make(map[string]*external.FleetMember)
	for range 3 {
		port, err := FreePort()
		require.NoError(t, err)
		byPort[strconv.Itoa(port)] = r.launch(t, strconv.Itoa(port), flaw{})
	}
	r.begin(t, byPort)
	checked := []string{r.service}
	if r.client == "dubbo" { // by default it registers its interfaces too
		checked = append(checked, "providers:"+r.target+"::")
	}
	for _, service := range checked {
		c.Nodes[0].RequireTool(t, "checks", "set", service, "--type", "http", "--path", "/health")
	}
	if r.client == "go-v2" {
		r.callThroughNginx(t)
	}
	return r
}

func (r *releases) deploy(t *testing.T, f flaw, addresses []string) error {
	t.Helper()
	start := func(t *testing.T, address string) {
		_, port, err := net.SplitHostPort(address)
		require.NoError(t, err)
		r.running[address] = r.launch(t, port, f)
	}
	stop := func(t *testing.T, address string) {
		p := r.running[address].Process
		select {
		case <-p.Exited: // it has crashed
		default:
			r.stop(t, address)
		}
	}
	return r.startScript(t, addresses)(start, stop)
}

// launch starts a provider that registers a port, and the front at that port.
func (r *releases) launch(t *testing.T, port string, f flaw) *external.FleetMember {
	t.Helper()
	m := r.newProvider()
	m.Env = slices.Concat(m.Env, []string{"PUBLIC_PORT=" + port, "DUBBO_PORT_TO_REGISTRY=" + port})
	r.providers.Start(t, m, r.servers)
	p := m.Process
	entrance := &front{backend: "127.0.0.1:" + p.Port, broken: f.broken}
	r.fronts[port] = entrance
	running, exited := context.WithCancel(t.Context())
	go func() {
		<-p.Exited
		exited()
	}()
	go func() {
		select {
		case <-p.Ready:
		case <-running.Done():
			return
		}
		if f.exitsAfter > 0 {
			time.AfterFunc(f.exitsAfter, func() { _ = p.Kill() })
		}
		<-time.After(f.opensAfter)
		listener, err := new(net.ListenConfig).Listen(running, "tcp", "127.0.0.1:"+port)
		if err != nil {
			t.Error(err)
			return
		}
		entrance.serve(running, listener)
	}()
	return m
}

// callThroughNginx calls the service through nginx and a renderer until the test ends, and keeps the first failure.
func (r *releases) callThroughNginx(t *testing.T) {
	t.Helper()
	e := external.NewEdge(t)
	e.Write("orders.tmpl", strings.ReplaceAll(e.Read("orders.tmpl"), `"orders"`, strconv.Quote(r.service)))
	const upstreams = "conf.d/orders.conf"
	require.NoError(t, e.Render(r.cluster.Nodes[0], "orders.tmpl", upstreams, "--once").Wait())
	e.StartNginx()
	e.Render(r.cluster.Nodes[0], "orders.tmpl", upstreams, "--reload", "kill -HUP $(cat pid)")
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+e.Address+"/port", http.NoBody)
	require.NoError(t, err)
	request.Close = true
	go func() {
		for tick := time.Tick(100 * time.Millisecond); t.Context().Err() == nil; <-tick {
			if failure := failureOf(request); failure != "" {
				r.nginxFailure.CompareAndSwap(nil, new(timeOfDay()+" "+failure))
			}
		}
	}()
}

// failureOf sends a request, and says why it was not served.
func failureOf(request *http.Request) string {
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil || response.StatusCode != http.StatusOK {
		return response.Status
	}
	return ""
}
