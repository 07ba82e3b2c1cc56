package web

import (
	"context"
	"net"
	"net/http"
	"regexp"
	"strings"

	"rollcall/server/internal/access"
)

// viaKey is the key of an [access.Via] in the context of a request from a trusted proxy.
type viaKey struct{}

func viaOf(r *http.Request) access.Via {
	via, _ := r.Context().Value(viaKey{}).(access.Via)
	return via
}

// namesClient reports whether the address of a request is one that a trusted proxy has sent.
func namesClient(r *http.Request) bool {
	via := viaOf(r)
	return via == access.Forwarded || via == access.Disputed
}

// connOf returns the connection of a request; nil: the request has not passed a [Server].
func connOf(r *http.Request) net.Conn {
	c, _ := r.Context().Value(connKey{}).(net.Conn)
	return c
}

// proxied reports whether the connection or the headers of a request show a proxy, trusted or not.
func proxied(r *http.Request) bool {
	if ShowsProxy(r.Header) {
		return true
	}
	c := connOf(r)
	return c != nil && (FromSidecar(c) || len(r.Header[serverOf(r).cfg.ClientAddressHeader]) > 0)
}

// behindProxies puts the address of the client into RemoteAddr, which all handlers use.
func (s *Server) behindProxies(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := proxyConnOf(connOf(r))
		if c == nil {
			next.ServeHTTP(w, r)
			return
		}
		from, via := c.client, access.Forwarded // the headers behind it are the client's own
		if from == "" {
			from, via = s.clientByHeaders(r)
			// This proxy shares its connections among clients, so running requests count for the limit of an address.
			ip := ipOf(from)
			if !s.callers.Add(ip) {
				s.router.refusals.Add("too many requests of one address", ip)
				NewError(http.StatusTooManyRequests, "Too many requests of "+ip+" are running: try again when some have ended.").Write(w, r)
				return
			}
			defer s.callers.Remove(ip)
		}
		r = r.WithContext(context.WithValue(r.Context(), viaKey{}, via))
		r.RemoteAddr = from
		next.ServeHTTP(w, r)
	})
}

// clientByHeaders returns the address of the client for a request of a trusted proxy.
func (s *Server) clientByHeaders(r *http.Request) (from string, via access.Via) {
	read := func(lines []string) (string, access.Via) {
		return s.cfg.Proxies.ClientOfRequest(r.RemoteAddr, http.Header{"X-Forwarded-For": lines})
	}
	switch name := s.cfg.ClientAddressHeader; {
	case s.cfg.RequireProxyProtocol:
		return r.RemoteAddr, access.Unidentified
	case name == "Forwarded":
		return read(forwardedFor(r.Header[name]))
	case name != "":
		return read(r.Header[name])
	}
	from, via = s.cfg.Proxies.ClientOfRequest(r.RemoteAddr, r.Header)
	// A proxy passes on the headers that it does not set, so either may be the client's. In a chain of
	// proxies, X-Real-IP has the previous one.
	if other, how := read(r.Header["X-Real-Ip"]); how == access.Forwarded && ipOf(other) != ipOf(from) && !s.cfg.Proxies.Trust(other) {
		via = access.Disputed
	}
	return from, via
}

// forwardedPair matches a parameter of the header Forwarded (RFC 7239), unless its value has an escape. A
// value with a separator does not match either once the header is split, so it cannot hide an address.
var forwardedPair = regexp.MustCompile(`^\s*([\w-]+)=(?:([^"\\\s]+)|"([^"\\]*)")\s*$`)

// forwardedFor returns the parameter "for" of each element of the header Forwarded, or "unknown".
func forwardedFor(lines []string) (hops []string) {
	for _, line := range lines {
		for element := range strings.SplitSeq(line, ",") {
			hop := "unknown"
			for pair := range strings.SplitSeq(element, ";") {
				match := forwardedPair.FindStringSubmatch(pair)
				if match == nil {
					hop = "unknown"
					break
				}
				if strings.EqualFold(match[1], "for") && match[2]+match[3] != "" {
					hop = match[2] + match[3]
				}
			}
			hops = append(hops, hop)
		}
	}
	return hops
}

// lacksTLS reports whether a request should have used TLS. The exception for loopback covers the way from a
// local HTTP proxy to the node, but not the way from the client to that proxy.
func lacksTLS(r *http.Request) bool {
	c, ok := connOf(r).(*access.PortConn)
	if !ok || !c.RequiresTLS() {
		return false
	}
	proxy := proxyConnOf(c)
	switch {
	case c.Plain():
		return true
	case proxy != nil && proxy.client != "": // it forwards TCP, so X-Forwarded-Proto is the client's own
		return !c.Encrypted()
	case !c.Encrypted() && (FromSidecar(c) || viaOf(r) == access.Unidentified && proxied(r)):
		return true
	case !namesClient(r) && (c.Encrypted() || !proxied(r)):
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
