package raftstore

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
)

// faulty is a disk that can fail.
type faulty struct {
	disk
	fault atomic.Pointer[string]
}

// replace makes a store use the disk.
func (f *faulty) replace(s *Store) { f.disk, s.logs.disk = s.logs.disk, f }

// set selects a fault. With "write" nothing is written, with "sync" a write returns an
// error after it is done, with "space" there is no free space. Empty: no fault.
func (f *faulty) set(fault string) { f.fault.Store(&fault) }

func (f *faulty) has(fault string) bool {
	set := f.fault.Load()
	return set != nil && *set == fault
}

func (f *faulty) write(fn func() error) error {
	if !f.has("write") {
		if err := fn(); err != nil || !f.has("sync") {
			return err
		}
	}
	return errors.New("no space left on device")
}

func (f *faulty) StoreLogs(entries []*raft.Log) error {
	return f.write(func() error { return f.disk.StoreLogs(entries) })
}

func (f *faulty) Set(key, value []byte) error {
	return f.write(func() error { return f.disk.Set(key, value) })
}

func (f *faulty) SetUint64(key []byte, value uint64) error {
	return f.write(func() error { return f.disk.SetUint64(key, value) })
}

func (f *faulty) freeBytes() (uint64, error) {
	if f.has("space") {
		return 0, nil
	}
	return f.disk.freeBytes()
}

func TestDisk_OneNode_TurnsReadOnlyAndRecovers(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"write", "sync", "space"} {
		t.Run(kind, func(t *testing.T) {
			var disk faulty
			cfg := testConfig(t.TempDir())
			cfg.Metrics = prometheus.NewRegistry()
			cfg.LeaderWait, cfg.WriteTimeout = wait, wait
			s := ready(t, start(t, cfg, disk.replace))
			writeAll(t, s, 0, 3)
			readOnly := func() float64 { return metric(t, cfg.Metrics, "rollcall_raft_read_only") }
			require.Zero(t, readOnly())

			disk.set(kind)
			require.Eventually(t, func() bool {
				return errors.Is(s.Publish(t.Context(), publication(service(1), host(9))), consistency.ErrReadOnly)
			}, wait, tick)
			want := content(s.table)
			err := s.Update(t.Context(), settings(service(1), 1))
			require.ErrorIs(t, err, consistency.ErrReadOnly, "it does not wait for a leader")
			require.ErrorContains(t, err, cfg.Dir)
			require.NoError(t, s.Ready(), "it serves on")
			require.InDelta(t, 1, readOnly(), 0)
			require.Error(t, s.State().ReadOnly)
			require.ElementsMatch(t, want, content(s.table), "what was refused was not written")

			disk.set("")
			require.Eventually(t, func() bool { return s.Publish(t.Context(), publication(service(2), host(9))) == nil }, wait, tick)
			require.Zero(t, readOnly())
			require.NoError(t, s.State().ReadOnly)
			want = content(s.table)
			require.NoError(t, s.Close())
			_, cfg.Transport = raft.NewInmemTransport("")
			require.ElementsMatch(t, want, content(ready(t, start(t, cfg)).table))
		})
	}
}

func TestDisk_CloseWhileNothingCanBeWritten(t *testing.T) {
	t.Parallel()
	var disk faulty
	cfg := testConfig(t.TempDir())
	s := ready(t, start(t, cfg, disk.replace))
	require.Eventually(t, func() bool { return s.clusterID() != "" }, wait, tick, "the store itself is writing")
	disk.set("write")
	require.Error(t, s.Publish(t.Context(), publication(service(1), host(1))))
	require.Eventually(t, func() bool { return s.raft.State() != raft.Leader }, wait, tick)
	require.NoError(t, s.Close())
}

// If the leader's disk fails, another node takes over. The old leader catches up after the
// disk is repaired.
func TestDisk_LeaderGivesWay(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"write", "sync", "space"} {
		t.Run(kind, func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				c, disks := startFaulty(t)
				lead := c.leader()
				disk := disks[lead.name]
				disk.set(kind)
				if kind != "space" {
					require.ErrorIs(t, lead.Publish(t.Context(), publication(service(0), host(0))), consistency.ErrUnknownOutcome)
				}
				c.eventually(func() bool {
					for _, n := range c.running() {
						if l, _ := n.currentLeader(); l.self && n != lead {
							return true
						}
					}
					return false
				})
				for n, node := range c.running() {
					if node != lead {
						require.NoError(t, c.publish(node, publication(service(n), host(n))))
					}
				}
				disk.set("")
				require.NoError(t, c.publish(lead, publication(service(9), host(9))))
				c.same()
			})
		})
	}
}

// startFaulty starts a cluster of three nodes with disks that can fail.
func startFaulty(t *testing.T) (*cluster, map[string]*faulty) {
	t.Helper()
	c, disks := newCluster(t, func(cfg *Config) { cfg.HeartbeatTimeout = time.Second }), make(map[string]*faulty)
	c.prepare = func(name string, s *Store) {
		disks[name] = new(faulty)
		disks[name].replace(s)
	}
	c.startAll(3)
	return c, disks
}

// If all disks are full, the leader keeps its role.
func TestDisk_LeaderFindsNoSuccessorWithSpace(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c, disks := startFaulty(t)
		for _, n := range c.running() {
			disks[n.name].set("space")
			c.eventually(func() bool { return n.State().ReadOnly != nil })
		}
		c.eventually(func() bool { return len(c.leader().successors()) == 0 })
		disks[c.follower().name].set("")
		c.eventually(func() bool { return c.leader().State().ReadOnly == nil })
	})
}

// The table blocks while the leader applies an entry. Raft's main loop and its heartbeats
// do not notice that, but another node must take over.
func TestDisk_LeaderThatStallsIsReplaced(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := newCluster(t, nil)
		hangs, goOn := make(chan struct{}), make(chan struct{})
		release := sync.OnceFunc(func() { close(goOn) })
		defer release()
		var hung atomic.Pointer[string]
		c.prepare = func(name string, s *Store) {
			s.Listen(func(changed consistency.ServiceChanged) {
				if changed.Service == service(99) && hung.CompareAndSwap(nil, &name) {
					close(hangs)
					<-goOn
				}
			})
		}
		c.startAll(3)
		lead := c.leader()
		lost := make(chan error, 1)
		go func() { lost <- lead.Publish(t.Context(), publication(service(99), host(1))) }()
		<-hangs
		require.Equal(t, lead.name, *hung.Load(), "the leader applies first")
		var next *node
		c.eventually(func() bool {
			for _, n := range c.running() {
				if l, _ := n.currentLeader(); l.self && n != lead {
					next = n
				}
			}
			return next != nil
		})
		require.NoError(t, c.publish(next, publication(service(1), host(1)))) // on a busy machine it may hang, too
		require.True(t, next.Stat(service(99)).Exists)
		problemtest.Await(t, problemtest.StatusOf(lead.log), "node-stalled")
		release()
		problemtest.AwaitEnd(t, problemtest.StatusOf(lead.log), "node-stalled")
		c.eventually(func() bool { return !problem.RaftUnreached.Present(lead.log) })
		if err := <-lost; err != nil {
			require.ErrorIs(t, err, consistency.ErrUnknownOutcome)
		}
		c.same()
	})
}

// metric returns the value of a gauge or counter without labels.
func metric(t testing.TB, reg prometheus.Registerer, name string) float64 {
	t.Helper()
	gatherer, ok := reg.(prometheus.Gatherer)
	require.True(t, ok)
	families, err := gatherer.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() == name {
			m := f.GetMetric()[0]
			return m.GetGauge().GetValue() + m.GetCounter().GetValue() + float64(m.GetHistogram().GetSampleCount())
		}
	}
	require.Fail(t, "no metric "+name)
	return 0
}

func TestMetrics(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		reg := prometheus.NewRegistry()
		c := startCluster(t, 3, func(cfg *Config) {
			patient(cfg)
			if cfg.Metrics == nil && cfg.Node == "n1" {
				cfg.Metrics = reg
			}
		})
		n := c.node("n1")
		for lead := c.leader(); lead != n; lead = c.leader() {
			_ = lead.transferTo(raft.Server{ID: n.id}, lead.raft.CurrentTerm()) // again when it failed
		}
		require.NoError(t, n.Publish(t.Context(), publication(service(1), host(1))))
		takeSnapshot(t, n.Store)
		for name, want := range map[string]float64{
			"leader": 1, "has_leader": 1, "voter": 1, "voters": 3, "read_only": 0, "stale": 0, "snapshots_total": 1, "write_seconds": 1,
		} {
			require.InDelta(t, want, metric(t, reg, "rollcall_raft_"+name), 0, name)
		}
		for _, name := range []string{"term", "last_index", "commit_index", "applied_index", "applied_operations_total", "entry_operations", "snapshot_bytes", "snapshot_index", "snapshot_timestamp_seconds", "writes_total"} {
			require.Positive(t, metric(t, reg, "rollcall_raft_"+name), name)
		}
		c.eventually(func() bool {
			families, err := reg.Gather()
			require.NoError(t, err)
			for _, f := range families {
				if f.GetName() == "rollcall_raft_peer_lag_entries" {
					return len(f.GetMetric()) == 3
				}
			}
			return false
		})
		c.close("n1")
		families, err := reg.Gather()
		require.NoError(t, err)
		require.Empty(t, families, "a closed store takes its metrics along")
	})
}
