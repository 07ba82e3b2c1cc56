package checks

import (
	"runtime"
	"sync"
)

// burst is the number of probes that start before other goroutines get their turn. They take a
// few milliseconds of processor time.
const burst = 32

// pacer makes probes share the processor with the rest of the node. Go gives each goroutine the same
// share, so thousands of probes would delay the heartbeats of Raft until the leader steps down.
type pacer struct {
	mu     sync.Mutex
	starts uint
}

// wait returns when a probe may start. It takes no time on an idle node.
func (p *pacer) wait() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.starts++; p.starts%burst == 0 {
		runtime.Gosched() // with the lock, so that all other probes wait too
	}
}
