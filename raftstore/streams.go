package raftstore

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"rollcall/consistency/peernet"
)

const dialTimeout = 3 * time.Second

// heartbeatSuffix ends the address for heartbeats. The library pools connections by address, so
// entries cannot take that of the heartbeats. A new one may take seconds on a busy machine.
const heartbeatSuffix = "/heartbeats"

// streams listens and dials for Raft's network transport. The library's own stream layer
// advertises only IP addresses, and does not close its connections.
type streams struct {
	net.Listener
	network   *peernet.Network
	advertise advertised

	endedCh chan struct{} // of capacity 1: a connection that had carried messages has ended

	ctx    context.Context // ends with abort
	cancel context.CancelFunc

	mu   sync.Mutex
	open map[*stream]struct{}
}

type advertised string

func (a advertised) Network() string { return "tcp" }
func (a advertised) String() string  { return string(a) }

// stream is one connection of streams.
type stream struct {
	net.Conn
	owner *streams
	used  bool // it has been read from; the library has one reader
}

// listen binds an address. If advertise is empty, streams advertises the bound address.
func listen(network *peernet.Network, bind, advertise string) (*streams, error) {
	l, err := network.Listen(bind)
	if err != nil {
		return nil, err
	}
	if advertise == "" {
		advertise = l.Addr().String()
	}
	s := &streams{Listener: l, network: network, advertise: advertised(advertise), open: make(map[*stream]struct{})}
	s.endedCh = make(chan struct{}, 1)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s, nil
}

// withID returns an address for Dial that contains the id of the server.
func withID(id raft.ServerID, address raft.ServerAddress) raft.ServerAddress {
	return raft.ServerAddress(id) + "/" + address
}

// Addr returns the advertised address.
func (s *streams) Addr() net.Addr { return s.advertise }

// Accept waits for a connection from another node.
func (s *streams) Accept() (net.Conn, error) {
	for {
		c, err := s.Listener.Accept()
		tracked, err := s.track(c, err)
		if c != nil && errors.Is(err, net.ErrClosed) { // after abort, until Close
			continue
		}
		return tracked, err
	}
}

// Dial connects to the server with the id in the address; see withID.
func (s *streams) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	id, address, ok := strings.Cut(strings.TrimSuffix(string(to), heartbeatSuffix), "/")
	if !ok {
		id, address = "", id
	}
	ctx, cancel := context.WithTimeout(s.ctx, min(timeout, dialTimeout))
	defer cancel()
	return s.track(s.network.Dial(ctx, address, id))
}

func (s *streams) track(c net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	tracked := &stream{Conn: c, owner: s}
	s.mu.Lock()
	aborted := s.ctx.Err() != nil
	if !aborted {
		s.open[tracked] = struct{}{}
	}
	s.mu.Unlock()
	if aborted {
		_ = c.Close()
		return nil, net.ErrClosed
	}
	return tracked, nil
}

// Close stops listening and dialing and closes all connections.
func (s *streams) Close() error {
	s.abort()
	return s.Listener.Close()
}

// abort closes all connections and refuses new ones.
func (s *streams) abort() {
	s.mu.Lock()
	s.cancel()
	open := s.open
	s.open = nil
	s.mu.Unlock()
	for c := range open {
		_ = c.Conn.Close()
	}
}

// Read reports the end of the connection to its owner.
func (c *stream) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.used = c.used || n > 0
	if err != nil && c.used {
		wake(c.owner.endedCh)
	}
	return n, err
}

// Close closes the connection.
func (c *stream) Close() error {
	c.owner.mu.Lock()
	delete(c.owner.open, c)
	c.owner.mu.Unlock()
	return c.Conn.Close()
}
