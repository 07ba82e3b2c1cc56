package web

import (
	"net/http"
	"path"

	"rollcall/server/internal/access"
)

// checkCertificate returns an error if a request lacks a client certificate that it needs.
func checkCertificate(r *http.Request, route *Route) error {
	c, ok := connOf(r).(*access.PortConn)
	if !ok || c.CertificateCheck() == nil || !route.needsCertificate() {
		return nil
	}
	attempt := access.Attempt{Permission: route.Permission, From: r.RemoteAddr, Agent: Agent(r)}
	return c.CertificateCheck()(Credentials(r, nil, false).Token, attempt)
}

// needsCertificate is also true for most open routes, because they show data to callers with credentials.
func (r *Route) needsCertificate() bool {
	switch path.Base(r.Path) {
	case "livez", "readyz", "liveness", "readiness", "health", // probes
		"ca", "proof", // the operator's commands call them without a token
		"login": // the Java SDK has a certificate only for gRPC, and the token is useless without one
		return r.Permission != access.Open
	}
	return true
}
