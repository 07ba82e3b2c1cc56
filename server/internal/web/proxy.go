package web

import (
	"context"
	"net"
	"net/http"
	"strings"

	"rollcall/server/access"
)

// viaKey is the key of an [access.Via] in the context of a request from a trusted proxy.
type viaKey struct{}

func viaOf(r *http.Request) access.Via {
	via, _ := r.Context().Value(viaKey{}).(access.Via)
	return via
}

// behindProxies puts the address of the client into RemoteAddr, which all handlers use. A proxy
// shares its connections among clients, so running requests count for the limit of an address.
func (s *Server) behindProxies(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if from, via := s.cfg.Proxies.ClientOfRequest(r.RemoteAddr, r.Header); via != access.Direct {
			r = r.WithContext(context.WithValue(r.Context(), viaKey{}, via))
			r.RemoteAddr = from
			ip, _, _ := net.SplitHostPort(from)
			if !s.callers.Add(ip) {
				s.router.refusals.Add("too many requests of one address", ip)
				NewError(http.StatusTooManyRequests, "Too many requests of "+ip+" are running: try again when some have ended.").Write(w, r)
				return
			}
			defer s.callers.Remove(ip)
		}
		next.ServeHTTP(w, r)
	})
}

// lacksTLS reports whether a request should have used TLS. The exception for this machine covers the
// way from a local proxy to the node, but not the way from the client to that proxy.
func lacksTLS(r *http.Request) bool {
	c, ok := r.Context().Value(connKey{}).(*access.PortConn)
	switch {
	case !ok || !c.RequiresTLS():
		return false
	case c.Plain():
		return true
	case viaOf(r) != access.Forwarded:
		return false
	}
	schemes := r.Header.Values("X-Forwarded-Proto")
	if len(schemes) == 0 {
		return !c.Encrypted()
	}
	for scheme := range strings.SplitSeq(strings.Join(schemes, ","), ",") {
		if !strings.EqualFold(strings.TrimSpace(scheme), "https") {
			return true
		}
	}
	return false
}
