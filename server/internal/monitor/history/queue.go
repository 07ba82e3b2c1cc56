package history

import (
	"sync"
	"time"

	"rollcall/consistency"
)

const (
	maxQueued = 1 << 15
	chunkSize = 256 // changes that are allocated together, so that a writer never copies the queue
)

// change is a change of a store, with the time of its arrival.
type change struct {
	consistency.Change
	at time.Time
}

// instance returns the key without its publisher.
func (c *change) instance() consistency.Key {
	return consistency.Key{Service: c.Service, Instance: c.Instance}
}

// queue passes changes from the writers to the tracker. Its mutex is the only one that they share.
type queue struct {
	wakeCh chan struct{} // a chunk is full

	mu         sync.Mutex
	chunks     batch
	overflowed bool
}

// Watch receives the changes of both stores. It runs in the path of every write.
func (t *Tracker) Watch(c consistency.Change) {
	if c.Service.Name != "" || c.Collection == collection {
		t.queue.add(change{c, time.Now()})
	}
}

func (q *queue) add(c change) {
	q.mu.Lock()
	n := len(q.chunks)
	switch {
	case n > 0 && len(q.chunks[n-1]) < chunkSize:
		q.chunks[n-1] = append(q.chunks[n-1], c)
	case n < maxQueued/chunkSize:
		q.chunks = append(q.chunks, append(spareChunks.Get().(*[chunkSize]change)[:0], c))
	default:
		q.overflowed = true
	}
	q.mu.Unlock()
	if n > 1 {
		select {
		case q.wakeCh <- struct{}{}:
		default:
		}
	}
}

var spareChunks = sync.Pool{New: func() any { return new([chunkSize]change) }} //nolint:gochecknoglobals // a pool

// take empties the queue, and reports whether it has dropped changes.
func (q *queue) take() (b batch, overflowed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	b, overflowed = q.chunks, q.overflowed
	q.chunks, q.overflowed = nil, false
	return b, overflowed
}

// batch has changes in chunks.
type batch [][]change

func (b batch) all(yield func(*change) bool) {
	for _, chunk := range b {
		for n := range chunk {
			if !yield(&chunk[n]) {
				return
			}
		}
	}
}

func (b batch) release() {
	for _, chunk := range b {
		clear(chunk)
		spareChunks.Put((*[chunkSize]change)(chunk[:chunkSize]))
	}
}
