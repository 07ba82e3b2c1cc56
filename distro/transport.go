package distro

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/yamux"

	"rollcall/consistency/peernet"
)

const (
	// maxAccepted limits the incoming connections. Each has a few goroutines, and any
	// client of the port can open one.
	maxAccepted   = 1024
	streamBacklog = 256 // streams of one connection that wait for Accept
	// keepAlive and writeTimeout detect broken connections, and connections that wait for a
	// TCP retransmission after a partition.
	keepAlive    = 5 * time.Second
	writeTimeout = 5 * time.Second
	// closeTimeout is how long a closed stream waits for the other side to close it.
	closeTimeout = time.Minute
)

// streams is a transport for the library with one TCP connection per peer. Each connection
// that the library dials is a yamux stream. Only nodes of the cluster can make its UDP packets.
type streams struct {
	tcp         net.Listener
	udp         net.PacketConn
	network     *peernet.Network
	dialTimeout time.Duration
	log         *log.Logger
	streamCh    chan net.Conn
	packetCh    chan *memberlist.Packet
	ctx         context.Context // ends in Shutdown
	cancel      context.CancelFunc
	wg          sync.WaitGroup

	mu       sync.Mutex
	dialed   map[string]*yamux.Session // by address
	dials    map[string]*dial          // in progress, by address
	accepted map[*yamux.Session]struct{}
	closed   bool
}

// dial is an attempt to connect. Several callers can wait for it.
type dial struct {
	done    chan struct{}
	session *yamux.Session
	err     error
}

// listenStreams opens the sockets, and starts to serve them.
func listenStreams(network *peernet.Network, bind string, port int, dialTimeout time.Duration, logger *log.Logger) (*streams, error) {
	tcp, udp, err := listenGossip(bind, port)
	if err != nil {
		return nil, err
	}
	t := &streams{
		tcp:         tcp,
		udp:         udp,
		network:     network,
		dialTimeout: dialTimeout,
		log:         logger,
		streamCh:    make(chan net.Conn),
		packetCh:    make(chan *memberlist.Packet),
		dialed:      make(map[string]*yamux.Session),
		dials:       make(map[string]*dial),
		accepted:    make(map[*yamux.Session]struct{}),
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.wg.Go(t.accept)
	t.wg.Go(t.receive)
	return t, nil
}

func (t *streams) settings() *yamux.Config {
	return &yamux.Config{
		AcceptBacklog:          streamBacklog,
		EnableKeepAlive:        true,
		KeepAliveInterval:      keepAlive,
		ConnectionWriteTimeout: writeTimeout,
		MaxStreamWindowSize:    256 << 10,
		StreamOpenTimeout:      2 * writeTimeout,
		StreamCloseTimeout:     closeTimeout,
		Logger:                 t.log,
	}
}

// StreamCh returns the channel of incoming streams.
func (t *streams) StreamCh() <-chan net.Conn { return t.streamCh }

// DialTimeout opens a stream to the address.
func (t *streams) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return t.DialAddressTimeout(memberlist.Address{Addr: addr}, timeout)
}

// DialAddressTimeout opens a stream to the address. It reuses the connection if there is
// one. The timeout also becomes the write deadline of the stream, because the library sets
// none for user messages.
func (t *streams) DialAddressTimeout(to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	deadline := time.Now().Add(timeout)
	for retry := true; ; retry = false {
		session, err := t.session(to.Addr, timeout)
		if err != nil {
			return nil, err
		}
		stream, err := session.OpenStream()
		if err == nil {
			return outgoing{stream, t}, stream.SetWriteDeadline(deadline)
		}
		// The connection has just broken, or has no stream ids left.
		_ = session.Close()
		if !retry {
			return nil, fmt.Errorf("open stream to %s: %w", to.Addr, err)
		}
	}
}

// session returns the connection to the address. It dials if there is none.
func (t *streams) session(addr string, timeout time.Duration) (*yamux.Session, error) {
	timeout = min(timeout, t.dialTimeout)
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return nil, net.ErrClosed
	}
	if s := t.dialed[addr]; s != nil && !s.IsClosed() {
		t.mu.Unlock()
		return s, nil
	}
	if d := t.dials[addr]; d != nil {
		t.mu.Unlock()
		timer := time.NewTimer(timeout)
		defer timer.Stop()
		select {
		case <-d.done:
			return d.session, d.err
		case <-timer.C:
			return nil, fmt.Errorf("dial %s: %w", addr, context.DeadlineExceeded)
		}
	}
	d := &dial{done: make(chan struct{})}
	t.dials[addr] = d
	t.mu.Unlock()

	d.session, d.err = t.connect(addr, timeout)

	t.mu.Lock()
	delete(t.dials, addr)
	if d.err == nil {
		if t.closed {
			d.err = net.ErrClosed
		} else {
			t.dialed[addr] = d.session
			t.wg.Go(func() { t.forget(addr, d.session) })
		}
	}
	t.mu.Unlock()
	if d.err != nil && d.session != nil {
		_ = d.session.Close()
	}
	close(d.done)
	return d.session, d.err
}

func (t *streams) connect(addr string, timeout time.Duration) (*yamux.Session, error) {
	ctx, cancel := context.WithTimeout(t.ctx, timeout)
	defer cancel()
	conn, err := t.network.Dial(ctx, addr, "")
	if err != nil {
		return nil, err
	}
	session, err := yamux.Client(conn, t.settings())
	if err != nil {
		_ = conn.Close()
	}
	return session, err
}

// forget waits until a connection is closed and removes it.
func (t *streams) forget(addr string, session *yamux.Session) {
	<-session.CloseChan()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.dialed[addr] == session {
		delete(t.dialed, addr)
	}
}

// drop closes the connection to the address. The next stream dials again.
func (t *streams) drop(addr string) {
	t.mu.Lock()
	session := t.dialed[addr]
	t.mu.Unlock()
	if session != nil {
		_ = session.Close()
	}
}

// serve starts a goroutine for the streams of an incoming connection.
func (t *streams) serve(conn net.Conn) {
	session, err := yamux.Server(t.network.Accept(conn), t.settings())
	if err != nil {
		t.log.Printf("[ERR] members: serve connection of %s: %v", conn.RemoteAddr(), err)
		_ = conn.Close()
		return
	}
	t.mu.Lock()
	full, closed := len(t.accepted) >= maxAccepted, t.closed
	if !full && !closed {
		t.accepted[session] = struct{}{}
		t.wg.Go(func() { t.acceptStreams(session) })
	}
	t.mu.Unlock()
	if full || closed {
		_ = session.Close()
	}
	if full {
		t.log.Printf("[WARN] members: connection of %s refused: the limit is %d", conn.RemoteAddr(), maxAccepted)
	}
}

// acceptStreams forwards the streams of one connection to the library.
func (t *streams) acceptStreams(session *yamux.Session) {
	defer func() {
		_ = session.Close()
		t.mu.Lock()
		delete(t.accepted, session)
		t.mu.Unlock()
	}()
	for {
		stream, err := session.AcceptStreamWithContext(t.ctx)
		if err != nil {
			return
		}
		select {
		case t.streamCh <- stream:
		case <-t.ctx.Done():
			_ = stream.Close()
			return
		}
	}
}

// Shutdown closes the sockets and all connections. It returns after its goroutines have
// ended.
func (t *streams) Shutdown() error {
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return nil
	}
	t.closed = true
	sessions := make([]*yamux.Session, 0, len(t.dialed)+len(t.accepted))
	for _, s := range t.dialed {
		sessions = append(sessions, s)
	}
	for s := range t.accepted {
		sessions = append(sessions, s)
	}
	t.mu.Unlock()
	var errs []error
	for _, s := range sessions {
		errs = append(errs, s.Close())
	}
	errs = append(errs, t.tcp.Close(), t.udp.Close())
	t.cancel()
	t.wg.Wait()
	return errors.Join(errs...)
}
