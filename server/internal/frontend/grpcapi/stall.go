package grpcapi

import (
	"sync"
	"time"
)

// writeStall is the write timeout of the stream.
const writeStall = 30 * time.Second

// stallTimer reports a write that takes [writeStall]. Writes in quick succession share one timer
// of the runtime, because starting and stopping one costs more than most writes.
type stallTimer struct {
	stalled func()

	mu    sync.Mutex
	began time.Time   // of the write in progress; zero: none
	timer *time.Timer // nil: not running
}

func (t *stallTimer) begin() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began = time.Now()
	if t.timer == nil {
		t.timer = time.AfterFunc(writeStall, t.check)
	}
}

func (t *stallTimer) end() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began = time.Time{}
}

// stop releases the timer after the last write.
func (t *stallTimer) stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
		t.timer = nil
	}
}

func (t *stallTimer) check() {
	t.mu.Lock()
	writing, left := !t.began.IsZero(), writeStall-time.Since(t.began)
	if writing && left > 0 {
		t.timer.Reset(left)
	} else {
		t.timer = nil
	}
	t.mu.Unlock()
	if writing && left <= 0 {
		t.stalled()
	}
}
