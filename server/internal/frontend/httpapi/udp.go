package httpapi

import (
	"iter"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/system/compactmap"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/request/agent"
)

// maxDatagram is the largest payload of a datagram over IPv4, in bytes.
const maxDatagram = 65507

// Limits of UDP subscribers, and of those among them that have not answered a challenge yet.
const (
	maxUDPClients = 1 << 20
	maxChallenged = 1 << 13
)

// udp pushes services to subscribers of the 1.x protocol.
type udp struct {
	socket net.PacketConn
	engine *push.Engine
	guard  *access.Guard
	// cacheTime returns how long clients may cache a list.
	cacheTime func() time.Duration
	log       *problem.Reporter
	wg        sync.WaitGroup
	done      chan struct{}
	signal    chan struct{} // capacity 1: the queue has entries

	mu        sync.Mutex
	byAddress map[netip.AddrPort]*udpClient
	queue     []*udpClient
	// challenged are the clients that have not answered yet, by the number that they must repeat.
	// It proves that they received it, even if the answer comes from another of their addresses.
	challenged map[uint64]*udpClient
}

// udpClient is one subscriber. The mutex of udp guards its fields.
type udpClient struct {
	address    netip.AddrPort
	caller     *access.Caller // of the last request for a list
	subscriber *push.Subscriber
	seen       time.Time // start of the lease: the last request for a list, or an acknowledgement in its place
	queued     bool
	// challenge is a number that the client must acknowledge before it gets pushes, unless it
	// asked from the address that they go to: nobody may send pushes to others. 0: it has.
	challenge uint64
}

func newUDP(socket net.PacketConn, engine *push.Engine, guard *access.Guard, cacheTime func() time.Duration, log *problem.Reporter) *udp {
	return &udp{
		socket: socket, engine: engine, guard: guard, cacheTime: cacheTime, log: log,
		done: make(chan struct{}), signal: make(chan struct{}, 1),
		byAddress: make(map[netip.AddrPort]*udpClient), challenged: make(map[uint64]*udpClient),
	}
}

func (u *udp) start() {
	u.wg.Go(u.push)
	u.wg.Go(u.read)
	u.wg.Go(u.sweep)
}

func (u *udp) close() {
	close(u.done)
	_ = u.socket.Close()
	u.wg.Wait()
	u.mu.Lock()
	clients := u.byAddress
	u.byAddress = nil
	u.mu.Unlock()
	for _, c := range clients {
		c.subscriber.Close()
	}
}

// subscribe subscribes ip:port, or renews its lease. from is the address that the request came
// from. It returns nil for an address that cannot receive pushes: the client still gets the list that it
// asked for.
func (u *udp) subscribe(svc naming.ServiceKey, f naming.Filter, ip string, port int64, from, agent, app string, caller *access.Caller) *push.Subscriber {
	if port > 65535 {
		return nil
	}
	addr, err := netip.ParseAddr(ip)
	if err != nil || addr.IsUnspecified() || addr.IsMulticast() {
		return nil
	}
	address := netip.AddrPortFrom(addr.Unmap(), uint16(port))
	f.HealthyOnly = false // pushes always contain unhealthy instances
	u.mu.Lock()
	c := u.byAddress[address]
	if c == nil {
		if u.byAddress == nil || len(u.byAddress) >= maxUDPClients {
			u.mu.Unlock()
			return nil
		}
		c = &udpClient{address: address}
		if source, err := netip.ParseAddrPort(from); err != nil || source.Addr().Unmap() != address.Addr() {
			if len(u.challenged) >= maxChallenged {
				u.mu.Unlock()
				return nil
			}
			c.challenge = 1 + rand.Uint64N(1<<53-1) // some clients read it as a double
			u.challenged[c.challenge] = c
		}
		c.subscriber = u.engine.NewSubscriber(push.Client{ID: naming.Address(address.Addr().String(), int(port)) + "#true", IP: ip, Port: int(port), Agent: agent, App: app}, u.engine.UDP(), func() { u.wake(c) })
		u.byAddress[address] = c
	}
	c.seen, c.caller = time.Now(), caller
	challenge := c.challenge
	u.mu.Unlock()
	c.subscriber.Subscribe(svc, f)
	if challenge != 0 {
		u.write(c, wire.DatagramChallenge(challenge))
	}
	return c.subscriber
}

func (u *udp) clients() int {
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.byAddress)
}

// list returns the subscribers for operators, in no particular order.
func (u *udp) list() []naming.Client {
	u.mu.Lock()
	defer u.mu.Unlock()
	out := make([]naming.Client, 0, len(u.byAddress))
	for address, c := range u.byAddress {
		ip, port := address.Addr().String(), int(address.Port())
		out = append(out, naming.Client{ID: naming.Address(ip, port) + "#true", Ephemeral: true, Updated: c.seen, IP: ip, Port: port})
	}
	return out
}

// Sessions yields the subscribers over UDP.
func (s *Server) Sessions() iter.Seq[callers.Session] {
	s.udp.mu.Lock()
	defer s.udp.mu.Unlock()
	all := make([]callers.Session, 0, len(s.udp.byAddress))
	for _, c := range s.udp.byAddress {
		all = append(all, callers.Session{
			Client: c.subscriber.Client(), Transport: api.TransportUDP, Since: c.subscriber.Since(), Active: c.seen, Subscriber: c.subscriber,
		})
	}
	return slices.Values(all)
}

func (u *udp) wake(c *udpClient) {
	u.mu.Lock()
	if !c.queued {
		c.queued = true
		u.queue = append(u.queue, c)
	}
	u.mu.Unlock()
	select {
	case u.signal <- struct{}{}:
	default:
	}
}

// push is the goroutine that sends pushes.
func (u *udp) push() {
	for {
		select {
		case <-u.done:
			return
		case <-u.signal:
		}
		u.mu.Lock()
		var clients []*udpClient
		for _, c := range u.queue {
			if c.queued = false; c.challenge == 0 {
				clients = append(clients, c)
			}
		}
		u.queue = nil
		u.mu.Unlock()
		for _, c := range clients {
			for {
				p, ok := c.subscriber.Next()
				if !ok {
					break
				}
				if u.mayRead(c, p.Service) {
					u.send(c, p)
				} else {
					c.subscriber.Deny(p.Seq)
				}
			}
		}
	}
}

// mayRead reports whether a client may still read a service.
func (u *udp) mayRead(c *udpClient, svc naming.ServiceKey) bool {
	u.mu.Lock()
	caller := c.caller
	u.mu.Unlock()
	return caller.May(access.ReadService, svc) ||
		u.guard.Refuse(caller, access.Attempt{Permission: access.ReadService, Service: svc, From: c.address.String(), Request: "push"}) == nil
}

func (u *udp) send(c *udpClient, p push.Push) {
	encode := wire.FullDatagram
	if agent.Of(c.subscriber.Client().Agent).Tested {
		encode = wire.Datagram
	}
	payload := encode(p.Seq, p.Info)
	if len(payload) > maxDatagram {
		problem.DatagramTooLarge.Seen(u.log, problem.Service(p.Service), nil,
			"service", p.Service.String(), "bytes", len(payload))
		return
	}
	u.write(c, payload)
}

func (u *udp) write(c *udpClient, payload []byte) {
	if _, err := u.socket.WriteTo(payload, net.UDPAddrFromAddrPort(c.address)); err != nil {
		u.log.Debug("send datagram", "peer", c.address, "err", err)
	}
}

// read is the reader goroutine. It accepts an acknowledgement only from the address that
// received the push.
func (u *udp) read() {
	buffer := make([]byte, 64<<10)
	for {
		n, from, err := u.socket.ReadFrom(buffer)
		if err != nil {
			select {
			case <-u.done:
				return
			default:
				continue // an ICMP error of a closed client
			}
		}
		seq, push, ok := wire.DatagramAck(buffer[:n])
		if !ok {
			continue
		}
		source, ok := from.(*net.UDPAddr)
		if !ok {
			continue
		}
		address := source.AddrPort()
		u.mu.Lock()
		c := u.byAddress[netip.AddrPortFrom(address.Addr().Unmap(), address.Port())]
		challenged := u.challenged[seq]
		if challenged != nil {
			challenged.challenge = 0
			delete(u.challenged, seq)
		}
		if c != nil && push && agent.Of(c.subscriber.Client().Agent).PushesDelayQueries && !c.caller.Expired() {
			c.seen = time.Now()
		}
		u.mu.Unlock()
		switch {
		case challenged != nil:
			u.wake(challenged)
		case c != nil && push:
			c.subscriber.Report([]byte(gjson.GetBytes(buffer[:n], "data").Str))
			c.subscriber.Ack(seq, true)
		}
	}
}

// sweepInterval is the time between two checks for expired leases.
const sweepInterval = 5 * time.Second

// sweep is the sweeper goroutine.
func (u *udp) sweep() {
	ticker := time.NewTicker(min(sweepInterval, u.engine.UDPLease(0)))
	defer ticker.Stop()
	for {
		select {
		case <-u.done:
			return
		case now := <-ticker.C:
			for _, c := range u.expired(now) {
				c.subscriber.Drop(c.seen) // nothing renews it after its removal
			}
		}
	}
}

// expired removes and returns the subscribers with expired leases.
func (u *udp) expired(now time.Time) (out []*udpClient) {
	lease := u.engine.UDPLease(u.cacheTime())
	u.mu.Lock()
	defer u.mu.Unlock()
	for address, c := range u.byAddress {
		if now.Sub(c.seen) > lease {
			compactmap.Delete(&u.byAddress, address)
			delete(u.challenged, c.challenge)
			out = append(out, c)
		}
	}
	return out
}
