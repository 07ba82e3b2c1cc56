package work

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"
)

// Schedule runs periodic tasks, such as heartbeats and polls. A task's timer queues it for the workers.
type Schedule struct {
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	workers *Queue

	mu       sync.Mutex
	tasks    map[*Task]time.Time // with the time of the next run
	runAllAt time.Time           // when RunAllSoon last took effect, or will
}

// Task is a periodic task.
type Task struct {
	job      Job
	schedule *Schedule
	run      func(ctx context.Context) time.Duration // returns the time until the next run
	timer    *time.Timer
	running  chan struct{} // capacity 1: full during a run
}

// NewSchedule returns a schedule without workers.
func NewSchedule() *Schedule {
	s := &Schedule{workers: NewQueue(), tasks: make(map[*Task]time.Time)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Start starts the workers.
func (s *Schedule) Start(workers int) { s.workers.Start(workers) }

// Close cancels running tasks and waits for the workers. It stops the timers, which would keep the tasks in memory.
func (s *Schedule) Close() {
	s.cancel()
	s.workers.Close()
	s.mu.Lock()
	defer s.mu.Unlock()
	for t := range s.tasks {
		t.timer.Stop()
	}
	clear(s.tasks)
}

// Add starts a task, with its first run after a delay.
func (s *Schedule) Add(after time.Duration, run func(ctx context.Context) time.Duration) *Task {
	t := &Task{schedule: s, run: run, running: make(chan struct{}, 1)}
	t.job.Run = t.runOnce
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tasks[t], t.timer = time.Now().Add(after), time.AfterFunc(after, func() { s.workers.Add(&t.job) })
	return t
}

// Stop removes a task. It does not wait for a run in progress.
func (s *Schedule) Stop(t *Task) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.timer.Stop()
	delete(s.tasks, t)
}

// End removes a task and waits for a run in progress.
func (s *Schedule) End(t *Task) {
	s.Stop(t)
	t.running <- struct{}{}
	<-t.running
}

// runOnce runs the task, unless it has been removed.
func (t *Task) runOnce() {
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

// runWindow is the time over which RunAllSoon distributes the tasks, so that the server does not
// get all calls at once.
const runWindow = 500 * time.Millisecond

// RunAllSoon runs all tasks within 500 ms. If it is called repeatedly, it does so at every
// second window only, and once more after the last call.
func (s *Schedule) RunAllSoon() {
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
