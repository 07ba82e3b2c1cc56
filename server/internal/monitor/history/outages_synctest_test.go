package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem/message"
	"rollcall/naming"
)

// runUncalled runs a test in which orders has only the callers that it is given.
func runUncalled(t *testing.T, test func(t *testing.T, f *fixture)) {
	t.Helper()
	run(t, func(t *testing.T, f *fixture) {
		f.callers = make(map[string][]string)
		test(t, f)
	})
}

func (f *fixture) call(node string, ids ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.callers[node] = ids
}

func (f *fixture) provide() {
	f.publish(orders(), "p", 0, new(naming.NewRegistration("127.0.0.1", 80)))
}

func (f *fixture) lose() {
	f.provide()
	f.publish(orders(), "p", consistency.CauseNodeLost)
}

func (f *fixture) stored() int { return len(f.persistent.Records(naming.ServiceKey{}, collection)) }

func outages(trackers ...*Tracker) []Outage {
	var all []Report
	for _, t := range trackers {
		all = append(all, t.Reports()...)
	}
	return Merge(all)
}

func TestTracker_ReportsEachCause(t *testing.T) {
	i := new(naming.NewRegistration("127.0.0.1", 80))
	change := func(edit func(*naming.Registration)) func(*fixture) {
		return func(f *fixture) { f.publish(orders(), "p", 0, i.With(edit)) }
	}
	override := func(o naming.Override) func(*fixture) {
		return func(f *fixture) {
			require.NoError(f.t, f.router.Direct().Set(f.t.Context(), consistency.OverrideKey(orders(), i.Key()), nil, o))
		}
	}
	for want, stop := range map[string]func(*fixture){
		"1 unhealthy":     change(func(i *naming.Registration) { i.Healthy = false }),
		"1 disabled":      change(func(i *naming.Registration) { i.Enabled = false }),
		"1 with weight 0": override(naming.Override{Weight: new(0.0)}),
		"1 drained":       override(naming.Override{Enabled: new(false), Drained: &naming.Drained{By: "ops"}}),

		"the last instance was removed: node lost": (*fixture).lose,
	} {
		runUncalled(t, func(t *testing.T, f *fixture) {
			n1, n2 := f.start("n1"), f.start("n2")
			f.call("n1", "a", "b")
			f.call("n2", "b", "c")
			require.Empty(t, outages(n1, n2), "the service has never had an instance")
			f.provide()
			pass(time.Hour)
			require.Empty(t, outages(n1, n2))

			stop(f)
			found := outages(n1, n2)
			require.Len(t, found, 1)
			require.Equal(t, want, message.Text(found[0].Cause))
			expected := []Outage{{orders(), time.Now().UTC(), found[0].Cause, nil, 3, false}}
			if want == "1 drained" {
				expected[0].Drained = []string{"127.0.0.1:80"}
			}
			require.Equal(t, expected, found)
			pass(3 * retention)
			require.Equal(t, expected, outages(n1, n2), "no timer ends it")
			require.Equal(t, 1, f.stored())
		})
	}
}

func TestTracker_ProtectedInstancesAreInTraffic(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.call("n1", "a")
		settings := consistency.RecordKey{Collection: consistency.CollectionSettings, Service: orders()}
		require.NoError(t, f.router.Direct().Set(t.Context(), settings, nil, naming.Settings{ProtectThreshold: 0.5}))
		require.Empty(t, outages(n1), "settings are no instance")
		f.publish(orders(), "p", 0, new(naming.NewRegistration("127.0.0.1", 80)).With(func(i *naming.Registration) {
			i.Healthy = false
		}))
		require.Empty(t, outages(n1))
		require.NoError(t, f.router.Direct().Update(t.Context(), consistency.Update{RecordKey: settings, Delete: true}))
		require.Len(t, outages(n1), 1)
	})
}

func TestTracker_RestartKeepsTheBeginningAndTheCause(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.call("n1", "a")
		f.publish(orders(), "p", 0, new(naming.NewRegistration("127.0.0.1", 80)).With(func(i *naming.Registration) {
			i.Healthy = false
		}))
		expired := message.New("service.emptied", "cause", "heartbeat expired")
		want := Outage{Service: orders(), Since: time.Now().UTC(), Cause: expired}
		pass(15 * time.Second)
		f.publish(orders(), "p", consistency.CauseHeartbeatExpired)
		f.stop("n1", n1)

		f.call("n1")
		n1 = f.start("n1")
		require.Equal(t, []Outage{want}, outages(n1), "the caller may be on its way")
		pass(reconnectTime)
		require.Empty(t, outages(n1))
		f.call("n1", "a")
		want.Callers = 1
		require.Equal(t, []Outage{want}, outages(n1))
	})
}

func TestTracker_NewNodeCopiesTheLossesOfAPeer(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		f.start("n1")
		f.lose()
		n2 := f.start("n2")
		f.call("n2", "a")
		pass(2 * interval)
		require.Len(t, outages(n2), 1)
		require.Equal(t, 1, f.stored())
	})
}

func TestTracker_ReplayedRemovalIsNoLoss(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.call("n1", "a")
		f.ephemeral.SetSource(consistency.SourceCatchUp)
		f.lose()
		require.Empty(t, outages(n1))
	})
}

func TestTracker_ForgetsOnlyWhenNoNodeHasCallers(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		n1, n2 := f.start("n1"), f.start("n2")
		f.lose()
		pass(retention / 2)
		require.Zero(t, f.persistent.Writes(), "a loss without callers is not stored")
		f.call("n2", "late")
		pass(syncInterval)
		require.Len(t, outages(n1, n2), 1)

		isolate := func(name string) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.down = name
		}
		isolate("n2")
		pass(3 * retention)
		require.Equal(t, 1, f.persistent.Writes(), "the callers of a node that does not answer are unknown")
		isolate("")
		f.call("n2")
		require.Empty(t, outages(n1, n2))
		pass(retention + 2*reconnectTime)
		require.Zero(t, f.stored())
		f.call("n1", "new")
		require.Empty(t, outages(n1, n2))
	})
}

func TestDismiss_HidesOneOutage(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		n1, n2 := f.start("n1"), f.start("n2")
		f.call("n2", "a")
		require.ErrorIs(t, n1.DismissOutage(t.Context(), orders()), ErrNoOutage)
		f.lose()
		require.NoError(t, n1.DismissOutage(t.Context(), orders()))
		pass(3 * retention)
		require.Empty(t, outages(n1, n2))

		f.provide()
		pass(interval)
		require.Zero(t, f.stored())
		f.lose()
		require.Len(t, outages(n1, n2), 1)
	})
}

func TestTracker_NeverMakesAWriterWait_AndReadsAgainAfterAnOverflow(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.call("n1", "a")
		f.register(1)
		n1.mu.Lock()
		for range maxQueued {
			n1.Watch(consistency.Change{Key: consistency.Key{Service: named("other")}, Source: consistency.SourceDisk})
		}
		f.publish(orders(), "1", consistency.CauseClient)
		n1.mu.Unlock()
		require.Equal(t, "the last instance was removed: unknown", message.Text(outages(n1)[0].Cause))
	})
}

func TestTracker_ReportsInstancesThatWereLostInACrash(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		crashed := f.start("a")
		f.call("a", "web")
		f.publish(orders(), "p", consistency.CauseNone, new(naming.NewRegistration("127.0.0.1", 80)))
		time.Sleep(2 * interval)
		require.FileExists(t, crashed.file, "a new service is saved at once")
		f.stops[crashed]()

		f.ephemeral = storetest.NewFake()
		f.router = consistency.NewRouter(f.ephemeral, f.persistent)
		restarted := f.start("a")
		require.Len(t, Merge(restarted.Reports()), 1)
		f.publish(orders(), "p", consistency.CauseNone, new(naming.NewRegistration("127.0.0.1", 80)))
		require.Empty(t, Merge(restarted.Reports()))
	})
}
