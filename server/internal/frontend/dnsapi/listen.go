package dnsapi

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// portAttempts limits the search for a port that is free for both TCP and UDP.
const portAttempts = 10

// listen opens a TCP port that is also free for UDP. With port 0 the system chooses it.
func listen(address string) (tcp net.Listener, err error) {
	for range portAttempts {
		if tcp, err = listenOnce(address); err == nil || !strings.HasSuffix(address, ":0") {
			break
		}
	}
	if err != nil {
		return nil, withRemedy(err)
	}
	return tcp, nil
}

func listenOnce(address string) (net.Listener, error) {
	tcp, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, err
	}
	udp, err := listenUDP(tcp)
	if err != nil {
		return nil, errors.Join(err, tcp.Close())
	}
	_ = udp.Close() // it has sent nothing
	return tcp, nil
}

// listenUDP opens the address of a TCP listener for UDP.
func listenUDP(tcp net.Listener) (*net.UDPConn, error) {
	udp, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(tcp.Addr().(*net.TCPAddr).AddrPort()))
	if err != nil {
		return nil, err
	}
	// With these, an answer comes from the address that was asked, also if the host has several. A socket
	// may lack one family, and Windows supports neither.
	_ = ipv4.NewPacketConn(udp).SetControlMessage(ipv4.FlagDst|ipv4.FlagInterface, true)
	_ = ipv6.NewPacketConn(udp).SetControlMessage(ipv6.FlagDst|ipv6.FlagInterface, true)
	return udp, nil
}

func withRemedy(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("listen for DNS: %w; a port below 1024 needs the capability CAP_NET_BIND_SERVICE: grant it, or use --dns :8600", err)
	}
	return fmt.Errorf("listen for DNS: %w; choose another --dns", err)
}
