package httpapi

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"rollcall/server/access"
	"rollcall/server/internal/nacos"
)

// credentials reads the login of a request (protocol/security.md 1).
func (q *request) credentials() access.Credentials {
	out := access.Credentials{From: q.RemoteAddr}
	var bearer bool
	if out.Token, bearer = access.Bearer(q.Header.Get("Authorization")); bearer {
		return out
	}
	if out.Token = q.params["accessToken"]; out.Token == "" {
		out.Token = q.Header.Get("accessToken")
	}
	out.Username, out.Password = q.params["username"], q.params["password"]
	if name, password, ok := q.BasicAuth(); ok && (q.version == 0 || strings.HasPrefix(q.URL.Path, "/nacos/prometheus")) {
		out.Username, out.Password = name, password
	}
	out.Relayed = out.Token == "" && relayed(q.Request)
	return out
}

// relayed reports whether somebody else than the sender may have made a request: a proxy passes it on,
// or a browser makes it for a page of another site. Such a page can give its own host name the address
// of this machine, but not an address or a name without dots.
func relayed(r *http.Request) bool {
	for _, name := range [...]string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Real-Ip"} {
		if len(r.Header[name]) > 0 {
			return true
		}
	}
	host, _, err := net.SplitHostPort(r.Host)
	if err != nil {
		host = r.Host
	}
	if strings.Contains(host, ".") {
		if _, err := netip.ParseAddr(host); err != nil {
			return true
		}
	}
	return crossOrigin(r)
}

// toUsers returns a text for callers with some permission, and for strangers an empty one.
func (q *request) toUsers(s string) string {
	if !q.guard.Knows(q.pass.Caller()) {
		return ""
	}
	return s
}

// refusal encodes a refusal as clients of the path know it (protocol/security.md 3).
func refusal(d dialect, why *access.RefusedError, path string) answer {
	status, message := http.StatusForbidden, nacos.Text(why)
	switch {
	case why.Busy:
		status = http.StatusServiceUnavailable
	case d.errors == line:
		return answer{status, plainText, []byte(message + "\n")}
	case strings.Contains(path, "/v3/") && why.Known:
		message = "Code: 403, Message: " + message + "."
	case strings.Contains(path, "/v3/"):
		if why.Reason == access.ReasonLogin {
			message = "User not found! Please check user exist or password is right!"
		}
		message = "Code: 401, Message: " + message + "."
	}
	return (&filterError{status, message}).answer(path)
}

// login returns a token for a name and a password. A refusal must not be 404 or 501: clients would try
// another path (protocol/security.md 1).
func (s *Server) login(q *request) (any, error) {
	name := q.text("username", "")
	t, err := s.guard.Login(q.Context(), name, q.params["password"], q.RemoteAddr)
	if why, refused := access.Refused(err); refused && !why.Busy {
		if q.third() {
			return nil, &filterError{http.StatusForbidden, nacos.Text(why)}
		}
		return answer{http.StatusForbidden, plainText, []byte(nacos.Text(why))}, nil
	}
	if err != nil {
		return nil, err
	}
	q.w.Header().Set("Authorization", "Bearer "+t.Text)
	return object("accessToken", t.Text, "tokenTtl", int64(t.TTL.Seconds()), "globalAdmin", t.Admin, "username", name), nil
}

// prove shows the command line that this node may see a token; see api.Proof. The first caller with a
// login makes the key.
func (s *Server) prove(q *request) (any, error) {
	if q.Header.Get("Authorization") != "" && q.pass.Caller().Name != "" {
		ctx, cancel := context.WithTimeout(q.Context(), 3*time.Second)
		defer cancel()
		if err := s.guard.MakeAuthority(ctx); err != nil {
			s.log.Warn("a login holds at one address only", "err", err)
		}
	}
	var at string
	if local, ok := q.Context().Value(http.LocalAddrContextKey).(net.Addr); ok {
		at = local.String()
	}
	return s.guard.Prove(q.params["nonce"], at), nil
}
