// Package work runs many small jobs on a few goroutines: a [Queue] on demand, a [Schedule] periodically.
// The only goroutines are the workers that Start starts.
package work

import (
	"slices"
	"sync"
)

// Queue runs jobs on a fixed number of workers. It holds a job at most once, so its length is bounded by
// the number of jobs, and it never runs one job twice at the same time.
type Queue struct {
	wg sync.WaitGroup

	mu     sync.Mutex
	queued *sync.Cond
	jobs   []*Job
	closed bool
}

// Job is a function that one Queue runs. The queue's mutex guards its state.
type Job struct {
	Run                    func()
	queued, running, again bool
}

// Group holds jobs that are queued together, such as the listeners of one value. The mutex of their queue guards it.
type Group []*Job

// NewQueue returns a queue without workers.
func NewQueue() *Queue {
	q := new(Queue)
	q.queued = sync.NewCond(&q.mu)
	return q
}

// Start starts the workers.
func (q *Queue) Start(workers int) {
	for range workers {
		q.wg.Go(q.work)
	}
}

// Close waits for running jobs and ends the workers. Queued jobs do not run.
func (q *Queue) Close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.queued.Broadcast()
	q.wg.Wait()
}

// Add runs a job soon; one that is running runs once more. It does not block.
func (q *Queue) Add(j *Job) { q.AddGroup(&Group{j}) }

// AddGroup is Add for each job of a group.
func (q *Queue) AddGroup(g *Group) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, j := range *g {
		q.addLocked(j)
	}
}

// Join adds a job to a group, and runs it soon.
func (q *Queue) Join(g *Group, j *Job) {
	q.mu.Lock()
	defer q.mu.Unlock()
	*g = append(*g, j)
	q.addLocked(j)
}

// Leave removes a job from a group. It may still be queued.
func (q *Queue) Leave(g *Group, j *Job) {
	q.mu.Lock()
	defer q.mu.Unlock()
	*g = slices.DeleteFunc(*g, func(o *Job) bool { return o == j })
}

func (q *Queue) addLocked(j *Job) {
	switch {
	case q.closed || j.queued:
	case j.running:
		j.again = true
	default:
		j.queued, q.jobs = true, append(q.jobs, j)
		q.queued.Signal()
	}
}

func (q *Queue) work() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for {
		for len(q.jobs) == 0 && !q.closed {
			q.queued.Wait()
		}
		if q.closed {
			return
		}
		j := q.jobs[0]
		q.jobs = q.jobs[1:]
		j.queued, j.running = false, true
		q.mu.Unlock()
		j.Run()
		q.mu.Lock()
		if j.running = false; j.again {
			j.again = false
			q.addLocked(j)
		}
	}
}
