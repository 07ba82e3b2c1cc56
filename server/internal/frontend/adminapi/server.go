package adminapi

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/cluster/rotation"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/baseline"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/proposal"
	"rollcall/server/internal/config/rollout"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/events"
	"rollcall/server/internal/monitor/explain"
	"rollcall/server/internal/monitor/live"
	"rollcall/server/internal/monitor/overview"
	"rollcall/server/internal/monitor/recipients"
	"rollcall/server/internal/monitor/search"
	"rollcall/server/internal/monitor/webhook"
	"rollcall/server/internal/service/drain"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/registry"
)

const prefix = endpoint.Prefix

// Backend is the node behind the gate.
type Backend struct {
	Audit         audit.Reader
	Registry      *registry.Registry
	Router        *consistency.Router
	Baselines     baseline.Store
	Instances     *instances.Directory
	Configs       *appconfig.Store
	AI            *ai.Catalog
	Listeners     *delivery.Directory
	Proposals     *proposal.Store
	Rollouts      *rollout.Runner
	Events        *events.Log
	Callers       *callers.Callers
	Drainer       *drain.Drainer
	Subscriptions *callers.Counts
	Viewers       *live.Hub
	Clients       *callers.Directory
	Applications  *callers.Applications
	Search        *search.Finder
	Accounts      *access.Guard
	Overview      *overview.Reporter
	Recipients    *recipients.Matcher
	Refusals      *overview.Refusals
	Activity      *live.Activity
	Explainer     *explain.Explainer
	Webhooks      *webhook.Set
	Operator      Operator
	Console       Console
	CA            *rotation.CA
	TLS           *access.TLS  // nil: plain text only
	Metrics       http.Handler // for Prometheus
	Memory        int64        // of the node in bytes; 0: unknown
	Version       string       // of Rollcall
	Log           *problem.Reporter
}

// Operator has the calls that concern nodes instead of services. Package peers documents them.
type Operator interface {
	access.Replicas
	Nodes() []api.NodeState
	CompareNodes(nodes []api.NodeState)
	Survey(ctx context.Context) []api.NodeState
	RemoveNode(ctx context.Context, node string) error
	Drain(on bool) error
	// DrainNode is Drain for any node. It reports whether that has changed its state.
	DrainNode(ctx context.Context, node string, on bool) (changed bool, err error)
	Leave() error
	Save(ctx context.Context, w io.Writer, stale bool) error
	Restore(ctx context.Context, r io.Reader, o api.RestoreOptions) (api.Restored, error)
	Backups() (api.BackupFiles, error)
	CopyBackup(w io.Writer, name string) error
	Checks(ctx context.Context, svc naming.ServiceKey) api.Checks
}

type gate = access.Gate[*Backend]

// route is an entry of the table, which [call] and [formStyle] make.
type route func(*gate) web.Route

// New returns the front end.
func New(g *access.Gate[*Backend]) web.FrontEnd {
	f := web.FrontEnd{Unrouted: unrouted}
	for _, r := range table() {
		f.Routes = append(f.Routes, r(g))
	}
	return f
}

// request is a request that has passed the gate.
type request struct {
	*http.Request
	*access.Pass[*Backend]
	web.Params
	w http.ResponseWriter
	// begun is set by a handler that writes the response itself, at its first byte. An error then breaks
	// the connection, so that no client mistakes a part for the whole.
	begun bool
}

// option relaxes a demand on the requests of a route.
type option int

const (
	anytime      option = iota // served also before the node is ready
	withoutLists               // served also while lists are incomplete
	withContent                // its body may have maxContentBody bytes
)

// pass calls a handler through the gate. It returns nil if the response has begun.
func (q *request) pass(g *gate, r *web.Route, login access.Credentials, options []option, handler func() error) error {
	describe := func() access.Description {
		return access.Description{Name: r.Method + " " + q.URL.Path, Agent: web.Agent(q.Request), Service: q.serviceKey(), About: q.Audited(r.Parameters)}
	}
	asked := access.Request{
		Permission: r.Permission, Credentials: login, Describe: describe,
		Anytime: slices.Contains(options, anytime), WithoutLists: slices.Contains(options, withoutLists),
	}
	err := g.Serve(q.Context(), asked,
		func(ctx context.Context, p *access.Pass[*Backend]) error {
			q.Request, q.Pass = q.WithContext(ctx), p
			return handler()
		})
	if err != nil && q.begun {
		panic(http.ErrAbortHandler)
	}
	return err
}

// unrouted answers unknown paths and methods of this API.
func unrouted(w http.ResponseWriter, r *http.Request, methods []string) bool {
	switch {
	case !strings.HasPrefix(r.URL.Path+"/", prefix):
		return false
	case r.URL.Path == prefix+"tokens": // the name of the command
		const where = "the tokens of applications are at " + prefix + "secrets"
		writeError(w, &api.Error{Code: api.CodeNotFound, Text: "there is no endpoint " + r.URL.Path, Hint: where}, nil)
	case len(methods) == 0:
		writeError(w, &api.Error{Code: api.CodeNotFound, Text: "there is no endpoint " + web.Printable(r.URL.Path), Hint: "/openapi.yaml lists the endpoints of this node"}, nil)
	default:
		allow := strings.Join(methods, ", ")
		w.Header().Set("Allow", allow)
		writeError(w, &api.Error{Code: api.CodeMethod, Text: web.Printable(r.URL.Path) + " has no method " + web.Printable(r.Method), Hint: "its methods are " + allow}, nil)
	}
	return true
}
