package adminapi

import (
	"context"
	"net"
	"net/http"
	"time"

	"rollcall/server/internal/frontend/web"
)

func certificateAuthority(q *request) (any, error) {
	if q.Backend.TLS == nil {
		return nil, web.NewError(http.StatusNotFound, "This node does not use TLS.")
	}
	cert, err := q.Backend.TLS.Authority(q.Context())
	return answer{http.StatusOK, "application/x-pem-file", cert}, err
}

// prove shows the command line that this node may see a token; see api.Proof. The first caller with a
// login makes the key.
func prove(q *request) (any, error) {
	if q.Header.Get("Authorization") != "" && q.Caller().Name != "" {
		ctx, cancel := context.WithTimeout(q.Context(), 3*time.Second)
		defer cancel()
		if err := q.Backend.Accounts.MakeAuthority(ctx); err != nil {
			q.Backend.Log.Warn("a login holds at one address only", "err", err)
		}
	}
	var at string
	if local, ok := q.Context().Value(http.LocalAddrContextKey).(net.Addr); ok {
		at = local.String()
	}
	return q.Backend.Accounts.Prove(q.Params["nonce"], at), nil
}
