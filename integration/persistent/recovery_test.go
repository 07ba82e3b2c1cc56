package persistent

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// Persistent data through Raft, and overrides on several nodes.

// manyWrites makes n persistent writes through a node, eight at once; form makes the
// query of each.
func manyWrites(t *testing.T, n *Node, count int, method string, form func(k int) Params) {
	t.Helper()
	var next atomic.Int64
	var wg sync.WaitGroup
	faults := make([]error, 8)
	for w := range faults {
		wg.Go(func() {
			for k := int(next.Add(1)) - 1; k < count && faults[w] == nil; k = int(next.Add(1)) - 1 {
				r, err := n.TryRaw(method, V1Instance, form(k).Encode(), "")
				if err == nil && r.Status != http.StatusOK {
					err = fmt.Errorf("write %d: %d %s", k, r.Status, r.Body)
				}
				faults[w] = err
			}
		})
	}
	wg.Wait()
	require.NoError(t, errors.Join(faults...))
}

func TestRecovery_ServerAddressChanged(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t, WithArgs("--advertise", "10.1.2.3"))
		s := NewService(t)
		Register(t, n, Persistent(s.At("10.0.0.1", 80)))
		moves := 0
		Within(t, Secs(5), func() time.Duration {
			n.Stop(t)
			moves++
			n.Args = []string{"--advertise", fmt.Sprint("10.9.8.", moves)}
			began := time.Now()
			require.NoError(t, n.Start())
			Register(t, n, Persistent(s.At("10.0.0.2", 80)))
			return time.Since(began)
		})
		RequireHosts(t, n, s, "10.0.0.1:80", "10.0.0.2:80")
	})
}

func TestRecovery_TwoOfThreeKilledAtOnce(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	s := NewService(t)
	for n := range 30 {
		Register(t, c.Nodes[n%3], Persistent(s.At(fmt.Sprintf("10.0.0.%d", n), 80)))
	}
	took := Within(t, Secs(5), func() time.Duration {
		var wg sync.WaitGroup
		for _, node := range c.Nodes[1:] {
			wg.Go(func() { node.Kill(t) })
		}
		wg.Wait()
		Pause(t, Secs(10))
		began := time.Now()
		for _, node := range c.Nodes[1:] {
			require.NoError(t, node.Launch())
		}
		c.AwaitLeader(t)
		Register(t, c.Nodes[0], Persistent(s.At("10.0.1.1", 80)))
		return time.Since(began)
	})
	t.Logf("a write was accepted %v after both were started", took)
	for _, node := range c.Nodes {
		Eventually(t, Secs(10), func() error {
			r, err := node.TryRaw(http.MethodGet, V1List, Consistent(s.Params()).Encode(), "")
			if err == nil && r.Status != http.StatusOK {
				err = fmt.Errorf("%d %s", r.Status, r.Body)
			}
			return err
		})
		require.Len(t, List(t, node, Consistent(s.Params())).Hosts, 31)
	}
}

func TestRecovery_FollowerThatLostItsDisk(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		s := NewService(t)
		for n := range 10 {
			Register(t, c.Nodes[0], Persistent(s.At(fmt.Sprintf("10.0.0.%d", n), 80)))
		}
		wiped := c.Followers(t)[0]
		wiped.Kill(t)
		require.NoError(t, os.RemoveAll(wiped.DataDir()))
		require.NoError(t, wiped.Start()) // returns once it is ready
		require.Len(t, List(t, wiped, s.Params()).Hosts, 10)
		// Without its old identity it joins as a new node, which replaces the old one.
		Eventually(t, Secs(20), func() error {
			if st := StateOf(t, wiped, ""); !st.Voter {
				return errors.New("it has no vote yet")
			}
			return nil
		})
	})
}

func TestRecovery_StaleNodeMustNotPushThePast(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		s := NewService(t)
		Register(t, c.Nodes[0], Persistent(s.At("10.0.0.1", 80)))
		Register(t, c.Nodes[0], Persistent(s.At("10.0.0.2", 80)))
		c.Settle(t)
		third := c.Followers(t)[0]
		third.RequireTool(t, "snapshot", "save", filepath.Join(t.TempDir(), "saved")) // takes a snapshot on that node
		third.Stop(t)
		other := c.Followers(t)[0]
		Deregister(t, other, Persistent(s.At("10.0.0.1", 80)))

		require.NoError(t, third.Launch())
		seen := func(info ServiceInfo) {
			_, past := info.Host("10.0.0.1:80")
			require.False(t, past, "the past: %v", info.Addrs())
		}
		var sub *Conn
		for deadline := time.Now().Add(Secs(20)); sub == nil; {
			require.True(t, time.Now().Before(deadline), "no connection")
			if r, err := third.TryRaw(http.MethodGet, V1List, s.Params().Encode(), ""); err == nil && r.Status == http.StatusOK {
				var info ServiceInfo
				r.JSON(t, &info)
				seen(info)
			}
			if c, err := TryConnect(third.GRPCAddr()); err == nil {
				sub = c
			}
		}
		defer sub.Close()
		seen(sub.Subscribe(t, s, ""))
		for _, info := range sub.Collect(t, Secs(3)) {
			seen(info)
		}
		RequireHosts(t, third, s, "10.0.0.2:80")
	})
}

func TestRecovery_NoQuorum(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		// Twice the time that a write waits for a leader.
		Within(t, Secs(5), func() time.Duration { return refusalsWithoutQuorum(t) })
	})
}

// refusalsWithoutQuorum kills two nodes of a new cluster, and returns the duration of the slowest refusal.
func refusalsWithoutQuorum(t *testing.T) (slowest time.Duration) {
	t.Helper()
	c := StartCluster(t, 3)
	s := NewService(t)
	ephemeral := NewService(t)
	Register(t, c.Nodes[0], Persistent(s.At("10.0.0.1", 80)))
	c.Settle(t)
	survivor := c.Followers(t)[0]
	client := Connect(t, survivor.GRPCAddr())
	for _, node := range c.Nodes {
		if node != survivor {
			node.Kill(t)
		}
	}
	for n := range 3 {
		var extra time.Duration
		if n == 0 { // it may have reached the leader that died: its outcome is looked for longer
			extra = Secs(5)
		}
		began := time.Now()
		r := survivor.Do(t, http.MethodPost, V1Instance, Persistent(s.At("10.0.0.2", 80)))
		slowest = max(slowest, time.Since(began)-extra)
		t.Logf("refused after %v: %s", time.Since(began), r.Body)
		require.Equal(t, http.StatusServiceUnavailable, r.Status)
		require.Contains(t, r.Body, "no leader")
		if n > 0 { // then it knows that the others are dead, too
			require.NotContains(t, r.Body, "outcome unknown")
		}
		began = time.Now()
		reply := client.RegisterPersistent(t, s, Instance("10.0.0.3", 80, Fields{"ephemeral": false}))
		slowest = max(slowest, time.Since(began)-extra)
		require.Equal(t, 500, reply.ResultCode)
		require.Contains(t, reply.Message, "no leader")

		client.Register(t, ephemeral, Instance(fmt.Sprintf("10.0.1.%d", n), 80)).OK(t)
		Register(t, survivor, ephemeral.At("10.0.2.1", 80+n))
		require.Len(t, List(t, survivor, ephemeral.Params()).Hosts, n+2)
		RequireHosts(t, survivor, s, "10.0.0.1:80")
		require.Equal(t, http.StatusOK, survivor.Do(t, http.MethodGet, "/livez", nil).Status)
	}
	return slowest
}

func TestRecovery_RemovedVoterCallsNoElections(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		network := StartNetwork(t)
		c := StartCluster(t, 3, network.On())
		removed := c.Followers(t)[0]
		name := StateOf(t, removed, "").Name
		network.Isolate(t, removed, c.Nodes...)
		others := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return n == removed })
		Eventually(t, Secs(20), func() error {
			if _, stderr, code := others[0].Tool(t, "node", "remove", name); code != 0 {
				return errors.New(stderr)
			}
			return nil
		})
		c.AwaitLeader(t)
		// On a busy machine the other nodes may elect, too. A node that disturbs them would
		// call an election every second.
		limit := StateOf(t, others[0], "").Term + 10
		calm := func() error {
			for _, node := range c.Nodes {
				if st := StateOf(t, node, ""); st.Term > limit {
					return fmt.Errorf("%s is %s in term %d", st.Name, st.Role, st.Term)
				}
			}
			return nil
		}
		Always(t, Secs(10), calm) // while it is partitioned
		network.Heal(t)
		Always(t, Secs(40), calm)
		Register(t, others[0], Persistent(NewService(t).At("10.0.0.1", 80)))
	})
}

func TestRecovery_TruncatedSnapshot(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		nodes int
		keep  func(size int64) int64
	}{
		"one node, empty":   {1, func(int64) int64 { return 0 }},
		"one node, half":    {1, func(size int64) int64 { return size / 2 }},
		"three nodes, half": {3, func(size int64) int64 { return size / 2 }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := []*Node{nil}
			if c.nodes == 1 {
				nodes[0] = StartNode(t)
			} else {
				nodes = StartCluster(t, c.nodes).Nodes
			}
			n := nodes[len(nodes)-1]
			s := NewService(t)
			for k := range 3 { // of three snapshots two are kept
				Register(t, n, Persistent(s.At(fmt.Sprintf("10.0.0.%d", k), 80)))
				n.RequireTool(t, "snapshot", "save", filepath.Join(t.TempDir(), "saved"))
			}
			Register(t, n, Persistent(s.At("10.0.0.3", 80)))
			n.Kill(t)
			all := snapshotsOf(t, n)
			require.NotEmpty(t, all)
			newest := all[0]
			info, err := os.Stat(newest)
			require.NoError(t, err)
			require.NoError(t, os.Truncate(newest, c.keep(info.Size())))
			require.NoError(t, n.Start())
			require.Len(t, List(t, n, s.Params()).Hosts, 4)
			require.Contains(t, n.Logs(), "snapshot is damaged, started from an older state and the log")
		})
	}
	t.Run("nothing else", func(t *testing.T) {
		t.Parallel()
		n := StartNode(t)
		Register(t, n, Persistent(NewService(t).At("10.0.0.1", 80)))
		n.RequireTool(t, "snapshot", "save", filepath.Join(t.TempDir(), "saved"))
		n.Stop(t)
		all := snapshotsOf(t, n)
		require.NotEmpty(t, all)
		for _, snapshot := range all {
			require.NoError(t, os.Truncate(snapshot, 0))
		}
		require.NoError(t, os.Remove(filepath.Join(n.DataDir(), "raft", "raft.db")))
		before := len(n.Logs())
		require.Error(t, n.Start(), "it must not start empty")
		require.Equal(t, 1, n.ExitCode(t))
		require.Contains(t, n.Logs()[before:], "raft.db is damaged: it is missing")
		require.NotContains(t, n.Logs()[before:], "state.bin", "an empty snapshot is no way out")
		require.FileExists(t, all[0])
	})
}

// snapshotsOf returns the files of the snapshots of a node, the newest first.
func snapshotsOf(t *testing.T, n *Node) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(n.DataDir(), "raft", "snapshots", "*", "state.bin"))
	require.NoError(t, err)
	slices.SortFunc(found, func(a, b string) int {
		one, err := os.Stat(a)
		require.NoError(t, err)
		other, err := os.Stat(b)
		require.NoError(t, err)
		return other.ModTime().Compare(one.ModTime())
	})
	return found
}

// Instances with as much metadata as this fill the log of persistent data with few writes.
const largeMetadata = 60_000

func TestRecovery_LogStaysBounded(t *testing.T) {
	t.Parallel()
	n := StartNode(t, WithArgs("--metadata-limit", strconv.Itoa(2*largeMetadata)))
	s := NewService(t)
	const writes, bound = 2000, 100 << 20
	require.Greater(t, writes*largeMetadata, bound)
	began := time.Now()
	for k := range writes { // one after the other: each is an entry of the log
		Register(t, n, Persistent(s.At(fmt.Sprintf("10.0.0.%d", k%50),
			80)).With(Params{"metadata": fmt.Sprint("k=", k, strings.Repeat("x", largeMetadata))}))
	}
	took := time.Since(began)
	size := sizeOf(t, n.DataDir())
	require.Less(t, size, int64(bound))
	started := Within(t, Secs(10), func() time.Duration { // the faulty server took minutes
		n.Stop(t)
		began := time.Now()
		require.NoError(t, n.Start())
		return time.Since(began)
	})
	t.Logf("%d writes in %v, data directory %d MB, started in %v", writes, took, size>>20, started)
}

// sizeOf returns the bytes that the files of a folder take on the disk.
func sizeOf(t *testing.T, dir string) (size int64) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			var info fs.FileInfo
			if info, err = d.Info(); err == nil {
				size += info.Size()
			}
		}
		if errors.Is(err, fs.ErrNotExist) { // a temporary file
			err = nil
		}
		return err
	}))
	return size
}

func TestRecovery_FollowerFarBehind(t *testing.T) {
	Long(t)
	Simulate(t, func(t *testing.T) {
		writes := 600
		if FullSize() {
			writes = 6000
		}
		c := StartCluster(t, 3, WithArgs("--metadata-limit", strconv.Itoa(2*largeMetadata)))
		s := NewService(t)
		Register(t, c.Nodes[0], Persistent(s.At("10.0.0.1", 80)))
		leader := c.AwaitLeader(t)
		behind := c.Followers(t)[0]
		behind.Stop(t)
		before := StateOf(t, leader, "").LastIndex
		done := 0
		for done < writes || len(snapshotsOf(t, leader)) < 2 { // till then the log has it all
			manyWrites(t, leader, writes/3, http.MethodPost, func(k int) Params {
				k += done
				return Persistent(s.At(fmt.Sprintf("10.0.0.%d", k%100),
					80)).With(Params{"metadata": fmt.Sprint("k=", k, strings.Repeat("x", largeMetadata))})
			})
			done += writes / 3
		}
		entries := StateOf(t, leader, "").LastIndex - before
		began := time.Now()
		require.NoError(t, behind.Start())
		Eventually(t, Secs(20), func() error {
			has := StateOf(t, behind, "").AppliedIndex
			if wants := StateOf(t, leader, "").LastIndex; has < wants {
				return fmt.Errorf("it has applied %d of %d", has, wants)
			}
			return nil
		})
		t.Logf("%d writes, %d log entries, caught up %v after its start", done, entries, time.Since(began))
		require.Len(t, List(t, behind, s.Params()).Hosts, 100)
		require.NotEmpty(t, snapshotsOf(t, behind), "it was sent a snapshot")
	})
}

// A follower that missed thousands of writes pushes only the changed service.
func TestPersistent_FrozenFollowerPushesOnlyWhatChanged(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	moving := NewService(t)
	still := NewService(t)
	for _, s := range []Service{moving, still} {
		Register(t, c.Nodes[0], Persistent(s.At("10.0.0.1", 80)))
	}
	c.Settle(t)
	frozen := c.Followers(t)[0]
	leader := c.AwaitLeader(t)
	subs := []*Conn{Subscriber(t, frozen, moving, ""), Subscriber(t, frozen, still, "")}
	for _, sub := range subs {
		sub.Quiet(t, Secs(1)) // the first pushes are acknowledged
	}
	frozen.Pause(t)
	manyWrites(t, leader, 2000, http.MethodPost, func(k int) Params {
		return Persistent(moving.At("10.0.0.1", 80)).With(Params{"metadata": "k=" + strconv.Itoa(k)})
	})
	Register(t, leader, Persistent(moving.At("10.0.0.2", 80)))
	frozen.Resume(t)
	last := subs[0].PushUntil(t, Secs(20), func(s ServiceInfo) bool { return len(s.Hosts) == 2 })
	require.Len(t, last.Hosts, 2)
	subs[1].Quiet(t, Secs(3))
	pushes := len(subs[0].Collect(t, Secs(1)))
	require.Less(t, pushes, 20, "pushes are merged")
}

func TestOverride_SurvivesAReconnectToAnotherNode(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		const expiry = 3 * time.Second
		c := StartCluster(t, 3, WithEnv("ROLLCALL_OVERRIDE_EXPIRY="+expiry.String()))
		s := NewService(t)
		one := Instance("10.0.0.1", 8080)
		detailOf := func() error { // as operators see it, on every node
			for k, node := range c.Nodes {
				r, err := node.TryRaw(http.MethodGet, V2Instance, s.At("10.0.0.1", 8080).Encode(), "")
				switch {
				case err != nil:
					return err
				case r.Status == http.StatusOK && !strings.Contains(r.Body, `"enabled":false`) && strings.Contains(r.Body, `"enabled"`):
					return fmt.Errorf("n%d shows it as enabled: %s", k+1, r.Body)
				}
				if addrs := List(t, node, s.Params()).Addrs(); len(addrs) > 0 {
					return fmt.Errorf("n%d lists it: %v", k+1, addrs)
				}
			}
			return nil
		}
		conn := Connect(t, c.Nodes[0].GRPCAddr())
		conn.Register(t, s, one).OK(t)
		for _, node := range c.Nodes {
			Eventually(t, Soon, HostsAre(t, node, s, "10.0.0.1:8080"))
		}
		Update(t, c.Nodes[1], s.At("10.0.0.1", 8080).With(Params{"enabled": "false"}))
		for _, node := range c.Nodes {
			Eventually(t, Soon, HostsAre(t, node, s))
		}
		for _, next := range c.Nodes[1:] {
			conn.Close()
			conn = Connect(t, next.GRPCAddr())
			conn.Register(t, s, one).OK(t)
			Always(t, 2*expiry, detailOf)
		}
	})
}

func TestOverride_DisabledHTTPInstanceAndARestart(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		s := NewService(t)
		address := s.At("10.0.0.1", 8080)
		Register(t, c.Nodes[0], address)
		Beating(t, c.Nodes[0], time.Second, address)
		for _, node := range c.Nodes {
			Eventually(t, Soon, HostsAre(t, node, s, "10.0.0.1:8080"))
		}
		Update(t, c.Nodes[1], address.With(Params{"enabled": "false"}))
		for _, node := range c.Nodes {
			Eventually(t, Soon, HostsAre(t, node, s))
		}
		third := c.Nodes[2]
		third.Stop(t)
		require.NoError(t, third.Launch())
		Always(t, Secs(10), func() error {
			for k, node := range c.Nodes {
				r, err := node.TryRaw(http.MethodGet, V1List, s.Params().Encode(), "")
				if err != nil || r.Status != http.StatusOK { // it is starting
					if node == third {
						continue
					}
					return fmt.Errorf("n%d: %d %w", k+1, r.Status, err)
				}
				var info ServiceInfo
				r.JSON(t, &info)
				if len(info.Hosts) > 0 {
					return fmt.Errorf("n%d lists %v", k+1, info.Addrs())
				}
			}
			return nil
		})
		require.Equal(t, http.StatusOK, third.Do(t, http.MethodGet, "/readyz", nil).Status)
	})
}
