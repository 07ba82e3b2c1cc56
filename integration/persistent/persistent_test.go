package persistent

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

func TestPersistent_DeadNodeIsRemoved(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		Register(t, c.Nodes[0], Persistent(Service{Name: "kept"}.At("10.0.0.1", 80)))
		_, stderr, code := c.Nodes[0].Tool(t, "node", "remove", "n3")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "node n3 is alive and would be added again: stop it first")
		_, stderr, code = c.Nodes[1].Tool(t, "node", "remove", "n9")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "raft has no node n9")

		c.Nodes[2].Kill(t)
		var asked *Node // one that does not lead
		Eventually(t, Secs(20), func() error {
			asked = c.Followers(t)[0]
			if out, errs, code := asked.Tool(t, "node", "remove", "n3"); code != 0 {
				return fmt.Errorf("%s%s", out, errs)
			}
			return nil
		})
		Eventually(t, Soon, func() error {
			if s := StateOf(t, asked, "n3"); s != nil {
				return fmt.Errorf("n3 is still listed: %+v", *s)
			}
			return nil
		})
		// The cluster has two voters now, and needs both for a write.
		Register(t, asked, Persistent(Service{Name: "kept"}.At("10.0.0.2", 80)))

		require.NoError(t, c.Nodes[2].Start()) // it returns and joins as a new voter
		Eventually(t, Secs(20), func() error {
			if s := StateOf(t, c.Nodes[2], ""); !s.Voter || s.Lag > 0 {
				return fmt.Errorf("n3 is %+v", *s)
			}
			return nil
		})
		require.Len(t, List(t, c.Nodes[2], Consistent(Params{"serviceName": "kept"})).Hosts, 2)
	})
}

func TestPersistent_StateAndMetricsOfANode(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		Register(t, c.Nodes[0], Persistent(Service{Name: "kept"}.At("10.0.0.1", 80)))
		c.Settle(t)
		for _, at := range c.Nodes {
			Eventually(t, Soon, func() error { // nodes ask each other twice a second
				var all []NodeState
				require.NoError(t, json.Unmarshal([]byte(at.RequireTool(t, "node", "list", "-o", "json")), &all))
				require.Len(t, all, 3)
				leaders := 0
				for _, s := range all {
					if s.Role == "leader" {
						leaders++
					}
					if s.Term == 0 || !s.Voter || !s.Alive || s.Stale || s.NotReady+s.ReadOnly != "" {
						return fmt.Errorf("%+v", s)
					}
				}
				if leaders != 1 {
					return fmt.Errorf("%d leaders: %+v", leaders, all)
				}
				return nil
			})
			at.RequireTool(t, "snapshot", "save", t.TempDir()+"/saved")
			var metrics string
			Eventually(t, Soon, func() error {
				metrics = at.Do(t, http.MethodGet, "/metrics", nil).Body
				if !strings.Contains(metrics, "\nrollcall_raft_has_leader 1\n") {
					return errors.New("it has no leader, by its metrics")
				}
				return nil
			})
			for _, name := range []string{
				"leader", "has_leader", "voter", "voters", "term", "last_index", "commit_index", "applied_index", "lag_entries",
				"snapshot_index", "snapshot_bytes", "snapshot_timestamp_seconds", "snapshots_total", "read_only", "stale",
				"applied_operations_total", "entry_operations", "write_seconds",
			} {
				require.Contains(t, metrics, "# HELP rollcall_raft_"+name+" ")
			}
			require.Contains(t, metrics, "\nrollcall_raft_voters 3\n")
			require.NotContains(t, metrics, "\nrollcall_raft_snapshot_index 0\n")
		}
		Eventually(t, Soon, func() error {
			n := 0
			for _, at := range c.Nodes { // also the leader
				n += strings.Count(at.Do(t, http.MethodGet, "/metrics", nil).Body, "\nrollcall_raft_peer_lag_entries{")
			}
			if n != 3 {
				return fmt.Errorf("it is told how far %d nodes are", n)
			}
			return nil
		})
	})
}

// New nodes take over the data of the last node. The old nodes cannot disturb them when
// they return: their data belongs to another cluster.
func TestPersistent_LostMajorityIsRestoredIntoNewNodes(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		everything(t, c)
		c.Settle(t)
		survivor := c.Followers(t)[0]
		for _, node := range c.Nodes {
			if node != survivor {
				node.Kill(t)
			}
		}
		path := filepath.Join(t.TempDir(), "saved")
		_, stderr, code := survivor.Tool(t, "snapshot", "save", path)
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "no leader")
		require.NoFileExists(t, path)
		survivor.Kill(t)
		require.NoError(t, survivor.Start()) // it serves its data
		require.True(t, StateOf(t, survivor, "").Stale)
		require.Contains(t, failingNodes(t, survivor), "stale")
		out := survivor.RequireTool(t, "snapshot", "save", path, "--stale")
		require.Contains(t, out, "60 instances")
		survivor.Stop(t)

		fresh := StartCluster(t, 3)
		Eventually(t, Secs(30), func() error { // on a busy machine the leader may change meanwhile
			_, stderr, code := fresh.Nodes[1].Tool(t, "snapshot", "restore", path, "--yes")
			if code != 0 {
				return errors.New(stderr)
			}
			return nil
		})
		for _, node := range fresh.Nodes {
			require.Len(t, List(t, node, Consistent(Params{"serviceName": "kept-0"})).Hosts, 10)
			requireEverything(t, node)
		}

		// One of the old nodes finds the new ones.
		old := c.Nodes[0]
		old.Args = []string{"--node", "old", "--join", fresh.Nodes[0].Gossip()}
		require.NoError(t, old.Launch())
		Eventually(t, Secs(20), func() error {
			said, err := old.TryRaw(http.MethodGet, "/readyz", "", "")
			if err == nil && !strings.Contains(said.Body, "start this node with an empty data directory") {
				err = fmt.Errorf("the old node says %d %s", said.Status, said.Body)
			}
			return err
		})
		require.Equal(t, []string{"n1", "n2", "n3"}, fresh.Nodes[0].Alive())
		problemtest.Await(t, fresh.Nodes[1].Status(t), "other-cluster")
		Register(t, fresh.Nodes[0], Persistent(Service{Name: "later"}.At("10.0.0.1", 80)))
	})
}

func readOnly(t *testing.T, n *Node, want bool) {
	t.Helper()
	line := map[bool]string{true: "\nrollcall_raft_read_only 1\n", false: "\nrollcall_raft_read_only 0\n"}[want]
	Eventually(t, Secs(10), func() error {
		if !strings.Contains(n.Do(t, http.MethodGet, "/metrics", nil).Body, line) {
			return errors.New("the metric is not " + strings.TrimSpace(line))
		}
		return nil
	})
}

// A node with a full disk reports itself as read-only and still serves reads. It accepts
// writes again when there is space.
func TestPersistent_FullDisk(t *testing.T) {
	t.Parallel()
	t.Run("alone", func(t *testing.T) {
		t.Parallel()
		disk := SmallDisk(t, 128)
		n := StartNode(t, WithDataDir(filepath.Join(disk, "data")))
		s := NewService(t)
		ephemeral := NewService(t)
		Register(t, n, Persistent(s.At("10.0.0.1", 80)))
		filler := FillDisk(t, disk)
		readOnly(t, n, true)
		problemtest.Await(t, n.Status(t), api.ProblemNodeReadOnly)
		problemtest.Await(t, n.Status(t), api.ProblemNoWritableQuorum)
		r := n.Do(t, http.MethodPost, V1Instance, Persistent(s.At("10.0.0.2", 80)))
		require.Equal(t, http.StatusServiceUnavailable, r.Status, r.Body)
		require.Contains(t, r.Body, "read-only: the disk takes no persistent data now")
		require.Contains(t, r.Body, "free some")
		Register(t, n, ephemeral.At("10.0.0.3", 80))
		RequireHosts(t, n, ephemeral, "10.0.0.3:80")
		RequireHosts(t, n, s, "10.0.0.1:80")
		require.Contains(t, failingNodes(t, n), "read-only")
		require.Len(t, List(t, n, Consistent(s.Params())).Hosts, 1)
		out := n.RequireTool(t, "snapshot", "save", filepath.Join(t.TempDir(), "saved"))
		require.Contains(t, out, "1 instances")
		n.Kill(t)
		FillDisk(t, disk) // the node has removed files that it could not write
		require.NoError(t, n.Start())
		Register(t, n, ephemeral.At("10.0.0.3", 80))
		RequireHosts(t, n, ephemeral, "10.0.0.3:80")
		RequireHosts(t, n, s, "10.0.0.1:80")
		require.NoError(t, os.Remove(filler))
		readOnly(t, n, false)
		problemtest.AwaitEnd(t, n.Status(t), api.ProblemNodeReadOnly)
		problemtest.AwaitEnd(t, n.Status(t), api.ProblemNoWritableQuorum)
		Register(t, n, Persistent(s.At("10.0.0.2", 80)))
		n.Restart(t)
		RequireHosts(t, n, s, "10.0.0.1:80", "10.0.0.2:80")
	})
	for _, who := range []string{"follower", "leader"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			c := StartCluster(t, 3, func(n *Node) { WithDataDir(filepath.Join(SmallDisk(t, 128), "data"))(n) })
			s := NewService(t)
			Register(t, c.Nodes[0], Persistent(s.At("10.0.0.1", 80)))
			full := c.AwaitLeader(t)
			if who == "follower" {
				full = c.Followers(t)[0]
			}
			filler := FillDiskAlmost(t, filepath.Dir(full.DataDir()))
			readOnly(t, full, true)
			for k, node := range c.Nodes { // through the full one too: it forwards
				Eventually(t, Secs(10), func() error {
					r, err := node.TryRaw(http.MethodPost, V1Instance, Persistent(s.At(fmt.Sprintf("10.0.1.%d", k), 80)).Encode(), "")
					if err == nil && r.Status != http.StatusOK {
						err = fmt.Errorf("n%d: %d %s", k+1, r.Status, r.Body)
					}
					return err
				})
			}
			require.NotEqual(t, full, c.AwaitLeader(t), "another one leads")
			full.Kill(t)
			require.NoError(t, full.Start())
			require.NoError(t, os.Remove(filler))
			readOnly(t, full, false)
			c.Settle(t)
			require.Len(t, List(t, full, Consistent(s.Params())).Hosts, 4)
		})
	}
}

// A node that cannot store a revocation, or the removal of an instance, must not serve the state before it.
func TestPersistent_FullDisk_AnOutdatedNodeStopsServing(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3, func(n *Node) { WithDataDir(filepath.Join(SmallDisk(t, 128), "data"))(n) })
	leader := c.AwaitLeader(t)
	full := c.Followers(t)[0]
	other := c.Followers(t)[1]
	// A drain would leave this client its 45 s to register again.
	s := NewService(t)
	client := Connect(t, full.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Python-Client:v3.2.0"}))
	filler := FillDisk(t, filepath.Dir(full.DataDir()))
	awaitStatus := func(want int, step func()) {
		Eventually(t, Secs(30), func() error {
			step()
			if r := full.Do(t, http.MethodGet, V1Instance+"/list", s.Params()); r.Status != want {
				return fmt.Errorf("%d %s", r.Status, r.Body)
			}
			return nil
		})
	}
	writes := 0
	awaitStatus(http.StatusServiceUnavailable, func() { // the log's file has some room of its own
		writes++
		form := Params{"dataId": "large", "group": "g", "content": strings.Repeat("x", 80<<10) + fmt.Sprint(writes)}
		_, _ = leader.TryRaw(http.MethodPost, "/nacos/v1/cs/configs", "", form.Encode()) // the status shows the effect
	})
	require.False(t, full.Ready())
	client.AwaitEnd(t, Secs(10))
	for range 10 { // the full node owns some of these
		Register(t, other, NewService(t).At("127.0.0.1", 80))
	}

	leader.Kill(t)
	other.Kill(t)
	problemtest.Await(t, full.Status(t), api.ProblemNoQuorum)
	require.Never(t, full.Ready, 7*time.Second, time.Second/4, "the lists of its clients would go back in time")
	full.RequireTool(t, "snapshot", "save", filepath.Join(t.TempDir(), "survivor"), "--stale")

	require.NoError(t, errors.Join(leader.Launch(), other.Launch()))
	Eventually(t, Secs(30), func() error {
		r, err := other.TryRaw(http.MethodPost, V1Instance, Persistent(s.At("127.0.0.1", 80)).Encode(), "")
		if err == nil && r.Status != http.StatusOK {
			err = fmt.Errorf("%d %s", r.Status, r.Body)
		}
		return err
	})
	full.Kill(t)
	FillDisk(t, filepath.Dir(filler)) // the node has removed files that it could not write
	require.NoError(t, full.Launch())
	Eventually(t, Secs(30), func() error {
		if _, text := full.Get(t.Context(), "http://"+full.Addr()+"/readyz"); !strings.Contains(text,
			"has not taken the latest writes") {
			return fmt.Errorf("after a restart, /readyz answers %q", text)
		}
		return nil
	})
	require.NoError(t, os.Remove(filler))
	c.AwaitLeader(t)
	c.Settle(t)
	awaitStatus(http.StatusOK, func() {})
}
