package dnsapi

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency"
	"rollcall/naming"
)

const (
	maxConnections = 512
	idleTimeout    = 30 * time.Second // until the next question of a connection is complete
	writeTimeout   = 2 * time.Second  // of one answer, and so of Close
	errorPause     = 10 * time.Millisecond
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
}

// Server answers DNS questions over UDP and TCP. Use [New].
type Server struct {
	registry  Registry
	hasLeader func() bool
	index     *index
	ttl       uint32 // seconds
	self      netip.Addr
	log       *slog.Logger
	metrics   metrics
	created   time.Time

	tcp   net.Listener
	udp   *net.UDPConn
	slots chan struct{} // one element for each connection

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	wg     sync.WaitGroup
}

// New opens the ports of a valid configuration. While hasLeader returns false the node may be
// partitioned, so it denies no service. The caller passes all changes to [Server.Changed].
func New(cfg Config, registry Registry, hasLeader func() bool, log *slog.Logger, reg prometheus.Registerer) (*Server, error) {
	tcp, udp, err := listen(cfg.Address)
	if err != nil {
		return nil, err
	}
	log = log.With("component", "dns")
	s := &Server{
		registry: registry, hasLeader: hasLeader, index: newIndex(registry, cfg.Namespaces, log), ttl: uint32(cfg.TTL / time.Second),
		self: tcp.Addr().(*net.TCPAddr).AddrPort().Addr().Unmap(), log: log, metrics: newMetrics(reg),
		tcp: tcp, udp: udp, slots: make(chan struct{}, maxConnections), created: time.Now(),
	}
	if s.self.IsUnspecified() {
		s.self = cfg.Advertise
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s, nil
}

// Addr returns the address of both ports.
func (s *Server) Addr() string { return s.tcp.Addr().String() }

// Changed follows the changes of the stores. It must be called after the listener of the registry.
func (s *Server) Changed(c consistency.ServiceChanged) { s.index.update(c.Service) }

// Start begins to answer.
func (s *Server) Start() error {
	for _, namespace := range s.index.namespaces {
		for _, k := range s.registry.Search(naming.Search{Namespace: namespace}) {
			s.index.update(k)
		}
	}
	for range runtime.GOMAXPROCS(0) {
		s.wg.Go(s.serveDatagrams)
	}
	s.wg.Go(s.accept)
	s.wg.Go(func() {
		warned := make(map[Unused]bool)
		for s.pause(expireInterval) {
			s.index.expire()
			s.warnOfUnused(time.Now(), warned)
		}
	})
	return nil
}

// Close sends the answers that are in progress, and closes ports and connections.
func (s *Server) Close() error {
	if s.ctx.Err() != nil {
		return nil //nolint:nilerr // closed already
	}
	s.cancel()
	err := errors.Join(s.tcp.Close(), s.udp.SetReadDeadline(time.Now()), s.udp.SetWriteDeadline(time.Now().Add(writeTimeout)))
	s.wg.Wait()
	return errors.Join(err, s.udp.Close())
}

// pause waits, and reports whether the server still runs.
func (s *Server) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-s.ctx.Done():
		return false
	}
}

func (s *Server) serveDatagrams() {
	packet := make([]byte, maxDatagram)
	for s.ctx.Err() == nil {
		n, session, err := dns.ReadFromSessionUDP(s.udp, packet)
		if err != nil {
			s.pause(errorPause)
		} else if answer := s.respond(packet[:n], false); answer != nil {
			_, _ = dns.WriteToSessionUDP(s.udp, answer, session) // the client asks again
		}
	}
}

func (s *Server) accept() {
	for s.ctx.Err() == nil {
		conn, err := s.tcp.Accept()
		if err != nil { // such as too many open files
			s.pause(errorPause)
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
	packet := make([]byte, maxDatagram)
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
