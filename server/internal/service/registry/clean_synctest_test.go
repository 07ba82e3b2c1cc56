package registry

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/naming"
	"rollcall/server/internal/service/presence"
)

// listed tells whether a service is listed.
func (f *fixture) listed(k naming.ServiceKey) bool {
	names, _, _ := f.ServicePage(k.Namespace, k.Group, "", 1, 1000, naming.AllVisible())
	_, ok := f.Service(k)
	return ok && slices.Contains(names, k.Name)
}

func TestEmptyService_ListedUntilItIsCleaned(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
		pass(time.Hour)
		require.True(t, f.listed(service("a")))
		require.NoError(t, f.Deregister(t.Context(), service("a"), "conn", naming.InstanceKey{}))
		pass(59900 * ms)
		require.True(t, f.listed(service("a")))
		require.Equal(t, 1, f.Counts().Services)
		s, _ := f.Service(service("a"))
		require.Equal(t, naming.Service{Key: service("a")}, s)
		pass(200 * ms)
		require.False(t, f.listed(service("a")))
		require.Zero(t, f.Counts().Services)
		require.Empty(t, f.empty.bySubject)
	})
}

func TestEmptyService_RegistrationResets(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		for range 5 {
			pass(50 * time.Second)
			require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
			pass(30 * time.Second)
			require.NoError(t, f.Deregister(t.Context(), service("a"), "conn", naming.InstanceKey{}))
			require.True(t, f.listed(service("a")))
		}
		pass(59 * time.Second)
		require.True(t, f.listed(service("a")))
		pass(2 * time.Second)
		require.False(t, f.listed(service("a")))
	})
}

func TestEmptyService_KeepsItsSettings_AndLosesItsOverrides(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		require.NoError(t, f.CreateService(t.Context(), service("b"), naming.Settings{Kind: naming.KindPersistent}))
		f.register(t, service("b"), host("10.0.0.1", persistent))
		f.override(t, service("b"), "10.0.0.1", 5)
		pass(time.Hour)
		require.True(t, f.listed(service("b")))
		s, _ := f.Service(service("b"))
		require.NotNil(t, s.Settings)
		check := naming.Cluster{Checker: naming.Checker{Type: naming.CheckHTTP, Path: "/health"}}
		require.NoError(t, f.UpdateCluster(t.Context(), service("b"), "DEFAULT", check, naming.TLSChoice{}))
		require.NoError(t, f.DeregisterAddress(t.Context(), service("b"), false, naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
		pass(61 * time.Second)
		require.Zero(t, f.overrides(service("b")))
		pass(24 * time.Hour)
		require.True(t, f.listed(service("b")))
		kept, _ := f.Service(service("b"))
		require.Equal(t, s.Settings, kept.Settings)
		require.Equal(t, &check, kept.ClusterOf("DEFAULT"))
		require.Empty(t, f.empty.bySubject)
	}, func(c *config) { c.KeepOverrides, c.OverrideExpiry = true, time.Hour })
}

func TestEmptyService_TriedAgainWhenItCannotBeWritten(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		f.lose(t)
		pass(30 * time.Second)
		f.persistent.Fail(consistency.ErrNoLeader)
		pass(5 * time.Minute)
		require.True(t, f.listed(service("a")))
		f.persistent.Fail(nil)
		pass(61 * time.Second)
		require.False(t, f.listed(service("a")))
	})
}

func TestEmptyService_DeletedByHandBefore(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		f.lose(t)
		pass(30 * time.Second)
		require.NoError(t, f.DeleteService(t.Context(), service("a")))
		require.False(t, f.listed(service("a")))
		require.NoError(t, f.CreateService(t.Context(), service("a"), naming.Settings{}))
		pass(time.Hour)
		require.True(t, f.listed(service("a")), "it is another one, which has had no instance")
	})
}

// A node reads its log again when it starts. Those changes are no news of clients.
func TestEmptyService_ChangesBeforeTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := open(t, storetest.NewFake())
		f.persistent.SetSource(consistency.SourceDisk)
		require.NoError(t, f.CreateService(t.Context(), service("b"), naming.Settings{Kind: naming.KindPersistent}))
		f.register(t, service("b"), host("10.0.0.1", persistent))
		require.NoError(t, f.DeregisterAddress(t.Context(), service("b"), false, naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
		require.Zero(t, f.others.asked.Load(), "the persistent store cannot answer yet")
		f.begin(t)
		pass(time.Hour)
		require.True(t, f.listed(service("b")))
	})
}

func TestEmptyService_FromTheDisk(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		f.register(t, service("full"), host("10.0.0.1", persistent))
		next := f.reopen(t)
		next.begin(t)
		pass(61 * time.Second)
		require.True(t, next.listed(service("full")))
		require.NoError(t, next.DeregisterAddress(t.Context(), service("full"), false, naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
		require.True(t, next.listed(service("full")))
		pass(61 * time.Second)
		require.False(t, next.listed(service("full")))
	})
}

func TestCleaner_AFullQueueIsTriedAgain(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		release := make(chan struct{})
		ran := 0
		f.later(func(context.Context) { <-release })
		pass(0)
		for range cleanQueue + 10 {
			f.later(func(ctx context.Context) {
				ran++
				deadline, ok := ctx.Deadline()
				require.True(t, ok)
				require.LessOrEqual(t, time.Until(deadline), cleanTimeout)
			})
		}
		pass(10 * time.Second)
		require.Zero(t, ran)
		close(release)
		pass(2 * time.Second)
		require.Equal(t, cleanQueue+10, ran)
	})
}

func TestRegistry_CloseWhileTheCleanerHasWork(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		ended := false
		f.later(func(ctx context.Context) {
			<-ctx.Done() // a write that finds no leader
			ended = true
		})
		f.later(func(context.Context) { t.Error("not begun after the close") })
		pass(time.Second)
		start := time.Now()
		f.stop()
		require.True(t, ended)
		require.Zero(t, time.Since(start))
	})
}

// TestRecords_OfUnseenInstances_Stay covers a start and a restore: the instances may still
// register.
func TestRecords_OfUnseenInstances_Stay(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		require.NoError(t, f.CreateService(t.Context(), service("a"), naming.Settings{ProtectThreshold: 0.5}))
		f.register(t, service("a"), host("10.0.0.1"))
		f.override(t, service("a"), "10.0.0.1", 5)
		next := f.reopen(t)
		next.begin(t)
		pass(time.Hour)
		require.True(t, next.listed(service("a")))
		next.register(t, service("a"), host("10.0.0.1"))
		require.Equal(t, map[string]float64{"10.0.0.1": 5}, next.overridden(service("a")))
	})
}

// A node lists after a restart what it listed before. Clients may need longer to return.
func TestRecords_OfInstancesOfTheLastRun_Stay(t *testing.T) {
	file := filepath.Join(t.TempDir(), "instances")
	bubble(t, func(t *testing.T, f *fixture) {
		kinds := map[string]func(f *fixture) error{
			"http": func(f *fixture) error { return f.RegisterAddress(t.Context(), service("http"), host("10.0.0.1")) },
			"grpc": func(f *fixture) error { return f.Register(t.Context(), service("grpc"), "conn", host("10.0.0.1")) },
		}
		for name, register := range kinds {
			require.NoError(t, f.CreateService(t.Context(), service(name), naming.Settings{ProtectThreshold: 0.5}))
			require.NoError(t, register(f))
			f.override(t, service(name), "10.0.0.1", 5)
		}
		require.NoError(t, f.ephemeral.Close())
		next := f.reopen(t, func(c *config) { c.ephemeral.File, c.ephemeral.Boot = file, 2 })
		next.begin(t)
		for name := range kinds {
			require.Len(t, next.hosts(service(name)), 1)
		}
		pass(35 * time.Second)
		require.Empty(t, next.hosts(service("http")))
		require.NoError(t, next.Register(t.Context(), service("http"), "other", host("10.0.0.2")))
		pass(time.Hour)
		for name, register := range kinds {
			require.NotContains(t, next.hosts(service(name)), "10.0.0.1")
			require.True(t, next.listed(service(name)))
			require.NoError(t, register(next))
			require.InDelta(t, 5, next.overridden(service(name))["10.0.0.1"], 0)
		}
	}, func(c *config) { c.ephemeral.File = file })
}

// lose registers an instance in a new service, overrides it, and closes its
// connection.
func (f *fixture) lose(t *testing.T) {
	t.Helper()
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
	f.override(t, service("a"), "10.0.0.1", 5)
	pass(5 * time.Second)
	f.ConnectionLost("conn", []naming.ServiceKey{service("a")}, presence.Disconnect{})
	pass(time.Second)
}

func TestRecords_DeletedByTheLeader(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		f.others.term.Store(0)
		f.lose(t)
		pass(time.Hour)
		require.Equal(t, 1, f.overrides(service("a")), "another node decides")
		f.others.term.Store(2)
		pass(59 * time.Second)
		require.Equal(t, 1, f.overrides(service("a")), "the time starts again with each leader")
		f.others.term.Store(3)
		pass(59 * time.Second)
		require.Equal(t, 1, f.overrides(service("a")))
		pass(2 * time.Minute)
		require.False(t, f.listed(service("a")))
	})
}

func TestRecords_PauseOrNewNode_TimeStartsAgain(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		f.lose(t)
		pass(50 * time.Second)
		f.timers.Joined()
		pass(50 * time.Second)
		require.Equal(t, 1, f.overrides(service("a")))
		require.True(t, f.listed(service("a")))
		pass(time.Minute)
		require.False(t, f.listed(service("a")))
	})
}

func TestRecords_WrittenDuringTheDeletion_Stay(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		f.lose(t)
		f.persistent.Interrupt(func() {
			u := consistency.Update{RecordKey: consistency.OverrideKey(service("a"), host("10.0.0.1").Key()), Value: []byte(`{"weight":7}`)}
			require.NoError(t, f.persistent.Update(t.Context(), u))
		})
		pass(70 * time.Second)
		require.Equal(t, 1, f.overrides(service("a")))
		pass(time.Hour)
		require.False(t, f.listed(service("a")))
	})
}
