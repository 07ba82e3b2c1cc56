package client

import (
	"container/heap"
	"context"
	"math/rand/v2"
	"sync"
	"time"
)

// schedule runs periodic tasks, such as heartbeats and polls.
type schedule struct {
	ctx    context.Context // ends with close
	cancel context.CancelFunc
	wg     sync.WaitGroup
	runCh  chan *task
	wakeCh chan struct{} // capacity 1: another task may be due first

	mu         sync.Mutex
	tasks      taskHeap
	runAllAt   time.Time // zero: not requested
	lastRunAll time.Time
}

// task is a periodic task. The schedule's mutex guards its fields.
type task struct {
	run     func(ctx context.Context) time.Duration // returns the time until the next run
	due     time.Time
	index   int // in the heap; -1: not in the heap
	stopped bool
	running chan struct{} // capacity 1: full during a run
}

func newSchedule() *schedule {
	s := &schedule{runCh: make(chan *task), wakeCh: make(chan struct{}, 1)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// start starts the timer and a number of workers.
func (s *schedule) start(workers int) {
	s.wg.Go(s.tick)
	for range workers {
		s.wg.Go(s.work)
	}
}

// close cancels running tasks and waits for the goroutines.
func (s *schedule) close() {
	s.cancel()
	s.wg.Wait()
}

// add starts a task, with its first run after a delay.
func (s *schedule) add(after time.Duration, run func(ctx context.Context) time.Duration) *task {
	t := &task{run: run, due: time.Now().Add(after), index: -1, running: make(chan struct{}, 1)}
	s.mu.Lock()
	heap.Push(&s.tasks, t)
	s.mu.Unlock()
	signal(s.wakeCh)
	return t
}

// stop removes a task. It does not wait for a run in progress.
func (s *schedule) stop(t *task) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.stopped = true
	if t.index >= 0 {
		heap.Remove(&s.tasks, t.index)
	}
}

// end removes a task and waits for a run in progress.
func (s *schedule) end(t *task) {
	s.stop(t)
	t.running <- struct{}{}
	<-t.running
}

// runWindow is the time over which runAllSoon distributes the tasks, so that the server does not
// get all calls at once.
const runWindow = 500 * time.Millisecond

// runAllSoon runs all tasks within runWindow. If it is called repeatedly, it does so at every
// second window only, and once more after the last call.
func (s *schedule) runAllSoon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.runAllAt.IsZero() {
		s.runAllAt = s.lastRunAll.Add(2 * runWindow)
		signal(s.wakeCh)
	}
}

// signal fills a channel of capacity 1. It does not block.
func signal(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// next removes and returns the first task if it is due, else the time until then.
func (s *schedule) next() (*task, time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, wait := time.Now(), time.Hour
	if !s.runAllAt.IsZero() {
		if wait = s.runAllAt.Sub(now); wait <= 0 {
			s.runAllAt, s.lastRunAll, wait = time.Time{}, now, time.Hour
			for _, t := range s.tasks {
				if due := now.Add(rand.N(runWindow)); due.Before(t.due) {
					t.due = due
				}
			}
			heap.Init(&s.tasks)
		}
	}
	if len(s.tasks) == 0 {
		return nil, wait
	}
	if d := s.tasks[0].due.Sub(now); d > 0 {
		return nil, min(wait, d)
	}
	return heap.Pop(&s.tasks).(*task), 0
}

func (s *schedule) tick() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		t, wait := s.next()
		if t != nil {
			select {
			case s.runCh <- t:
			case <-s.ctx.Done():
				return
			}
			continue
		}
		timer.Reset(wait)
		select {
		case <-timer.C:
		case <-s.wakeCh:
		case <-s.ctx.Done():
			return
		}
	}
}

func (s *schedule) work() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case t := <-s.runCh:
			s.runOnce(t)
			signal(s.wakeCh)
		}
	}
}

func (s *schedule) runOnce(t *task) {
	t.running <- struct{}{}
	defer func() { <-t.running }()
	s.mu.Lock()
	stopped := t.stopped
	s.mu.Unlock()
	if stopped {
		return
	}
	again := t.run(s.ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !t.stopped {
		t.due = time.Now().Add(again)
		heap.Push(&s.tasks, t)
	}
}

// taskHeap is ordered by due time.
type taskHeap []*task

func (h taskHeap) Len() int           { return len(h) }
func (h taskHeap) Less(i, j int) bool { return h[i].due.Before(h[j].due) }
func (h taskHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *taskHeap) Push(x any) {
	t := x.(*task)
	t.index = len(*h)
	*h = append(*h, t)
}

func (h *taskHeap) Pop() any {
	old := *h
	t := old[len(old)-1]
	t.index = -1
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	return t
}
