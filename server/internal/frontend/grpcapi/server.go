package grpcapi

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"rollcall/internal/problem"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/cluster/stagger"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/links"
	"rollcall/server/internal/request/admission"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/timers"
)

// Registry is the part of the registry that the front end calls.
type Registry interface {
	Supersede(ctx context.Context, svc naming.ServiceKey, moved []*naming.Registration) error
	naming.Addresses
	Register(ctx context.Context, svc naming.ServiceKey, connection string, i *naming.Registration) error
	RegisterBatch(ctx context.Context, svc naming.ServiceKey, connection string, instances []*naming.Registration) error
	RegisterAddress(ctx context.Context, svc naming.ServiceKey, i *naming.Registration) error
	Deregister(ctx context.Context, svc naming.ServiceKey, connection string, k naming.InstanceKey) error
	DeregisterAddress(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey) error
	List(svc naming.ServiceKey, f naming.Filter, age time.Duration) (*naming.ServiceInfo, error)
	ServicePage(
		namespace, group, selector string, no, size int64, visible naming.Visibility,
	) (names []string, count int, err error)
}

// Backend is everything that a request can call once it has passed the gate.
type Backend struct {
	Registry Registry
	Configs  *appconfig.Store
	AI       *ai.Catalog
}

// Clients is the part of the registry that follows connections, which outlive their requests.
type Clients interface {
	Publishes(connection string, svc naming.ServiceKey) bool
	ConnectionLost(publisher string, services []naming.ServiceKey, d presence.Disconnect)
}

// Config configures the front end.
type Config struct {
	IP        string         // address of this server in messages to clients
	Idle      time.Duration  // time without a message after which a client is asked whether it is alive
	Detect    time.Duration  // timeout of the answer
	SetupWait time.Duration  // time for which a call waits for a setup in transit
	MoveTime  time.Duration  // time for a client to move to another node
	Workers   uint32         // goroutines that serve calls; 0: one for each call
	TLS       *access.TLS    // nil: plain text only
	Proxies   access.Proxies // may name the client of a connection
	Links     *links.Board   // nil: links do not learn of each other

	Admission *admission.Queue  // nil: nothing waits
	Budget    *admission.Budget // nil: messages reserve no memory
	Timers    *timers.Wheel     // nil: pauses of the process go unnoticed
	Stagger   *stagger.Schedule // nil: connections are not spaced after an outage

	// Published returns the ephemeral instances of a connection; nil: those of revoked publishers are not reported,
	// and the copies of a link's earlier connections stay for their grace period.
	Published func(svc naming.ServiceKey, connection string) []*naming.Registration
	// Closed receives each connection that was set up, when it has ended. Optional.
	Closed func(callers.Session)
	// Silent receives the instances of each connection that was closed because its client did not answer. Optional, and
	// needs Published.
	Silent func(svc naming.ServiceKey, instances []*naming.Registration, silence time.Duration)

	RequireProxyProtocol bool // Proxies must name it
	IdleTestedOnly       bool // Idle applies only to tested SDKs; other clients have the timeouts of Nacos
	Restarted            bool // the node has run before, so its first clients may return from an outage

	MaxConnections      int // 0: no limit
	MaxConnectionsPerIP int // 0: no limit
	FuzzyPatterns       int // different patterns of fuzzy watches on this node, for services and for configurations each
	FuzzyMatches        int // names that a fuzzy watch reports
}

// Server is the front end. Use [New].
type Server struct {
	cfg        Config
	gate       *access.Gate[Backend]
	clients    Clients
	engine     *push.Engine
	guard      *access.Guard
	log        *problem.Reporter
	listener   net.Listener
	grpc       *grpc.Server
	started    time.Time
	seq        atomic.Uint64             // last request id
	ids        atomic.Int64              // time of the last connection id, in milliseconds
	outageEnd  atomic.Pointer[time.Time] // see noteOutage
	ejected    prometheus.Counter
	requests   map[string]requestType
	callers    *access.Addresses
	refusals   *access.Refusals
	separation *separation
	pushes     encodedPushes
	large      largeLists
	strangers  atomic.Int64    // bytes of all connections; see stranger
	ctx        context.Context // ends with Close
	cancel     context.CancelFunc
	wg         sync.WaitGroup
	once       sync.Once

	mu       sync.Mutex
	conns    map[string]*conn // by id
	admits   map[string]int   // admitted connections by the client's address
	admitted int
	closed   closedApplications
	returns  []time.Time // by which evicted clients have a new connection, sorted
	closing  atomic.Bool
	reopened atomic.Bool // see ClosePort
}

// New returns a server that owns the listener and is not started. The registerer gets its
// metrics; nil means none.
func New(cfg Config, l net.Listener, gate *access.Gate[Backend], clients Clients, engine *push.Engine,
	guard *access.Guard, log *problem.Reporter, reg prometheus.Registerer,
) *Server {
	s := &Server{
		cfg: cfg, gate: gate, clients: clients, engine: engine, guard: guard, log: log.With("component", "grpc"),
		listener: l, started: time.Now(), conns: make(map[string]*conn), admits: make(map[string]int), callers: access.NewAddresses(),
		ejected: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "rollcall_connections_ejected_total", Help: "gRPC connections that this node has closed. Its log has the reasons.",
		}),
	}
	s.requests, s.refusals = s.requestTypes(), access.NewRefusals(s.log)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.separation = newSeparation(s.log)
	log.Table.Watch(s.reportLargeLists)
	if reg != nil {
		reg.MustRegister(s.ejected, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "rollcall_connections", Help: "Open gRPC connections of clients at this node.",
		}, func() float64 { return float64(s.Connections()) }))
	}
	s.grpc = grpc.NewServer(
		grpc.Creds(transport{s}),
		grpc.ForceServerCodecV2(wire.Codec{}),
		grpc.StaticStreamWindowSize(callWindow),
		grpc.StaticConnWindowSize(connWindow),
		grpc.MaxHeaderListSize(maxHeader),
		grpc.MaxConcurrentStreams(maxStreams),
		grpc.ConnectionTimeout(setupTimeout),
		grpc.NumStreamWorkers(cfg.Workers),
		grpc.WaitForHandlers(true),
		grpc.UnknownServiceHandler(unknownMethod),
		// Clients send a ping every 60 s, which the library's default refuses.
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}),
	)
	s.grpc.RegisterService(&grpc.ServiceDesc{
		ServiceName: "Request", HandlerType: (*any)(nil),
		Methods: []grpc.MethodDesc{{MethodName: "request", Handler: s.unary}},
	}, s)
	s.grpc.RegisterService(&grpc.ServiceDesc{
		ServiceName: "BiRequestStream", HandlerType: (*any)(nil),
		Streams: []grpc.StreamDesc{{StreamName: "requestBiStream", Handler: s.stream, ServerStreams: true, ClientStreams: true}},
	}, s)
	return s
}

// unknownMethod refuses calls outside the protocol.
func unknownMethod(_ any, ss grpc.ServerStream) error {
	name, _ := grpc.MethodFromServerStream(ss)
	return status.Errorf(codes.Unimplemented, "Method not found: %s", strings.TrimPrefix(name, "/"))
}

// Run serves until ctx ends, and then closes the server.
func (s *Server) Run(ctx context.Context) error {
	if s.cfg.Restarted {
		s.noteOutage()
	}
	s.wg.Go(s.reviewAccess)
	s.wg.Go(func() { s.serve(s.listener) })
	<-ctx.Done()
	return s.Close()
}

func (s *Server) serve(l net.Listener) {
	err := s.grpc.Serve(l)
	if err != nil && !errors.Is(err, grpc.ErrServerStopped) && !errors.Is(err, net.ErrClosed) {
		problem.GRPCEnded.Set(s.log, problem.Self(), err)
	}
}

// Close closes all connections and waits for their goroutines.
func (s *Server) Close() error {
	s.once.Do(func() {
		s.mu.Lock()
		s.closing.Store(true)
		s.mu.Unlock()
		s.dismissListeners()
		s.cancel()
		for _, c := range s.all() {
			if !c.streaming.Load() {
				_ = c.raw.Close() // Stop would wait for an unfinished handshake
			}
		}
		s.grpc.Stop()
		_ = s.listener.Close()
	})
	s.wg.Wait()
	return nil
}

// Addr returns the address of the listener.
func (s *Server) Addr() net.Addr { return s.listener.Addr() }

// Connections returns the number of transports.
func (s *Server) Connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.conns)
}

// accept returns the connection of a new transport.
func (s *Server) accept(raw net.Conn, from string, via access.Via) (*conn, error) {
	ip, port, _ := net.SplitHostPort(from)
	if err := s.countAddress(ip); err != nil {
		return nil, err
	}
	c := &conn{
		server: s, raw: raw, from: from, via: via, opened: time.Now(), ready: make(chan struct{}),
		id:     fmt.Sprintf("%d_%s_%s", s.nextID(), ip, port),
		wakeCh: make(chan struct{}, 1), line: admission.NewLine(),
	}
	if s.reopened.Load() {
		c.readmitted, c.resetAt = true, c.opened
	}
	c.stall.stalled = c.closeStalled
	c.touch()
	c.changed.Store(c.active.Load())
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing.Load() {
		s.callers.Remove(ip)
		return nil, errors.New("the server is closing")
	}
	c.silence = time.AfterFunc(setupTimeout, c.checkSilence)
	s.conns[c.id] = c
	return c, nil
}

// nextID returns the time in milliseconds, or a higher number if that one was used: a
// client that reconnects from the same address must get a new id.
func (s *Server) nextID() int64 {
	for {
		last := s.ids.Load()
		next := max(time.Now().UnixMilli(), last+1)
		if s.ids.CompareAndSwap(last, next) {
			return next
		}
	}
}

// forget removes a connection, and counts it no longer for the admitted address.
func (s *Server) forget(c *conn, admitted string) {
	ip, _, _ := net.SplitHostPort(c.from)
	s.callers.Remove(ip)
	app := c.application()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c.id)
	if app != "" {
		s.closed.add(c.id, app)
	}
	if admitted != "" {
		s.admitted--
		s.admits[admitted]--
		if s.admits[admitted] == 0 {
			delete(s.admits, admitted)
		}
	}
}

// admit counts a client's connection, or closes it if there are too many. The protocol has
// no answer for that: the client tries the next server.
func (s *Server) admit(c *conn, setup *wire.ConnectionSetupRequest, ip string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.registered || c.closed || c.admitted != "" || setup.Labels["source"] == "cluster" {
		return true
	}
	s.mu.Lock()
	reason := ""
	switch {
	case s.cfg.MaxConnections > 0 && s.admitted >= s.cfg.MaxConnections:
		reason = fmt.Sprintf("the limit of %d connections is reached (max-connections)", s.admitted)
	case s.cfg.MaxConnectionsPerIP > 0 && s.admits[ip] >= s.cfg.MaxConnectionsPerIP:
		reason = fmt.Sprintf("%s has reached the limit of %d connections (max-connections-per-ip)", ip, s.admits[ip])
	default:
		s.admitted++
		s.admits[ip]++
		c.admitted = ip
	}
	s.mu.Unlock()
	if reason != "" {
		c.closeLocked(reason)
		return false
	}
	return true
}
