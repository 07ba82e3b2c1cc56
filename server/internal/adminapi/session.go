package adminapi

import (
	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/internal/web"
)

func sessionRoutes() []route {
	return []route{
		call("GET", "session", access.Open, "The user, roles and permissions of the caller", session),
	}
}

// session describes the caller. It refuses an invalid login, which must not look like none.
func session(q *request, _, _ none) (api.Session, error) {
	switch login := web.Credentials(q.Request, nil, true); {
	case login.Token+login.Username != "":
		if err := q.Require(access.LoggedIn, naming.ServiceKey{}); err != nil {
			return api.Session{}, err
		}
	case q.Header.Get("Authorization") != "":
		return api.Session{}, &api.Error{Code: api.CodeUnauthenticated, Text: "the header Authorization has no token and no name", Hint: "send Authorization: Bearer TOKEN, or use curl -u"}
	}
	return q.Backend.Accounts.Session(q.Caller()), nil
}
