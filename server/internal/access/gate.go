package access

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"

	"rollcall/internal/config/approval"
	"rollcall/naming"
	"rollcall/server/internal/request/panics"
)

// Readiness is the state of the node that decides whether a request can be served.
type Readiness interface {
	// Ready returns nil once the node can serve, otherwise the reason why not.
	Ready() error
	// ListsReady returns nil unless lists may lack living instances.
	ListsReady() error
}

// Errors of [Gate.Serve], besides a [*RefusedError].
var (
	ErrStarting = errors.New("this node is starting")
	ErrPanic    = errors.New("internal error: the log of this node has the details")
)

// Request describes a request to a [Gate].
type Request struct {
	Permission  Permission
	Credentials Credentials
	// Anytime serves the request also before the node is ready, as operators and monitors need it.
	Anytime bool
	// WithoutLists serves a request with ReadService also while lists are incomplete. The handler
	// gets an error if it reads one.
	WithoutLists bool
	// Describe is called only for refusals and for the audit log.
	Describe func() Description
	// Client marks a call that applications make. [Config.ObserveClients] serves it to everybody, as far as
	// it concerns services and configurations.
	Client bool
}

// needsCurrentData reports whether a node must have caught up before it serves the request. Registration, discovery
// and monitoring continue without that, as on a partitioned node.
func (r *Request) needsCurrentData() bool {
	monitors := r.Permission == ReadOperator && r.Anytime
	return r.Permission != Open && r.Permission != Publish && r.Permission != ReadService && !monitors
}

// Description is a request as logs and reports show it.
type Description struct {
	Name    string            // such as the method and the path
	Agent   string            // the program of the caller
	Service naming.ServiceKey // zero: the request names none
	About   any               // its parameters, without passwords and contents
}

// Gate is the only way from a front end to its backend B. The wiring gives a front end the gate
// instead of the backend, so a front end cannot omit readiness, login, permission or audit.
type Gate[B any] struct {
	guard   *Guard
	node    Readiness
	backend B
}

// NewGate returns the gate of one front end.
func NewGate[B any](guard *Guard, node Readiness, backend B) *Gate[B] {
	return &Gate[B]{guard, node, backend}
}

// Ready returns an error that is [ErrStarting] until the node can serve.
func (g *Gate[B]) Ready() error { return starting(g.node.Ready()) }

func starting(reason error) error {
	if reason == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrStarting, reason)
}

// Knows reports whether credentials have any permission. A front end asks before it reads a large
// request.
func (g *Gate[B]) Knows(ctx context.Context, c Credentials) bool {
	return g.guard.Knows(g.guard.asClient(g.guard.identify(ctx, c)))
}

// Serve calls the handler if the node is ready and the caller has the permission for at least one
// service; the handler checks the service itself with [Pass.Allow]. The context of a write names its
// actor. Serve audits the request with the handler's error, and returns that error. A panic ends the
// request with [ErrPanic], and not the node with all its clients. That includes the goroutines of the
// handler, if it starts them with a group of package panics.
func (g *Gate[B]) Serve(ctx context.Context, r Request, handler func(context.Context, *Pass[B]) error) (err error) {
	g.guard.Note(r.Credentials.From)
	if !r.Anytime {
		if err := g.Ready(); err != nil {
			return err
		}
	}
	p := &Pass[B]{Backend: g.backend, guard: g.guard, node: g.node, ctx: ctx, request: r, audited: r.Permission.Audited()}
	p.auditor.notes = g.guard.cfg.Notes
	defer func() {
		fault := recover()
		if aborted, ok := fault.(error); ok && errors.Is(aborted, http.ErrAbortHandler) {
			panic(fault) // the way of net/http to break off an answer
		}
		if fault != nil {
			panics.Log(g.guard.log, panics.Recovered(fault), "request", r.Describe().Name, "client", r.Credentials.From)
			err = ErrPanic
		}
		if _, refused := Refused(err); p.audited && !refused { // Guard.Refuse has audited a refusal
			d := r.Describe()
			g.guard.audit(d.Name, p.Caller().Name, r.Credentials.From, d.About, err, p.Caller().auditID())
		}
	}()
	if r.needsCurrentData() && g.guard.Unsure() == errStale && !g.guard.isOperator(p.Caller()) {
		return errStale
	}
	if r.Permission != Open && !p.Caller().May(r.Permission, naming.ServiceKey{}) {
		if err := p.Allow(r.Describe().Service); err != nil {
			return err
		}
	}
	if (r.Permission == ReadConfig || r.Permission == WriteConfig) && g.guard.AwaitsRestore() {
		return errLost
	}
	if r.Permission == ReadService && !r.WithoutLists {
		if err := p.RequireLists(); err != nil {
			return err
		}
	}
	if r.Permission.Writes() {
		ctx = p.Attribute(ctx)
	}
	if err = handler(ctx, p); err == nil {
		p.noteRequest(ctx)
	} else {
		p.reportUnapproved(err)
	}
	return err
}

// reportUnapproved lists a write that needs approval among the refused callers, because SDKs only return false.
func (p *Pass[B]) reportUnapproved(err error) {
	const reason = "approval required"
	if e, ok := errors.AsType[*approval.RequiredError](err); ok {
		d, from := p.request.Describe(), p.request.Credentials.From
		attempt := Attempt{Permission: WriteConfig, Service: e.Config, From: from, Agent: d.Agent, Request: d.Name}
		p.guard.report.add(p.Caller().Name, reason, attempt, false)
		p.guard.refusals.Add(reason, from)
	}
}

// Pass belongs to one request that has passed a [Gate]. It is not safe for concurrent use.
type Pass[B any] struct {
	Backend B

	guard    *Guard
	node     Readiness
	ctx      context.Context // of the request
	request  Request
	caller   *Caller
	auditor  auditor
	audited  bool
	observed bool // a refusal was only reported: the rest of the request is served
}

// Caller returns the caller. An open request checks its login only when this is called.
func (p *Pass[B]) Caller() *Caller {
	if p.caller == nil {
		p.caller = p.guard.identify(p.ctx, p.request.Credentials)
		if p.request.Client {
			p.caller = p.guard.asClient(p.guard.despiteOutage(p.caller, p.request))
		}
	}
	return p.caller
}

// Renew checks the login again at the next use of the pass. A request that lasts calls it, so that it does
// not outlive its token.
func (p *Pass[B]) Renew() { p.caller = nil }

// Actor names the caller in changes: user@ip, or the ip alone without a login.
func (p *Pass[B]) Actor() string {
	ip, _, _ := net.SplitHostPort(p.request.Credentials.From)
	if name := p.Caller().Name; name != "" {
		return name + "@" + ip
	}
	return ip
}

// Allow returns a [*RefusedError] unless the caller has the permission of the request for a service or
// a configuration. An empty part of the key stands for any.
func (p *Pass[B]) Allow(k naming.ServiceKey) error { return p.Require(p.request.Permission, k) }

// Require is Allow for a further permission.
func (p *Pass[B]) Require(permission Permission, k naming.ServiceKey) error {
	if p.observed && p.guard.observes(p.Caller(), permission) || p.Caller().May(permission, k) {
		return nil
	}
	d := p.request.Describe()
	attempt := Attempt{Permission: permission, Service: k, From: p.request.Credentials.From, Agent: d.Agent, Request: d.Name, Parameters: d.About}
	err := p.guard.Refuse(p.Caller(), attempt)
	p.observed = err == nil
	if why, _ := Refused(err); why == errRights {
		return missingPermission(p.Caller(), attempt, d.Service)
	}
	return err
}

// RequireLists returns an error that is [ErrStarting] while lists are incomplete. The gate calls it for
// ReadService; a handler with another permission calls it before it shows instances.
// While the node awaits a restore, it refuses a request unless that names a service with instances.
func (p *Pass[B]) RequireLists() error {
	if p.guard.AwaitsRestore() {
		if st, _ := p.guard.router.Stat(p.request.Describe().Service); st.Instances == 0 {
			return errLost
		}
	}
	return starting(p.node.ListsReady())
}

// Visible returns the filter for the services that a list may show to the caller.
func (p *Pass[B]) Visible() naming.Visibility { return p.guard.Visible(p.Caller()) }

// Audit adds the request to the audit log although its permission does not ask for that: a client
// changes persistent data.
func (p *Pass[B]) Audit() { p.audited = true }
