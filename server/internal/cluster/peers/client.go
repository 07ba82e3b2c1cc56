package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/distro"
	"rollcall/server/internal/request/panics"
)

// Members are the live nodes of the cluster, this one included; see distro.Members.
type Members interface {
	Ready() error
	Self() distro.Member
	Alive() []distro.Member
	Get(name string) (distro.Member, bool)
	ByID(raftID string) (distro.Member, bool)
}

// maxReply is the size limit of an answer in bytes. It holds the clients of a large node.
const maxReply = 64 << 20

// Caller makes calls to other nodes.
type Caller interface {
	Call(ctx context.Context, node, method string, request, reply proto.Message) error
}

// client makes calls over the network, with one connection to each node. Safe for concurrent
// use.
type client struct {
	members Members
	network *peernet.Network

	mu    sync.Mutex
	conns map[string]connection // by node; nil after close
}

// connection is the connection to a node at an address.
type connection struct {
	*grpc.ClientConn
	address, server string
	cluster         string // of this node; a connection from before it had one would fail the next call
}

// newClient returns a client, which connects to a node with the first call.
func newClient(members Members, network *peernet.Network) *client {
	return &client{members: members, network: network, conns: make(map[string]connection)}
}

// close closes all connections. Calls under way fail.
func (c *client) close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var errs []error
	for _, conn := range c.conns {
		errs = append(errs, conn.Close())
	}
	c.conns = nil
	return errors.Join(errs...)
}

const (
	// window is how many bytes of a stream a node receives before they are read. The
	// library would estimate it with a ping after each message.
	window      = 4 << 20
	dialTimeout = 3 * time.Second // of one attempt
	// idleTimeout is the time without a call after which a connection is closed. The library
	// would try to reach a node that is gone for ever.
	idleTimeout = 10 * pollInterval
)

// conn returns the connection to a node. The error is ErrUnreachable if the node is not
// alive as far as this one knows.
func (c *client) conn(node string) (*grpc.ClientConn, error) {
	m, ok := c.members.Get(node)
	if !ok {
		return nil, fmt.Errorf("%w: node %s is not a live member", consistency.ErrUnreachable, node)
	}
	address := net.JoinHostPort(m.IP, strconv.Itoa(m.PeerPort))
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conns == nil {
		return nil, consistency.ErrClosed
	}
	cluster := c.network.Cluster()
	if old, ok := c.conns[node]; ok {
		if old.address == address && old.server == m.ID && old.cluster == cluster {
			return old.ClientConn, nil
		}
		_ = old.Close()
	}
	// The library's default backoff grows to two minutes. The first write to a leader that
	// came back would wait as long.
	retry := backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: dialTimeout / 6}
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			return c.network.Dial(ctx, address, m.ID)
		}),
		grpc.WithIdleTimeout(idleTimeout),
		// A node that gossip still reaches through others is never dropped. Without this, calls after a
		// partition would wait for a TCP retransmission, for as long as the partition has lasted.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: idleTimeout, Timeout: dialTimeout}),
		grpc.WithStaticStreamWindowSize(window), grpc.WithStaticConnWindowSize(window),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: retry, MinConnectTimeout: dialTimeout}))
	if err != nil {
		return nil, err
	}
	c.conns[node] = connection{conn, address, m.ID, cluster}
	return conn, nil
}

// drop closes the connection to a node that is dead. If the node was only partitioned, calls over
// the old connection would wait up to half a minute for a TCP retransmission.
func (c *client) drop(node string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if old, ok := c.conns[node]; ok {
		_ = old.Close()
		delete(c.conns, node)
	}
}

// Call makes one call to a node. The error is ErrUnreachable if the call has surely not
// left this node.
func (c *client) Call(ctx context.Context, node, method string, request, reply proto.Message) error {
	conn, err := c.conn(node)
	if err != nil {
		return err
	}
	var reached peer.Peer
	err = conn.Invoke(ctx, "/"+serviceName+"/"+method, request, reply, grpc.Peer(&reached), grpc.MaxCallRecvMsgSize(maxReply))
	switch {
	case err == nil:
		return nil
	case reached.Addr == nil:
		return fmt.Errorf("%w: node %s: %s", consistency.ErrUnreachable, node, status.Convert(err).Message())
	}
	return callError(node, err)
}

// others returns the names of the other live nodes.
func others(members Members) []string {
	var out []string
	self := members.Self().Name
	for _, m := range members.Alive() {
		if m.Name != self {
			out = append(out, m.Name)
		}
	}
	return out
}

// callOthers calls all other live nodes at once and gives each answer to take, one after
// the other. Nodes that do not answer within the timeout are left out.
func callOthers[R any, P interface {
	*R
	proto.Message
}](ctx context.Context, members Members, caller Caller, timeout time.Duration, method string, request proto.Message, take func(P),
) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var mu sync.Mutex
	var calls panics.WaitGroup
	for _, node := range others(members) {
		calls.Go(func() {
			reply := P(new(R))
			if caller.Call(ctx, node, method, request, reply) == nil {
				mu.Lock()
				defer mu.Unlock()
				take(reply)
			}
		})
	}
	calls.Wait()
}
