package integration

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"rollcall/internal/testing/simulation"
)

// portsOf returns all ports of the node with this main port.
func portsOf(main int) []int { return []int{main, main + 1000, main + 1001, main - 1000, main - 1001} }

// given are the ports that freePort has given away. They may still be free, as the
// nodes that they are for may not run yet.
type given struct {
	mu    sync.Mutex
	ports map[int]bool
	locks []net.PacketConn // see reserveLocked
}

// reserveLocked keeps other test processes from choosing the ports of a node while that node is stopped.
// It occupies an unused port beside each of the node's three groups of ports, until this process ends.
func (g *given) reserveLocked(main int) bool {
	for _, port := range []int{main + 2, main + 1002, main - 998} {
		lock, err := new(net.ListenConfig).ListenPacket(context.Background(), "udp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		if err != nil {
			return false
		}
		g.locks = append(g.locks, lock)
	}
	return true
}

//nolint:gochecknoglobals // the ports of a machine are one
var givenPorts = given{ports: make(map[int]bool)}

// freePort returns a main port whose derived ports are also free, and each port only once.
// All are below the range that Linux uses for outgoing connections.
func freePort() (int, error) {
	givenPorts.mu.Lock()
	defer givenPorts.mu.Unlock()
	if simulation.Active() { // all its ports are free
		main := 12000 + 5*len(givenPorts.ports)
		givenPorts.ports[main] = true
		return main, nil
	}
	for range 200 {
		main := 12000 + 5*rand.IntN(3500)
		all := portsOf(main)
		if slices.ContainsFunc(all, func(p int) bool { return givenPorts.ports[p] || !portFree(p) }) {
			continue
		}
		reserved := givenPorts.reserveLocked(main)
		if !reserved {
			continue
		}
		for _, p := range all {
			givenPorts.ports[p] = true
		}
		return main, nil
	}
	return 0, errors.New("no free port found")
}

// portFree binds a port for a moment. No process may start meanwhile, because it would hold a copy of the socket until
// its exec, and the caller could not bind the port.
func portFree(port int) bool {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	ctx := context.Background()
	addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	var config net.ListenConfig
	tcp, err := config.Listen(ctx, "tcp", addr)
	if err != nil {
		return false
	}
	_ = tcp.Close()
	udp, err := config.ListenPacket(ctx, "udp", addr)
	if err != nil {
		return false
	}
	_ = udp.Close()
	return true
}
