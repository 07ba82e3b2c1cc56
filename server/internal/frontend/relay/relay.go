// Package relay recognizes connections and requests that have passed a proxy, trusted or not. Their callers
// are never local. A proxy on loopback that adds no header cannot be recognized.
package relay

import (
	"net"
	"net/http"
)

// BySidecar reports whether a connection comes from a loopback address to another kind of address. Programs
// do not connect that way, but the sidecar of a service mesh does: Istio uses 127.0.0.6 for all inbound traffic.
func BySidecar(c net.Conn) bool { return isLoopback(c.RemoteAddr()) && !isLoopback(c.LocalAddr()) }

func isLoopback(a net.Addr) bool {
	tcp, ok := a.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

// ByHeaders reports whether a request has a header that a proxy adds when it forwards for a client.
// X-Forwarded-Proto is a weaker sign, which [Shown] includes.
func ByHeaders(h http.Header) bool {
	for _, name := range [...]string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Real-Ip"} {
		if len(h[name]) > 0 {
			return true
		}
	}
	return false
}

// Shown reports whether the headers of a request show a proxy.
func Shown(h http.Header) bool { return ByHeaders(h) || len(h["X-Forwarded-Proto"]) > 0 }
