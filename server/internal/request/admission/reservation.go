package admission

import (
	"errors"
	"sync"
	"time"
)

// While others wait for its pool, a sender must deliver PaceBytes, or the rest of its request, within paceTime.
const (
	PaceBytes = 256 << 10
	paceTime  = time.Second
)

// ErrTooSlow refuses a request whose sender has kept others waiting.
var ErrTooSlow = errors.New("the request arrived at less than 256 KB a second while others waited for its memory, " +
	"and nothing was written: try again later, or over a faster connection")

// Reservation is the memory of one request. Its methods belong to the goroutine of the request, and accept nil.
type Reservation struct {
	pool      *pool
	bytes     int64
	idleBytes int64 // see Idle
	interrupt func()

	received int           // bytes since the sender last kept the pace
	blocked  time.Duration // in the reads of those bytes
	timer    *time.Timer   // runs checkPace

	mu      sync.Mutex
	reading bool
	slow    bool
}

// Receive calls read, which returns a number of bytes. If the sender falls behind the pace while others wait, it
// interrupts the read and fails with [ErrTooSlow]. Time between reads does not count against the sender.
func (r *Reservation) Receive(read func() (int, error)) (int, error) {
	if r == nil {
		return read()
	}
	began := time.Now()
	r.beginRead()
	n, err := read()
	if slow := r.endRead(); slow {
		return 0, ErrTooSlow
	}
	r.received += n
	r.blocked += time.Since(began)
	if r.received >= PaceBytes {
		r.received = 0
		r.blocked = 0
	}
	return n, err
}

func (r *Reservation) beginRead() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reading = true
	if r.timer == nil {
		r.timer = time.AfterFunc(paceTime, r.checkPace)
		return
	}
	r.timer.Reset(paceTime - r.blocked)
}

func (r *Reservation) endRead() (slow bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reading = false
	r.timer.Stop()
	return r.slow
}

// checkPace runs while a read is late. It interrupts under the lock, so that it cannot hit the next request.
func (r *Reservation) checkPace() {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case !r.reading:
	case r.pool.waiting.Load() == 0: // a slow link harms nobody
		r.timer.Reset(paceTime / 4)
	default:
		r.slow = true
		r.interrupt()
	}
}

// Idle releases what a request needs no more when it has been decoded and only waits, as a long poll does.
func (r *Reservation) Idle() {
	if r != nil {
		r.shrink(r.idleBytes)
	}
}

// Release returns the memory to the budget. It is idempotent.
func (r *Reservation) Release() {
	if r != nil {
		r.shrink(0)
	}
}

func (r *Reservation) shrink(to int64) {
	if to < r.bytes {
		r.pool.memory.Release(r.bytes - to)
		r.bytes = to
	}
}
