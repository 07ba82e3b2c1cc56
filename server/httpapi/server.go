package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/access"
	"rollcall/server/appconfig"
)

// Registry is the part of registry.Registry that the front end calls.
type Registry interface {
	RegisterAddress(ctx context.Context, svc naming.ServiceKey, i *naming.Instance) error
	DeregisterAddress(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey) error
	Remove(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) error
	ChangeInstance(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, c naming.Change) error
	ChangeMetadata(ctx context.Context, svc naming.ServiceKey, keys []naming.InstanceKey, set map[string]string, remove []string) ([]*naming.Instance, error)
	Instance(svc naming.ServiceKey, k naming.InstanceKey) (*naming.Instance, error)
	Beat(ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Instance) (naming.BeatAnswer, error)

	List(svc naming.ServiceKey, f naming.Filter, age time.Duration) (*naming.ServiceInfo, error)
	Service(svc naming.ServiceKey) (naming.Service, bool)
	ServicePage(namespace, group, selector string, no, size int64, visible func(naming.ServiceKey) bool) (names []string, count int, err error)
	CreateService(ctx context.Context, svc naming.ServiceKey, s naming.Settings) error
	UpdateService(ctx context.Context, svc naming.ServiceKey, c naming.SettingsChange) error
	DeleteService(ctx context.Context, svc naming.ServiceKey) error

	AwaitConsistent(ctx context.Context) error

	UpdateCluster(ctx context.Context, svc naming.ServiceKey, cluster string, c naming.Cluster) error
	SetHealth(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, healthy bool) error
	Search(q naming.Search) []naming.ServiceKey

	Clients() []naming.Client
	PublishedBy(id string, ephemeral bool) []naming.Published
	Publishers(svc naming.ServiceKey) []naming.Published
	Responsible(ip string, port int) string

	Namespaces() []naming.Namespace
	Namespace(id string) (naming.Namespace, error)
	CreateNamespace(ctx context.Context, n naming.Namespace) error
	UpdateNamespace(ctx context.Context, n naming.Namespace) error
	DeleteNamespace(ctx context.Context, id string) error

	IDs() (current, worker uint64)
	Counts() naming.Counts
	Switches() naming.Switches
	ChangeSwitch(ctx context.Context, entry, value string, here bool) error
	ListsReady() error
	AcceptsClients() error
}

// Node is the state of this node, which the front end reads before a request has passed the gate.
type Node interface {
	Ready() error
	Switches() naming.Switches
}

// Backend is everything that a request can call once it has passed the gate.
type Backend struct {
	Registry Registry
	Operator Operator
	Configs  *appconfig.Store
}

// Operator has the calls of operators that concern nodes instead of services. Packages peers
// and grpcapi document them.
type Operator interface {
	Nodes() []api.NodeState
	CompareNodes(nodes []api.NodeState)
	RemoveNode(ctx context.Context, node string) error
	Drain(on bool) error
	Leave() error
	Save(ctx context.Context, w io.Writer, stale bool) error
	Restore(ctx context.Context, r io.Reader, o api.RestoreOptions) (api.Restored, error)

	Checks(ctx context.Context, svc naming.ServiceKey) api.Checks
	RemoteSubscribers(ctx context.Context, svc naming.ServiceKey) []push.Subscription
	ConnectionList() []api.Connection
	Reset(connection, ip string, port int) bool
	Shed(keep int, ip string, port int) int
	Rebalance(ctx context.Context, factor float64) error
	SetLogLevel(name, level string) error
}

// Config of the front end.
type Config struct {
	ShutdownTimeout time.Duration // how long Close waits for running requests
	Version         string        // of Rollcall
	TLS             *access.TLS   // nil: plain text only
}

// Server is the front end. Use [New].
type Server struct {
	cfg       Config
	gate      *access.Gate[Backend]
	node      Node
	guard     *access.Guard
	closingCh chan struct{} // closed when the server begins to close
	metrics   prometheus.Gatherer
	log       *slog.Logger
	listener  net.Listener
	http      *http.Server
	abort     context.CancelFunc // ends the contexts of all requests
	udp       *udp
	callers   *access.Addresses
	refused   sync.Map // connections that callers did not count
	refusals  *access.Refusals
	wg        sync.WaitGroup
	once      sync.Once
	closeErr  error
}

// New returns a server on a listener and a UDP socket, which it owns. It does not serve yet.
func New(cfg Config, l net.Listener, socket net.PacketConn, gate *access.Gate[Backend], node Node, engine *push.Engine, guard *access.Guard, metrics prometheus.Gatherer, log *slog.Logger) *Server {
	s := &Server{cfg: cfg, gate: gate, node: node, guard: guard, metrics: metrics, log: log.With("component", "http"), listener: l, callers: access.NewAddresses(), closingCh: make(chan struct{})}
	s.refusals = access.NewRefusals(s.log)
	cacheTime := func() time.Duration { return time.Duration(node.Switches().PushCacheMs) * time.Millisecond }
	s.udp = newUDP(socket, engine, guard, cacheTime, log.With("component", "udp"))
	if cfg.TLS != nil {
		s.listener = cfg.TLS.Listen(l, "http/1.1")
	}
	var requests context.Context
	requests, s.abort = context.WithCancel(context.Background())
	s.http = &http.Server{
		Handler:           s.routes(),
		BaseContext:       func(net.Listener) context.Context { return requests },
		ConnContext:       func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		WriteTimeout:      time.Minute,
		IdleTimeout:       2 * time.Minute,
		ConnState:         s.track,
		ErrorLog:          slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
	}
	return s
}

// connKey is the key of a request's connection in its context.
type connKey struct{}

// plain reports whether a client should have used TLS. The state of the node is no secret.
func plain(r *http.Request, p access.Permission) bool {
	c, ok := r.Context().Value(connKey{}).(*access.PortConn)
	return ok && c.Plain() && (p != access.Open || r.Method != http.MethodGet)
}

func (s *Server) certificateAuthority(q *request) (any, error) {
	if s.cfg.TLS == nil {
		return nil, &filterError{http.StatusNotFound, "This node does not use TLS."}
	}
	cert, err := s.cfg.TLS.Authority(q.Context())
	return answer{http.StatusOK, "application/x-pem-file", cert}, err
}

// track closes the connections of an address that has too many.
func (s *Server) track(c net.Conn, state http.ConnState) {
	if state != http.StateNew && state != http.StateClosed {
		return
	}
	ip, _, _ := net.SplitHostPort(c.RemoteAddr().String())
	if state == http.StateNew && !s.callers.Add(ip) {
		s.refusals.Add("too many connections of one address", ip)
		s.refused.Store(c, nil)
		_ = c.Close()
	}
	if state == http.StateClosed {
		if _, refused := s.refused.LoadAndDelete(c); !refused {
			s.callers.Remove(ip)
		}
	}
}

// Start begins to serve.
func (s *Server) Start() error {
	s.udp.start()
	s.wg.Go(func() {
		if err := s.http.Serve(s.listener); err != nil && !errors.Is(err, http.ErrServerClosed) {
			s.log.Error("HTTP server ended", "err", err)
		}
	})
	return nil
}

// abortTime is how long requests may take to return after their contexts have ended.
const abortTime = time.Second

// Close waits for running requests until the shutdown timeout. Then it ends their contexts, for
// example while they wait for another node, and closes their connections.
func (s *Server) Close() error {
	s.once.Do(func() {
		close(s.closingCh)
		err := s.shutdown(s.cfg.ShutdownTimeout)
		s.abort()
		if err != nil {
			err = s.shutdown(abortTime)
		}
		if err != nil {
			s.log.Warn("connections with running requests were closed", "err", err)
			s.closeErr = s.http.Close()
		}
		_ = s.listener.Close()
		s.udp.close()
		s.wg.Wait()
	})
	return s.closeErr
}

func (s *Server) shutdown(within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	return s.http.Shutdown(ctx)
}

// readyz answers 200 also if there are warnings: registrations must reach a node that shows no lists
// yet or cannot use its persistent data, and one node with a closed port must not take all others out
// of traffic.
func (s *Server) readyz(q *request) (any, error) {
	if err := q.registry.AcceptsClients(); err != nil {
		return answer{http.StatusServiceUnavailable, plainText, []byte(err.Error() + "\n")}, nil //nolint:nilerr // the answer has the error
	}
	var text strings.Builder
	_, _ = text.WriteString("ok\n")
	if q.registry.ListsReady() != nil {
		_, _ = text.WriteString("warning: lists are not shown until clients had time to register again after a crash\n")
	}
	for _, n := range q.operator.Nodes() {
		if n.Self {
			for _, fault := range n.Faults() {
				_, _ = fmt.Fprintf(&text, "warning: %s\n", fault)
			}
		}
		if n.Unreachable != "" {
			_, _ = fmt.Fprintf(&text, "warning: node %s %s\n", n.Name, n.Unreachable)
		}
	}
	return text.String(), nil
}

// nodes returns the state of all nodes, and whether they agree.
func (s *Server) nodes(q *request) (any, error) {
	nodes := q.operator.Nodes()
	q.operator.CompareNodes(nodes)
	return api.Nodes{Nodes: nodes}, nil
}

// checks returns the state of the instances that the nodes probe.
func (s *Server) checks(q *request) (any, error) {
	svc := naming.ServiceKey{Namespace: q.text("namespaceId", "")}
	if q.text("serviceName", "") != "" {
		var err error
		if svc, err = q.service(); err != nil {
			return nil, err
		}
	}
	state := q.word("state")
	if state != "" && !slices.Contains(api.CheckStates(), state) {
		return nil, badValue("state", state, "one of "+strings.Join(api.CheckStates(), ", "))
	}
	out := q.operator.Checks(q.Context(), svc)
	if state != "" {
		out.Checks = slices.DeleteFunc(out.Checks, func(c api.CheckState) bool { return c.State != state })
	}
	if visible := q.pass.Visible(); visible != nil {
		out.Checks = slices.DeleteFunc(out.Checks, func(c api.CheckState) bool {
			return !visible(naming.ServiceKey{Namespace: c.Namespace, Group: c.Group, Name: c.Service})
		})
	}
	return out, nil
}

func (s *Server) removeNode(q *request) (any, error) {
	return "ok\n", q.operator.RemoveNode(q.Context(), q.params["node"])
}

// drain and leave return before the node has done what they ask for.
func (s *Server) drain(q *request) (any, error) {
	return begun(q.operator.Drain(q.Method == http.MethodPost))
}

func (s *Server) leave(q *request) (any, error) { return begun(q.operator.Leave()) }

func begun(err error) (any, error) {
	if err != nil {
		return answer{http.StatusConflict, plainText, []byte(err.Error() + "\n")}, nil //nolint:nilerr // the answer has the error
	}
	return "ok\n", nil
}

func redirect(q *request) (any, error) {
	q.w.Header().Set("Location", "/nacos/") // relative: a proxy may serve HTTPS
	return answer{status: http.StatusFound}, nil
}

func (s *Server) page(q *request) (any, error) {
	return answer{http.StatusOK, "text/html;charset=UTF-8", []byte("<!doctype html><title>Rollcall</title><h1>Rollcall " + q.toUsers(s.cfg.Version) + "</h1><p>A service registry for Nacos clients. State: <a href=\"/readyz\">/readyz</a>, <a href=\"/metrics\">/metrics</a>, <a href=\"/nacos/v1/ns/operator/metrics?onlyStatus=false\">counts</a>.</p>\n")}, nil
}
