package grpcapi

import (
	"errors"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/frontend/nacos"
)

// refuse returns the answer to a request that the registry refused. An invalid parameter
// gets the response type of the request, with the extra fields, which begin with a comma.
// Other errors get an ErrorResponse.
func (s *Server) refuse(c *call, typ string, err error, extra []byte) *wire.Payload {
	if errors.Is(err, errGone) {
		return wire.ErrorAnswer(-401, -401, "errCode: -401, errMsg: Client ["+c.id+"] connection already disconnect, can't register ephemeral instance. ")
	}
	r := nacos.Refusal(err)
	switch {
	case r.Param:
		return wire.Failed(typ, "Param check invalid:"+r.Text, extra)
	case r.Wrapped != "":
		return wire.ErrorAnswer(r.Status, r.Status, r.Wrapped)
	case r.Status >= 500:
		s.log.Debug("request failed", "conn", c.id, "type", typ, "err", err)
		return wire.ErrorAnswer(500, 500, r.Text)
	}
	return wire.ErrorAnswer(400, 400, r.Text)
}

// blank returns the answer to a request with a blank service or group, else nil.
func blank(k naming.ServiceKey) *wire.Payload {
	for _, f := range [...]struct{ name, value string }{{"serviceName", k.Name}, {"groupName", k.Group}} {
		if isBlank(f.value) {
			return wire.ErrorAnswer(500, 400, "Param '"+f.name+"' is illegal, "+f.name+" is blank")
		}
	}
	return nil
}

func isBlank(s string) bool {
	for _, c := range []byte(s) {
		if c != ' ' && c != '\t' && c != '\n' && c != '\r' {
			return false
		}
	}
	return true
}
