package server

import (
	"errors"
	"fmt"
	"net"
	"strconv"

	"rollcall/server/internal/monitor/process"

	"rollcall/internal/system/socket"
)

// openPorts opens the ports of clients, of the console and of the profiles.
func (n *Node) openPorts() (err error) {
	if err := n.openMainPort(); err != nil {
		return err
	}
	n.grpc, err = n.listen(socket.Listen, n.cfg.GRPCPort, "grpc-port")
	if err != nil {
		return err
	}
	if err := n.listenForConsole(); err != nil {
		return err
	}
	if n.cfg.Pprof != "" {
		p, err := process.ListenForProfiles(n.cfg.Pprof)
		if err != nil {
			return err
		}
		n.serve("profiles", p.Run, p.Close)
	}
	return nil
}

// openMainPort opens one port for HTTP and UDP. For port 0 the system chooses a free TCP port, which may be
// taken for UDP, so it chooses again.
func (n *Node) openMainPort() (err error) {
	for range 10 {
		n.http, err = n.listen(socket.Listen, n.cfg.Port, "port")
		if err != nil {
			return err
		}
		n.udp, err = socket.ListenPacket(n.http.Addr().String())
		if err == nil {
			n.add("UDP socket", nil, func() error { return ignoreClosed(n.udp.Close()) })
			return nil
		}
		if n.cfg.Port != 0 {
			break
		}
		_ = n.http.Close()
	}
	return fmt.Errorf("listen for UDP acknowledgements: %w; choose another --port", err)
}

// listen opens a port that is closed with the node.
func (n *Node) listen(listen func(address string) (net.Listener, error), port int, flag string) (net.Listener, error) {
	l, err := listen(net.JoinHostPort(n.cfg.Bind, strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("listen on %s %d: %w; choose another --%s", flag, port, err, flag)
	}
	n.add(flag, nil, func() error { return ignoreClosed(l.Close()) })
	return l, nil
}

// ignoreClosed drops the error of closing what a part has closed already.
func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
