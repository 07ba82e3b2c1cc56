package admission

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"rollcall/internal/text/entries"
)

// FreeBytes is the size up to which a request needs no reservation. Its connection costs about as much.
const FreeBytes = 32 << 10

// RetryAfter is how long a request waits for memory, and how long its caller should wait after a refusal.
const RetryAfter = 5 * time.Second

const (
	mediumBytes = 512 << 10 // of the largest request in the medium pool; an SDK's listeners take less
	copies      = 6         // of a request: as received, unescaped, decoded, checked, encrypted and in the log
	entryBytes  = 128       // of a decoded element of a list or a map
	waiterBytes = 128 << 10 // of a request that waits: its buffers and its stack
	// The pools grow with the memory between these sizes. More would only let requests compete for the CPUs.
	leastMemory = 256 << 20
	mostMemory  = 4 << 30
)

// ErrNoMemory refuses a request that has not got its memory in time.
var ErrNoMemory = errors.New("this node is busy with other large requests, and nothing was written: try again later")

// Budget bounds the memory of the requests that a node reads and handles at a time. A nil Budget bounds nothing.
// It is safe for concurrent use.
type Budget struct{ large, medium, strangers pool }

// pool is a part of the budget. Its requests get their memory in the order of their arrival.
type pool struct {
	size    int64
	memory  *semaphore.Weighted
	waiting atomic.Int64
}

// NewBudget returns the budget of a node with this many bytes of memory, of which requests get half.
func NewBudget(memory int64) *Budget {
	memory = min(max(memory, leastMemory), mostMemory)
	newPool := func(size int64) pool { return pool{size: size, memory: semaphore.NewWeighted(size)} }
	return &Budget{large: newPool(memory / 4), medium: newPool(memory / 8), strangers: newPool(memory / 8)}
}

// Claim describes a request that has not been read yet.
type Claim struct {
	Bytes    int64 // on the wire, at most
	Upload   bool  // its handling may take minutes
	Stranger bool  // its caller is not authenticated yet
}

// cost estimates the memory in bytes that reading, decoding and handling a request take together.
func (c Claim) cost() int64 {
	decoded := int64(entries.Limit(int(c.Bytes)))
	return copies*c.Bytes + entryBytes*decoded
}

// idleCost estimates what a request keeps once it is decoded. A medium one is not counted then, because every client
// may have a long poll of that size.
func (c Claim) idleCost() int64 {
	if c.Bytes <= mediumBytes {
		return 0
	}
	return copies / 2 * c.Bytes
}

func (b *Budget) poolOf(c Claim) *pool {
	switch {
	case c.Stranger:
		return &b.strangers
	case c.Upload, c.Bytes > mediumBytes:
		return &b.large
	default:
		return &b.medium
	}
}

// Reserve waits for the memory of a request for at most [RetryAfter]. It fails with [ErrNoMemory], also if ctx ends.
// interrupt must make a read of the request return; see [Reservation.Receive].
func (b *Budget) Reserve(ctx context.Context, c Claim, interrupt func()) (*Reservation, error) {
	if b == nil {
		return nil, nil //nolint:nilnil // a nil Reservation is valid
	}
	p := b.poolOf(c)
	// A request that costs more still gets its turn, alone among its kind, and smaller ones fit beside it.
	bytes := min(c.cost(), p.size*2/3)
	if !p.memory.TryAcquire(bytes) && !p.await(ctx, bytes) {
		return nil, ErrNoMemory
	}
	return &Reservation{pool: p, bytes: bytes, idleBytes: min(c.idleCost(), bytes), interrupt: interrupt}, nil
}

// await reports whether it has acquired the bytes.
func (p *pool) await(ctx context.Context, bytes int64) bool {
	waiting := p.waiting.Add(1)
	defer p.waiting.Add(-1)
	if waiting > p.size/waiterBytes { // the queue itself would exceed the budget
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, RetryAfter)
	defer cancel()
	return p.memory.Acquire(ctx, bytes) == nil
}
