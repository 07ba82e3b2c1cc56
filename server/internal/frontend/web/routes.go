package web

import (
	"maps"
	"net/http"
	"path"
	"reflect"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/server/internal/access"
	"rollcall/server/internal/request/admission"
	"rollcall/server/internal/service/timers"
)

// FrontEnd serves a part of the paths of the port.
type FrontEnd struct {
	Routes []Route
	// Intercept sees every request before it is routed, and reports whether it has answered. Optional.
	Intercept func(http.ResponseWriter, *http.Request) bool
	// Unrouted sees every request without a route, and reports whether it has answered. It gets the
	// sorted methods of the path, none if the path is unknown. Optional.
	Unrouted func(w http.ResponseWriter, r *http.Request, methods []string) bool
}

// Route is one method of one path. A route for GET also serves HEAD.
type Route struct {
	Method, Path string // the path is a pattern of http.ServeMux
	Permission   access.Permission
	Serve        http.HandlerFunc
	// Refuse encodes the refusal of a request that does not reach Serve; nil: [Error.Write].
	Refuse func(http.ResponseWriter, *Error)

	Summary    string
	Parameters []Parameter
	// The types of the request's body, the result and errors; nil: none, or not described. See [Media].
	Body, Result, Error reflect.Type
	ErrorHeader         string // has the code of each error, in the format of api.ErrorHeader; empty: none
}

// router finds the route of a request.
type router struct {
	frontEnds []FrontEnd
	mux       *http.ServeMux
	paths     map[string]map[string]*Route // by path and method
	refusals  *access.Refusals
	context   ContextPath
	timers    *timers.Wheel
	budget    *admission.Budget
}

// newRouter panics for a route without a permission, and for two with the same method and path.
func newRouter(frontEnds []FrontEnd, refusals *access.Refusals) *router {
	t := &router{frontEnds: frontEnds, mux: http.NewServeMux(), paths: make(map[string]map[string]*Route), refusals: refusals}
	for _, f := range frontEnds {
		for _, r := range f.Routes {
			if t.paths[r.Path] == nil {
				t.paths[r.Path] = make(map[string]*Route)
				t.mux.Handle(r.Path, t.byMethod(t.paths[r.Path]))
			}
			if r.Permission == "" || t.paths[r.Path][r.Method] != nil {
				panic("the route " + r.Method + " " + r.Path + " has no permission, or exists twice")
			}
			t.paths[r.Path][r.Method] = &r
		}
	}
	return t
}

// ServeHTTP treats an unclean path as unknown, where the mux would redirect.
func (t *router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header()["X-Content-Type-Options"] = []string{"nosniff"} // answers repeat texts of clients, which a browser must not take for a page
	r = trimSlash(t.context.rewrite(r))
	for _, f := range t.frontEnds {
		if f.Intercept != nil && f.Intercept(w, r) {
			return
		}
	}
	sent := r.URL.Path
	if strings.HasPrefix(sent, "/rollcall/") { // a stored name may be "..", which callers escape
		sent = r.URL.EscapedPath()
	}
	if cleaned := path.Clean(sent); cleaned == sent || cleaned+"/" == sent {
		switch h, pattern := t.mux.Handler(r); {
		case strings.Contains(pattern, "{"): // only the mux itself sets the values in the path
			t.mux.ServeHTTP(w, r)
			return
		case pattern != "":
			h.ServeHTTP(w, r)
			return
		}
	}
	t.unrouted(w, r, nil)
}

// byMethod serves one path.
func (t *router) byMethod(routes map[string]*Route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		method := r.Method
		if method == http.MethodHead {
			method = http.MethodGet
		}
		route := routes[method]
		if route == nil {
			t.unrouted(w, r, slices.Sorted(maps.Keys(routes)))
			return
		}
		if len(r.TransferEncoding) > 0 { // a proxy may see another end of the body
			w.Header().Set("Connection", "close")
		}
		if mayBeLarge(r) {
			t.serveReserved(w, r, route)
			return
		}
		t.serve(w, r, route)
	}
}

func (t *router) serve(w http.ResponseWriter, r *http.Request, route *Route) {
	refusal := t.check(w, r, route)
	if refusal == nil {
		r, refusal = t.dropAbandoned(r, route)
	}
	switch body := reservedOf(r); {
	case refusal != nil:
		route.refuse(w, r, refusal)
	case body != nil && body.refusal != nil: // when it was read ahead; a handler that reads no body would not notice
	default:
		route.Serve(w, r)
	}
}

// refuse answers a request instead of Serve.
func (route *Route) refuse(w http.ResponseWriter, r *http.Request, refusal *Error) {
	if route.Refuse != nil {
		route.Refuse(w, refusal)
		return
	}
	code := api.CodeForbidden
	if refusal.Status == http.StatusServiceUnavailable {
		code = api.CodeUnavailable
	}
	if route.ErrorHeader != "" {
		w.Header().Set(route.ErrorHeader, "code="+string(code))
	}
	refusal.Write(w, r)
}

// check refuses plain text on a port with TLS, except for the state of the node, which is no secret.
// It also refuses clients without a required certificate, and writes of pages of other sites.
func (t *router) check(w http.ResponseWriter, r *http.Request, route *Route) *Error {
	if err := checkCertificate(r, route); err != nil {
		w.Header().Set("Connection", "close") // the next connection may have a renewed certificate
		return NewError(http.StatusForbidden, err.Error())
	}
	p := route.Permission
	if lacksTLS(r) && (p != access.Open || r.Method != http.MethodGet) {
		t.refusals.Add("request without TLS", r.RemoteAddr)
		return NewError(http.StatusForbidden, "This server requires TLS: use https://"+r.Host)
	}
	if p.Writes() && CrossOrigin(r) {
		t.refusals.Add("write of a page of another site", r.RemoteAddr)
		return NewError(http.StatusForbidden, strings.TrimSpace("A page of another site may not make this request. "+WrongHost(r)))
	}
	return nil
}

func (t *router) unrouted(w http.ResponseWriter, r *http.Request, methods []string) {
	if len(methods) == 0 {
		if advice := t.otherContext(r); advice != "" {
			notFound(w, advice)
			return
		}
	}
	for _, f := range t.frontEnds {
		if f.Unrouted != nil && f.Unrouted(w, r, methods) {
			return
		}
	}
	if len(methods) == 0 {
		var console string
		if t.paths["/console"] != nil {
			console = "its web console at /console/, "
		}
		notFound(w, "Rollcall serves "+console+
			"the naming API under "+t.context.String()+" (see --context-path), its description at /openapi.yaml, and /livez, /readyz and /metrics.")
		return
	}
	RefuseMethod(w, r, Allow(methods))
}

// notFound answers with a page, as Nacos does outside its context path. The advice is HTML.
func notFound(w http.ResponseWriter, advice string) {
	Write(w, http.StatusNotFound, "text/html;charset=utf-8", []byte("<!doctype html><title>404</title>Not found. "+advice+"\n"))
}

// Allow returns the header Allow for a path with these methods, in the order of Nacos.
func Allow(methods []string) string {
	names := slices.DeleteFunc([]string{"PATCH", "POST", "DELETE", "PUT", "GET"}, func(m string) bool { return !slices.Contains(methods, m) })
	if slices.Contains(names, "GET") {
		names = append(names, "HEAD")
	}
	return strings.Join(append(names, "OPTIONS"), ",")
}

// RefuseMethod answers a request with a method that its path does not have.
func RefuseMethod(w http.ResponseWriter, r *http.Request, allow string) {
	w.Header().Set("Allow", allow)
	NewError(http.StatusMethodNotAllowed, "Method '"+r.Method+"' is not supported.").Write(w, r)
}
