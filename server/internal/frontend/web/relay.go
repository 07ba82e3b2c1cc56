package web

import (
	"net"
	"net/http"
)

// FromSidecar reports whether a connection comes from a loopback address to another kind of address. Programs
// do not connect that way, but the sidecar of a service mesh does: Istio uses 127.0.0.6 for all inbound traffic.
func FromSidecar(c net.Conn) bool { return isLoopback(c.RemoteAddr()) && !isLoopback(c.LocalAddr()) }

func isLoopback(a net.Addr) bool {
	tcp, ok := a.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

// hasForwardingHeader reports whether a request has a header that a proxy adds when it forwards for a client.
// X-Forwarded-Proto is a weaker sign, which [ShowsProxy] includes.
func hasForwardingHeader(h http.Header) bool {
	for _, name := range [...]string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Real-Ip"} {
		if len(h[name]) > 0 {
			return true
		}
	}
	return false
}

// ShowsProxy reports whether the headers of a request show a proxy, trusted or not. Its caller is then never local.
// A proxy on loopback that adds no header cannot be recognized.
func ShowsProxy(h http.Header) bool { return hasForwardingHeader(h) || len(h["X-Forwarded-Proto"]) > 0 }
