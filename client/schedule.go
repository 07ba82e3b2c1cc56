package client

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"
)

// schedule runs periodic tasks, such as heartbeats and polls. A task's timer queues it for the workers.
type schedule struct {
	ctx     context.Context // ends with close
	cancel  context.CancelFunc
	workers *notifier

	mu       sync.Mutex
	tasks    map[*task]time.Time // with the time of the next run
	runAllAt time.Time           // when runAllSoon last took effect, or will
}

// task is a periodic task.
type task struct {
	listenerState
	schedule *schedule
	run      func(ctx context.Context) time.Duration // returns the time until the next run
	timer    *time.Timer
	running  chan struct{} // capacity 1: full during a run
}

func newSchedule() *schedule {
	s := &schedule{workers: newNotifier(), tasks: make(map[*task]time.Time)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

func (s *schedule) start(workers int) { s.workers.start(workers) }

// close cancels running tasks and waits for the workers. A timer that fires later does nothing.
func (s *schedule) close() {
	s.cancel()
	s.workers.close()
}

// add starts a task, with its first run after a delay.
func (s *schedule) add(after time.Duration, run func(ctx context.Context) time.Duration) *task {
	t := &task{schedule: s, run: run, running: make(chan struct{}, 1)}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tasks[t], t.timer = time.Now().Add(after), time.AfterFunc(after, func() { s.workers.add(t) })
	return t
}

// stop removes a task. It does not wait for a run in progress.
func (s *schedule) stop(t *task) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.timer.Stop()
	delete(s.tasks, t)
}

// end removes a task and waits for a run in progress.
func (s *schedule) end(t *task) {
	s.stop(t)
	t.running <- struct{}{}
	<-t.running
}

// notify runs the task, unless it has been removed.
func (t *task) notify() {
	t.running <- struct{}{}
	defer func() { <-t.running }()
	s := t.schedule
	s.mu.Lock()
	_, active := s.tasks[t]
	s.mu.Unlock()
	if !active {
		return
	}
	again := t.run(s.ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, active := s.tasks[t]; active {
		s.tasks[t] = time.Now().Add(again)
		t.timer.Reset(again)
	}
}

// runWindow is the time over which runAllSoon distributes the tasks, so that the server does not
// get all calls at once.
const runWindow = 500 * time.Millisecond

// runAllSoon runs all tasks within runWindow. If it is called repeatedly, it does so at every
// second window only, and once more after the last call.
func (s *schedule) runAllSoon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Until(s.runAllAt) > 0 {
		return
	}
	wait := max(time.Until(s.runAllAt.Add(2*runWindow)), 0)
	s.runAllAt = time.Now().Add(wait)
	time.AfterFunc(wait, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		for t, due := range s.tasks {
			if after := rand.N(runWindow); after < time.Until(due) {
				s.tasks[t] = time.Now().Add(after)
				t.timer.Reset(after)
			}
		}
	})
}
