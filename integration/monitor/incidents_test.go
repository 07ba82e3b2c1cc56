package monitor

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
)

const (
	lossDelay = time.Minute // from a loss to instances-lost
	// incidentTime is the limit for a problem to appear. Restarts of nodes delay the expiry of heartbeats.
	incidentTime = 3 * time.Minute
)

// ofService returns the answer to a GET below /rollcall/v1/service.
func ofService[T any](t *testing.T, n *Node, path, service string) (answer T) {
	t.Helper()
	r := n.Do(t, http.MethodGet, "/rollcall/v1/service/"+path, Params{"service": service})
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	r.JSON(t, &answer)
	return answer
}

// incidentAt returns the problem of a service that has a code; zero: there is none.
func incidentAt(t *testing.T, n *Node, service string, code api.ProblemCode) api.Problem {
	t.Helper()
	n.Status(t)() // refreshes the problems of services
	for _, p := range ofService[api.List[api.Problem]](t, n, "problems", service).Items {
		if p.Code == code {
			return p
		}
	}
	return api.Problem{}
}

func changesOf(p api.Problem) []api.PrecedingChange {
	if p.ChangedBefore == nil {
		return nil
	}
	return p.ChangedBefore.Items
}

// incidentProcess is a fleet of one client, so that it can end alone and return at its address.
type incidentProcess struct {
	*Fleet
	ip   string
	conn atomic.Pointer[Conn] // its last registered connection
}

// incidentStory is the history of one service.
type incidentStory struct {
	service                 string
	heartbeats, deregisters bool
	fault                   api.ProblemCode // at the end of the history; empty: none
	want                    api.Severity    // of its problem; empty: none
	random                  *rand.Rand
	nodes                   []*Node // of its processes
	// stopping is locked while clients change their node. An end at that time counts as the loss of a node.
	stopping *sync.RWMutex

	running []*incidentProcess
	started int
	crashed int                       // at the last crash
	since   time.Time                 // of the problem, as first shown
	due     atomic.Pointer[time.Time] // the earliest time for the problem
}

// start starts a process, at a new address if ip is empty, and waits until it has registered.
func (s *incidentStory) start(t *testing.T, ip string) {
	t.Helper()
	if s.started++; ip == "" {
		ip = fmt.Sprint("127.1.0.", s.started)
	}
	p := &incidentProcess{ip: ip}
	first := s.nodes[s.random.IntN(len(s.nodes))]
	if s.heartbeats {
		p.Fleet = StartHTTPProvider(s.nodes, s.service, ip)
	} else {
		p.Fleet = StartGRPCProvider(s.nodes, first, s.service, ip, p.conn.Store)
	}
	s.running = append(s.running, p)
	s.awaitListed(t, ip, true)
}

// awaitListed waits until all nodes that are ready list an address, or none does. A node that has just started applies
// removals late, and would not count a crash if the process returned before that.
func (s *incidentStory) awaitListed(t *testing.T, ip string, want bool) {
	t.Helper()
	for end := time.Now().Add(incidentTime); ; Pause(t, 250*time.Millisecond) {
		var agree []bool
		for _, n := range s.nodes {
			if r, err := n.TryRaw(http.MethodGet, V1List, "serviceName="+s.service, ""); err == nil &&
				r.Status == http.StatusOK {
				var info ServiceInfo
				r.JSON(t, &info)
				_, listed := info.Host(ip + ":80")
				agree = append(agree, listed == want && len(info.Hosts) > 0)
			}
		}
		if len(agree) > 0 && !slices.Contains(agree, false) {
			return
		}
		require.True(t, time.Now().Before(end), "%s is listed: want %t", ip, want)
	}
}

// call makes a call over the connection of a process, and repeats it while the process changes its node.
func (p *incidentProcess) call(t *testing.T, kind string, body Fields) {
	t.Helper()
	MustBecome(t, kind+" succeeds", func() string {
		c := p.conn.Load()
		if c == nil {
			return "no connection"
		}
		if r, err := c.TryCall(kind, body); err != nil || r.ErrorCode != 0 {
			return fmt.Sprint(err, r.Body)
		}
		return ""
	})
}

// end ends the oldest process, and returns its address.
func (s *incidentStory) end(t *testing.T, deregister bool) string {
	t.Helper()
	p := s.running[0]
	s.running = s.running[1:]
	if deregister && !s.heartbeats {
		p.call(t, "InstanceRequest",
			Service{Name: s.service}.Fields().With(Fields{"type": "deregisterInstance", "instance": Instance(p.ip, 80)}))
	}
	p.Stop()
	if deregister && s.heartbeats {
		_, ok := p.Call(http.DefaultClient, http.MethodDelete, V1Instance,
			url.Values{"serviceName": {s.service}, "ip": {p.ip}, "port": {"80"}})
		require.True(t, ok, "no node has accepted the deregistration")
	}
	return p.ip
}

// retire ends the oldest process in a deployment or scale-down. If the service will read its configuration, a process
// is not killed while it changes nodes: so soon after the publication, that would count as a crash.
func (s *incidentStory) retire(t *testing.T) {
	t.Helper()
	if s.fault != "" && !s.heartbeats && !s.deregisters {
		s.stopping.RLock()
		defer s.stopping.RUnlock()
		s.running[0].call(t, "HealthCheckRequest", Fields{})
	}
	s.end(t, s.deregisters)
}

// crash ends the oldest processes, and waits until they are not listed. Over gRPC they read their configuration first.
func (s *incidentStory) crash(t *testing.T, count int) (ips []string) {
	t.Helper()
	s.stopping.RLock()
	defer s.stopping.RUnlock()
	if !s.heartbeats {
		for _, p := range s.running {
			p.call(t, "ConfigQueryRequest", Fields{"dataId": s.service, "group": ConfigGroup})
		}
	}
	s.crashed = count
	for range count {
		ips = append(ips, s.end(t, false))
	}
	for _, ip := range ips {
		s.awaitListed(t, ip, false)
	}
	return ips
}

// play makes deployments and scale-downs, and then the fault.
func (s *incidentStory) play(t *testing.T) {
	t.Helper()
	began := time.Now()
	for range 4 + s.random.IntN(3) {
		s.start(t, "")
	}
	for range 1 + s.random.IntN(2) {
		surge := s.random.IntN(2) == 0
		for range len(s.running) {
			if surge {
				s.start(t, "")
			}
			s.retire(t)
			Pause(t, Secs(0.5+2*s.random.Float64()))
			if !surge {
				s.start(t, "")
			}
		}
	}
	least := 3
	if s.fault == "" {
		least = 1
	}
	for keep := least + s.random.IntN(2); len(s.running) > keep; {
		s.retire(t)
	}
	if s.want == api.SeverityNotice { // a crash within a minute of the publication would be a warning
		Pause(t, time.Until(began.Add(time.Minute)))
	}
	if s.fault == api.ProblemInstancesLost {
		s.due.Store(new(time.Now().Add(lossDelay)))
		s.crash(t, len(s.running)-1)
	}
	if s.fault == api.ProblemInstancesRestarting {
		s.crashLoop(t, !s.heartbeats && time.Since(began) < time.Minute)
	}
}

// crashLoop lets one process crash and return three times. Just after a publication that it has read, two crashes suffice.
func (s *incidentStory) crashLoop(t *testing.T, afterPublication bool) {
	t.Helper()
	for round := 1; round <= 3; round++ {
		if round == 2 && afterPublication {
			s.due.Store(new(time.Now()))
		}
		ip := s.crash(t, 1)[0]
		Pause(t, Secs(1+4*s.random.Float64()))
		if round == 3 {
			s.due.CompareAndSwap(nil, new(time.Now()))
		}
		s.start(t, ip)
		last := len(s.running) - 1
		s.running[0], s.running[last] = s.running[last], s.running[0] // it is the next to end
	}
}

// shown reports whether all nodes show the expected problem.
func (s *incidentStory) shown(t *testing.T, nodes []*Node) bool {
	t.Helper()
	return !slices.ContainsFunc(nodes, func(n *Node) bool { return incidentAt(t, n, s.service, s.fault).Severity != s.want })
}

// past describes the problem at a node, and the minutes of its timeline that have ended before a time.
func (s *incidentStory) past(t *testing.T, n *Node, before time.Time) (problem, timeline string) {
	t.Helper()
	p, line := incidentAt(t, n, s.service, s.fault), ofService[api.Timeline](t, n, "timeline", s.service)
	problem = string(p.Severity)
	// Without deregistrations, deployments leave open departures too. Their number depends on timing.
	if s.want == api.SeverityWarning {
		require.Equal(t, s.crashed, p.Count, "%s at %s", s.service, n.Name)
		if s.since.IsZero() {
			s.since = p.Since
		}
		require.WithinDuration(t, s.since, p.Since, Soon, "%s at %s", s.service, n.Name)
	}
	for _, c := range changesOf(p) {
		problem += "; " + c.Text
	}
	if !s.heartbeats {
		require.Contains(t, problem, fmt.Sprintf("received by %d of", s.crashed), "%s at %s", s.service, n.Name)
	}
	require.Equal(t, len(s.running), line.Buckets[len(line.Buckets)-1].Last, "the timeline of %s at %s", s.service, n.Name)
	for k, b := range line.Buckets {
		if end := line.Start.Add(time.Duration(k+1) * time.Minute); !b.Unobserved && end.Before(before) {
			timeline += fmt.Sprintf("%s %+v\n", end.Format(time.TimeOnly), b)
		}
	}
	for _, m := range line.Marks {
		timeline += fmt.Sprintln(m.Kind, m.Time, m.Version)
	}
	return problem, timeline
}

// incidentWatch collects the problems that stories do not expect.
type incidentWatch struct {
	stories           map[string]*incidentStory
	warnings, notices map[string]string // by service
	stopped           atomic.Bool
}

// look reads the overview of a node, and its list of services: the overview has only ten problems with each code.
func (w *incidentWatch) look(t *testing.T, n *Node) {
	t.Helper()
	o := n.Status(t)()
	problems := append(o.Problems, o.Notices...)
	if r, err := n.TryRaw(http.MethodGet, "/rollcall/v1/services", "", ""); err == nil && r.Status == http.StatusOK {
		var rows api.List[struct {
			Service  string
			Problems []api.Problem
		}]
		r.JSON(t, &rows)
		require.Len(t, rows.Items, rows.Total)
		for _, row := range rows.Items {
			for _, p := range row.Problems {
				p.Service = row.Service
				problems = append(problems, p)
			}
		}
	}
	for _, p := range slices.Backward(problems) {
		s := w.stories[p.Service]
		if s == nil || p.Code != api.ProblemInstancesLost && p.Code != api.ProblemInstancesRestarting {
			continue
		}
		text := fmt.Sprintf("%s at %s, %s: %s", p.Code, n.Name, time.Now().Format(time.TimeOnly), p.Text)
		due := s.due.Load()
		switch {
		case p.Code == s.fault && p.Severity == s.want && due != nil && time.Now().After(*due):
		case p.Severity == api.SeverityNotice && !s.deregisters: // its scale-down looks like a loss
			w.notices[p.Service] = text
		default:
			w.warnings[p.Service] = text
		}
	}
}

// TestIncidents plays twenty histories at once, while the nodes are restarted and rebalanced. It counts false
// warnings, notices and misses. ROLLCALL_TEST_SEED repeats the choices of a run, but not their exact timing.
func TestIncidents(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	first, err := strconv.ParseUint(os.Getenv("ROLLCALL_TEST_SEED"), 10, 64)
	if err != nil {
		first = rand.Uint64N(1_000_000)
	}
	t.Logf("ROLLCALL_TEST_SEED=%d", first)
	c, linked := StartCluster(t, 3), StartNode(t)
	StartLinkProcess(t, c.Nodes[0], "", linked.Addr()).Await(t, "linked ")
	callers := StartFleet(t, c.Nodes)
	w := incidentWatch{stories: make(map[string]*incidentStory), warnings: make(map[string]string), notices: make(map[string]string)}
	// The owner of a heartbeat also changes when a node returns, so those clients crash after the whole restart.
	var stopping, restarting sync.RWMutex
	restarting.Lock()
	restarted := sync.OnceFunc(restarting.Unlock)
	add := func(seed uint64, nodes ...*Node) *incidentStory {
		// Twelve successive seeds have all combinations.
		s := &incidentStory{
			service: fmt.Sprint("seed-", seed), heartbeats: seed%2 == 0, deregisters: seed/2%2 == 0,
			fault:  []api.ProblemCode{"", api.ProblemInstancesLost, api.ProblemInstancesRestarting}[seed/4%3],
			random: rand.New(rand.NewPCG(seed, 0)), nodes: nodes, stopping: &stopping,
		}
		if s.heartbeats {
			s.stopping = &restarting
		}
		if s.fault == api.ProblemInstancesLost && !s.deregisters {
			s.want = api.SeverityNotice
		} else if s.fault != "" {
			s.want = api.SeverityWarning
		}
		t.Cleanup(func() {
			for _, p := range s.running {
				p.Stop()
			}
		})
		w.stories[s.service] = s
		callers.Subscribe(1, []string{s.service}, c.Nodes[seed%3])
		PublishConfig(t, c.Nodes[0], s.service, "first")
		return s
	}
	for seed := first; seed < first+20; seed++ {
		add(seed, c.Nodes...)
	}
	// The cluster has only copies of these services, so their faults are not its problems.
	for _, fault := range []api.ProblemCode{api.ProblemInstancesLost, api.ProblemInstancesRestarting} {
		s := add(first+uint64(len(w.stories)), linked)
		s.heartbeats, s.deregisters, s.fault, s.want = false, true, fault, ""
		PublishConfig(t, linked, s.service, "first")
	}

	var watching sync.WaitGroup
	stopWatching := func() { w.stopped.Store(true); watching.Wait() }
	defer stopWatching()
	watching.Go(func() {
		t.Run("watch", func(t *testing.T) {
			for k := 0; !w.stopped.Load(); k++ {
				w.look(t, c.Nodes[k%3])
				Pause(t, time.Second/2)
			}
		})
	})
	restart := func(down time.Duration) {
		for _, n := range c.Nodes {
			stopping.Lock()
			code, err := n.Terminate()
			stopping.Unlock()
			require.NoError(t, err)
			require.Zero(t, code)
			Pause(t, down)
			require.NoError(t, n.Start())
			Pause(t, 2*down)
		}
	}
	rebalance := func() {
		stopping.Lock()
		defer stopping.Unlock()
		_, before := callers.Seen()
		for _, n := range c.Nodes {
			n.Do(t, http.MethodGet, "/nacos/v2/core/loader/reloadCurrent", Params{"count": "3"})
		}
		Pause(t, 3*time.Second)
		_, after := callers.Seen()
		require.Greater(t, after, before, "no caller has moved")
	}
	var playing sync.WaitGroup
	defer playing.Wait()
	defer restarted()
	for _, s := range w.stories {
		playing.Go(func() { t.Run(s.service, s.play) })
	}
	began := time.Now()
	Pause(t, 5*time.Second)
	rebalance()
	restart(3 * time.Second)
	rebalance()
	restarted()
	playing.Wait()

	var faulty []*incidentStory
	var misses []string
	ended := time.Now()
	for _, s := range w.stories {
		if s.want == "" {
			continue
		}
		for !s.shown(t, c.Nodes) && time.Since(ended) < lossDelay+30*time.Second {
			Pause(t, time.Second)
		}
		if s.shown(t, c.Nodes) {
			faulty = append(faulty, s)
		} else {
			misses = append(misses, fmt.Sprintf("%s of %s (heartbeats: %t)", s.fault, s.service, s.heartbeats))
		}
	}
	Pause(t, time.Until(began.Add(incidentTime))) // for false warnings

	// A restarted node takes the history of a peer, whose times differ slightly from its own.
	problems, timelines, now := make(map[string][]string), make(map[string][]string), time.Now()
	for _, s := range faulty {
		for _, n := range c.Nodes {
			problem, timeline := s.past(t, n, now)
			require.NotEmpty(t, timeline)
			problems[s.service], timelines[s.service] = append(problems[s.service], problem), append(timelines[s.service], timeline)
		}
	}
	restart(time.Second)
	for _, s := range faulty {
		MustBecome(t, "the problem outlasts a rolling restart", func() string {
			if !s.shown(t, c.Nodes) {
				return s.service
			}
			return ""
		})
		for _, n := range c.Nodes {
			problem, timeline := s.past(t, n, now)
			require.Contains(t, problems[s.service], problem, "%s at %s", s.service, n.Name)
			require.Contains(t, timelines[s.service], timeline, "%s at %s", s.service, n.Name)
		}
	}
	stopWatching()
	t.Logf("%d services, %d with a fault: %d false warnings, %d notices without a loss, %d misses",
		len(w.stories), len(faulty)+len(misses), len(w.warnings), len(w.notices), len(misses))
	require.Empty(t, w.warnings, "false warnings; the misses are %v", misses)
	require.Empty(t, misses, "misses")
}
