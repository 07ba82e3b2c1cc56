package integration

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// writers write persistent instances, one through each node.
type writers struct {
	All    []*Writer
	stopCh chan struct{}
	once   sync.Once
	wg     sync.WaitGroup
}

// StartWriters starts one writer for each node that there is. They end with the test.
func (c *Cluster) StartWriters(t *testing.T) *writers {
	t.Helper()
	w := &writers{stopCh: make(chan struct{})}
	for k, node := range c.Nodes {
		one := &Writer{
			node: node, Service: fmt.Sprintf("kept-%d", k+1),
			Present: make(map[string]bool), Absent: make(map[string]bool), Unknown: make(map[string]bool),
		}
		w.All = append(w.All, one)
		w.wg.Go(func() { one.run(w.stopCh) })
	}
	t.Cleanup(func() {
		w.Stop()
		c.CheckAfterFailure(t, func(node *Node) bool {
			return !slices.ContainsFunc(w.All, func(one *Writer) bool { return !one.tryCheck(t, node) })
		})
	})
	return w
}

// CheckAfterFailure checks acknowledged writes at the first node that can answer consistent reads. A missed deadline
// ends a test before its own checks, and must not hide a lost write.
func (c *Cluster) CheckAfterFailure(t *testing.T, check func(*Node) (answered bool)) {
	t.Helper()
	if t.Failed() && !slices.ContainsFunc(c.Running(), check) {
		t.Log("no node can say whether it has the acknowledged writes")
	}
}

func (w *writers) Stop() {
	w.once.Do(func() { close(w.stopCh) })
	w.wg.Wait()
}

// Writer registers and deregisters persistent instances through one node, and records the
// acknowledged ones.
type Writer struct {
	node    *Node
	Service string

	Mu      sync.Mutex
	Present map[string]bool // acknowledged registrations
	Absent  map[string]bool // acknowledged deregistrations
	Unknown map[string]bool // neither: the call failed
}

// keepsMost is the most instances that a writer leaves registered, because the nodes' lists
// are compared at the end.
const keepsMost = 5000

// WritePause leaves most of the processors to the clients of other tests.
const WritePause = 10 * time.Millisecond

// run writes until stop is closed.
func (w *Writer) run(stop <-chan struct{}) {
	for n := 0; ; n++ {
		select {
		case <-stop:
			return
		case <-time.After(WritePause):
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
func (w *Writer) has(ip string) bool {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	return w.Present[ip+":80"]
}

// write makes one write and records its result.
func (w *Writer) write(method, ip string) bool {
	query := "serviceName=" + w.Service + "&ip=" + ip + "&port=80&ephemeral=false"
	response, err := w.node.TryRaw(method, "/nacos/v1/ns/instance", query, "")
	done := err == nil && response.Status == http.StatusOK
	w.Mu.Lock()
	defer w.Mu.Unlock()
	address := ip + ":80"
	delete(w.Unknown, address)
	switch {
	case !done: // it may have happened, or not
		w.Unknown[address] = true
		delete(w.Present, address)
	case method == http.MethodPost:
		w.Present[address] = true
	default:
		delete(w.Present, address)
		w.Absent[address] = true
	}
	return done
}

// GoesOn waits for so many further writes.
func (w *Writer) GoesOn(t *testing.T, writes int) {
	t.Helper()
	count := func() int {
		w.Mu.Lock()
		defer w.Mu.Unlock()
		return len(w.Present) + len(w.Absent)
	}
	until := count() + writes
	Eventually(t, Secs(30), func() error {
		if n := count(); n < until {
			return fmt.Errorf("%s: %d of %d writes", w.Service, n, until)
		}
		return nil
	})
}

// Check compares a node's list with the acknowledged writes.
func (w *Writer) Check(t *testing.T, node *Node) {
	t.Helper()
	w.compare(t, node, List(t, node, Params{"serviceName": w.Service}))
}

// tryCheck is check with a consistent read. It returns false if the node does not answer that.
func (w *Writer) tryCheck(t *testing.T, node *Node) bool {
	t.Helper()
	r, err := node.TryRaw(http.MethodGet, V1List, Consistent(Params{"serviceName": w.Service}).Encode(), "")
	if err != nil || r.Status != http.StatusOK {
		return false
	}
	var info ServiceInfo
	r.JSON(t, &info)
	w.compare(t, node, info)
	return true
}

func (w *Writer) compare(t *testing.T, node *Node, info ServiceInfo) {
	t.Helper()
	listed := make(map[string]bool)
	for _, h := range info.Hosts {
		listed[h.Addr()] = true
	}
	w.Mu.Lock()
	defer w.Mu.Unlock()
	for address := range w.Present {
		require.True(t, listed[address], "%s of %s was acknowledged and is not listed by %s", address, w.Service, node.Addr())
	}
	for address := range w.Absent {
		require.False(t, listed[address], "%s of %s was removed and is listed by %s", address, w.Service, node.Addr())
	}
	for address := range listed {
		require.True(t, w.Present[address] ||
			w.Unknown[address], "%s of %s was never written and is listed by %s", address, w.Service, node.Addr())
	}
}
