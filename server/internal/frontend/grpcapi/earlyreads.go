package grpcapi

import (
	"time"

	"rollcall/naming"
)

// maxEarlyReads is the number of configurations that an SDK listens to over one connection.
const maxEarlyReads = 3000

// earlyReads are the configurations that a new connection has read before its first listen request.
//
// The Python SDK may be finishing the work of a connection that it has lost. It takes what it reads for current, and
// would not listen to it for five minutes. A notice makes it listen, and is ignored if it has no such listener.
type earlyReads struct {
	seen map[naming.ServiceKey]bool
	due  []naming.ServiceKey // for the writer of the stream
}

// noteEarlyReadLocked schedules the notices of a read. The second is for a client that was still storing the content.
func (c *conn) noteEarlyReadLocked(k naming.ServiceKey) {
	if sdk := c.sdkLocked(); !sdk.TrustsReads || c.age() >= sdk.ListensWithin {
		return
	}
	if c.early == nil {
		c.early = &earlyReads{seen: make(map[naming.ServiceKey]bool)}
	}
	if c.early.seen[k] || len(c.early.seen) == maxEarlyReads {
		return
	}
	c.early.seen[k] = true
	notify := func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.configs == nil || !c.configs.Watches(k) {
			c.early.due = append(c.early.due, k)
			c.wake()
		}
	}
	time.AfterFunc(250*time.Millisecond, notify)
	time.AfterFunc(3*time.Second, notify)
}

// take returns the notices that are due.
func (r *earlyReads) take() (due []naming.ServiceKey) {
	if r != nil {
		due, r.due = r.due, nil
	}
	return due
}
