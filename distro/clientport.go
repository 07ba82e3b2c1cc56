package distro

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"

	"rollcall/internal/system/socket"
)

// errClientPort means that an address to join serves clients, as those in the cluster.conf of Nacos do.
var errClientPort = errors.New("this is the port of clients")

// Distances from the default gossip port up to the ports of clients.
const (
	httpAboveGossip = 1001
	grpcAboveGossip = 2001
)

// clientPort returns an error that wraps errClientPort if HTTP or gRPC answers at an address. A failed
// handshake between nodes cannot tell that from another secret, because the ports of clients accept TLS too.
func (m *Members) clientPort(addr string) error {
	ctx, cancel := context.WithTimeout(m.ctx, m.cfg.DialTimeout)
	defer cancel()
	conn, err := socket.Dial(ctx, "tcp", addr)
	if err != nil {
		return nil // nothing answers there
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	// After an error the head is no answer of either protocol.
	var head [5]byte
	_, _ = io.WriteString(conn, "HEAD /livez HTTP/1.0\r\nUser-Agent: rollcall\r\n\r\n")
	_, _ = io.ReadFull(conn, head[:])
	var above uint16
	switch {
	case string(head[:]) == "HTTP/":
		above = httpAboveGossip
	case head == [5]byte{0, 0, head[2], 4, 0}: // the frame SETTINGS of HTTP/2
		above = grpcAboveGossip
	default:
		return nil
	}
	advice := "use the gossip port of that node"
	if to, err := netip.ParseAddrPort(addr); err == nil && to.Port() > above {
		advice += fmt.Sprint(", by default ", netip.AddrPortFrom(to.Addr(), to.Port()-above))
	}
	return fmt.Errorf("join has %s: %w; %s", addr, errClientPort, advice)
}
