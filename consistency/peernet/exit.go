package peernet

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
	"time"
)

// lateData is how long the connections of a process that has ended can still deliver what it has sent.
const lateData = time.Second

// HasExited reports whether the last thing that came from a server is the sign of a process that has ended: its kernel
// has closed a connection, without the farewell of TLS that the process would have sent. A firewall cannot give that
// sign, because it drops packets or resets connections.
//
// Without a secret there is no TLS, and every close by the server counts.
func (n *Network) HasExited(server string) bool { return n.exitOf(server).Load() != nil }

// exitOf returns when a server has given the sign of [Network.HasExited]; nil if it has sent something since.
func (n *Network) exitOf(server string) *atomic.Pointer[time.Time] {
	exit, _ := n.exits.LoadOrStore(server, new(atomic.Pointer[time.Time]))
	return exit.(*atomic.Pointer[time.Time])
}

// wire is the TCP connection below TLS, which stops reading at the farewell. So only an exit gets as far as the end of
// the stream here.
type wire struct {
	net.Conn
	exit atomic.Pointer[atomic.Pointer[time.Time]] // of the other server; nil until the handshake has named it
}

// belongsTo notes that a server has made a handshake on this connection, so it runs.
func (w *wire) belongsTo(n *Network, server string) {
	exit := n.exitOf(server)
	exit.Store(nil)
	w.exit.Store(exit)
}

func (w *wire) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	exit := w.exit.Load()
	if exit == nil {
		return n, err
	}
	if errors.Is(err, io.EOF) {
		exit.Store(new(time.Now()))
	} else if at := exit.Load(); n > 0 && at != nil && time.Since(*at) > lateData {
		exit.Store(nil)
	}
	return n, err
}
