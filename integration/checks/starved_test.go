//go:build linux && !race

package checks

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// occupyCPUs starts processes that compute at a niceness until the test ends.
func occupyCPUs(t *testing.T, processes, niceness int) {
	t.Helper()
	for range processes {
		busy := exec.CommandContext(t.Context(), "nice", "-n", strconv.Itoa(niceness), "sh", "-c", "while :; do :; done")
		busy.SysProcAttr = ChildAttr()
		require.NoError(t, busy.Start())
		t.Cleanup(func() { _ = busy.Wait() })
	}
}

// lowerPriority gives all threads of the node the lowest priority. Later threads inherit it.
func lowerPriority(t *testing.T, n *Node) {
	t.Helper()
	pid, err := n.PID()
	require.NoError(t, err)
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	require.NoError(t, err)
	for _, thread := range threads {
		id, err := strconv.Atoi(thread.Name())
		require.NoError(t, err)
		require.NoError(t, syscall.Setpriority(syscall.PRIO_PROCESS, id, 19))
	}
}

// The leader dies while the nodes get too little CPU time, so the others take over its targets. The targets, which this
// process serves, have a higher priority than the busy processes and answer in time. Subscribers see no change.
func TestChecks_StarvedNodes(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	if testedInOwnNetwork(t) {
		return
	}
	const count, each = 10_000, 500
	for _, kind := range []string{"TCP", "HTTP"} {
		for _, competing := range []int{19, 12, 5} { // a busy process has 1, 5 and 22 times the weight of a node's thread
			t.Run(fmt.Sprint(kind, "/niceness=", competing), func(t *testing.T) {
				c := StartCluster(t, 3)
				var services []Service
				for first := 0; first < count; first += each { // the queue of a single listener would overflow
					s, port := Service{Name: fmt.Sprint("targets-", first)}, serveChecks(t, kind)
					services = append(services, s)
					RegisterRange(t, s, port, first, first+1, c.Nodes[0])
					CheckWith(t, c.Nodes[0], s, kind)
					RegisterRange(t, s, port, first, first+each, c.Nodes...)
				}
				checksAre(t, "up", count, c.Nodes...)
				leader := c.AwaitLeader(t)
				survivors := c.Followers(t)
				var subscribers []*Conn
				for _, n := range survivors {
					conn := Connect(t, n.GRPCAddr())
					for _, s := range services {
						require.Len(t, conn.Subscribe(t, s, "").Hosts, each)
					}
					subscribers = append(subscribers, conn)
				}

				t.Run("starved", func(t *testing.T) {
					for _, n := range c.Nodes {
						lowerPriority(t, n)
					}
					occupyCPUs(t, 4*runtime.NumCPU(), competing)
					Pause(t, 5*time.Second)
					leader.Kill(t)
					Pause(t, 40*time.Second)
				})

				checksAre(t, "up", count, survivors...)
				require.Zero(t, unhealthyLines(c.Nodes...))
				for _, conn := range subscribers {
					require.True(t, conn.Alive())
					for _, pushed := range conn.Collect(t, time.Second) {
						require.Len(t, pushed.Hosts, each)
						require.False(t, slices.ContainsFunc(pushed.Hosts, func(h Host) bool { return !h.Healthy }), pushed.Name)
					}
				}
			})
		}
	}
}
