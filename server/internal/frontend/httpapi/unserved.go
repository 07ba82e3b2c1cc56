package httpapi

import (
	"net/http"
	"strings"

	"rollcall/internal/wire"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/unserved"
)

// unservedAPI returns the missing API that a path belongs to. The clients of other registries may have been given the
// address of this node with its context path.
func unservedAPI(path string) (api unserved.API, ok bool) {
	var segments [4]string // the last one has the rest
	copy(segments[:], strings.SplitN(strings.TrimLeft(strings.TrimPrefix(path, "/nacos"), "/"), "/", len(segments)))
	switch segments[0] {
	case "eureka", "apps":
		return unserved.Eureka, true
	case "v3":
		return unserved.AIRegistry, segments[2] == "ai"
	case "v1":
		switch segments[1] {
		case "acl", "agent", "catalog", "config", "connect", "coordinate", "discovery-chain", "event", "health", "kv",
			"operator", "peering", "peerings", "query", "session", "snapshot", "status", "txn":
			return unserved.Consul, true
		}
	}
	return "", false
}

// refuseUnserved answers the call of a missing API, and tells the operator. It returns false for any other request.
//
// The status is 410 for all methods. Clients take 404 for a missing key or resource and continue without it, and
// proxies take a 5xx for a fault of the node.
func (s *Server) refuseUnserved(w http.ResponseWriter, r *http.Request) bool {
	api, ok := unservedAPI(r.URL.Path)
	if !ok {
		return false
	}
	api.Report(s.log, unserved.Call{From: r.RemoteAddr, Agent: web.Agent(r), Request: r.Method + " " + web.SentPath(r)})
	if api == unserved.AIRegistry {
		answer{http.StatusGone, jsonType, codeResult(wire.CodeAbsent, api.Refusal())}.write(w)
	} else {
		answer{http.StatusGone, plainText, []byte(api.Refusal())}.write(w)
	}
	return true
}
