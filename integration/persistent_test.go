package integration

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
)

// persistent are the parameters of a persistent instance.
func persistent(p Params) Params { return p.With(Params{"ephemeral": "false"}) }

// state returns the node's view of itself (name "") or of another node, nil if it does not
// know that node.
func state(t *testing.T, at *Node, name string) *NodeState {
	t.Helper()
	states, err := at.States()
	require.NoError(t, err)
	for _, s := range states {
		if name == "" && s.Self || s.Name == name {
			return &s
		}
	}
	return nil
}

func TestPersistent_DeadNodeIsRemoved(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		register(t, c.Nodes[0], persistent(Service{Name: "kept"}.at("10.0.0.1", 80)))
		_, stderr, code := c.Nodes[0].Tool(t, "node", "remove", "n3")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "node n3 is alive and would be added again: stop it first")
		_, stderr, code = c.Nodes[1].Tool(t, "node", "remove", "n9")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "raft has no node n9")

		c.Nodes[2].Kill(t)
		var asked *Node // one that does not lead
		eventually(t, secs(20), func() error {
			asked = c.followers(t)[0]
			if out, errs, code := asked.Tool(t, "node", "remove", "n3"); code != 0 {
				return fmt.Errorf("%s%s", out, errs)
			}
			return nil
		})
		eventually(t, soon, func() error {
			if s := state(t, asked, "n3"); s != nil {
				return fmt.Errorf("n3 is still listed: %+v", *s)
			}
			return nil
		})
		// The cluster has two voters now, and needs both for a write.
		register(t, asked, persistent(Service{Name: "kept"}.at("10.0.0.2", 80)))

		require.NoError(t, c.Nodes[2].Start()) // it returns and joins as a new voter
		eventually(t, secs(20), func() error {
			if s := state(t, c.Nodes[2], ""); !s.Voter || s.Lag > 0 {
				return fmt.Errorf("n3 is %+v", *s)
			}
			return nil
		})
		require.Len(t, list(t, c.Nodes[2], consistent(Params{"serviceName": "kept"})).Hosts, 2)
	})
}

func TestPersistent_StateAndMetricsOfANode(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		register(t, c.Nodes[0], persistent(Service{Name: "kept"}.at("10.0.0.1", 80)))
		c.settle(t)
		for _, at := range c.Nodes {
			eventually(t, soon, func() error { // nodes ask each other twice a second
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
			eventually(t, soon, func() error {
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
		eventually(t, soon, func() error {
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
		c.settle(t)
		survivor := c.followers(t)[0]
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
		require.True(t, state(t, survivor, "").Stale)
		require.Contains(t, failingNodes(t, survivor), "stale")
		out := survivor.RequireTool(t, "snapshot", "save", path, "--stale")
		require.Contains(t, out, "60 instances")
		survivor.Stop(t)

		fresh := StartCluster(t, 3)
		eventually(t, secs(30), func() error { // on a busy machine the leader may change meanwhile
			_, stderr, code := fresh.Nodes[1].Tool(t, "snapshot", "restore", path, "--yes")
			if code != 0 {
				return errors.New(stderr)
			}
			return nil
		})
		for _, node := range fresh.Nodes {
			require.Len(t, list(t, node, consistent(Params{"serviceName": "kept-0"})).Hosts, 10)
			requireEverything(t, node)
		}

		// One of the old nodes finds the new ones.
		old := c.Nodes[0]
		old.args = []string{"--node", "old", "--join", fresh.Nodes[0].gossip()}
		require.NoError(t, old.Launch())
		eventually(t, secs(20), func() error {
			said, err := old.TryRaw(http.MethodGet, "/readyz", "", "")
			if err == nil && !strings.Contains(said.Body, "start this node with an empty data directory") {
				err = fmt.Errorf("the old node says %d %s", said.Status, said.Body)
			}
			return err
		})
		require.Equal(t, []string{"n1", "n2", "n3"}, fresh.Nodes[0].Alive())
		problemtest.Await(t, fresh.Nodes[1].status(t), "other-cluster")
		register(t, fresh.Nodes[0], persistent(Service{Name: "later"}.at("10.0.0.1", 80)))
	})
}

// smallDisk mounts a file system of so many megabytes, which ends with the test. Where
// it cannot, the test is skipped.
func smallDisk(t *testing.T, megabytes int) (dir string) {
	t.Helper()
	dir, err := mountDisk(t, megabytes)
	if err != nil {
		t.Skipf("SKIP: no small disk here: %v", err)
	}
	return dir
}

func mountDisk(t *testing.T, megabytes int) (dir string, err error) {
	t.Helper()
	dir = t.TempDir()
	if err := run("mount", "-t", "tmpfs", "-o", fmt.Sprintf("size=%dm", megabytes), "tmpfs", dir); err != nil {
		return "", err
	}
	t.Cleanup(func() { require.NoError(t, run("umount", "-l", dir)) })
	return dir, nil
}

// fill writes a file until a disk takes no more.
func fill(t *testing.T, dir string) (path string) {
	t.Helper()
	path = filepath.Join(dir, "filler")
	file, err := os.Create(path)
	require.NoError(t, err)
	block := make([]byte, 64<<10)
	for err == nil {
		_, err = file.Write(block)
	}
	require.ErrorIs(t, err, syscall.ENOSPC)
	require.NoError(t, file.Close())
	return path
}

// fillAlmost leaves so little space that a node is read-only, but enough that it can follow a leader. On a full
// disk, that depends on the unused pages of its log.
func fillAlmost(t *testing.T, dir string) (path string) {
	t.Helper()
	path = fill(t, dir)
	file, err := os.Stat(path)
	require.NoError(t, err)
	require.NoError(t, os.Truncate(path, file.Size()-16<<20))
	return path
}

func readOnly(t *testing.T, n *Node, want bool) {
	t.Helper()
	line := map[bool]string{true: "\nrollcall_raft_read_only 1\n", false: "\nrollcall_raft_read_only 0\n"}[want]
	eventually(t, secs(10), func() error {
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
		disk := smallDisk(t, 128)
		n := StartNode(t, WithDataDir(filepath.Join(disk, "data")))
		s, ephemeral := newService(t), newService(t)
		register(t, n, persistent(s.at("10.0.0.1", 80)))
		filler := fill(t, disk)
		readOnly(t, n, true)
		problemtest.Await(t, n.status(t), api.ProblemNodeReadOnly)
		problemtest.Await(t, n.status(t), api.ProblemNoWritableQuorum)
		r := n.Do(t, http.MethodPost, v1Instance, persistent(s.at("10.0.0.2", 80)))
		require.Equal(t, http.StatusServiceUnavailable, r.Status, r.Body)
		require.Contains(t, r.Body, "read-only: the disk takes no persistent data now")
		require.Contains(t, r.Body, "free some")
		register(t, n, ephemeral.at("10.0.0.3", 80))
		requireHosts(t, n, ephemeral, "10.0.0.3:80")
		requireHosts(t, n, s, "10.0.0.1:80")
		require.Contains(t, failingNodes(t, n), "read-only")
		require.Len(t, list(t, n, consistent(s.Params())).Hosts, 1)
		out := n.RequireTool(t, "snapshot", "save", filepath.Join(t.TempDir(), "saved"))
		require.Contains(t, out, "1 instances")
		n.Kill(t)
		fill(t, disk) // the node has removed files that it could not write
		require.NoError(t, n.Start())
		register(t, n, ephemeral.at("10.0.0.3", 80))
		requireHosts(t, n, ephemeral, "10.0.0.3:80")
		requireHosts(t, n, s, "10.0.0.1:80")
		require.NoError(t, os.Remove(filler))
		readOnly(t, n, false)
		problemtest.AwaitEnd(t, n.status(t), api.ProblemNodeReadOnly)
		problemtest.AwaitEnd(t, n.status(t), api.ProblemNoWritableQuorum)
		register(t, n, persistent(s.at("10.0.0.2", 80)))
		n.Restart(t)
		requireHosts(t, n, s, "10.0.0.1:80", "10.0.0.2:80")
	})
	for _, who := range []string{"follower", "leader"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			c := StartCluster(t, 3, func(n *Node) { n.dataDir = filepath.Join(smallDisk(t, 128), "data") })
			s := newService(t)
			register(t, c.Nodes[0], persistent(s.at("10.0.0.1", 80)))
			full := c.await(t)
			if who == "follower" {
				full = c.followers(t)[0]
			}
			filler := fillAlmost(t, filepath.Dir(full.DataDir()))
			readOnly(t, full, true)
			for k, node := range c.Nodes { // through the full one too: it forwards
				eventually(t, secs(10), func() error {
					r, err := node.TryRaw(http.MethodPost, v1Instance, persistent(s.at(fmt.Sprintf("10.0.1.%d", k), 80)).encode(), "")
					if err == nil && r.Status != http.StatusOK {
						err = fmt.Errorf("n%d: %d %s", k+1, r.Status, r.Body)
					}
					return err
				})
			}
			require.NotEqual(t, full, c.await(t), "another one leads")
			full.Kill(t)
			require.NoError(t, full.Start())
			require.NoError(t, os.Remove(filler))
			readOnly(t, full, false)
			c.settle(t)
			require.Len(t, list(t, full, consistent(s.Params())).Hosts, 4)
		})
	}
}

// A node that cannot store a revocation, or the removal of an instance, must not serve the state before it.
func TestPersistent_FullDisk_AnOutdatedNodeStopsServing(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3, func(n *Node) { n.dataDir = filepath.Join(smallDisk(t, 128), "data") })
	leader, full, other := c.await(t), c.followers(t)[0], c.followers(t)[1]
	// A drain would leave this client its 45 s to register again.
	s, client := newService(t), Connect(t, full.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Python-Client:v3.2.0"}))
	filler := fill(t, filepath.Dir(full.DataDir()))
	awaitStatus := func(want int, step func()) {
		eventually(t, secs(30), func() error {
			step()
			if r := full.Do(t, http.MethodGet, v1Instance+"/list", s.Params()); r.Status != want {
				return fmt.Errorf("%d %s", r.Status, r.Body)
			}
			return nil
		})
	}
	writes := 0
	awaitStatus(http.StatusServiceUnavailable, func() { // the log's file has some room of its own
		writes++
		form := Params{"dataId": "large", "group": "g", "content": strings.Repeat("x", 80<<10) + fmt.Sprint(writes)}
		_, _ = leader.TryRaw(http.MethodPost, "/nacos/v1/cs/configs", "", form.encode()) // the status shows the effect
	})
	require.False(t, full.Ready())
	client.AwaitEnd(t, secs(10))
	for range 10 { // the full node owns some of these
		register(t, other, newService(t).at("127.0.0.1", 80))
	}

	leader.Kill(t)
	other.Kill(t)
	problemtest.Await(t, full.status(t), api.ProblemNoQuorum)
	require.Never(t, full.Ready, 7*time.Second, time.Second/4, "the lists of its clients would go back in time")
	full.RequireTool(t, "snapshot", "save", filepath.Join(t.TempDir(), "survivor"), "--stale")

	require.NoError(t, errors.Join(leader.Launch(), other.Launch()))
	eventually(t, secs(30), func() error {
		r, err := other.TryRaw(http.MethodPost, v1Instance, persistent(s.at("127.0.0.1", 80)).encode(), "")
		if err == nil && r.Status != http.StatusOK {
			err = fmt.Errorf("%d %s", r.Status, r.Body)
		}
		return err
	})
	full.Kill(t)
	fill(t, filepath.Dir(filler)) // the node has removed files that it could not write
	require.NoError(t, full.Launch())
	eventually(t, secs(30), func() error {
		if _, text := full.get(t.Context(), "http://"+full.Addr()+"/readyz"); !strings.Contains(text, "has not taken the latest writes") {
			return fmt.Errorf("after a restart, /readyz answers %q", text)
		}
		return nil
	})
	require.NoError(t, os.Remove(filler))
	c.await(t)
	c.settle(t)
	awaitStatus(http.StatusOK, func() {})
}
