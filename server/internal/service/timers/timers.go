package timers

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
)

// Wheel runs functions at given times, to a resolution of a tenth of a second. Adding one costs
// the same however many there are. They are not removed: a function finds out itself
// whether it is still needed. Safe for concurrent use.
type Wheel struct {
	log       *slog.Logger
	start     time.Time
	restarted atomic.Int64 // duration since start
	due       atomic.Int64 // when run should wake up, likewise; 0: it does not run
	paused    atomic.Pointer[suspension]
	pauses    atomic.Pointer[pauses]    // only Run writes it
	resumed   atomic.Pointer[time.Time] // after a long pause

	earlierCh chan struct{} // signals a function that is due before run wakes up

	mu    sync.Mutex
	slots map[int64][]func(now time.Time) // by tick
	ran   int64                           // the last tick that ran
	next  int64                           // the tick that run sleeps until

	firstJoin, lastJoin time.Time // of those that have followed each other
}

const (
	tick = 100 * time.Millisecond
	// idleTicks is how many ticks run sleeps at most. A longer sleep would hide a longer
	// pause of the process.
	idleTicks = 5
	// pause is how late a tick must run to count as a pause of the process.
	pause = 10 * tick
	// longPause is a pause in which clients may give up the node: the calls of SDKs time out after 3 s.
	longPause = 2 * pause
	// longestUnrest is how long a series of joins can restart timeouts.
	longestUnrest = 30 * time.Second
)

// New returns a wheel that is not started.
func New(log *slog.Logger) *Wheel {
	return &Wheel{
		log:   log.With("component", "presence"), // a pause concerns the liveness of clients
		start: time.Now(), earlierCh: make(chan struct{}, 1), slots: make(map[int64][]func(time.Time)),
	}
}

// Joined notes that another node has joined. Joins that follow each other within longestUnrest move
// [Wheel.Restarted] for no longer than that, or a node in a crash loop would keep all timeouts from ending.
func (w *Wheel) Joined() {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	if now.Sub(w.lastJoin) > longestUnrest {
		w.firstJoin = now
	}
	w.lastJoin = now
	w.restartLocked(consistency.Postpone(w.firstJoin, now, longestUnrest))
}

func (w *Wheel) restartLocked(at time.Time) {
	w.restarted.Store(max(w.restarted.Load(), int64(at.Sub(w.start))))
}

// Restarted returns the time of the last join, the end of the last pause, or that of New. Timeouts count from then at
// the earliest: before, this node may have missed what clients did. The wheel notes a pause before it runs a function.
func (w *Wheel) Restarted() time.Time { return w.start.Add(time.Duration(w.restarted.Load())) }

// Paused returns the sum of all pauses of the process, and the end of the last one; zero if it had none.
func (w *Wheel) Paused() (total time.Duration, ended time.Time) {
	if p := w.pauses.Load(); p != nil {
		return p.total, p.ended
	}
	return 0, time.Time{}
}

// pauses is the result of [Wheel.Paused].
type pauses struct {
	total time.Duration
	ended time.Time
}

func (w *Wheel) notePause(length time.Duration, ended time.Time) {
	total, _ := w.Paused()
	w.pauses.Store(&pauses{total + length, ended})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.restartLocked(ended)
}

// At plans a call of fn, which runs up to one tick late and never early. fn must not
// wait for disk or network.
func (w *Wheel) At(when time.Time, fn func(now time.Time)) {
	slot := max(w.slot(when), w.slot(time.Now()))
	w.mu.Lock()
	defer w.mu.Unlock()
	slot = max(slot, w.ran+1)
	w.slots[slot] = append(w.slots[slot], fn)
	if slot < w.next {
		w.next = slot
		select {
		case w.earlierCh <- struct{}{}:
		default:
		}
	}
}

// slot returns the first tick that is not before a time.
func (w *Wheel) slot(when time.Time) int64 { return int64((when.Sub(w.start) + tick - 1) / tick) }

// Run calls the functions when they are due, until ctx ends.
func (w *Wheel) Run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	defer w.due.Store(0)
	now := time.Now()
	for {
		for _, fn := range w.take(now) {
			fn(now)
		}
		idle := int64(idleTicks)
		if w.HasBacklog() { // this also records a pause before its evidence is replaced
			idle = 1 // a process that resumes slowly stalls again and again, for less than a long sleep
		}
		next := w.start.Add(tick * time.Duration(w.nextTick(idle)))
		w.due.Store(int64(next.Sub(w.start)))
		timer.Reset(time.Until(next))
		select {
		case <-ctx.Done():
			return
		case <-w.earlierCh:
		case <-timer.C:
		}
		now = time.Now()
		if late := now.Sub(next); late > pause {
			w.notePause(late, now)
			problem.Passing(w.log, "this process was paused; clients get a full heartbeat period before they expire",
				"paused", late)
		}
	}
}

// take returns the functions of the ticks that have ended.
func (w *Wheel) take(now time.Time) (due []func(time.Time)) {
	ended := int64(now.Sub(w.start) / tick)
	w.mu.Lock()
	defer w.mu.Unlock()
	for ; w.ran < ended && len(w.slots) > 0; w.ran++ {
		due = append(due, w.slots[w.ran+1]...)
		delete(w.slots, w.ran+1)
	}
	w.ran = max(w.ran, ended)
	return due
}

// nextTick returns the tick to sleep until: the first one with work, at most idle ticks
// from now.
func (w *Wheel) nextTick(idle int64) int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.next = w.ran + 1
	for w.next < w.ran+idle && w.slots[w.next] == nil {
		w.next++
	}
	return w.next
}
