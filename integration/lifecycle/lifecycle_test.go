package lifecycle

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	_ "rollcall/cmd/rollcall/inprocess"
	"rollcall/integration"
)

const (
	nodeCount  = 3
	faultTime  = 150 * time.Second // no episode of faults begins later
	finalQuiet = 15 * time.Second
)

func TestLifecycle_ListsFollowClientsUnderFaults(t *testing.T) {
	first, count := envNumber(t, "ROLLCALL_SIM_FIRST", 1), envNumber(t, "ROLLCALL_SIM_SEEDS", 2)
	single := os.Getenv("ROLLCALL_SIM_SEED") != ""
	if single {
		first, count = envNumber(t, "ROLLCALL_SIM_SEED", 0), 1
	}
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			integration.Simulate(t, func(t *testing.T) {
				h := record(t, seed)
				if single {
					t.Logf("history:\n%s", h.format(func(event) bool { return true }))
				}
				requireGuarantees(t, h)
			})
		})
	}
}

func envNumber(t *testing.T, name string, fallback uint64) uint64 {
	t.Helper()
	if os.Getenv(name) == "" {
		return fallback
	}
	n, err := strconv.ParseUint(os.Getenv(name), 10, 64)
	require.NoError(t, err, name)
	return n
}

// record runs the clients and the faults of one seed.
func record(t *testing.T, seed uint64) *history {
	t.Helper()
	random := dice{rand.New(rand.NewPCG(seed, 0))}
	network := integration.StartNetwork(t)
	nodes := integration.StartCluster(t, nodeCount, network.On(), skewedClocks(t, random)).Nodes
	h := newHistory()
	w := newWorld(nodes, h)
	defer w.http.CloseIdleConnections()

	var clients, observers sync.WaitGroup
	running, stopClients := context.WithCancel(t.Context())
	observing, stopObservers := context.WithCancel(t.Context())
	defer func() { // observers stop first, so that they do not see the clients exit
		stopObservers()
		observers.Wait()
		stopClients()
		clients.Wait()
	}()
	for _, a := range h.addresses {
		c := &client{world: w, dice: random.fork(), address: a}
		clients.Go(func() { c.run(running) })
	}
	for node := range nodes {
		observers.Go(func() { w.observe(observing, node) })
	}

	faults := &injector{t: t, world: w, dice: random, network: network}
	for h.now() < faultTime {
		sleep(running, random.between(settleTime+2*time.Second, 3*settleTime))
		faults.episode()
	}
	sleep(running, finalQuiet)
	return h
}

func requireGuarantees(t *testing.T, h *history) {
	t.Helper()
	j := newJudge(h)
	violations := j.violations()
	n := j.counts
	t.Logf("%d faults, %d deregistrations, %d after a disable; lists: %d judged, %d without faults; exempt: %v",
		len(h.faults), n.deregistrations, n.disabled, n.lists, n.quietLists, n.exempt)
	for _, v := range violations {
		t.Errorf("violation: %s\n%s", v, h.format(v.concerns))
	}
	require.GreaterOrEqual(t, len(h.faults), 8, "faults")
	require.GreaterOrEqual(t, n.deregistrations, 60, "deregistrations")
	require.Positive(t, n.disabled, "deregistrations of disabled instances")
	for node, last := range n.lastQuietList {
		require.Greater(t, last, h.now()-finalQuiet, "%s gave no list in the final quiet time", nodeName(node))
	}
}

// dice makes the random choices of one goroutine.
type dice struct{ *rand.Rand }

func (d dice) fork() dice { return dice{rand.New(rand.NewPCG(d.Uint64(), 0))} }

func (d dice) oneIn(n int) bool { return d.IntN(n) == 0 }

func (d dice) between(least, most time.Duration) time.Duration {
	return (least + time.Duration(d.Int64N(int64(most-least)))).Truncate(time.Millisecond)
}

func (d dice) otherNode(node int) int { return (node + 1 + d.IntN(nodeCount-1)) % nodeCount }

// sleep reports whether the whole time has passed.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
