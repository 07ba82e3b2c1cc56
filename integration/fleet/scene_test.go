package fleet

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// graceOver is when the subscribers know that a provider has not returned within the default grace period.
const graceOver = 50 * time.Second

// scene is the fleet of one event.
type scene struct {
	*writer
	t          *testing.T
	dir        string
	sdks       []sdk
	started    func()               // lets the next event start
	cluster    *integration.Cluster // nil with Nacos
	balancer   *proxy               // nil: applications reach the nodes directly
	servers    []string             // the addresses that applications get
	apps       []*application
	worst      condition // so far
	rebalances bool      // known faults do not apply to these events
}

func (s *scene) logf(format string, args ...any) {
	s.t.Helper()
	s.t.Log(time.Now().Format(clock), fmt.Sprintf(format, args...))
}

// launch starts an application and waits until it is ready.
func (s *scene) launch(kind sdk) {
	a := kind.start(s.t, filepath.Join(s.dir, kind.name()), 8001+len(s.apps),
		"SERVERS="+strings.Join(s.servers, ","), "SERVICE="+s.service, "DATA_IDS="+strings.Join(s.dataIDs, ","))
	s.apps = append(s.apps, a)
	require.True(s.t, await(3*time.Minute, func() bool {
		s.requireAlive()
		_, ready := a.last("ready")
		return ready > 0
	}), "%s is not ready", a.name())
}

// launchAll starts the fleet, and waits until each application has all providers and configurations.
func (s *scene) launchAll() {
	s.change(s.t)
	for _, kind := range s.sdks {
		s.launch(kind)
	}
	s.started()
	s.requireWhole()
	s.change(s.t) // some SDKs do not report the first content
	s.stayQuiet(returned)
	s.logf("the fleet is ready")
}

func (s *scene) requireAlive() {
	for _, a := range s.apps {
		l, exited := a.last("exited")
		require.Zero(s.t, exited, "%s has exited: %s", a.name(), l.value)
	}
}

// requireWhole requires that each list has all providers. Invariant 1 protects only those that were listed.
func (s *scene) requireWhole() {
	for _, a := range s.apps {
		require.True(s.t, await(time.Minute, func() bool {
			l, _ := a.last(listKey)
			providers, _ := l.ports()
			return len(providers) == len(s.apps)
		}), "%s does not list all providers", a.name())
	}
}

// keepQuerying has each application make a query every second. Without queries, only its timers wake an SDK.
func (s *scene) keepQuerying() {
	go func() {
		for ; s.t.Context().Err() == nil; <-time.After(time.Second) {
			for _, a := range s.apps {
				_, _ = fmt.Fprintln(a.input) // requireAlive reports an exit
			}
		}
	}()
}

func (a *application) has(c claim) bool {
	l, _ := a.last(c.key)
	return l.state() == c.state
}

// confirm drains an instance and waits for a configuration, and returns what the successful commands claim.
func (s *scene) confirm(mustSucceed bool) (claims []claim) {
	wait := "--wait=45s"
	if mustSucceed {
		wait = "--wait=120s"
	}
	ports := s.markers()
	s.list = fromNow(listKey, ports[:1])
	s.drains++
	var mu sync.Mutex
	run := func(c claim, args ...string) {
		stdout, stderr, code := s.node.Tool(s.t, append(args, wait)...)
		c.from = time.Now()
		if code == 0 {
			s.logf("%s %s has succeeded", args[0], args[1])
			mu.Lock()
			defer mu.Unlock()
			claims = append(claims, c)
		} else if mustSucceed {
			s.t.Errorf("%s invariant 3: %v has failed:\n%s%s", c.from.Format(clock), args, stdout, stderr)
		}
	}
	var both sync.WaitGroup
	both.Go(func() { // without a pause for caches, which would hide a false acknowledgement
		run(s.list, "instance", "drain", s.service, fmt.Sprint(drainedIP, ":", ports[1]), "--settle=0s")
	})
	both.Go(func() { run(s.configs[0], "appconfig", "listeners", s.dataIDs[0]) })
	both.Wait()
	return claims
}

// stayQuiet records what each application must have printed since the last change. It waits until each listener is
// current or beyond its bound, and at least so long that a late callback or the end of a grace period shows.
func (s *scene) stayQuiet(after condition, confirmed ...claim) {
	s.worst = max(s.worst, after)
	least := seconds(5)
	if after > returned {
		least = graceOver
	}
	<-time.After(time.Until(s.list.from.Add(least)))
	claims := make(map[*application][]claim)
	for _, a := range s.apps {
		for _, c := range append([]claim{s.list}, s.configs...) {
			c.invariant, c.bound, c.excused = 2, a.bound(c.key, after), excused(a.name(), c.key, after)
			claims[a] = append(claims[a], c)
		}
		for _, c := range confirmed {
			c.invariant, c.bound = 3, time.Second
			if c.key == listKey {
				c.bound += seconds(a.polls)
			}
			claims[a] = append(claims[a], c)
		}
		for _, c := range claims[a] {
			await(time.Until(c.from.Add(max(c.bound, c.excused))), func() bool { return a.has(c) })
		}
	}
	for a, all := range claims {
		for _, c := range all {
			c.until = time.Now()
			a.claims = append(a.claims, c)
		}
	}
	s.requireAlive()
}

// check makes a last change, asks the cluster to confirm it, and stays quiet.
func (s *scene) check(after condition) {
	s.change(s.t)
	if s.cluster == nil {
		s.stayQuiet(after)
		return
	}
	allUp := after <= moved && len(s.cluster.Running()) == len(s.cluster.Nodes)
	s.stayQuiet(after, s.confirm(allUp)...)
}
