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

// The main ports lie in bands, which leave room for the derived ports between them. So two nodes with different main
// ports share no port. All are below the range that Linux uses for outgoing connections.
const (
	firstPort    = 12000
	bands        = 7
	bandDistance = 3000
	nodesPerBand = 499 // each has an even port, and the next one as its lock
)

// given has the main ports that freePort has given away. They may still be free, as the
// nodes that they are for may not run yet.
type given struct {
	mu        sync.Mutex
	locks     []net.PacketConn // keep all test processes from choosing these ports again, until this one ends
	simulated int
}

//nolint:gochecknoglobals // the ports of a machine are one
var givenPorts given

// FreePort returns a main port whose derived ports are also free. It returns each port only once, because the
// clients of a test can outlive it.
func FreePort() (int, error) {
	givenPorts.mu.Lock()
	defer givenPorts.mu.Unlock()
	if simulation.Active() { // all its ports are free
		givenPorts.simulated++
		return mainPort(givenPorts.simulated), nil
	}
	for _, n := range rand.Perm(bands * nodesPerBand) {
		main := mainPort(n)
		lock, err := new(net.ListenConfig).ListenPacket(context.Background(), "udp", net.JoinHostPort("127.0.0.1", strconv.Itoa(main+1)))
		if err != nil {
			continue
		}
		givenPorts.locks = append(givenPorts.locks, lock)
		if !slices.ContainsFunc(portsOf(main), func(p int) bool { return !portFree(p) }) {
			return main, nil
		}
	}
	return 0, errors.New("no free port found")
}

func mainPort(n int) int { return firstPort + n/nodesPerBand*bandDistance + n%nodesPerBand*2 }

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
