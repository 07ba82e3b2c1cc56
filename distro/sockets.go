package distro

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/memberlist"

	"rollcall/internal/system/socket"
)

const (
	maxPacketBytes = 64 << 10
	// receiveBufferBytes lets the kernel keep a burst of packets. It is the size that the library would ask for.
	receiveBufferBytes = 2 << 20
	// errorPause follows an error of a socket, such as a lack of file descriptors.
	errorPause = 100 * time.Millisecond
)

// listenGossip binds the address for TCP and UDP. Port 0 selects a port that is free for both.
func listenGossip(bind string, port int) (tcp net.Listener, udp net.PacketConn, err error) {
	for range 10 {
		tcp, err = socket.Listen(net.JoinHostPort(bind, strconv.Itoa(port)))
		if err != nil {
			break
		}
		udp, err = socket.ListenPacket(tcp.Addr().String())
		if err == nil {
			if c, ok := udp.(*net.UDPConn); ok {
				_ = c.SetReadBuffer(receiveBufferBytes) // gossip works with the default too
			}
			return tcp, udp, nil
		}
		_ = tcp.Close()
		if port != 0 {
			break
		}
	}
	return nil, nil, fmt.Errorf("listen for gossip: %w", err)
}

func (t *streams) port() int { return t.tcp.Addr().(*net.TCPAddr).Port }

// FinalAdvertiseAddr returns the address that other nodes dial.
func (t *streams) FinalAdvertiseAddr(host string, port int) (net.IP, int, error) {
	ip := net.ParseIP(host)
	if ip == nil {
		return nil, 0, fmt.Errorf("%q is not an IP address", host)
	}
	if short := ip.To4(); short != nil {
		ip = short // the library compares the bytes
	}
	return ip, port, nil
}

// PacketCh returns the channel of incoming packets from nodes of this cluster.
func (t *streams) PacketCh() <-chan *memberlist.Packet { return t.packetCh }

// WriteTo sends a packet to the address.
func (t *streams) WriteTo(b []byte, addr string) (time.Time, error) {
	to, err := net.ResolveUDPAddr("udp", addr)
	if err == nil {
		_, err = t.udp.WriteTo(t.network.Seal(b), to)
	}
	return time.Now(), err
}

// WriteToAddress sends a packet to the address.
func (t *streams) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	return t.WriteTo(b, to.Addr)
}

// receive forwards the packets from nodes of this cluster to the library. Others come from
// nodes that remember another node at this address.
func (t *streams) receive() {
	buffer := make([]byte, maxPacketBytes)
	t.untilClosed("receive a packet", func() error {
		n, from, err := t.udp.ReadFrom(buffer)
		if err != nil {
			return err
		}
		if b, ok := t.network.Unseal(slices.Clone(buffer[:n])); ok {
			select {
			case t.packetCh <- &memberlist.Packet{Buf: b, From: from, Timestamp: time.Now()}:
			case <-t.ctx.Done():
			}
		}
		return nil
	})
}

// accept serves incoming connections.
func (t *streams) accept() {
	t.untilClosed("accept a connection", func() error {
		conn, err := t.tcp.Accept()
		if err == nil {
			t.serve(conn)
		}
		return err
	})
}

// untilClosed repeats an operation on a socket. It logs the first of consecutive errors.
func (t *streams) untilClosed(what string, operation func() error) {
	for failing := false; ; {
		err := operation()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil && !failing {
			t.log.Printf("[ERR] members: %s: %v", what, err)
		}
		failing = err != nil
		if failing {
			<-time.After(errorPause)
		}
	}
}
