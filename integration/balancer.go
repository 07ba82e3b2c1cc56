package integration

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// MoveBalancer is a TCP balancer for the HTTP and gRPC ports of a registry, whose backends can be replaced.
type MoveBalancer struct {
	Front *Node

	mu       sync.Mutex
	backends []*Node
	turn     int
	open     map[int]net.Conn // connections to backends, by their local port
}

// StartMoveBalancer starts a balancer that ends with the test.
func StartMoveBalancer(t *testing.T, backends []*Node) *MoveBalancer {
	t.Helper()
	port, err := FreePort()
	require.NoError(t, err)
	b := &MoveBalancer{Front: NodeAt("127.0.0.1", port), backends: backends, open: make(map[int]net.Conn)}
	for _, address := range []func(*Node) string{(*Node).Addr, (*Node).GRPCAddr} {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address(b.Front))
		require.NoError(t, err)
		t.Cleanup(func() { _ = l.Close() })
		go func() {
			for {
				client, err := l.Accept()
				if err != nil {
					return
				}
				go b.forward(t.Context(), client, address)
			}
		}()
	}
	return b
}

// forward connects a client to the next backend that accepts it, until one of them closes the connection.
func (b *MoveBalancer) forward(ctx context.Context, client net.Conn, address func(*Node) string) {
	defer func() { _ = client.Close() }()
	b.mu.Lock()
	b.turn++
	backends, turn := b.backends, b.turn
	b.mu.Unlock()
	for k := range backends {
		backend, err := new(net.Dialer).DialContext(ctx, "tcp", address(backends[(turn+k)%len(backends)]))
		if err != nil {
			continue
		}
		port := backend.LocalAddr().(*net.TCPAddr).Port
		b.mu.Lock()
		b.open[port] = backend
		b.mu.Unlock()
		go func() {
			_, _ = io.Copy(backend, client)
			_ = backend.Close()
		}()
		_, _ = io.Copy(client, backend)
		b.mu.Lock()
		delete(b.open, port)
		b.mu.Unlock()
		return
	}
}

// PointTo sends new connections to other backends.
func (b *MoveBalancer) PointTo(backends []*Node) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.backends = backends
}

// CloseConnections closes the connections of all clients.
func (b *MoveBalancer) CloseConnections() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, backend := range b.open {
		_ = backend.Close()
	}
}

// Carries reports whether a connection that a backend sees from this port is the balancer's.
func (b *MoveBalancer) Carries(port int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.open[port] != nil
}
