package grpcapi

import (
	"context"
	"time"

	"rollcall/internal/problem"
	"rollcall/internal/system/socket"
	"rollcall/server/internal/request/agent"
)

// strandedAfter is how long after a request to move a connected client is taken to have no other server. It is half
// the time after which the client is disconnected.
const strandedAfter = 1500 * time.Millisecond

// ClosePort stops accepting clients at the start of a shutdown. A client that came back, for example through a load
// balancer, would have to move again before it has recovered.
//
// While a client finds no other server, the port is open again for the SDKs of [agent.QueuesSwitches]. They are not
// asked to move a second time. Call ClosePort at most once, and before Close.
func (s *Server) ClosePort() error {
	s.wg.Go(func() {
		for s.awaitStranded(true) {
			if err := s.readmit(); err != nil {
				problem.Passing(s.log, "clients without another server cannot return", "err", err)
				return
			}
		}
	})
	return s.listener.Close()
}

// readmit opens the port until no client is stranded.
func (s *Server) readmit() error {
	l, err := socket.Listen(s.Addr().String())
	if err != nil {
		return err
	}
	defer func() { _ = l.Close() }() // the gRPC server may have closed it
	s.reopened.Store(true)
	s.wg.Go(func() { s.serve(l) })
	s.awaitStranded(false)
	return nil
}

// awaitStranded waits until some clients are stranded, or until none is. It returns false if the server closes first.
func (s *Server) awaitStranded(some bool) bool {
	for {
		select {
		case <-s.ctx.Done():
			return false
		case <-time.After(strandedAfter / 15):
		}
		if found := s.count((*conn).strandedLocked) > 0; found == some {
			return true
		}
	}
}

func (c *conn) strandedLocked() bool {
	searching := c.movingLocked() && !c.readmitted && !c.sdkLocked().NeedsOtherServer
	return c.presentLocked() && searching && time.Since(c.resetAt) >= strandedAfter
}

// unwanted reports whether a request has come through the reopened port from an SDK that does not need it.
func (c *conn) unwanted(ctx context.Context) bool {
	return c.readmitted && !agent.QueuesSwitches(libraryOf(ctx))
}
