package httpapi

import (
	"encoding/json"
	"errors"
	"net/http"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/service/refused"
)

// errUnreadable replaces an error of the parser, which can quote credentials.
var errUnreadable = errors.New("the parameters of the request cannot be read: check their encoding and size")

// registers reports whether a request that publishes is a registration, or a heartbeat that has the whole instance.
func (q *request) registers() bool {
	light, _ := q.Boolean("heartBeat", false) // an invalid value is no heartbeat
	return q.Method == http.MethodPost && !light || q.Method == http.MethodPut && q.Text("beat", "") != ""
}

// reportRefusal reports the error of a request if that is a registration.
func (s *Server) reportRefusal(q *request, err error) {
	if q.entry.permission != access.Publish {
		return
	}
	if q.params == nil { // the parser has failed
		q.params = make(params)
		for name, values := range q.URL.Query() {
			q.params[name] = values[0]
		}
	}
	if !q.registers() {
		return
	}
	if e, ok := errors.AsType[*web.Error](err); ok {
		err = &naming.InvalidError{Text: e.Error()}
	}
	instance := struct{ IP, Port wire.Str }{wire.Str(q.Text("ip", "")), wire.Str(q.Text("port", ""))}
	_ = json.Unmarshal([]byte(q.params["beat"]), &instance) // only a heartbeat has it
	svc, _ := q.serviceKey()                                // also an invalid one
	if svc.Name == "" && instance.IP == "" {
		err = errUnreadable // only a notice: a scanner sends such requests
	}
	refused.Registration{
		Service: svc, Instance: refused.Address(string(instance.IP), string(instance.Port)),
		From: q.RemoteAddr, Agent: web.Agent(q.Request),
	}.Report(s.log, err, q.pass.Allow)
}

// endRefusal is called when an instance has been registered or deregistered.
func (s *Server) endRefusal(q *request, svc naming.ServiceKey, i *naming.Registration) {
	if refused.Any(s.log) {
		refused.Registration{Service: svc, Instance: i.Key().Address(), From: q.RemoteAddr}.End(s.log)
	}
}
