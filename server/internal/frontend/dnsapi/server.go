package dnsapi

import (
	"context"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"rollcall/internal/problem"
	"rollcall/naming"
)

const (
	maxConnections = 512
	idleTimeout    = 30 * time.Second // until the next question of a connection is complete
	writeTimeout   = 2 * time.Second  // of one answer, and so of Close
	retryPause     = 10 * time.Millisecond
	expireInterval = time.Second
)

// Registry is what DNS needs of registry.Registry.
type Registry interface {
	Ready() error
	ListsReady() error
	Namespaces() []naming.Namespace
	NamespacesWithServices() []string
	Search(q naming.Search) []naming.ServiceKey
	Populated(svc naming.ServiceKey) bool
	Service(svc naming.ServiceKey) (naming.Service, bool)
	ServiceInfo(svc naming.ServiceKey, f naming.Filter) *naming.ServiceInfo
	Withholds(list *naming.ServiceInfo) bool
}

// Server answers DNS questions over UDP and TCP. Use [New].
type Server struct {
	registry  Registry
	hasLeader func() bool
	index     *index
	ttl       uint32 // seconds
	self      netip.Addr
	log       *problem.Reporter
	metrics   metrics

	tcp   net.Listener
	slots chan struct{} // one element for each connection

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	wg     sync.WaitGroup
}

// New reserves the port of a valid configuration. While hasLeader returns false the node may be
// partitioned, so it denies no service. The caller passes all changes to [Server.Changed].
func New(cfg Config, registry Registry, hasLeader func() bool, log *problem.Reporter, reg prometheus.Registerer) (*Server, error) {
	tcp, err := listen(cfg.Address)
	if err != nil {
		return nil, err
	}
	log = log.With("component", "dns")
	s := &Server{
		registry: registry, hasLeader: hasLeader, index: newIndex(registry, cfg.Namespaces),
		ttl:  uint32(cfg.TTL / time.Second),
		self: tcp.Addr().(*net.TCPAddr).AddrPort().Addr().Unmap(), log: log, metrics: newMetrics(reg),
		tcp: tcp, slots: make(chan struct{}, maxConnections),
	}
	if s.self.IsUnspecified() {
		s.self = cfg.Advertise
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	log.Table.Watch(s.reportClashes)
	log.Table.Watch(s.reportUnused)
	return s, nil
}

// Addr returns the address of both ports.
func (s *Server) Addr() string { return s.tcp.Addr().String() }

// Changed is a listener of the registry.
func (s *Server) Changed(svc naming.ServiceKey) { s.index.update(svc) }

// Run answers from the time when the registry is ready until ctx ends, and then closes the server.
func (s *Server) Run(ctx context.Context) error {
	for _, namespace := range s.index.namespaces {
		for _, k := range s.registry.Search(naming.Search{Namespace: namespace, Visible: naming.AllVisible()}) {
			s.index.update(k)
		}
	}
	s.wg.Go(s.serveUDP)
	s.wg.Go(s.accept)
	s.wg.Go(func() {
		for s.pause(expireInterval) {
			s.index.expire()
		}
	})
	<-ctx.Done()
	return s.Close()
}

// Close sends the answers that are in progress, and closes ports and connections.
func (s *Server) Close() error {
	if s.ctx.Err() != nil {
		return nil //nolint:nilerr // closed already
	}
	s.cancel()
	err := s.tcp.Close()
	s.wg.Wait()
	return err
}

func (s *Server) ready() bool { return s.registry.Ready() == nil && s.registry.ListsReady() == nil }

// pause waits, and reports whether the server still runs.
func (s *Server) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-s.ctx.Done():
		return false
	}
}

// openUDP opens the UDP port when the registry is ready. It returns nil after Close.
func (s *Server) openUDP() *net.UDPConn {
	for running := true; running; running = s.pause(retryPause) {
		if !s.ready() {
			continue
		}
		udp, err := listenUDP(s.tcp)
		if err == nil {
			problem.DNSPortClosed.Set(s.log, problem.Self(), nil)
			return udp
		}
		problem.DNSPortClosed.Set(s.log, problem.Self(), withRemedy(err))
	}
	return nil
}

func (s *Server) serveUDP() {
	udp := s.openUDP()
	if udp == nil {
		return
	}
	var readers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		readers.Go(func() { s.serveDatagrams(udp) })
	}
	<-s.ctx.Done()
	_ = udp.SetReadDeadline(time.Now()) // these fail only on a closed socket
	_ = udp.SetWriteDeadline(time.Now().Add(writeTimeout))
	readers.Wait()
	_ = udp.Close()
}

func (s *Server) serveDatagrams(udp *net.UDPConn) {
	packet := make([]byte, maxRequest)
	for s.ctx.Err() == nil {
		n, session, err := dns.ReadFromSessionUDP(udp, packet)
		if err != nil {
			s.pause(retryPause)
		} else if answer := s.respond(packet[:n], false); answer != nil {
			_, _ = dns.WriteToSessionUDP(udp, answer, session) // the client asks again
		}
	}
}

func (s *Server) accept() {
	for s.ctx.Err() == nil {
		conn, err := s.tcp.Accept()
		if err != nil { // such as too many open files
			s.pause(retryPause)
			continue
		}
		if !s.ready() {
			_ = conn.Close()
			continue
		}
		select {
		case s.slots <- struct{}{}:
			s.metrics.connections.Inc()
			s.wg.Go(func() {
				s.serveConnection(&dns.Conn{Conn: conn})
				_ = conn.Close()
				<-s.slots
				s.metrics.connections.Dec()
			})
		default:
			s.metrics.refused.Inc()
			_ = conn.Close()
		}
	}
}

func (s *Server) serveConnection(conn *dns.Conn) {
	defer context.AfterFunc(s.ctx, func() { _ = conn.SetReadDeadline(time.Now()) })()
	packet := make([]byte, maxRequest)
	// The context is checked second: the new deadline may have replaced that of Close.
	for conn.SetReadDeadline(time.Now().Add(idleTimeout)) == nil && s.ctx.Err() == nil {
		n, err := conn.Read(packet)
		if err != nil {
			return
		}
		answer := s.respond(packet[:n], true)
		if answer == nil || conn.SetWriteDeadline(time.Now().Add(writeTimeout)) != nil {
			return
		}
		if _, err := conn.Write(answer); err != nil {
			return
		}
	}
}
