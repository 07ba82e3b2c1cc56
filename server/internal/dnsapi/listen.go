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

// listen opens the same port for TCP and UDP. With port 0 the system chooses it.
func listen(address string) (tcp net.Listener, udp *net.UDPConn, err error) {
	for range portAttempts {
		if tcp, udp, err = listenOnce(address); err == nil || !strings.HasSuffix(address, ":0") {
			break
		}
	}
	if err != nil {
		return nil, nil, withRemedy(err)
	}
	// With these, an answer comes from the address that was asked, also if the host has several. A socket
	// may lack one family, and Windows supports neither.
	_ = ipv4.NewPacketConn(udp).SetControlMessage(ipv4.FlagDst|ipv4.FlagInterface, true)
	_ = ipv6.NewPacketConn(udp).SetControlMessage(ipv6.FlagDst|ipv6.FlagInterface, true)
	return tcp, udp, nil
}

func listenOnce(address string) (net.Listener, *net.UDPConn, error) {
	tcp, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, nil, err
	}
	udp, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(tcp.Addr().(*net.TCPAddr).AddrPort()))
	if err != nil {
		return nil, nil, errors.Join(err, tcp.Close())
	}
	return tcp, udp, nil
}

func withRemedy(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("listen for DNS: %w; a port below 1024 needs the capability CAP_NET_BIND_SERVICE: grant it, or use --dns :8600", err)
	}
	return fmt.Errorf("listen for DNS: %w; choose another --dns", err)
}
