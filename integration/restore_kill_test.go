//go:build !race

package integration

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// randomText returns text that hardly compresses.
func randomText(seed, size int) string {
	b := make([]byte, size/4*3)
	_, _ = rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8)}).Read(b)
	return base64.StdEncoding.EncodeToString(b)
}

// configAt returns the content of a configuration from a consistent read, or "" if there is none.
func configAt(t *testing.T, n *Node, id string) (content string) {
	t.Helper()
	eventually(t, secs(60), func() error {
		r, err := n.TryRaw(http.MethodGet, "/nacos/v1/cs/configs", Params{"dataId": id, "group": configGroup, "consistent": "true"}.encode(), "")
		if err == nil && r.Status != http.StatusOK && r.Status != http.StatusNotFound {
			err = fmt.Errorf("%d: %s", r.Status, r.Body)
		}
		if r.Status == http.StatusOK {
			content = r.Body
		}
		return err
	})
	return content
}

// publishSoon publishes a configuration, again while there is no leader.
func publishSoon(t *testing.T, n *Node, id, content string) {
	t.Helper()
	eventually(t, secs(60), func() error {
		r, err := n.TryRaw(http.MethodPost, "/nacos/v1/cs/configs", "", Params{"dataId": id, "group": configGroup, "content": content}.encode())
		if err == nil && r.Status != http.StatusOK {
			err = fmt.Errorf("%d: %s", r.Status, r.Body)
		}
		return err
	})
}

// restoreTrial is one node or three, with a backup that a restore writes in several log entries.
type restoreTrial struct {
	*Cluster
	backup []byte
	rounds int
}

func newRestoreTrial(t *testing.T, nodes int, options ...Option) *restoreTrial {
	t.Helper()
	r := new(restoreTrial)
	if nodes == 1 {
		r.Cluster = &Cluster{Nodes: []*Node{StartNode(t, options...)}}
	} else {
		r.Cluster = StartCluster(t, nodes, options...)
	}
	for n := range 20 {
		publishSoon(t, r.Nodes[0], fmt.Sprint("large-", n), randomText(n, 200<<10))
	}
	publishSoon(t, r.Nodes[0], "a", "saved")
	publishSoon(t, r.Nodes[0], "z", "saved")
	path := filepath.Join(t.TempDir(), "backup")
	r.Nodes[0].RequireTool(t, "snapshot", "save", path)
	var err error
	r.backup, err = os.ReadFile(path)
	require.NoError(t, err)
	return r
}

// victim returns the leader, or another node.
func (r *restoreTrial) victim(t *testing.T, role string) *Node {
	t.Helper()
	if len(r.Nodes) == 1 {
		return r.Nodes[0]
	}
	if leader := r.await(t); role == "leader" {
		return leader
	}
	return r.followers(t)[0]
}

// round changes data, and restores the backup at a node while kill ends a node. After the restart all
// nodes must have the restored state or all the former one, and accept writes.
func (r *restoreTrial) round(t *testing.T, at *Node, arm, kill func()) (restored bool) {
	t.Helper()
	r.rounds++
	former := strconv.Itoa(r.rounds)
	for _, id := range []string{"a", "marker", "z"} {
		publishSoon(t, at, id, former)
	}
	arm()
	acknowledgedCh := make(chan bool, 1)
	go func() {
		answer, err := at.TryRaw(http.MethodPost, "/rollcall/v1/snapshot", "", string(r.backup), WithHeader("Content-Type", "application/octet-stream"))
		acknowledgedCh <- err == nil && answer.Status == http.StatusOK
	}()
	kill()
	acknowledged := <-acknowledgedCh
	r.StartAll(t)
	for _, n := range r.Nodes {
		publishSoon(t, n, "afterwards", former+n.name)
	}
	restored = configAt(t, r.Nodes[0], "a") == "saved"
	require.True(t, restored || !acknowledged, "the restore was acknowledged")
	want := []string{former, former, former}
	if restored {
		want = []string{"saved", "", "saved"}
	}
	for _, n := range r.Nodes {
		require.Equal(t, want, []string{configAt(t, n, "a"), configAt(t, n, "marker"), configAt(t, n, "z")}, "round %d, node %s", r.rounds, n.name)
		require.Equal(t, randomText(7, 200<<10), configAt(t, n, "large-7"))
	}
	return restored
}

func forEachVictim(t *testing.T, test func(t *testing.T, nodes int, role string)) {
	t.Helper()
	for role, nodes := range map[string]int{"standalone": 1, "leader": 3, "follower": 3} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			test(t, nodes, role)
		})
	}
}

func TestRestore_KilledAtAnyTime(t *testing.T) {
	t.Parallel()
	kills := 2
	if fullSize() {
		kills = 50
	}
	forEachVictim(t, func(t *testing.T, nodes int, role string) {
		t.Helper()
		r := newRestoreTrial(t, nodes)
		begin := time.Now()
		r.Nodes[0].Raw(t, http.MethodPost, "/rollcall/v1/snapshot", "", string(r.backup), WithHeader("Content-Type", "application/octet-stream"))
		whole, restored := time.Since(begin), 0
		for k := range kills {
			victim := r.victim(t, role)
			if r.round(t, victim, func() {}, func() {
				pause(t, whole*time.Duration(3*(2*k+1))/time.Duration(4*kills)) // from 0 to 1.5 times a restore
				victim.Kill(t)
			}) {
				restored++
			}
		}
		t.Logf("%d kills: %d times the restored state, %d times the former", kills, restored, kills-restored)
	})
}

// killer is added to package raftstore. It ends the process at the fault point that the file
// kill-at in the data folder names.
const killer = `package raftstore

import (
	"os"
	"slices"
	"syscall"
)

func init() {
	faultPoint = func(point string) {
		path := os.Args[slices.Index(os.Args, "--data-dir")+1] + "/kill-at"
		if name, _ := os.ReadFile(path); string(name) == point && os.Remove(path) == nil {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {}
		}
	}
}
`

func TestRestore_KilledAtEveryStep(t *testing.T) {
	long(t)
	t.Parallel()
	module, err := moduleDir()
	require.NoError(t, err)
	program := overlaid(t, map[string]string{filepath.Join(module, "raftstore", "killer.go"): killer})
	forEachVictim(t, func(t *testing.T, nodes int, role string) {
		t.Helper()
		r := newRestoreTrial(t, nodes, WithProgram(program))
		points := []string{"part applied", "replacing", "replaced"}
		if role != "follower" {
			points = append(points, "verified", "part written", "committed")
		}
		for _, point := range points {
			victim := r.victim(t, role)
			restored := r.round(t, victim, func() {
				require.NoError(t, os.WriteFile(filepath.Join(victim.DataDir(), "kill-at"), []byte(point), 0o600))
			}, func() {
				require.Eventually(t, func() bool { return !victim.Running() }, secs(60), secs(0.01), point)
			})
			if point == "replacing" || point == "replaced" || point == "committed" {
				require.True(t, restored, "the last part was committed before %s", point)
			}
			t.Logf("killed at %q: restored %t", point, restored)
		}
	})
}
