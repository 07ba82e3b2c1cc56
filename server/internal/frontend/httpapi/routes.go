package httpapi

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"rollcall/consistency"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/web"
)

type params = web.Params

// request is a request with its parameters.
type request struct {
	*http.Request
	params
	dialect
	ctx   context.Context
	w     http.ResponseWriter
	guard *access.Guard
	entry *entry
	from  string // address of the client
	via   access.Via

	// Set when the request has passed the gate.
	pass     *access.Pass[Backend]
	registry Registry
	operator Operator
	configs  *appconfig.Store
}

// Context returns the context of the request, which names its actor once it has passed the gate.
func (q *request) Context() context.Context { return q.ctx }

// decide runs a handler's checks and writes as one decision about all data; see [consistency.Router.Decide].
func (q *request) decide(change func(*consistency.Tx) error) error {
	return q.registry.Decide(q.Context(), consistency.Everything, change)
}

// written is the result of a handler that has written its response.
type written struct{}

// isV3 reports whether a path belongs to v3 or to the console port of v3, which word some
// answers in another way.
func isV3(path string) bool {
	return strings.HasPrefix(path, "/nacos/v3/") || strings.HasPrefix(path, "/v3/") || strings.HasPrefix(path, "/v1/console/") || strings.HasPrefix(path, "/v2/console/")
}

// isNacos reports whether a path belongs to the imitation of Nacos.
func isNacos(path string) bool { return strings.HasPrefix(path, "/nacos") || isV3(path) }

func (q *request) isV3() bool { return isV3(q.URL.Path) }

// through returns a handler that passes requests to an [http.Handler].
func through(h http.Handler) handler {
	return func(q *request) (any, error) {
		h.ServeHTTP(q.w, q.WithContext(q.ctx))
		return written{}, nil
	}
}

// entry is one method of one path.
type entry struct {
	dialect
	route
	parameters []web.Parameter
}

// FrontEnd returns the routes of the table, and the answers to other requests for paths of Nacos.
func (s *Server) FrontEnd() web.FrontEnd {
	f := web.FrontEnd{Intercept: s.intercept, Unrouted: s.unrouted}
	for _, g := range s.table() {
		for prefix := range strings.FieldsSeq(g.prefixes) {
			for _, r := range g.routes {
				for path := range strings.FieldsSeq(r.path) {
					e := &entry{g.dialect, r, web.ParametersOf(prefix+path, r.parameters)}
					described := e.parameters
					if e.hasConsistent() {
						described = web.ParametersOf(prefix+path, r.parameters+" consistent")
					}
					f.Routes = append(f.Routes, web.Route{
						Method: r.method, Path: prefix + path, Permission: r.permission, Summary: r.summary, Parameters: described,
						Serve: func(w http.ResponseWriter, r *http.Request) { s.serve(e, w, r) },
					})
				}
			}
		}
	}
	return f
}

// hasConsistent reports whether the route has the parameter consistent.
func (e *entry) hasConsistent() bool { return e.method == http.MethodGet && e.version > 0 }

// intercept answers all requests for paths of Nacos while the node does not serve them.
func (s *Server) intercept(w http.ResponseWriter, r *http.Request) bool {
	if !isNacos(r.URL.Path) {
		return false
	}
	a, refused := s.shut(r)
	if refused {
		a.write(w)
	}
	return refused
}

// unrouted answers unknown paths and methods as the version of Nacos does that the path belongs to.
func (s *Server) unrouted(w http.ResponseWriter, r *http.Request, methods []string) bool {
	if len(methods) == 0 && s.refuseUnserved(w, r) {
		return true
	}
	path := r.URL.Path
	allow := web.Allow(methods)
	if isV3(path) {
		allow = strings.Join(methods, ", ")
	}
	switch part, missing := absent(path); {
	case len(methods) == 0 && missing:
		absentAnswer(r, part).write(w)
	case !isNacos(path):
		return false
	case len(methods) == 0 && isV3(path):
		web.NewError(http.StatusNotFound, "No endpoint "+r.Method+" "+web.SentPath(r)+".").Write(w, r)
	case len(methods) == 0:
		web.NewError(http.StatusNotFound, "No message available").Write(w, r)
	case r.Method == http.MethodOptions && (isV3(path) || strings.HasPrefix(path, "/nacos/v2/")):
		w.Header().Set("Allow", allow)
		answer{status: http.StatusOK}.write(w)
	default:
		web.RefuseMethod(w, r, allow)
	}
	return true
}

func (s *Server) serve(e *entry, w http.ResponseWriter, r *http.Request) {
	q := &request{Request: r, ctx: r.Context(), dialect: e.dialect, w: w, guard: s.guard, entry: e}
	var err error
	if q.params, err = s.parse(q); err != nil {
		s.reportRefusal(q, errUnreadable)
		s.refuse(e.dialect, err, r).write(w)
		return
	}
	s.selectCall(q)
	var result any
	basic := e.version == 0 || strings.HasPrefix(r.URL.Path, "/nacos/prometheus")
	asked := access.Request{Permission: e.permission, Credentials: web.Credentials(r, q.ForLogin(e.parameters), basic), Describe: q.describe}
	asked.Client = s.guard.ObservesClients() && q.isClientCall()
	q.from, q.via = asked.Credentials.From, asked.Credentials.Via
	ctx, ok := s.awaitTurn(q)
	if !ok {
		unavailable("OVERLOADED").write(w) // for a caller that has closed only its own direction
		return
	}
	err = s.gate.Serve(ctx, asked, func(ctx context.Context, pass *access.Pass[Backend]) (err error) {
		q.ctx, q.pass, q.registry, q.operator, q.configs = ctx, pass, pass.Backend.Registry, pass.Backend.Operator, pass.Backend.Configs
		result, err = q.result()
		return err
	})
	switch {
	case errors.Is(err, access.ErrStarting):
		unavailable("STARTING").write(w)
	case err != nil:
		s.reportRefusal(q, err)
		a := s.refuse(e.dialect, err, r)
		if strings.HasPrefix(r.URL.Path, "/nacos/v1/cs/") && a.contentType != plainText {
			a.contentType = jsonText
		}
		a.write(w)
	case result != any(written{}):
		e.answer(result).write(w)
	}
}

// describe returns the request for the audit log, without passwords.
func (q *request) describe() access.Description {
	svc, _ := q.serviceKey()
	return access.Description{Name: q.entry.method + " " + q.URL.Path, Agent: web.Agent(q.Request), Service: svc, About: q.Audited(q.entry.parameters)}
}

// result calls the handler. A read with consistent=true first waits until this node has all writes
// that any node has acknowledged.
func (q *request) result() (any, error) {
	e := q.entry
	if e.hasConsistent() {
		consistent, err := q.Flag("consistent")
		if err == nil && consistent {
			err = q.registry.AwaitConsistent(q.Context())
		}
		if err != nil {
			return nil, err
		}
	}
	for _, p := range e.parameters {
		if p.Required && !q.has(p) {
			if e.clones() { // its body is JSON
				return nil, e.lacks(p.Name)
			}
			return nil, web.WithBodyHint(q.Request, e.lacks(p.Name))
		}
	}
	return e.serve(q)
}

// has reports whether a request has a required parameter.
func (q *request) has(p web.Parameter) bool {
	value, ok := q.params[p.Name]
	switch {
	case p.In == "path":
		q.params[p.Name] = q.PathValue(p.Name)
		return true
	case p.Blank:
		return ok
	case q.version == 1 && p.Name == "serviceName": // a blank name is another error
		return value != ""
	case q.version == 1 && p.Name == "healthy" && value == "": // it has an older name
		value = q.params["valid"]
		q.params["healthy"] = value
	case p.Name == "grayRuleExp": // it has a second name
		value = q.Text("grayMatchRuleExp", value)
	}
	return strings.TrimSpace(value) != ""
}
