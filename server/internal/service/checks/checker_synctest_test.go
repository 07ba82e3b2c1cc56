package checks

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
	"rollcall/server/internal/service/probe"
)

const tick = 100 * time.Millisecond

// fixture is a checker that owns all hosts, with a simulated network, clock and peer.
type fixture struct {
	*storetest.Fake
	t       *testing.T
	checker *Checker
	started time.Time
	status  problemtest.Status

	mu         sync.Mutex
	own, peer  map[string]Class // results by address; default: Passed, and the same for the peer
	minority   bool
	notReady   error
	writeDelay time.Duration
	readDelay  time.Duration  // of a whole service
	probed     map[string]int // by address
	batches    []int          // sizes of the calls to the peer
	probes     gauge
	writes     gauge
	reads      gauge
	log        []string
}

// gauge counts operations in progress.
type gauge struct{ now, peak, total int }

// withChecker runs a test in a bubble.
func withChecker(t *testing.T, cfg Config, test func(*testing.T, *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{
			Fake: storetest.NewFake(), t: t, started: time.Now(),
			own: make(map[string]Class), peer: make(map[string]Class), probed: make(map[string]int),
		}
		cfg.Node, cfg.Rate, cfg.InFlight = "n1", cmp.Or(cfg.Rate, 5000), cmp.Or(cfg.InFlight, 4096)
		log, status := problemtest.Part()
		log, f.status = log.Table.Reporter(slog.NewTextHandler(f, nil)), status
		f.checker = New(cfg, f, storetest.NewFake(), nil, f, f, naming.DefaultSwitches, f.Restarted, log, nil)
		f.checker.prober = ownProbes{f}
		f.Listen(f.checker.Changed)
		runtest.Start(t, f.checker.Run)
		synctest.Wait()
		test(t, f)
	})
}

func (f *fixture) locked(fn func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fn()
}

// spend counts an operation that takes some time.
func (f *fixture) spend(g *gauge, d time.Duration) {
	f.locked(func() { g.now, g.peak, g.total = g.now+1, max(g.peak, g.now+1), g.total+1 })
	time.Sleep(d)
	f.locked(func() { g.now-- })
}

func (f *fixture) At(when time.Time, fn func(time.Time)) {
	next := time.Now().Add(max(0, time.Until(when)-1)).Truncate(tick).Add(tick)
	time.AfterFunc(time.Until(next), func() { fn(time.Now()) })
}

// Write receives a line of the log.
func (f *fixture) Write(line []byte) (int, error) {
	f.locked(func() { f.log = append(f.log, string(line)) })
	return len(line), nil
}

func (f *fixture) Restarted() time.Time { return f.started }

func (f *fixture) Ready() (err error) {
	f.locked(func() { err = f.notReady })
	return err
}

func (f *fixture) Update(ctx context.Context, u consistency.Update) error {
	var delay time.Duration
	f.locked(func() { delay = f.writeDelay })
	f.spend(&f.writes, delay)
	return f.Fake.Update(ctx, u)
}

func (f *fixture) Service(k naming.ServiceKey) (naming.Service, bool) {
	var delay time.Duration
	f.locked(func() { delay = f.readDelay })
	defer f.spend(&f.reads, delay)
	return f.Fake.Service(k)
}

func (f *fixture) Probes(string) bool { return true }

func (f *fixture) Others() (nodes []string, quorum bool) {
	f.locked(func() { quorum = !f.minority })
	return []string{"n2"}, quorum
}

func (f *fixture) Probe(_ context.Context, _ string, instances []Instance) (results []Result) {
	var slowest time.Duration
	f.locked(func() {
		f.batches = append(f.batches, len(instances))
		for _, i := range instances {
			class := classAt(i.Address(), f.peer, f.own)
			results, slowest = append(results, Result{Class: class}), max(slowest, durationOf(class))
		}
	})
	time.Sleep(slowest)
	return results
}

// ownProbes is the prober of a fixture.
type ownProbes struct{ *fixture }

func (f ownProbes) Probe(e probe.Endpoint) (r Result) {
	f.locked(func() {
		f.probed[e.Address()]++
		r.Class = classAt(e.Address(), f.own)
	})
	f.spend(&f.probes, durationOf(r.Class))
	return r
}

func (ownProbes) Close() {}

// classAt returns the first result that is set for an address, or Passed.
func classAt(address string, results ...map[string]Class) Class {
	for _, r := range results {
		if class, ok := r[address]; ok {
			return class
		}
	}
	return Passed
}

func durationOf(c Class) time.Duration {
	if c == NoAnswer {
		return time.Second
	}
	return time.Millisecond
}

func instanceAt(service, ip string, port int) Instance {
	svc := naming.ServiceKey{Namespace: "public", Group: "g", Name: service}
	return Instance{svc, naming.InstanceKey{Cluster: "DEFAULT", IP: ip, Port: port}}
}

func (f *fixture) register(i Instance) Instance {
	instance := &naming.Registration{Cluster: i.Cluster, IP: i.IP, Port: i.Port, Healthy: true}
	p := consistency.Publication{Service: i.Service, Publisher: i.Address(), Instances: []*naming.Registration{instance}}
	require.NoError(f.t, f.Publish(f.t.Context(), p))
	return i
}

func (f *fixture) deregister(instances ...Instance) {
	for _, i := range instances {
		require.NoError(f.t, f.Publish(f.t.Context(), consistency.Publication{Service: i.Service, Publisher: i.Address()}))
	}
}

func (f *fixture) configure(i Instance, cluster *naming.Cluster) {
	f.store(consistency.RecordKey{Collection: consistency.CollectionClusters, Service: i.Service, Name: i.Cluster}, cluster)
}

func (f *fixture) store(k consistency.RecordKey, v any) {
	value, err := json.Marshal(v)
	require.NoError(f.t, err)
	require.NoError(f.t, f.Fake.Update(f.t.Context(), consistency.Update{RecordKey: k, Value: value}))
}

// hosts registers instances on different hosts, and waits for their first probes.
func (f *fixture) hosts(count int) (all []Instance) {
	for n := range count {
		all = append(all, f.register(instanceAt("db", fmt.Sprintf("10.0.%d.%d", n/250, n%250), 80)))
	}
	time.Sleep(5 * time.Second)
	return all
}

// set sets the results of later probes in f.own or f.peer.
func (f *fixture) set(results map[string]Class, class Class, instances ...Instance) {
	for _, i := range instances {
		f.locked(func() { results[i.Address()] = class })
	}
}

func (f *fixture) probesOf(i Instance) (n int) {
	f.locked(func() { n = f.probed[i.Address()] })
	return n
}

// awaitProbe returns within a tick after the next probe of an instance has begun.
func (f *fixture) awaitProbe(i Instance) {
	for before, began := f.probesOf(i), time.Now(); f.probesOf(i) == before; time.Sleep(tick) {
		require.Less(f.t, time.Since(began), 5*time.Minute, "no probe")
	}
}

// unhealthy returns those of some instances of one service that clients see as unhealthy.
func (f *fixture) unhealthy(instances ...Instance) []Instance {
	s, _ := f.Fake.Service(instances[0].Service)
	return slices.DeleteFunc(slices.Clone(instances), func(i Instance) bool { return s.Find(i.InstanceKey).Healthy })
}

func TestChecker_WaitsForTheStore(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		f.locked(func() { f.notReady = consistency.ErrNotReady })
		i := f.hosts(1)[0]
		require.Zero(t, f.probesOf(i))
		f.locked(func() { f.notReady = nil })
		f.awaitProbe(i)
	})
}

// A host dies, but the peer still reaches some of its ports.
func TestChecker_AsksPeersInBatches(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		var all []Instance
		for port := range maxBatch + 100 {
			all = append(all, f.register(instanceAt("db", "10.0.0.1", 1+port)))
		}
		time.Sleep(time.Minute)
		f.awaitProbe(all[0])
		time.Sleep(tick / 2) // no probe is in progress
		f.locked(func() { f.writeDelay = tick })
		f.set(f.own, NoAnswer, all...)
		f.set(f.peer, Passed, all[:50]...)
		time.Sleep(7 * time.Second)
		require.Equal(t, all[50:], f.unhealthy(all...))
		f.locked(func() {
			require.ElementsMatch(t, []int{maxBatch, 100}, f.batches[:2])
			require.Equal(t, maxWrites, f.writes.peak)
		})
	})
}

func TestChecker_ObeysAnExplicitFall(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		i := instanceAt("db", "10.0.0.1", 80)
		cluster := naming.DefaultClusterSettings()
		cluster.Checker.Fall = 5
		f.configure(i, cluster)
		f.register(i)
		time.Sleep(time.Minute)
		f.awaitProbe(i)
		f.set(f.own, Failed, i)
		began := time.Now()
		for range 4 {
			f.awaitProbe(i)
		}
		time.Sleep(tick)
		require.Empty(t, f.unhealthy(i))
		f.awaitProbe(i)
		time.Sleep(tick)
		require.Len(t, f.unhealthy(i), 1)
		require.Greater(t, time.Since(began), 4*probe.DefaultInterval)
	})
}

func TestChecker_PendingVerdictsGoFirst(t *testing.T) {
	withChecker(t, Config{InFlight: 1}, func(t *testing.T, f *fixture) {
		all := f.hosts(30)
		f.set(f.own, NoAnswer, all[1:]...) // one cycle takes 29 s
		time.Sleep(3 * time.Minute)
		f.set(f.own, Failed, all[0])
		f.awaitProbe(all[0])
		time.Sleep(3 * time.Second)
		require.Len(t, f.unhealthy(all[0]), 1)
	})
}

func TestChecker_FrozenTargetsDoNotStarveOthers(t *testing.T) {
	withChecker(t, Config{InFlight: 1}, func(t *testing.T, f *fixture) {
		all := f.hosts(10)
		f.set(f.own, NoAnswer, all[1:]...)
		f.set(f.peer, Inconclusive, all[1:]...)
		time.Sleep(time.Minute)
		f.set(f.own, Failed, all[0])
		time.Sleep(time.Minute)
		require.Equal(t, all[:1], f.unhealthy(all...))
	})
}

func TestChecker_SilentTargetAlarmsItsHost(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		rare, often := instanceAt("rare", "10.0.0.1", 1), instanceAt("often", "10.0.0.1", 2)
		cluster := naming.DefaultClusterSettings()
		cluster.Checker.Interval = time.Minute
		f.configure(rare, cluster)
		f.register(rare)
		f.register(often)
		time.Sleep(10 * time.Minute)
		f.awaitProbe(rare)
		time.Sleep(time.Second)
		f.set(f.own, NoAnswer, rare, often)
		time.Sleep(10 * time.Second)
		require.Len(t, f.unhealthy(rare), 1)
	})
}

func TestChecker_ProbesForPeersShareTheLimit(t *testing.T) {
	withChecker(t, Config{InFlight: 4}, func(t *testing.T, f *fixture) {
		all := f.hosts(20)
		f.set(f.own, NoAnswer, all[1:]...)
		stranger := instanceAt("db", "10.9.9.9", 80)
		results := f.checker.Probe(t.Context(), append([]Instance{stranger}, all...))
		require.Equal(t, []Class{Inconclusive, Passed, NoAnswer}, []Class{results[0].Class, results[1].Class, results[2].Class})
		require.Zero(t, f.probesOf(stranger))
		f.locked(func() { require.Equal(t, 4, f.probes.peak) })
	})
}

func TestChecker_NoVerdictInAMinority(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		all := f.hosts(1)
		f.locked(func() { f.minority = true })
		f.set(f.own, Failed, all...)
		time.Sleep(5 * time.Minute)
		require.Empty(t, f.unhealthy(all...))
		f.locked(func() { f.minority = false })
		time.Sleep(2 * time.Second)
		require.Equal(t, all, f.unhealthy(all...))
	})
}

// An instance fails and recovers, but the owner's probes keep failing, for example at a firewall.
func TestChecker_PeersNoticeARecovery(t *testing.T) {
	for _, class := range []Class{Failed, Degraded, NoAnswer, NoRoute, Misconfigured, Inconclusive} {
		t.Run(class.String(), func(t *testing.T) {
			withChecker(t, Config{}, func(t *testing.T, f *fixture) {
				all := f.hosts(1)
				f.set(f.own, Failed, all...)
				time.Sleep(10 * time.Second)
				require.Equal(t, all, f.unhealthy(all...))
				f.set(f.own, class, all...)
				f.set(f.peer, Passed, all...)
				time.Sleep(askInterval + 20*time.Second)
				require.Empty(t, f.unhealthy(all...))
				require.Equal(t, "disputed", f.checker.States(all[0].Service)[0].State)
			})
		})
	}
}

// Two services share the probes of an address. The verdict of one is no evidence about the other.
func TestChecker_SharedTarget(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		first := f.hosts(1)[0]
		f.set(f.own, Failed, first)
		time.Sleep(time.Minute)
		require.Len(t, f.unhealthy(first), 1)
		f.set(f.own, Passed, first)
		second := f.register(instanceAt("second", first.IP, first.Port))
		for range 60 {
			time.Sleep(tick)
			require.Empty(t, f.unhealthy(second))
		}
		require.Empty(t, f.unhealthy(first))
	})
}

func TestChecker_VerdictsDoNotReadTheirService(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		all := f.hosts(100)
		f.locked(func() { f.reads = gauge{} })
		f.set(f.own, Failed, all...)
		time.Sleep(10 * time.Second)
		require.Equal(t, all, f.unhealthy(all...))
		f.locked(func() { require.Zero(t, f.reads.total) })
	})
}

// An unhealthy instance is registered again while reviews rest after a large service.
func TestChecker_RepeatedRegistrationIsProbedAtOnce(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		i := f.hosts(1)[0]
		f.set(f.own, Failed, i)
		time.Sleep(30 * time.Second)
		f.awaitProbe(i)
		f.locked(func() { f.readDelay = 2 * tick })
		f.register(instanceAt("large", "10.1.0.1", 80))
		time.Sleep(4*tick + tick/2)
		f.set(f.own, Passed, i)
		f.store(consistency.VerdictKey(i.Service, i.InstanceKey), naming.Verdict{RegisteredMs: time.Now().UnixMilli()})
		time.Sleep(tick)
		require.Empty(t, f.unhealthy(i))
	})
}

func TestChecker_LogsEachChangeOfHealthWithItsCause(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		all := f.hosts(2) // the second one stays healthy
		for _, class := range []Class{Failed, Passed, Failed} {
			f.set(f.own, class, all[0])
			time.Sleep(10 * time.Second)
		}
		f.configure(all[0], &naming.Cluster{Checker: naming.Checker{Type: naming.CheckNone}})
		time.Sleep(10 * time.Second)
		want := []string{
			`event=unhealthy .* cause="health check failed" .*nodes="n1 n2"`,
			`event=healthy .* cause="health check passed"`,
			`event=unhealthy .* cause="health check failed"`,
			`event=healthy .* instance=10.0.0.0:80 cause="health checks turned off"`,
		}
		f.locked(func() {
			require.Len(t, f.log, len(want))
			for n, line := range f.log {
				require.Regexp(t, want[n], line)
			}
		})
	})
}

// Another node stores a verdict just after the deregistration.
func TestChecker_DeletesALateVerdict(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		i := f.hosts(1)[0]
		f.deregister(i)
		time.Sleep(10 * time.Second)
		f.store(consistency.VerdictKey(i.Service, i.InstanceKey), naming.Verdict{Healthy: true})
		time.Sleep(10 * time.Second)
		require.Empty(t, f.Services(""))
	})
}

func TestChecker_DeregistrationLeavesNothing(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		all := f.hosts(3 * maxWrites)
		f.locked(func() { f.writeDelay, f.writes = time.Second, gauge{} })
		f.deregister(all...)
		time.Sleep(10 * time.Second)
		require.Empty(t, f.Services(""))
		f.locked(func() { require.Equal(t, gauge{peak: maxWrites, total: len(all)}, f.writes) })
		f.checker.wg.Wait() // a remaining goroutine is a deadlock of the bubble
	})
}

func TestChecker_WorkersEndAfterAnOutage(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		workers := func() int {
			f.checker.mu.Lock()
			defer f.checker.mu.Unlock()
			return f.checker.schedule.workers
		}
		all := f.hosts(500)
		f.set(f.own, NoAnswer, all...)
		time.Sleep(4 * time.Second)
		require.Greater(t, workers(), 300)
		f.set(f.own, Passed, all...)
		time.Sleep(time.Minute)
		require.Less(t, workers(), 100)
	})
}

func TestChecker_RetriesDeletions(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		f.deregister(f.hosts(1)...)
		f.Fail(consistency.ErrNoLeader)
		time.Sleep(time.Minute)
		f.Fail(nil)
		time.Sleep(2 * writeTimeout)
		require.Empty(t, f.Services(""))
	})
}

// An operator turns the checks off, and sets the health while the old verdicts are being deleted.
func TestChecker_KeepsHealthSetByHand(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		all := f.hosts(2 * maxWrites)
		f.locked(func() { f.writeDelay = 2 * time.Second })
		f.configure(all[0], &naming.Cluster{Checker: naming.Checker{Type: naming.CheckNone}})
		time.Sleep(time.Second)
		for _, i := range all {
			f.store(consistency.VerdictKey(i.Service, i.InstanceKey), naming.Verdict{Operator: true})
		}
		time.Sleep(time.Minute)
		require.Equal(t, all, f.unhealthy(all...))
	})
}

// An operator turns the checks off and sets the health while verdicts wait to be stored.
func TestChecker_LateVerdictsDoNotReplaceHealthSetByHand(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		f.locked(func() { f.writeDelay = 4 * time.Second })
		all := f.hosts(2 * maxWrites)
		f.configure(all[0], &naming.Cluster{Checker: naming.Checker{Type: naming.CheckNone}})
		for _, i := range all {
			f.store(consistency.VerdictKey(i.Service, i.InstanceKey), naming.Verdict{Operator: true})
		}
		time.Sleep(time.Minute)
		require.Equal(t, all, f.unhealthy(all...))
	})
}

func TestChecker_ReportsARateThatStaysTooLow(t *testing.T) {
	withChecker(t, Config{Rate: 1}, func(t *testing.T, f *fixture) {
		all := f.hosts(20)
		for range 10 {
			require.Empty(t, f.status().Problems)
			time.Sleep(time.Minute)
		}
		require.Contains(t, problemtest.Await(t, f.status, "overloaded").Text, "20 targets, each every 20s")
		f.deregister(all[1:]...)
		problemtest.AwaitEnd(t, f.status, "overloaded")
	})
}
