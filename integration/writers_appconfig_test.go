package integration

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// configWriters publish configurations through each node, and record the acknowledged ones.
type configWriters struct {
	nodes  []*Node
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu        sync.Mutex
	published map[*Node][]string // data ids
}

// startConfigWriters starts one writer for each node that there is. They end with the test.
func (c *Cluster) startConfigWriters(t *testing.T) *configWriters {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	w := &configWriters{nodes: c.Nodes, cancel: cancel, published: make(map[*Node][]string)}
	for _, node := range c.Nodes {
		w.wg.Go(func() { w.run(ctx, node) })
	}
	t.Cleanup(w.stop)
	return w
}

func (w *configWriters) stop() {
	w.cancel()
	w.wg.Wait()
}

func (w *configWriters) run(ctx context.Context, node *Node) {
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-time.After(10 * writePause):
		}
		id := fmt.Sprintf("%s-%d", node.name, n)
		form := Params{"dataId": id, "group": configGroup, "content": "name: " + id}.encode()
		if r, err := node.TryRaw(http.MethodPost, "/nacos/v1/cs/configs", "", form); err == nil && r.Status == http.StatusOK {
			w.mu.Lock()
			w.published[node] = append(w.published[node], id)
			w.mu.Unlock()
		}
	}
}

// through returns the data ids that a node has acknowledged.
func (w *configWriters) through(node *Node) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.published[node]
}

// goOn waits for a further publication through each node.
func (w *configWriters) goOn(t *testing.T) {
	t.Helper()
	for _, node := range w.nodes {
		before := len(w.through(node))
		require.Eventually(t, func() bool { return len(w.through(node)) > before }, secs(30), writePause, "%s accepts no configuration", node.name)
	}
}

// check requires that the nodes have every acknowledged configuration.
func (w *configWriters) check(t *testing.T, nodes ...*Node) {
	t.Helper()
	for _, writer := range w.nodes {
		for _, id := range w.through(writer) {
			for _, node := range nodes {
				r := node.Do(t, http.MethodGet, "/nacos/v1/cs/configs", Params{"dataId": id, "group": configGroup})
				require.Equal(t, "name: "+id, r.Body, "%s was acknowledged and %s does not have it", id, node.name)
			}
		}
		t.Logf("%d configurations were published through %s", len(w.through(writer)), writer.name)
	}
}
