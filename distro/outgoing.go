package distro

import "github.com/hashicorp/yamux"

// outgoing is a stream that this node has opened.
type outgoing struct {
	*yamux.Stream
	transport *streams
}

// Close returns at once. The stream ends after the other node has answered or closed it, which memberlist does
// after one message or after its stream timeout. An earlier close would leak: yamux v0.1.2 never acknowledges a
// stream that is closed before it is accepted, and then keeps its id for the life of the connection.
func (s outgoing) Close() error {
	t := s.transport
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed { // Shutdown ends the stream with its connection
		return nil
	}
	t.wg.Go(func() {
		_, _ = s.Read(make([]byte, 1)) // a node that does not answer loses the connection
		_ = s.Stream.Close()
	})
	return nil
}
