package adminapi

import (
	"context"
	"net"
	"net/http"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

func identityRoutes() []route {
	return []route{
		formStyle(inQuery, endpoint.GetCA, access.Open,
			"The CA of the cluster, which clients with TLS have to trust", certificateAuthority),
		call(endpoint.RotateCA, access.Admin, "Rotate the CA; step is prepare, switch, drop, abort or now", rotateCA),
		formStyle(inQuery, endpoint.Prove, access.Open,
			"Proof that this is a node of the cluster, before a token is sent", prove),
	}
}

func certificateAuthority(q *request, _ none) (endpoint.PEM, error) {
	if q.Backend.TLS == nil {
		return "", web.NewError(http.StatusNotFound, "This node does not use TLS.")
	}
	cert, err := q.Backend.TLS.Authority(q.Context())
	return endpoint.PEM(cert), err
}

func rotateCA(q *request, _ none, r api.CARotation) (none, error) {
	if !slices.Contains([]api.CAStep{api.CAPrepare, api.CASwitch, api.CADrop, api.CAAbort, api.CANow}, r.Step) {
		return none{}, badValue("step", "a rotation begins with prepare",
			"step is %q: it must be prepare, switch, drop, abort or now", naming.Clip(string(r.Step)))
	}
	return none{}, q.Backend.CA.Take(q.Context(), r.Step)
}

// prove shows the command line that this node may see a token; see api.Proof. The first caller with a
// login makes the key.
func prove(q *request, query endpoint.ProofQuery) (api.Proof, error) {
	if q.Header.Get("Authorization") != "" && q.Caller().Name != "" {
		ctx, cancel := context.WithTimeout(q.Context(), 3*time.Second)
		defer cancel()
		if err := q.Backend.Accounts.MakeAuthority(ctx); err != nil {
			problem.Passing(q.Backend.Log, "saved tokens are valid at one address only", "err", err)
		}
	}
	var at string
	if local, ok := q.Context().Value(http.LocalAddrContextKey).(net.Addr); ok {
		at = local.String()
	}
	return q.Backend.Accounts.Prove(query.Nonce, at), nil
}
