package fleet

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// proxy is a TCP balancer for the HTTP and gRPC ports. It can be killed and paused like a node.
type proxy struct {
	t        *testing.T
	front    *integration.Node // only its addresses are used
	backends []*integration.Node
	kill     context.CancelFunc
	paused   atomic.Bool
	holding  atomic.Bool // it passes HTTP requests on, but holds their answers back
	queue    sync.Mutex  // while it is locked, new connections wait
	clients  []net.Conn  // guarded by queue
}

func startProxy(t *testing.T, backends ...*integration.Node) *proxy {
	t.Helper()
	front, err := integration.NewNode(integration.WithDataDir(t.TempDir()))
	require.NoError(t, err)
	p := &proxy{t: t, front: front, backends: backends}
	p.start()
	return p
}

func (p *proxy) start() {
	ctx, cancel := context.WithCancel(p.t.Context())
	p.kill = cancel
	p.listen(ctx, (*integration.Node).Addr, func() bool { return p.paused.Load() || p.holding.Load() })
	p.listen(ctx, (*integration.Node).GRPCAddr, p.paused.Load)
}

func (p *proxy) listen(ctx context.Context, address func(*integration.Node) string, answersWait func() bool) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address(p.front))
	require.NoError(p.t, err)
	context.AfterFunc(ctx, func() { _ = l.Close() })
	turn := 0
	forward := func(client net.Conn) {
		p.queue.Lock()
		defer p.queue.Unlock()
		p.clients = append(p.clients, client)
		for range p.backends {
			turn++
			if backend, err := new(net.Dialer).DialContext(ctx, "tcp", address(p.backends[turn%len(p.backends)])); err == nil {
				go relay(ctx, backend, client, p.paused.Load)
				go relay(ctx, client, backend, answersWait)
				return
			}
		}
		_ = client.Close()
	}
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			forward(client)
		}
	}()
}

// reset closes all connections, and goes on accepting new ones.
func (p *proxy) reset() {
	p.queue.Lock()
	defer p.queue.Unlock()
	for _, client := range p.clients {
		_ = client.Close()
	}
	p.clients = nil
}

func relay(ctx context.Context, to, from net.Conn, waits func() bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = to.Close() })
	buffer := make([]byte, 16<<10)
	for {
		n, readErr := from.Read(buffer)
		await(time.Hour, func() bool { return !waits() || ctx.Err() != nil })
		if _, err := to.Write(buffer[:n]); err != nil || readErr != nil {
			return
		}
	}
}
