package checks

import (
	"context"
	"sync"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/request/panics"
)

const (
	maxBatch   = 500                   // instances in one call to a peer
	batchDelay = 10 * time.Millisecond // for which a call waits for more instances
)

// Instance names an instance to a peer. The peer probes it only if it is registered, and reads the
// settings from its own store.
type Instance struct {
	Service naming.ServiceKey
	naming.InstanceKey
}

// questions has the calls to peers that are not sent yet. Each worker waits for at most one call to
// each peer, which bounds their number.
type questions struct {
	mu   sync.Mutex
	open map[batchKey]*batch
}

// batchKey groups probes that take about equally long, because a call waits for its slowest one.
type batchKey struct {
	node    string
	timeout time.Duration
	last    Class
}

// batch is one call to a peer.
type batch struct {
	instances []Instance
	results   []Result
	doneCh    chan struct{} // gets a value for each instance when results is set
}

// add adds an instance to a batch, and returns its index there.
func (q *questions) add(k batchKey, i Instance) (*batch, int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	b := q.open[k]
	if b == nil || len(b.instances) == maxBatch {
		b = &batch{doneCh: make(chan struct{}, maxBatch)}
		q.open[k] = b
	}
	b.instances = append(b.instances, i)
	return b, len(b.instances) - 1
}

// seal ends the additions to a batch.
func (q *questions) seal(k batchKey, b *batch) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.open[k] == b {
		delete(q.open, k)
	}
}

// ask has peers probe the target of a round. The returned function waits for their results.
func (c *Checker) ask(r *round, nodes ...string) (wait func() []Result) {
	i, timeout := r.use.name(), r.target.settings.Value().Timeout
	batches, indexes := make([]*batch, len(nodes)), make([]int, len(nodes))
	for n, node := range nodes {
		k := batchKey{node, timeout, r.last}
		if batches[n], indexes[n] = c.questions.add(k, i); indexes[n] == 0 {
			c.wg.Go(func() { c.send(k, batches[n]) })
		}
	}
	return func() []Result {
		results := make([]Result, len(nodes))
		for n, b := range batches {
			<-b.doneCh
			results[n] = b.results[indexes[n]]
			results[n].Node = nodes[n]
		}
		return results
	}
}

// send makes the call of a batch.
func (c *Checker) send(k batchKey, b *batch) {
	<-time.After(batchDelay)
	c.questions.seal(k, b)
	// When many targets fail, a probe may have to wait for one probe of each other node.
	nodes, _ := c.cluster.Others()
	ctx, cancel := context.WithTimeout(c.ctx, time.Second+time.Duration(len(nodes)+1)*k.timeout)
	defer cancel()
	b.results = c.cluster.Probe(ctx, k.node, b.instances)
	for n := range b.instances { // closing the channel would wake all workers at once
		b.doneCh <- struct{}{}
		yieldAfter(n)
	}
}

// Probe probes instances for another node, and returns the results in the same order.
func (c *Checker) Probe(ctx context.Context, instances []Instance) []Result {
	return c.probeWith(ctx, instances, c.decryptedCluster)
}

// Try is [Checker.Probe] with settings that are not stored.
func (c *Checker) Try(ctx context.Context, instances []Instance, settings *naming.Cluster) []Result {
	return c.probeWith(ctx, instances, func(Instance) *naming.Cluster { return settings })
}

func (c *Checker) probeWith(
	ctx context.Context, instances []Instance, settings func(Instance) *naming.Cluster,
) []Result {
	results := make([]Result, len(instances))
	var probes panics.WaitGroup
	for n, i := range instances {
		instance, _ := c.find(i)
		cluster := settings(i)
		if instance == nil || !cluster.Checks(instance.Ephemeral) {
			results[n].Text = "this node does not know the instance"
			continue
		}
		probes.Go(func() { results[n] = c.probe(ctx, endpointOf(instance, cluster), false) })
		yieldAfter(n)
	}
	probes.Wait()
	return results
}
