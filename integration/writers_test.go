package integration

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// writers write persistent instances, one through each node.
type writers struct {
	all    []*writer
	stopCh chan struct{}
	once   sync.Once
	wg     sync.WaitGroup
}

// startWriters starts one writer for each node that there is. They end with the test.
func (c *Cluster) startWriters(t *testing.T) *writers {
	t.Helper()
	w := &writers{stopCh: make(chan struct{})}
	for k, node := range c.Nodes {
		one := &writer{
			node: node, service: fmt.Sprintf("kept-%d", k+1),
			present: make(map[string]bool), absent: make(map[string]bool), unknown: make(map[string]bool),
		}
		w.all = append(w.all, one)
		w.wg.Go(func() { one.run(w.stopCh) })
	}
	t.Cleanup(func() {
		w.stop()
		c.checkAfterFailure(t, func(node *Node) bool {
			return !slices.ContainsFunc(w.all, func(one *writer) bool { return !one.tryCheck(t, node) })
		})
	})
	return w
}

// checkAfterFailure checks acknowledged writes at the first node that can answer consistent reads. A missed deadline
// ends a test before its own checks, and must not hide a lost write.
func (c *Cluster) checkAfterFailure(t *testing.T, check func(*Node) (answered bool)) {
	t.Helper()
	if t.Failed() && !slices.ContainsFunc(c.Running(), check) {
		t.Log("no node can say whether it has the acknowledged writes")
	}
}

func (w *writers) stop() {
	w.once.Do(func() { close(w.stopCh) })
	w.wg.Wait()
}

// writer registers and deregisters persistent instances through one node, and records the
// acknowledged ones.
type writer struct {
	node    *Node
	service string

	mu      sync.Mutex
	present map[string]bool // acknowledged registrations
	absent  map[string]bool // acknowledged deregistrations
	unknown map[string]bool // neither: the call failed
}

// keepsMost is the most instances that a writer leaves registered, because the nodes' lists
// are compared at the end.
const keepsMost = 5000

// writePause leaves most of the processors to the clients of other tests.
const writePause = 10 * time.Millisecond

// run writes until stop is closed.
func (w *writer) run(stop <-chan struct{}) {
	for n := 0; ; n++ {
		select {
		case <-stop:
			return
		case <-time.After(writePause):
		}
		ip := func(n int) string { return fmt.Sprintf("10.%d.%d.%d", n>>16&255, n>>8&255, n&255) }
		if w.write(http.MethodPost, ip(n)) && n%3 == 0 {
			w.write(http.MethodDelete, ip(n))
		}
		if n >= keepsMost && w.has(ip(n-keepsMost)) {
			w.write(http.MethodDelete, ip(n-keepsMost))
		}
	}
}

// has reports whether a registration was acknowledged.
func (w *writer) has(ip string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.present[ip+":80"]
}

// write makes one write and records its result.
func (w *writer) write(method, ip string) bool {
	query := "serviceName=" + w.service + "&ip=" + ip + "&port=80&ephemeral=false"
	response, err := w.node.TryRaw(method, "/nacos/v1/ns/instance", query, "")
	done := err == nil && response.Status == http.StatusOK
	w.mu.Lock()
	defer w.mu.Unlock()
	address := ip + ":80"
	delete(w.unknown, address)
	switch {
	case !done: // it may have happened, or not
		w.unknown[address] = true
		delete(w.present, address)
	case method == http.MethodPost:
		w.present[address] = true
	default:
		delete(w.present, address)
		w.absent[address] = true
	}
	return done
}

// goesOn waits for so many further writes.
func (w *writer) goesOn(t *testing.T, writes int) {
	t.Helper()
	count := func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		return len(w.present) + len(w.absent)
	}
	until := count() + writes
	eventually(t, secs(30), func() error {
		if n := count(); n < until {
			return fmt.Errorf("%s: %d of %d writes", w.service, n, until)
		}
		return nil
	})
}

// check compares a node's list with the acknowledged writes.
func (w *writer) check(t *testing.T, node *Node) {
	t.Helper()
	w.compare(t, node, list(t, node, Params{"serviceName": w.service}))
}

// tryCheck is check with a consistent read. It returns false if the node does not answer that.
func (w *writer) tryCheck(t *testing.T, node *Node) bool {
	t.Helper()
	r, err := node.TryRaw(http.MethodGet, v1List, consistent(Params{"serviceName": w.service}).encode(), "")
	if err != nil || r.Status != http.StatusOK {
		return false
	}
	var info ServiceInfo
	r.JSON(t, &info)
	w.compare(t, node, info)
	return true
}

func (w *writer) compare(t *testing.T, node *Node, info ServiceInfo) {
	t.Helper()
	listed := make(map[string]bool)
	for _, h := range info.Hosts {
		listed[h.Addr()] = true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for address := range w.present {
		require.True(t, listed[address], "%s of %s was acknowledged and is not listed by %s", address, w.service, node.Addr())
	}
	for address := range w.absent {
		require.False(t, listed[address], "%s of %s was removed and is listed by %s", address, w.service, node.Addr())
	}
	for address := range listed {
		require.True(t, w.present[address] || w.unknown[address], "%s of %s was never written and is listed by %s", address, w.service, node.Addr())
	}
}

// await returns the leader once there is one.
func (c *Cluster) await(t *testing.T) (leader *Node) {
	t.Helper()
	require.Eventually(t, func() bool {
		leader = c.Leader()
		return leader != nil
	}, 30*time.Second, 20*time.Millisecond, "no leader")
	return leader
}

// settle waits until every running node has applied the leader's log.
func (c *Cluster) settle(t *testing.T) {
	t.Helper()
	require.Eventually(t, func() bool {
		indexes := make(map[uint64]bool)
		for _, node := range c.Running() {
			states, err := node.States()
			if err != nil {
				return false
			}
			for _, s := range states {
				if s.Self {
					indexes[s.AppliedIndex] = true
				}
			}
		}
		return len(indexes) == 1 && !maps.Equal(indexes, map[uint64]bool{0: true})
	}, 30*time.Second, 50*time.Millisecond, "the nodes do not agree on how far they are")
}
