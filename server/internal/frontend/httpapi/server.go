package httpapi

import (
	"context"
	"net"
	"net/http"
	"path"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/admission"
	"rollcall/server/internal/service/registry"
)

// Registry is the part of registry.Registry that the front end calls.
type Registry interface {
	naming.Addresses
	RegisterAddress(ctx context.Context, svc naming.ServiceKey, i *naming.Registration) error
	DeregisterAddress(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey) error
	ChangeInstance(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, c naming.Change) error
	ChangeMetadata(
		ctx context.Context, svc naming.ServiceKey, keys []naming.InstanceKey, set map[string]string, remove []string,
	) ([]*naming.Registration, error)
	Instance(svc naming.ServiceKey, k naming.InstanceKey) (*naming.Registration, error)
	Beat(
		ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Registration,
	) (naming.BeatAnswer, error)

	List(svc naming.ServiceKey, f naming.Filter, age time.Duration) (*naming.ServiceInfo, error)
	Service(svc naming.ServiceKey) (naming.Service, bool)
	ServicePage(
		namespace, group, selector string, no, size int64, visible naming.Visibility,
	) (names []string, count int, err error)
	CreateService(ctx context.Context, svc naming.ServiceKey, s naming.Settings) error
	UpdateService(ctx context.Context, svc naming.ServiceKey, c naming.SettingsChange) error
	DeleteService(ctx context.Context, svc naming.ServiceKey) error

	AwaitConsistent(ctx context.Context) error
	Decide(ctx context.Context, scope consistency.Scope, change func(*consistency.Tx) error) error

	UpdateCluster(ctx context.Context, svc naming.ServiceKey, cluster string, c naming.Cluster, tls naming.TLSChoice) error
	SetHealth(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, healthy bool) error
	Search(q naming.Search) []naming.ServiceKey
	SearchPage(q naming.Search, no, size int64) (keys []naming.ServiceKey, count int)

	Clients() []naming.Client
	LastContact(c naming.Client) time.Time
	Summary(svc naming.ServiceKey) (*registry.Summary, bool)
	PublishedBy(id string, ephemeral bool) []naming.Published
	Publishers(svc naming.ServiceKey) []naming.Published
	Responsible(ip string, port int) string

	Namespaces() []naming.Namespace
	Namespace(id string) (naming.Namespace, error)
	CreateNamespace(ctx context.Context, tx *consistency.Tx, n naming.Namespace) error
	ChangeNamespace(ctx context.Context, tx *consistency.Tx, id string, c api.NamespaceChange) error
	DeleteNamespace(ctx context.Context, tx *consistency.Tx, id string) error

	IDs() (current, worker uint64)
	Counts() naming.Counts
	Switches() naming.Switches
	ChangeSwitch(ctx context.Context, entry, value string, here bool) error
}

// Node is the state of this node, which the front end reads before a request has passed the gate.
type Node interface {
	Ready() error
	Switches() naming.Switches
}

// Backend is everything that a request can call once it has passed the gate.
type Backend struct {
	Registry  Registry
	Operator  Operator
	Configs   *appconfig.Store
	Listeners *delivery.Directory
	AI        *ai.Catalog
}

// Operator has the calls of operators that concern nodes instead of services. Packages peers
// and grpcapi document them.
type Operator interface {
	access.Replicas
	Nodes() []api.NodeState
	Machine() (load, memory float64)
	RemoteSubscribers(ctx context.Context, svc naming.ServiceKey) []push.Subscription
	ConnectionList() []api.Connection
	Reset(connection, ip string, port int) bool
	Shed(keep int, ip string, port int) int
	Rebalance(ctx context.Context, factor float64) error
	SetLogLevel(name, level string) error
}

// Config of the front end.
type Config struct {
	Console bool   // the port also serves the web console
	Version string // of Rollcall
	Port    int    // of HTTP

	Admission *admission.Queue // nil: nothing waits
}

// Server is the front end. Use [New].
type Server struct {
	cfg     Config
	gate    *access.Gate[Backend]
	node    Node
	guard   *access.Guard
	metrics prometheus.Gatherer
	udp     *udp
	uploads *transfer.Uploads
	log     *problem.Reporter
	once    sync.Once
}

// New returns a server on a UDP socket, which it owns. It gets its requests through [Server.FrontEnd].
func New(cfg Config, socket net.PacketConn, gate *access.Gate[Backend], node Node, engine *push.Engine,
	guard *access.Guard, metrics prometheus.Gatherer, log *problem.Reporter,
) *Server {
	s := &Server{cfg: cfg, gate: gate, node: node, guard: guard, metrics: metrics, uploads: transfer.NewUploads(), log: log}
	cacheTime := func() time.Duration { return time.Duration(node.Switches().PushCacheMs) * time.Millisecond }
	s.udp = newUDP(socket, engine, guard, cacheTime, log.With("component", "udp"))
	return s
}

// Run sends UDP pushes until ctx ends, and then closes the server.
func (s *Server) Run(ctx context.Context) error {
	s.udp.start()
	<-ctx.Done()
	return s.Close()
}

// Close ends the UDP pushes. Close the HTTP port first.
func (s *Server) Close() error {
	s.once.Do(s.udp.close)
	return nil
}

func redirect(q *request) (any, error) {
	q.w.Header().Set("Location", path.Base(web.SentPath(q.Request))+"/") // relative: a proxy may serve HTTPS, or add a prefix
	return answer{status: http.StatusFound}, nil
}

func (s *Server) page(q *request) (any, error) {
	root := web.ToRoot(q.Request)
	var console string
	if s.cfg.Console {
		console = ` Open the <a href="` + root + `console/">console</a>.`
	}
	return answer{http.StatusOK, "text/html;charset=UTF-8", []byte("<!doctype html><title>Rollcall</title><h1>Rollcall " + q.toUsers(s.cfg.Version) + "</h1><p>A service registry for Nacos clients." + console +
		" State: <a href=\"" + root + "readyz\">/readyz</a>, <a href=\"" + root + "metrics\">/metrics</a>, <a href=\"v1/ns/operator/metrics?onlyStatus=false\">counts</a>.</p>\n")}, nil
}
