package integration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Fleet is a group of clients that behave like SDKs: when a node fails they connect to
// another one, and register and subscribe again. Its subscribers report every instance that
// disappears from a list while its client runs.
type Fleet struct {
	// Redo is the longest that clients take to come back; set it before they start.
	Redo time.Duration
	// Java makes gRPC clients follow the Java SDK where the SDKs differ: they try a health check or a registration four
	// times before they change their node, and accept a list that is as old as their own. Set it before they start.
	Java bool

	nodes []*Node
	done  chan struct{}
	wg    sync.WaitGroup

	mu        sync.Mutex
	clients   map[string][]*grpcClient   // publishers, by service
	instances map[string]map[string]bool // by service: addresses of running clients; true: acknowledged
	watchers  []*watcher
	// unanswered holds the addresses of instances for which a registration got no response. The client then
	// closes its connection, so the node may remove the instance.
	unanswered map[string]bool
	Removals   []string
	lost       map[string]bool // addresses of running clients that a subscriber stopped seeing as healthy
	empties    []string
	refused    []string // calls that failed at every node
	twice      []string // calls that failed at two nodes
	pushes     int
	added      int
	moves      int
}

// Times of the SDKs, the slower of two where they differ.
const (
	fleetCall   = 3 * time.Second // the longest that a call may take
	fleetCheck  = 5 * time.Second // an idle connection is checked each time
	fleetChecks = 3               // that fail before the client changes its node
	FleetRedo   = 3 * time.Second // until a client is back
	fleetBeat   = 5 * time.Second
	javaTries   = 4 // of each call, with [Fleet.Java]
)

// busy has a token for each test with a fleet. More of them would only wait for the processors, and
// clients that wait for seconds go to another node.
var busy = make(chan struct{}, 2*runtime.NumCPU()) //nolint:gochecknoglobals // as the processors are

// NewFleet is StartFleet for callers without a test; they call Stop.
func NewFleet(nodes ...*Node) *Fleet {
	return &Fleet{
		Redo: FleetRedo, nodes: nodes, done: make(chan struct{}), clients: make(map[string][]*grpcClient),
		instances: make(map[string]map[string]bool), unanswered: make(map[string]bool), lost: make(map[string]bool),
	}
}

// StartFleet returns a fleet without clients, when few enough others run. It ends with the test.
func StartFleet(tb testing.TB, nodes []*Node) *Fleet {
	tb.Helper()
	busy <- struct{}{}
	tb.Cleanup(func() { <-busy })
	f := NewFleet(nodes...)
	tb.Cleanup(f.Stop)
	return f
}

// Knows replaces the nodes that all clients use.
func (f *Fleet) Knows(nodes ...*Node) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.nodes = slices.Clone(nodes)
}

func (f *Fleet) known() []*Node {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.nodes
}

// Stop ends all clients without deregistration, like a crash.
func (f *Fleet) Stop() {
	select {
	case <-f.done:
	default:
		close(f.done)
	}
	f.wg.Wait()
}

// Publish starts n clients over gRPC, each with one instance of the service; they
// begin at the nodes in turn.
func (f *Fleet) Publish(service string, n int, at ...*Node) {
	f.PublishAll([]string{service}, n, at...)
}

// PublishAll is Publish for clients that have an instance of each of the services.
func (f *Fleet) PublishAll(services []string, n int, at ...*Node) {
	for k := range n {
		ip := f.add(services...)
		client := &grpcClient{ip: ip, quit: make(chan struct{})}
		client.setUp = func(c *Conn) error {
			for _, service := range services {
				if err := f.register(c, service, ip); err != nil {
					return err
				}
			}
			return nil
		}
		client.leave = func(c *Conn) {
			for _, service := range services {
				f.deregister(c, service, ip)
			}
		}
		f.mu.Lock()
		f.clients[services[0]] = append(f.clients[services[0]], client)
		f.mu.Unlock()
		f.wg.Go(func() { f.run(client, at[k%len(at)]) })
	}
}

// Leave deregisters and ends n clients over gRPC. Of clients with several services give the
// first.
func (f *Fleet) Leave(service string, n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, client := range f.clients[service][:n] {
		close(client.quit)
	}
	f.clients[service] = f.clients[service][n:]
}

// Die ends n clients over gRPC without deregistration, like a crash.
func (f *Fleet) Die(service string, n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, client := range f.clients[service][:n] {
		client.leave = func(*Conn) {}
		for _, instances := range f.instances {
			delete(instances, client.ip+":80")
		}
		close(client.quit)
	}
	f.clients[service] = f.clients[service][n:]
}

// Beat starts n clients over HTTP; they talk to any node each time.
func (f *Fleet) Beat(service string, n int) {
	for range n {
		ip := f.add(service)
		f.wg.Go(func() { f.beat(service, ip) })
	}
}

// Subscribe starts n subscribers of the services over gRPC; they begin at the nodes
// in turn.
func (f *Fleet) Subscribe(n int, services []string, at ...*Node) {
	for k := range n {
		node := at[k%len(at)]
		s := &watcher{fleet: f, seen: make(map[string]ShortInfo)}
		s.client = &grpcClient{setUp: func(c *Conn) error { return s.subscribe(c, services) }, message: s.message}
		f.mu.Lock()
		f.watchers = append(f.watchers, s)
		f.mu.Unlock()
		f.wg.Go(func() { f.run(s.client, node) })
	}
}

// add notes an instance that is about to be registered.
func (f *Fleet) add(services ...string) (ip string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.added++
	ip = fmt.Sprintf("10.0.%d.%d", f.added>>8, f.added&255)
	for _, service := range services {
		if f.instances[service] == nil {
			f.instances[service] = make(map[string]bool)
		}
		f.instances[service][ip+":80"] = false
	}
	return ip
}

// grpcClient is one client over gRPC.
type grpcClient struct {
	setUp   func(*Conn) error    // at each connection
	message func(*Conn, Message) // messages from the server
	leave   func(*Conn)          // when quit is closed
	quit    chan struct{}
	ip      string // of its instance

	mu  sync.Mutex
	did []string // for a failed test: the last steps
}

// note remembers a step of the client.
func (g *grpcClient) note(format string, args ...any) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.did) == 20 {
		g.did = slices.Delete(g.did, 0, 1)
	}
	g.did = append(g.did, time.Now().Format("\n  05.000 ")+fmt.Sprintf(format, args...))
}

func (g *grpcClient) notes() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return strings.Join(g.did, "")
}

// run keeps a client connected until it or the fleet ends.
func (f *Fleet) run(client *grpcClient, node *Node) {
	for {
		c, err := TryConnect(node.GRPCAddr(), WithCallTime(fleetCall))
		client.note("connect to %s: %v", node.Name, err)
		if err == nil {
			to := f.other(node)
			ended := false
			err = client.setUp(c)
			for try := 1; err != nil && f.Java && try < javaTries && c.Alive(); try++ {
				err = client.setUp(c)
			}
			client.note("set up: %v", err)
			if err == nil {
				to, ended = f.stay(c, node, client)
			}
			c.Close()
			if ended {
				return
			}
			node = to
			f.mu.Lock()
			f.moves++
			f.mu.Unlock()
		} else {
			node = f.other(node)
		}
		select {
		case <-f.done:
			return
		case <-client.quit:
			return
		case <-time.After(rand.N(f.Redo)):
		}
	}
}

// stay returns the node to go to once the connection is of no use any more, or that
// the client has ended.
func (f *Fleet) stay(c *Conn, node *Node, client *grpcClient) (to *Node, ended bool) {
	check := time.NewTicker(fleetCheck)
	defer check.Stop()
	failed, checks := 0, fleetChecks
	if f.Java {
		checks = javaTries
	}
	for {
		select {
		case <-f.done:
			return node, true
		case <-client.quit:
			client.leave(c)
			return node, true
		case <-c.Ended():
			client.note("the stream ended: %v", c.StreamErr())
			return f.other(node), false
		case <-check.C:
			failed = 0
			for failed < checks {
				r, err := c.TryCall("HealthCheckRequest", Fields{"module": "internal"})
				if err == nil && r.ErrorCode == 0 {
					break
				}
				client.note("check: %v %s", err, r.Body)
				failed++
			}
			if failed == checks {
				return f.other(node), false
			}
		case <-c.Arrived:
			for {
				m, ok := c.TryNext(0)
				if !ok {
					break
				}
				if m.Type == "ConnectResetRequest" {
					client.note("asked to move: %s", m.Body)
					return f.named(m, node), false
				}
				if client.message != nil {
					client.message(c, m)
				}
			}
		}
	}
}

// other returns any other node.
func (f *Fleet) other(node *Node) *Node {
	nodes := f.known()
	if len(nodes) == 1 {
		return node
	}
	at := slices.Index(nodes, node)
	return nodes[(at+1+rand.IntN(len(nodes)-1))%len(nodes)]
}

// named returns the node that a ConnectResetRequest names, else any other one.
func (f *Fleet) named(m Message, node *Node) *Node {
	var to struct {
		IP   string `json:"serverIp"`
		Port string `json:"serverPort"`
	}
	_ = json.Unmarshal(m.Body, &to)
	for _, n := range f.known() {
		if n.Host == to.IP && strconv.Itoa(n.HTTPPort()) == to.Port {
			return n
		}
	}
	return f.other(node)
}

// Pause waits; false when the fleet ended meanwhile.
func (f *Fleet) Pause(d time.Duration) bool {
	select {
	case <-f.done:
		return false
	case <-time.After(d):
		return true
	}
}

func (f *Fleet) register(c *Conn, service, ip string) error {
	r, err := c.TryRegister(Service{Name: service}, Instance(ip, 80))
	if err == nil && r.ErrorCode != 0 {
		err = errors.New(r.Body)
	}
	if err == nil {
		f.acknowledged(service, ip)
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unanswered[ip] = true
	return err
}

// deregister makes as many tries as the SDKs do: one.
func (f *Fleet) deregister(c *Conn, service, ip string) {
	f.mu.Lock()
	delete(f.instances[service], ip+":80")
	f.mu.Unlock()
	_, _ = c.TryCall("InstanceRequest",
		Service{Name: service}.Fields().With(Fields{"type": "deregisterInstance", "instance": Instance(ip, 80)}))
}

// acknowledged records a registration, unless the client has ended meanwhile.
func (f *Fleet) acknowledged(service, ip string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, running := f.instances[service][ip+":80"]; running {
		f.instances[service][ip+":80"] = true
	}
}

// beat is a client over HTTP.
func (f *Fleet) beat(service, ip string) {
	web := &http.Client{Timeout: fleetCall}
	defer web.CloseIdleConnections()
	p := url.Values{"serviceName": {service}, "ip": {ip}, "port": {"80"}}
	registered := false
	for first := true; ; first = false {
		if first && !f.Pause(rand.N(fleetBeat/5)) {
			return
		}
		if !registered {
			if _, ok := f.Call(web, http.MethodPost, "/nacos/v1/ns/instance", p); ok {
				registered = true
				f.acknowledged(service, ip)
			}
		} else if body, ok := f.Call(web, http.MethodPut, "/nacos/v1/ns/instance/beat", p); ok &&
			strings.Contains(body, "20404") {
			registered = false
			continue
		}
		if !f.Pause(fleetBeat) {
			return
		}
	}
}

// Call makes a call to a node, and where that fails to the others, as the SDKs do.
func (f *Fleet) Call(web *http.Client, method, path string, p url.Values) (body string, ok bool) {
	var failed []string
	nodes := f.known()
	for _, k := range rand.Perm(len(nodes)) {
		body, err := try(web, method, "http://"+nodes[k].Addr()+path+"?"+p.Encode())
		if err == nil {
			return body, true
		}
		if failed = append(failed, err.Error()); len(failed) == 2 {
			f.mu.Lock()
			f.twice = append(f.twice, strings.Join(failed, "; "))
			f.mu.Unlock()
		}
	}
	select {
	case <-f.done:
	default:
		f.mu.Lock()
		f.refused = append(f.refused, strings.Join(failed, "; "))
		f.mu.Unlock()
	}
	return "", false
}

func try(web *http.Client, method, address string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), fleetCall)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, method, address, http.NoBody)
	if err != nil {
		return "", err
	}
	r, err := web.Do(q)
	if err != nil {
		return "", err
	}
	defer func() { _ = r.Body.Close() }()
	body, err := io.ReadAll(r.Body)
	if err == nil && r.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %d %s", address, r.StatusCode, body)
	}
	return string(body), err
}

// watcher is a subscriber that looks at the lists of its services. Like the SDKs, it ignores a
// list that is not newer than its own.
type watcher struct {
	fleet  *Fleet
	client *grpcClient
	seen   map[string]ShortInfo // by service: the last list; guarded by the fleet's mu
}

// ShortInfo is the part of a list that fleets check. They look at thousands of lists, so they do
// not decode the rest.
type ShortInfo struct {
	Name        string `json:"name"`
	LastRefTime int64  `json:"lastRefTime"`
	Hosts       []struct {
		IP      string `json:"ip"`
		Port    int    `json:"port"`
		Healthy bool   `json:"healthy"`
	} `json:"hosts"`
}

func (s *watcher) subscribe(c *Conn, services []string) error {
	for _, service := range services {
		var r struct {
			ErrorCode   int       `json:"errorCode"`
			Message     string    `json:"message"`
			ServiceInfo ShortInfo `json:"serviceInfo"`
		}
		body := Service{Name: service}.Fields().With(Fields{"subscribe": true, "clusters": ""})
		if err := c.Ask("SubscribeServiceRequest", body, &r); err != nil {
			return err
		}
		if r.ErrorCode != 0 {
			return fmt.Errorf("%d %s", r.ErrorCode, r.Message)
		}
		s.look(c, service, r.ServiceInfo)
	}
	return nil
}

func (s *watcher) message(c *Conn, m Message) {
	if m.Type != "NotifySubscriberRequest" {
		return
	}
	var push struct {
		ServiceInfo ShortInfo `json:"serviceInfo"`
	}
	if err := json.Unmarshal(m.Body, &push); err == nil {
		s.look(c, push.ServiceInfo.Name, push.ServiceInfo)
	}
}

func (s *watcher) look(c *Conn, service string, info ShortInfo) {
	has, healthy := make(map[string]bool, len(info.Hosts)), make(map[string]bool, len(info.Hosts))
	for _, h := range info.Hosts {
		has[h.IP] = true
		healthy[h.IP] = h.Healthy
	}
	f := s.fleet
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pushes++
	before, known := s.seen[service]
	if known && (info.LastRefTime < before.LastRefTime || info.LastRefTime == before.LastRefTime && !f.Java) {
		s.client.note("ignored %d of %s of %d", len(info.Hosts), service, info.LastRefTime)
		return
	}
	s.seen[service] = info
	alive := 0
	for _, h := range before.Hosts {
		if _, lives := f.instances[service][h.IP+":80"]; lives {
			if h.Healthy && !healthy[h.IP] {
				f.lost[h.IP] = true
			}
			if alive++; !has[h.IP] && !f.unanswered[h.IP] {
				f.Removals = append(f.Removals,
					fmt.Sprintf("%s %s at %s %s%s", service, h.IP, c.addr, time.Now().Format("05.000"), f.did(service, h.IP)))
			}
		}
	}
	if len(info.Hosts) == 0 && alive > 0 {
		f.empties = append(f.empties, service+" at "+c.addr)
	}
}

// Informed requires that every subscriber soon has exactly the published instances.
func (f *Fleet) Informed(tb testing.TB) {
	tb.Helper()
	var outdated string
	require.Eventually(tb, func() bool {
		outdated = f.Outdated()
		return outdated == ""
	}, time.Minute, 50*time.Millisecond, "a subscriber has an outdated list: %v", said{&outdated})
}

// Outdated describes a list of a subscriber that differs from the published instances, "" if
// there is none.
func (f *Fleet) Outdated() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	for k, s := range f.watchers {
		for service, info := range s.seen {
			published := f.instances[service]
			if len(info.Hosts) != len(published) {
				return fmt.Sprintf("subscriber %d has %d of %s of %d, %d are published%s", k, len(info.Hosts), service, info.LastRefTime, len(published), s.client.notes())
			}
			for _, h := range info.Hosts {
				if _, ok := published[h.IP+":80"]; !ok {
					return fmt.Sprintf("subscriber %d has %s of %s", k, h.IP, service)
				}
			}
		}
	}
	return ""
}

// Knowledge compares the lists of all subscribers with the clients that run.
type Knowledge struct {
	Lists   int // one for each subscription that was answered
	Missing int // running instances that a list lacks or shows as unhealthy, summed over the lists
	Dead    int // entries of clients that have ended, summed over the lists
	Lost    int // running instances that any subscriber has had and then missed, since the start
}

// Knowledge returns what the subscribers know at this moment.
func (f *Fleet) Knowledge() Knowledge {
	f.mu.Lock()
	defer f.mu.Unlock()
	k := Knowledge{Lost: len(f.lost)}
	for _, s := range f.watchers {
		for service, info := range s.seen {
			running, listed := f.instances[service], make(map[string]bool, len(info.Hosts))
			for _, h := range info.Hosts {
				if _, runs := running[h.IP+":80"]; !runs {
					k.Dead++
				} else if h.Healthy {
					listed[h.IP] = true
				}
			}
			k.Lists++
			k.Missing += len(running) - len(listed)
		}
	}
	return k
}

// Seen returns how many lists the subscribers looked at, and how often a client
// came back.
func (f *Fleet) Seen() (lists, moves int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pushes, f.moves
}

// Complete requires that within the time every node lists exactly the published instances. Lists that are right
// a little later have missed a deadline; lists that stay wrong are a violation.
func (f *Fleet) Complete(tb testing.TB, within time.Duration, nodes ...*Node) {
	tb.Helper()
	began := time.Now()
	var wrong string
	require.Eventually(tb, func() bool {
		wrong = f.Wrong(nodes)
		return wrong == ""
	}, 2*within, 50*time.Millisecond, "lists are not what is published: %v", said{&wrong})
	require.Less(tb, time.Since(began), within, "the lists were right too late")
}

// said is a text that is not there yet when it is to be printed in case of a failure.
type said struct{ text *string }

// String implements fmt.Stringer.
func (s said) String() string { return *s.text }

// Holds polls every node for the given time, and requires that it always lists exactly the
// published instances.
func (f *Fleet) Holds(tb testing.TB, d time.Duration, nodes ...*Node) {
	tb.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); {
		require.Empty(tb, f.Wrong(nodes))
		if !f.Pause(200 * time.Millisecond) {
			return
		}
	}
}

// Watched waits until the subscribers have looked at so many lists.
func (f *Fleet) Watched(tb testing.TB, n int) {
	tb.Helper()
	require.Eventually(tb, func() bool { lists, _ := f.Seen(); return lists >= n }, 2*time.Minute, 20*time.Millisecond)
}

// Wrong describes the first list that differs from the published instances, "" if none
// does.
func (f *Fleet) Wrong(nodes []*Node) string {
	f.mu.Lock()
	published := make(map[string]map[string]bool)
	for service, instances := range f.instances {
		published[service] = maps.Clone(instances)
	}
	f.mu.Unlock()
	for service, missing := range published {
		count := len(missing)
		for _, node := range nodes {
			r, err := node.TryRaw(http.MethodGet, "/nacos/v1/ns/instance/list", "serviceName="+service, "")
			if err != nil {
				return err.Error()
			}
			var info ShortInfo
			if err := json.Unmarshal([]byte(r.Body), &info); err != nil {
				return err.Error()
			}
			left := maps.Clone(missing)
			for _, h := range info.Hosts {
				address := fmt.Sprintf("%s:%d", h.IP, h.Port)
				if _, ok := left[address]; !ok {
					return fmt.Sprintf("%s at %s: %s is listed and not published, or twice", service, node.Addr(), address)
				}
				if !h.Healthy {
					return fmt.Sprintf("%s at %s: %s is unhealthy", service, node.Addr(), address)
				}
				delete(left, address)
			}
			if len(left) > 0 {
				return fmt.Sprintf("%s at %s: %d listed, %d published%s", service, node.Addr(), len(info.Hosts), count, f.missing(service, left))
			}
		}
	}
	return ""
}

// missing describes the last actions of the clients of some instances. It returns true if their
// registration was acknowledged.
func (f *Fleet) missing(service string, instances map[string]bool) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var b strings.Builder
	for address, acknowledged := range instances {
		fmt.Fprintf(&b, "\n%s is missing (acknowledged: %t)%s", address, acknowledged, f.did(service, strings.TrimSuffix(address, ":80")))
	}
	return b.String()
}

// did returns the last steps of the client over gRPC that has an instance. The caller holds the lock.
func (f *Fleet) did(service, ip string) string {
	for _, client := range f.clients[service] {
		if client.ip == ip {
			return client.notes()
		}
	}
	return ""
}

// RetriedOnce requires that no call of a client over HTTP failed at two nodes.
func (f *Fleet) RetriedOnce(tb testing.TB) {
	tb.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	require.Empty(tb, f.twice[:min(len(f.twice), 10)], "%d calls failed at two nodes", len(f.twice))
}

// Unharmed requires that no subscriber saw a living instance vanish, and that no
// call failed at every node.
func (f *Fleet) Unharmed(tb testing.TB) {
	tb.Helper()
	lists, moves := f.Seen()
	f.mu.Lock()
	defer f.mu.Unlock()
	tb.Logf("%d lists looked at, clients moved %d times, %d registered without an answer", lists, moves, len(f.unanswered))
	some := func(all []string) []string { return all[:min(len(all), 10)] }
	require.Empty(tb, some(f.Removals), "%d instances vanished that live", len(f.Removals))
	require.Empty(tb, some(f.empties), "%d empty lists", len(f.empties))
	require.Empty(tb, some(f.refused), "%d calls failed at every node", len(f.refused))
}
