package peernet

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/internal/problem"
	"rollcall/internal/system/socket"
)

// Network makes the connections of one node. Safe for concurrent use.
type Network struct {
	name        string // of the cluster
	log         *problem.Reporter
	cluster     atomic.Pointer[string]
	credentials atomic.Pointer[credentials]
	listener    atomic.Pointer[net.Listener] // the first one; see [socket.Dialer]

	otherClusters sync.Map // time of the last handshake, by id; mu is held during a disk write
	exits         sync.Map // by the id of a server of this cluster; see exitOf

	mu      sync.Mutex
	server  string
	store   func(cluster string) error
	refused map[string]time.Time // time of the last log line, by reason
	pending map[string]int       // handshakes in progress, by the address of the other side
}

// New returns the network of a node without data. name is the configured name of the
// cluster, which must be equal on all nodes. A nil logger discards.
func New(name string, log *problem.Reporter) *Network {
	n := &Network{name: name, log: log.With("component", "peernet"), refused: make(map[string]time.Time), pending: make(map[string]int)}
	n.cluster.Store(new(string))
	n.credentials.Store(&credentials{keys: []*keys{{}}})
	log.Table.Watch(n.expireOtherClusters)
	return n
}

// Identify sets the id of this node and that of its cluster, which is empty for a node without
// data. store makes the id that Join takes over permanent. Call it before the first
// connection.
func (n *Network) Identify(server, cluster string, store func(cluster string) error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.server, n.store = server, store
	n.cluster.Store(&cluster)
}

func (n *Network) identity() (server string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.server
}

// Cluster returns the id of the cluster that the node belongs to; empty if there is none.
func (n *Network) Cluster() string { return *n.cluster.Load() }

// Join makes the node a member of a cluster. All its connections end. It fails if the node
// belongs to another cluster, or if the id cannot be stored.
func (n *Network) Join(cluster string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.joinLocked(cluster)
}

func (n *Network) joinLocked(cluster string) error {
	switch own := n.Cluster(); own {
	case cluster:
		return nil
	case "":
	default:
		return fmt.Errorf("this node belongs to the cluster %s already", own)
	}
	if n.store != nil {
		if err := n.store(cluster); err != nil {
			return fmt.Errorf("store the id of the cluster: %w", err)
		}
	}
	n.cluster.Store(&cluster)
	n.log.Info("this node belongs to a cluster now", "cluster", cluster)
	return nil
}

// Dial connects to another node. server is the id of the node that is meant; empty: any node
// of this cluster. The error is a *RefusedError if another node is at the address, and wraps
// ErrSecret if that has another secret.
func (n *Network) Dial(ctx context.Context, address, server string) (net.Conn, error) {
	var dialer socket.Dialer
	if l := n.listener.Load(); l != nil {
		dialer.Owner = *l
	}
	raw, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	c := newConn(raw, n)
	c.cluster = n.cluster.Load()
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	err = c.clientHandshake(greeting{Name: n.name, Cluster: *c.cluster, From: n.identity(), To: server})
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = raw.Close()
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	return c, nil
}

// Listen listens for other nodes.
func (n *Network) Listen(address string) (net.Listener, error) {
	l, err := socket.Listen(address)
	if err != nil {
		return nil, err
	}
	n.listener.CompareAndSwap(nil, &l)
	return listener{l, n}, nil
}

// Accept prepares a connection from another node for use. Only a listener that was not made
// by Listen has to call it. The first Read or Write makes the handshake, and fails if the
// other node is refused.
func (n *Network) Accept(raw net.Conn) net.Conn {
	c := newConn(raw, n)
	c.handshake = sync.OnceValue(c.serverHandshake)
	return c
}

type listener struct {
	net.Listener
	network *Network
}

func (l listener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.network.Accept(raw), nil
}

// conn is a connection between two nodes of a cluster, or of none.
type conn struct {
	net.Conn
	wire      *wire // the same
	network   *Network
	handshake func() error             // nil on the dialer's side
	secure    atomic.Pointer[tls.Conn] // nil: no encryption

	// What both sides have in common; set by the handshake.
	cluster *string
	keys    *keys
}

func newConn(raw net.Conn, n *Network) *conn {
	w := &wire{Conn: raw}
	return &conn{Conn: w, wire: w, network: n}
}

var errChanged = errors.New("the connection was made before the cluster of this node, or its secret, changed")

// stream is what the nodes write to and read from.
func (c *conn) stream() net.Conn {
	if s := c.secure.Load(); s != nil {
		return s
	}
	return c.Conn
}

// check returns an error unless both sides still belong to the same cluster. It closes the
// connection then, because another goroutine may wait for data.
func (c *conn) check() error {
	if c.handshake != nil {
		if err := c.handshake(); err != nil {
			return err
		}
	}
	if c.cluster != c.network.cluster.Load() || !slices.Contains(c.network.credentials.Load().keys, c.keys) {
		_ = c.Close()
		return errChanged
	}
	return nil
}

// Read reads from the connection.
func (c *conn) Read(b []byte) (int, error) {
	if err := c.check(); err != nil {
		return 0, err
	}
	n, err := c.stream().Read(b)
	if changed := c.check(); changed != nil {
		return 0, changed
	}
	return n, err
}

// Write writes to the connection.
func (c *conn) Write(b []byte) (int, error) {
	if err := c.check(); err != nil {
		return 0, err
	}
	return c.stream().Write(b)
}

// Close closes the connection.
func (c *conn) Close() error { return c.stream().Close() }
