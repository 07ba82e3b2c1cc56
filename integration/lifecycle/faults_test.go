package lifecycle

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// longestEpisode keeps each partition and pause below the 30 s for which a node waits for a peer that does not
// respond, and each outage below the grace period.
const longestEpisode = 20 * time.Second

// injector makes faults. Its methods run in the goroutine of the test.
type injector struct {
	*world
	dice
	t        *testing.T
	network  *integration.Network
	paused   [nodeCount]bool
	stopping [nodeCount]sync.WaitGroup
}

// episode makes overlapping faults, ends them all, and returns when all nodes are ready.
func (i *injector) episode() {
	end := i.now() + i.between(longestEpisode/3, longestEpisode)
	switch i.IntN(8) {
	case 0:
		i.restartWithSkew(i.IntN(nodeCount))
	case 1:
		i.shutDownAll()
	case 2:
		i.crashLoop(i.IntN(nodeCount), end)
	}
	for i.now() < end {
		i.step()
		wait := i.between(time.Second, 5*time.Second)
		if i.oneIn(3) {
			wait = i.between(0, time.Second)
		}
		sleep(i.t.Context(), min(wait, end-i.now()))
	}
	i.heal()
	for node := range nodeCount {
		i.resume(node)
	}
	for _, node := range i.Perm(nodeCount) {
		if state, _ := i.stateOf(node); state == down {
			i.start(node)
			sleep(i.t.Context(), i.between(0, 2*time.Second))
		}
	}
	i.awaitReady()
}

// step begins or ends one fault.
func (i *injector) step() {
	node := i.IntN(nodeCount)
	other := i.otherNode(node)
	state, _ := i.stateOf(node)
	switch choice := i.IntN(12); {
	case choice < 2:
		i.isolate(node)
	case choice == 2:
		i.partition(node, other)
	case choice == 3:
		i.note("", "== drop packets from %s to %s", nodeName(node), nodeName(other))
		i.beginFault(partition, node, other)
		i.network.CutOneWay(i.t, i.nodes[node], i.nodes[other])
	case choice == 4:
		i.heal()
	case i.paused[node]:
		i.resume(node)
	case state == down:
		i.start(node)
	case choice < 8 || state == starting:
		i.kill(node)
	case choice < 10:
		i.stop(node)
	default:
		i.pause(node)
	}
}

func (i *injector) isolate(node int) {
	for other := range nodeCount {
		if other != node {
			i.partition(node, other)
		}
	}
}

func (i *injector) partition(a, b int) {
	i.beginFault(partition, a, b)
	if i.oneIn(3) {
		i.note("", "== reject between %s and %s", nodeName(a), nodeName(b))
		i.network.Reject(i.t, i.nodes[a], i.nodes[b])
		return
	}
	i.note("", "== partition %s and %s", nodeName(a), nodeName(b))
	i.network.Cut(i.t, i.nodes[a], i.nodes[b])
}

func (i *injector) heal() {
	i.network.Heal(i.t)
	for node := range nodeCount {
		i.endFaults(node, partition)
	}
	i.note("", "== heal")
	i.pollFast()
}

func (i *injector) pause(node int) {
	i.note("", "== pause %s", nodeName(node))
	i.beginFault(pause, node)
	i.nodes[node].Pause(i.t)
	i.paused[node] = true
}

func (i *injector) resume(node int) {
	if !i.paused[node] {
		return
	}
	if i.oneIn(2) {
		i.resumeInSlices(node)
	}
	i.nodes[node].Resume(i.t)
	i.paused[node] = false
	i.endFaults(node, pause)
	i.note("", "== resume %s", nodeName(node))
	i.pollFast()
}

// resumeInSlices lets a paused node run for moments, as one that returns from swap or is throttled.
func (i *injector) resumeInSlices(node int) {
	i.note("", "== resume %s slowly", nodeName(node))
	for range 1 + i.IntN(10) {
		i.nodes[node].Resume(i.t)
		sleep(i.t.Context(), 2*time.Millisecond)
		i.nodes[node].Pause(i.t)
		sleep(i.t.Context(), 300*time.Millisecond)
	}
}

// crashLoop kills a node again and again, each time shortly after its start.
func (i *injector) crashLoop(node int, until moment) {
	for i.now() < until {
		i.kill(node)
		sleep(i.t.Context(), i.between(0, time.Second))
		i.start(node)
		sleep(i.t.Context(), i.between(0, 4*time.Second))
	}
}

func (i *injector) kill(node int) {
	i.note("", "== kill %s", nodeName(node))
	i.setState(node, down)
	i.beginFault(kill, node)
	i.nodes[node].Kill(i.t)
}

// stop begins a graceful shutdown, and does not wait for its end.
func (i *injector) stop(node int) {
	i.note("", "== stop %s", nodeName(node))
	i.setState(node, down)
	i.beginFault(stop, node)
	i.stopping[node].Go(func() {
		code, err := i.nodes[node].Terminate()
		if err != nil {
			i.t.Errorf("stop %s: %v", nodeName(node), err)
		}
		i.note("", "== %s has exited with code %d", nodeName(node), code)
	})
}

func (i *injector) start(node int) {
	i.stopping[node].Wait()
	i.note("", "== start %s", nodeName(node))
	require.NoError(i.t, i.nodes[node].Launch())
	i.setState(node, starting)
}

func (i *injector) shutDown(node int) {
	if i.oneIn(2) {
		i.kill(node)
	} else {
		i.stop(node)
	}
}

// shutDownAll ends all nodes, at once or one after another.
func (i *injector) shutDownAll() {
	staggered := i.oneIn(2)
	for _, node := range i.Perm(nodeCount) {
		i.shutDown(node)
		if staggered {
			sleep(i.t.Context(), i.between(0, 3*time.Second))
		}
	}
}

func (i *injector) awaitReady() {
	deadline := i.now() + time.Minute
	for node := 0; node < nodeCount; {
		if state, _ := i.stateOf(node); state == ready {
			node++
			continue
		}
		if i.now() > deadline {
			require.Fail(i.t, nodeName(node)+" is not ready", i.format(func(e event) bool { return e.ip == "" }))
		}
		sleep(i.t.Context(), pollInterval)
	}
}

// restartWithSkew changes the clock of a node while it is down. No other fault overlaps its start, because a node
// with a wrong clock that reaches no peer has no shared time.
func (i *injector) restartWithSkew(node int) {
	i.shutDown(node)
	i.stopping[node].Wait()
	content, err := os.ReadFile(bootFile(i.nodes[node]))
	require.NoError(i.t, err)
	var lastMs, aheadMs int64
	_, err = fmt.Sscan(string(content), &lastMs, &aheadMs)
	require.NoError(i.t, err)
	skew := i.between(-2*time.Minute, 2*time.Minute)
	i.note("", "== change the clock of %s by %s", nodeName(node), skew)
	writeBootFile(i.t, i.nodes[node], lastMs, aheadMs+skew.Milliseconds())
	i.start(node)
	i.awaitReady()
}

// skewedClocks lets some new nodes find in their directory that their clock is ahead.
func skewedClocks(t *testing.T, d dice) integration.Option {
	t.Helper()
	return func(n *integration.Node) {
		if d.oneIn(2) {
			// With an empty directory raft, the node would wait for a restore.
			require.NoError(t, os.MkdirAll(filepath.Join(n.DataDir(), "raft", "snapshots"), 0o750))
			writeBootFile(t, n, 0, d.between(0, 10*time.Minute).Milliseconds())
		}
	}
}

func bootFile(n *integration.Node) string { return filepath.Join(n.DataDir(), "boot") }

func writeBootFile(t *testing.T, n *integration.Node, lastMs, aheadMs int64) {
	t.Helper()
	require.NoError(t, os.WriteFile(bootFile(n), fmt.Appendln(nil, lastMs, aheadMs), 0o600))
}
