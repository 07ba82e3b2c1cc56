package httpapi

import (
	"io"
	"runtime"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// counts returns the status that the node reports, and figures (http.md 2.6).
func (s *Server) counts(q *request) (any, error) {
	status := q.registry.Switches().OverriddenStatus
	if status == "" {
		status = "UP"
	}
	onlyStatus, err := q.Boolean("onlyStatus", true)
	if err != nil || onlyStatus {
		return object("status", status), err
	}
	if err := q.pass.Require(access.ReadOperator, naming.ServiceKey{}); err != nil {
		return nil, err
	}
	c := q.registry.Counts()
	udp := s.udp.clients()
	clients := c.Connections + c.EphemeralPublishers + c.PersistentPublishers + udp
	fields := []any{"status", status, "serviceCount", c.Services, "instanceCount", c.Instances, "subscribeCount", c.Subscriptions}
	if q.version == 1 {
		fields = append(fields, "responsibleInstanceCount", c.Instances)
	}
	fields = append(fields, "clientCount", clients, "connectionBasedClientCount", c.Connections,
		"ephemeralIpPortClientCount", c.EphemeralPublishers+udp, "persistentIpPortClientCount", c.PersistentPublishers, "responsibleClientCount", clients)
	if !q.isV3() {
		load, memory := q.operator.Machine()
		fields = append(fields, "cpu", min(load/float64(runtime.NumCPU()), 1), "load", load, "mem", memory)
	}
	return object(fields...), nil
}

// pushState counts the pushes since the last reset of the counts.
func (s *Server) pushState(q *request) (any, error) {
	if err := q.pass.Require(access.ReadService, naming.ServiceKey{Namespace: "*", Group: "*", Name: "*"}); err != nil {
		return nil, err
	}
	detail, err := q.Boolean("detail", false)
	if err != nil {
		return nil, err
	}
	reset, err := q.Boolean("reset", false)
	if err != nil {
		return nil, err
	}
	state := s.udp.engine.State(reset)
	total := state.Succeeded + state.Failed
	ratio := 0.0
	if total > 0 {
		ratio = float64(state.Succeeded) / float64(total)
	}
	fields := []any{"succeed", state.Succeeded, "total", total, "ratio", ratio}
	if detail {
		fields = append(fields, "detail", object("avgPushCost", state.AvgMs, "maxPushCost", state.MaxMs))
	}
	return object(append(fields, "reset", reset)...), nil
}

func (s *Server) setLogLevel(q *request) (any, error) {
	return "ok", q.operator.SetLogLevel(q.Word("logName"), q.Word("logLevel"))
}

// setCoreLogLevel reads a JSON body instead of parameters.
func (s *Server) setCoreLogLevel(q *request) (any, error) {
	if err := jsonRequest(q.Request); err != nil {
		return nil, err
	}
	var given struct {
		Name  wire.Str `json:"logName"`
		Level wire.Str `json:"logLevel"`
	}
	body, err := io.ReadAll(io.LimitReader(q.Body, web.SmallForm))
	if err == nil {
		err = wire.UnmarshalRequest(body, &given)
	}
	if err != nil {
		return nil, &naming.InvalidError{Fault: naming.FaultMissing, Field: "body", Text: "the body is no JSON object with logName and logLevel: " + err.Error()}
	}
	d := dialect{missing: missingField}
	switch "" {
	case string(given.Name):
		return nil, d.lacks("logName")
	case string(given.Level):
		return nil, d.lacks("logLevel")
	}
	return nil, q.operator.SetLogLevel(string(given.Name), string(given.Level))
}
