package integration

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// RestoreTrial is one node or three, with a backup that a restore writes in several log entries.
type RestoreTrial struct {
	*Cluster
	Backup []byte
	rounds int
}

// NewRestoreTrial starts the nodes of a trial, and saves its backup.
func NewRestoreTrial(t *testing.T, nodes int, options ...Option) *RestoreTrial {
	t.Helper()
	r := new(RestoreTrial)
	if nodes == 1 {
		r.Cluster = &Cluster{Nodes: []*Node{StartNode(t, options...)}}
	} else {
		r.Cluster = StartCluster(t, nodes, options...)
	}
	for n := range 20 {
		PublishSoon(t, r.Nodes[0], fmt.Sprint("large-", n), RandomText(n, 200<<10))
	}
	PublishSoon(t, r.Nodes[0], "a", "saved")
	PublishSoon(t, r.Nodes[0], "z", "saved")
	path := filepath.Join(t.TempDir(), "backup")
	r.Nodes[0].RequireTool(t, "snapshot", "save", path)
	var err error
	r.Backup, err = os.ReadFile(path)
	require.NoError(t, err)
	return r
}

// Victim returns the leader, or another node.
func (r *RestoreTrial) Victim(t *testing.T, role string) *Node {
	t.Helper()
	if len(r.Nodes) == 1 {
		return r.Nodes[0]
	}
	if leader := r.AwaitLeader(t); role == "leader" {
		return leader
	}
	return r.Followers(t)[0]
}

// Round changes data, and restores the backup at a node while kill ends a node. After the restart all
// nodes must have the restored state or all the former one, and accept writes.
func (r *RestoreTrial) Round(t *testing.T, at *Node, arm, kill func()) (restored bool) {
	t.Helper()
	r.rounds++
	former := strconv.Itoa(r.rounds)
	for _, id := range []string{"a", "marker", "z"} {
		PublishSoon(t, at, id, former)
	}
	arm()
	acknowledgedCh := make(chan bool, 1)
	go func() {
		answer, err := at.TryRaw(http.MethodPost, "/rollcall/v1/snapshot", "", string(r.Backup),
			WithHeader("Content-Type", "application/octet-stream"))
		acknowledgedCh <- err == nil && answer.Status == http.StatusOK
	}()
	kill()
	acknowledged := <-acknowledgedCh
	r.StartAll(t)
	for _, n := range r.Nodes {
		PublishSoon(t, n, "afterwards", former+n.Name)
	}
	restored = ConfigAt(t, r.Nodes[0], "a") == "saved"
	require.True(t, restored || !acknowledged, "the restore was acknowledged")
	want := []string{former, former, former}
	if restored {
		want = []string{"saved", "", "saved"}
	}
	for _, n := range r.Nodes {
		require.Equal(t, want, []string{ConfigAt(t, n, "a"), ConfigAt(t, n, "marker"), ConfigAt(t, n, "z")},
			"round %d, node %s", r.rounds, n.Name)
		require.Equal(t, RandomText(7, 200<<10), ConfigAt(t, n, "large-7"))
	}
	return restored
}

// ForEachVictim runs a subtest for each role that a killed node can have.
func ForEachVictim(t *testing.T, test func(t *testing.T, nodes int, role string)) {
	t.Helper()
	for role, nodes := range map[string]int{"standalone": 1, "leader": 3, "follower": 3} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			test(t, nodes, role)
		})
	}
}
