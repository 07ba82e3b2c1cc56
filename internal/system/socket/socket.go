// Package socket opens the sockets of nodes and clients. They are those of the system, unless a test has replaced
// the network of its process with a simulated one. It also reads the state of a TCP connection from the kernel.
package socket

import (
	"context"
	"net"
)

// Network is a simulated network.
type Network interface {
	Listen(address string) (net.Listener, error)
	ListenPacket(address string) (net.PacketConn, error)
	Dial(ctx context.Context, d *Dialer, network, address string) (net.Conn, error)
	AwaitThaw(address string)
}

//nolint:gochecknoglobals // a process has one network
var simulated Network

// Simulate replaces the network for the rest of the process. Call it before any other function.
func Simulate(n Network) { simulated = n }

// Listen listens for TCP connections.
func Listen(address string) (net.Listener, error) {
	if simulated != nil {
		return simulated.Listen(address)
	}
	return new(net.ListenConfig).Listen(context.Background(), "tcp", address)
}

// ListenPacket opens a UDP socket.
func ListenPacket(address string) (net.PacketConn, error) {
	if simulated != nil {
		return simulated.ListenPacket(address)
	}
	return new(net.ListenConfig).ListenPacket(context.Background(), "udp", address)
}

// AwaitResume blocks while a simulation has paused the node that owns a UDP address. A real pause stops all goroutines,
// but a simulated one stops only those that call this function. Otherwise it returns at once.
func AwaitResume(address string) {
	if simulated != nil {
		simulated.AwaitThaw(address)
	}
}

// Dialer is a [net.Dialer] for the network of the process.
type Dialer struct {
	net.Dialer
	// Owner is any listener of the calling node; nil: the caller is a client. By it, a simulation knows which
	// connections a crash or a partition affects.
	Owner net.Listener
}

// DialContext connects to an address.
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if simulated != nil {
		return simulated.Dial(ctx, d, network, address)
	}
	return d.Dialer.DialContext(ctx, network, address)
}

// Dial connects with the default options.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return new(Dialer).DialContext(ctx, network, address)
}

// DialTCP is [Dial] in the form that gRPC takes.
func DialTCP(ctx context.Context, address string) (net.Conn, error) { return Dial(ctx, "tcp", address) }
