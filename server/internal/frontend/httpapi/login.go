package httpapi

import (
	"net/http"
	"strings"

	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
)

// toUsers returns a text for callers with some permission, and for strangers an empty one.
func (q *request) toUsers(s string) string {
	if !q.guard.Knows(q.pass.Caller()) {
		return ""
	}
	return s
}

// refusal encodes a refusal as clients of the path know it (protocol/security.md 3).
func refusal(d dialect, why *access.RefusedError, r *http.Request) answer {
	status, message := http.StatusForbidden, nacos.Text(why)
	switch {
	case why.Busy:
		status = http.StatusServiceUnavailable
	case d.errors == line:
		return answer{status, plainText, []byte(message + "\n")}
	case strings.Contains(r.URL.Path, "/v3/") && why.Known:
		message = "Code: 403, Message: " + message + "."
	case strings.Contains(r.URL.Path, "/v3/"):
		if why.Reason == access.ReasonLogin {
			message = "User not found! Please check user exist or password is right!"
		}
		message = "Code: 401, Message: " + message + "."
	}
	return filtered(web.NewError(status, message), r)
}

// login returns a token for a name and a password. A refusal must not be 404 or 501: clients would try
// another path (protocol/security.md 1).
func (s *Server) login(q *request) (any, error) {
	name := q.Text("username", "")
	t, err := s.guard.Login(q.Context(), name, q.params["password"], q.RemoteAddr)
	if why, refused := access.Refused(err); refused && !why.Busy {
		if q.isV3() {
			return nil, web.NewError(http.StatusForbidden, nacos.Text(why))
		}
		return answer{http.StatusForbidden, plainText, []byte(nacos.Text(why))}, nil
	}
	if err != nil {
		return nil, err
	}
	q.w.Header().Set("Authorization", "Bearer "+t.Text)
	return object("accessToken", t.Text, "tokenTtl", int64(t.TTL.Seconds()), "globalAdmin", t.Admin, "username", name), nil
}
