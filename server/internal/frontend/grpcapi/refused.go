package grpcapi

import (
	"cmp"
	"encoding/json"
	"errors"

	"rollcall/internal/protocol/copies"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/service/refused"
)

func changesInstances(typ string) bool {
	return changesEphemeral(typ) || typ == wire.TypePersistentInstance
}

func changesEphemeral(typ string) bool {
	return typ == wire.TypeInstance || typ == wire.TypeBatchInstance || changesEndpoints(typ)
}

// reportRegistration reports the result of a request about instances. It reads the request again, because a
// refusal can precede its decoding.
func (c *call) reportRegistration(answer *wire.Payload) {
	var q struct {
		wire.ServiceName
		Type     wire.Str
		Instance struct{ IP, Port wire.Str }
	}
	_ = json.Unmarshal(c.payload.JSON(), &q) // the readable part is enough
	r := refused.Registration{
		Service: q.Key(), Instance: refused.Address(string(q.Instance.IP), string(q.Instance.Port)),
		From: c.from, Agent: c.agent(), Connection: c.id, Replaces: c.payload.Type != wire.TypePersistentInstance,
	}
	r.Service.Group = cmp.Or(r.Service.Group, naming.DefaultGroup) // where people look for it
	if changesEndpoints(c.payload.Type) {
		r.Service, r.Instance = endpointIn(c.payload)
	}
	deregisters := q.Type == wire.DeregisterInstance || q.Type == wire.DeregisterEndpoint
	switch {
	case c.accepted:
		r.End(c.server.log)
	case errors.Is(c.failure, errGone) && c.isClosed(): // nobody was refused
	case !deregisters && !c.isLink(): // a link reports what it leaves out
		c.hadRefusal.Store(true)
		r.Report(c.server.log, cmp.Or(c.failure, errorIn(answer)), c.pass.Allow)
		c.endRefusalsIfClosed()
	}
}

// errorIn returns the message of the answer to a malformed request.
func errorIn(answer *wire.Payload) error {
	var body struct{ Message string }
	_ = json.Unmarshal(answer.JSON(), &body) // this node has written it
	return &naming.InvalidError{Text: body.Message}
}

func (c *conn) isClosed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closed
}

func (c *conn) isLink() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.client.App == copies.App
}

// endRefusalsIfClosed runs at the end of the connection, and after each refusal, whose call can outlast it.
func (c *conn) endRefusalsIfClosed() {
	if c.isClosed() && c.hadRefusal.Load() {
		refused.EndConnection(c.server.log, c.id)
	}
}
