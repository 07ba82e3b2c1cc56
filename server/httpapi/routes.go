package httpapi

import (
	"context"
	"errors"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/appconfig"
)

// request is a request with its parameters.
type request struct {
	*http.Request
	params
	dialect
	w     http.ResponseWriter
	guard *access.Guard
	entry *entry

	// Set when the request has passed the gate.
	pass     *access.Pass[Backend]
	registry Registry
	operator Operator
	configs  *appconfig.Store
}

// written is the result of a handler that has written its response.
type written struct{}

// third reports whether a path belongs to v3 or to the console port of v3, which word some
// answers in another way.
func third(path string) bool {
	return strings.HasPrefix(path, "/nacos/v3/") || strings.HasPrefix(path, "/v3/") || strings.HasPrefix(path, "/v1/console/") || strings.HasPrefix(path, "/v2/console/")
}

// isNacos reports whether a path belongs to the imitation of Nacos.
func isNacos(path string) bool { return strings.HasPrefix(path, "/nacos") || third(path) }

func (q *request) third() bool { return third(q.URL.Path) }

// through returns a handler that passes requests to an [http.Handler].
func through(h http.Handler) handler {
	return func(q *request) (any, error) {
		h.ServeHTTP(q.w, q.Request)
		return written{}, nil
	}
}

// entry is one method of one path.
type entry struct {
	dialect
	route
	parameters []parameter
}

// paths returns the table by path and method.
func (s *Server) paths() map[string]map[string]entry {
	out := make(map[string]map[string]entry)
	for _, g := range s.table() {
		for prefix := range strings.FieldsSeq(g.prefixes) {
			for _, r := range g.routes {
				for path := range strings.FieldsSeq(r.path) {
					path = prefix + path
					if out[path] == nil {
						out[path] = make(map[string]entry)
					}
					if _, ok := out[path][r.method]; ok {
						panic("two routes for " + r.method + " " + path)
					}
					out[path][r.method] = entry{g.dialect, r, parametersOf(path, r.parameters)}
				}
			}
		}
	}
	return out
}

// routes returns the handler of all requests. Only the table defines paths.
func (s *Server) routes() http.Handler {
	mux := http.NewServeMux()
	for path, entries := range s.paths() {
		mux.Handle(path, s.methods(path, entries))
	}
	return s.screen(mux)
}

// methods serves one path. For a method that the path does not have, it answers which it has.
func (s *Server) methods(path string, entries map[string]entry) http.Handler {
	var names []string
	for _, name := range [...]string{"PATCH", "POST", "DELETE", "PUT", "GET"} {
		if _, ok := entries[name]; ok {
			names = append(names, name)
		}
	}
	allow := ""
	if third(path) {
		slices.Sort(names)
		allow = strings.Join(names, ", ")
	} else {
		if slices.Contains(names, "GET") {
			names = append(names, "HEAD")
		}
		allow = strings.Join(append(names, "OPTIONS"), ",")
	}
	options := strings.HasPrefix(path, "/nacos/v2/") || third(path)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		method := r.Method
		if method == http.MethodHead {
			method = http.MethodGet
		}
		e, ok := entries[method]
		switch {
		case ok:
			s.serve(&e, w, r)
		case r.Method == http.MethodOptions && options:
			w.Header().Set("Allow", allow)
			answer{status: http.StatusOK}.write(w)
		default:
			w.Header().Set("Allow", allow)
			(&filterError{http.StatusMethodNotAllowed, "Method '" + r.Method + "' is not supported."}).answer(r.URL.Path).write(w)
		}
	})
}

func (s *Server) serve(e *entry, w http.ResponseWriter, r *http.Request) {
	if plain(r, e.permission) {
		s.refusals.Add("request without TLS", r.RemoteAddr)
		(&filterError{http.StatusForbidden, "This server requires TLS: use https://" + r.Host}).answer(r.URL.Path).write(w)
		return
	}
	if part, ok := absentQuery(r); ok { // before the body, which can be a zip file
		absentAnswer(r, part).write(w)
		return
	}
	if e.permission.Writes() && crossOrigin(r) {
		s.refusals.Add("write of a page of another site", r.RemoteAddr)
		(&filterError{http.StatusForbidden, "A page of another site may not make this request."}).answer(r.URL.Path).write(w)
		return
	}
	if len(r.TransferEncoding) > 0 { // a proxy may see another end of the body
		w.Header().Set("Connection", "close")
	}
	q := &request{Request: r, dialect: e.dialect, w: w, guard: s.guard, entry: e}
	if err := q.read(s.gate); err != nil {
		s.refuse(e.dialect, err, r.URL.Path).write(w)
		return
	}
	var result any
	asked := access.Request{Permission: e.permission, Credentials: q.credentials(), Anytime: !isNacos(r.URL.Path), Describe: q.describe}
	err := s.gate.Serve(r.Context(), asked, func(ctx context.Context, pass *access.Pass[Backend]) (err error) {
		if ctx != r.Context() {
			q.Request = r.WithContext(ctx)
		}
		q.pass, q.registry, q.operator, q.configs = pass, pass.Backend.Registry, pass.Backend.Operator, pass.Backend.Configs
		result, err = q.result()
		return err
	})
	switch {
	case errors.Is(err, access.ErrStarting):
		unavailable("STARTING").write(w)
	case err != nil:
		a := s.refuse(e.dialect, err, r.URL.Path)
		if strings.HasPrefix(r.URL.Path, "/nacos/v1/cs/") && a.contentType != plainText {
			a.contentType = jsonText
		}
		a.write(w)
	case result != any(written{}):
		e.answer(result).write(w)
	}
}

// read reads the parameters of a request.
func (q *request) read(gate *access.Gate[Backend]) (err error) {
	switch {
	case q.version == 0: // the body can be a snapshot
		q.params, err = parseQuery(q.Request)
	case q.entry.permission == access.WriteConfig:
		q.params, err = parse(q.Request, func(first params) bool { // strangers must not make the node hold more
			q.params = first
			return gate.Knows(q.Context(), q.credentials())
		})
		if size := len(q.params["content"]); size > maxForm {
			return &filterError{http.StatusRequestEntityTooLarge, "The parameter content has " + strconv.Itoa(size) + " bytes: the limit is " + strconv.Itoa(maxForm) + ". Divide it into several configurations."}
		}
	default:
		q.params, err = parse(q.Request, nil)
	}
	return err
}

// crossOrigin reports whether a browser makes a request for a page of another site. Some requests
// change something with GET.
func crossOrigin(r *http.Request) bool {
	if r.Header.Get("Sec-Fetch-Site") == "" && r.Header.Get("Origin") == "" {
		return false // no browser
	}
	post := *r
	post.Method = http.MethodPost
	return new(http.CrossOriginProtection).Check(&post) != nil
}

// describe returns the request for the audit log, without passwords.
func (q *request) describe() access.Description {
	out := make(map[string]string)
	for _, p := range q.entry.parameters {
		value, given := q.params[p.name]
		switch lower := strings.ToLower(p.name); {
		case !given:
		case strings.Contains(lower, "password"), lower == "hash", lower == "healthchecker", lower == "content", lower == "encrypteddatakey":
			out[p.name] = "***"
		default:
			out[p.name] = naming.Clip(value)
		}
	}
	svc, _ := q.serviceKey()
	return access.Description{Name: q.entry.method + " " + q.URL.Path, Agent: agent(q.Request), Service: svc, About: out}
}

// result calls the handler. A read with consistent=true first waits until this node has all writes
// that any node has acknowledged.
func (q *request) result() (any, error) {
	e := q.entry
	if e.method == http.MethodGet && e.version > 0 {
		consistent, err := q.ownFlag("consistent")
		if err == nil && consistent {
			err = q.registry.AwaitConsistent(q.Context())
		}
		if err != nil {
			return nil, err
		}
	}
	if part, ok := absentCall(q.URL.Path, q.params); ok {
		return absentAnswer(q.Request, part), nil
	}
	for _, p := range e.parameters {
		if p.required && !q.has(p) {
			return nil, q.withBodyHint(e.lacks(p.name))
		}
	}
	return e.serve(q)
}

// has reports whether a request has a required parameter.
func (q *request) has(p parameter) bool {
	value, ok := q.params[p.name]
	switch {
	case p.in == "path":
		q.params[p.name] = q.PathValue(p.name)
		return true
	case p.blank:
		return ok
	case q.version == 1 && p.name == "serviceName": // a blank name is another error
		return value != ""
	case q.version == 1 && p.name == "healthy" && value == "": // it has an older name
		value = q.params["valid"]
		q.params["healthy"] = value
	}
	return strings.TrimSpace(value) != ""
}

// ownFlag reads a boolean parameter that Nacos does not have; without it, it is false.
func (p params) ownFlag(name string) (bool, error) {
	value, err := p.boolean(name, false)
	if err != nil {
		return false, &naming.InvalidError{Fault: naming.FaultValue, Field: name, Text: name + " is " + strconv.Quote(clipText(p[name])) + ": it must be true or false"}
	}
	return value, nil
}

// screen answers requests that no handler should see: those for unknown and unclean paths, and
// all of the protocol while the node is not ready.
func (s *Server) screen(mux *http.ServeMux) http.Handler {
	nosniff := []string{"nosniff"} // answers repeat texts of clients, which a browser must not take for a page
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header()["X-Content-Type-Options"] = nosniff
		protocol := isNacos(r.URL.Path)
		if protocol {
			if a, refused := s.shut(r); refused {
				a.write(w)
				return
			}
		}
		sent := r.URL.Path
		if strings.HasPrefix(sent, "/rollcall/") { // a stored name may be "..", which callers escape
			sent = r.URL.EscapedPath()
		}
		if cleaned := path.Clean(sent); cleaned == sent || cleaned+"/" == sent {
			switch h, pattern := mux.Handler(r); {
			case strings.Contains(pattern, "{"): // only the mux itself sets the values in the path
				mux.ServeHTTP(w, r)
				return
			case pattern != "":
				h.ServeHTTP(w, r)
				return
			}
		}
		part, missing := absent(r.URL.Path)
		switch {
		case missing:
			absentAnswer(r, part).write(w)
		case third(r.URL.Path):
			(&filterError{http.StatusNotFound, "No endpoint " + r.Method + " " + r.URL.Path + "."}).answer(r.URL.Path).write(w)
		case protocol:
			(&filterError{http.StatusNotFound, "No message available"}).answer(r.URL.Path).write(w)
		default:
			answer{http.StatusNotFound, "text/html;charset=utf-8", []byte("<!doctype html><title>404</title>Not found. Rollcall serves the naming API under /nacos, its description at /openapi.yaml, and /livez, /readyz and /metrics.\n")}.write(w)
		}
	})
}
