package nodes

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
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
func startConfigWriters(t *testing.T, c *Cluster) *configWriters {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	w := &configWriters{nodes: c.Nodes, cancel: cancel, published: make(map[*Node][]string)}
	for _, node := range c.Nodes {
		w.wg.Go(func() { w.run(ctx, node) })
	}
	t.Cleanup(func() {
		w.stop()
		c.CheckAfterFailure(t, func(node *Node) bool { return w.tryCheck(t, node) == nil })
	})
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
		case <-time.After(10 * WritePause):
		}
		id := fmt.Sprintf("%s-%d", node.Name, n)
		form := Params{"dataId": id, "group": ConfigGroup, "content": "name: " + id}.Encode()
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
		require.Eventually(t, func() bool {
			return len(w.through(node)) > before
		}, Secs(30), WritePause, "%s accepts no configuration", node.Name)
	}
}

// check requires that the nodes have every acknowledged configuration.
func (w *configWriters) check(t *testing.T, nodes ...*Node) {
	t.Helper()
	for _, node := range nodes {
		require.NoError(t, w.tryCheck(t, node))
	}
	for _, writer := range w.nodes {
		t.Logf("%d configurations were published through %s", len(w.through(writer)), writer.Name)
	}
}

// tryCheck is check for one node. It returns an error if the node cannot say whether it has a configuration.
func (w *configWriters) tryCheck(t *testing.T, node *Node) error {
	t.Helper()
	for _, writer := range w.nodes {
		for _, id := range w.through(writer) {
			r, err := node.TryRaw(http.MethodGet, V1Configs, Params{"dataId": id, "group": ConfigGroup}.Encode(), "")
			if err != nil {
				return err
			}
			if r.Status == http.StatusServiceUnavailable {
				return fmt.Errorf("read %s at %s: %s", id, node.Name, r.Body)
			}
			require.Equal(t, "name: "+id, r.Body, "%s was acknowledged and %s does not have it", id, node.Name)
		}
	}
	return nil
}
