package grpcapi

import (
	"time"

	"rollcall/internal/wire"
)

// question is a liveness check whose answer somebody awaits.
type question struct {
	seq   uint64
	at    time.Time
	alive []func()
}

// transitTime is how long after a question a message that does not answer it may still have been sent before.
const transitTime = time.Second

// Ask calls alive when the client of a connection has shown that it is alive after this call. It does not block.
// A client that may not understand the request answers with its next health check.
func (s *Server) Ask(connection string, alive func()) {
	s.mu.Lock()
	c := s.conns[connection]
	s.mu.Unlock()
	if c == nil {
		return
	}
	q := &question{seq: s.seq.Add(1), at: time.Now()}
	for replaced := false; !replaced; {
		earlier := c.question.Load()
		q.alive = []func(){alive}
		if earlier != nil { // the answer serves both
			q.alive = append(q.alive, earlier.alive...)
		}
		replaced = c.question.CompareAndSwap(earlier, q)
	}
	if c.toleratesDetection() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if len(c.out) < outQueue/2 { // a full queue would close the connection
			c.sendLocked(wire.ClientDetection(s.cfg.IP, q.seq))
		}
	}
}

// noteAlive takes a message of the client; seq is the request that it acknowledges, or 0. A client that was asked to
// move may still answer here after it has registered elsewhere, which must not make it look like two processes.
func (c *conn) noteAlive(seq uint64) {
	q := c.question.Load()
	if q == nil || seq != q.seq && time.Since(q.at) < transitTime {
		return
	}
	c.mu.Lock()
	moving := c.movingLocked()
	c.mu.Unlock()
	if !moving && c.question.CompareAndSwap(q, nil) {
		for _, alive := range q.alive {
			alive()
		}
	}
}
