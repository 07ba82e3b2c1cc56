package adminapi

import (
	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/server/internal/access"
)

func providerRoutes() []route {
	return []route{
		call(endpoint.ListProviders, access.Open,
			"Identity providers of this node; only administrators see those of workloads", listProviders),
		call(endpoint.TestLogin, access.Admin,
			"Make a login at a provider, and show its steps and the resulting roles", testLogin),
		call(endpoint.StartLogin, access.Open, "Begin an OpenID Connect login; POST session finishes it", startLogin),
		call(endpoint.LogoutIdentity, access.Admin, "End all logins of an identity of a provider", logoutIdentity),
		call(endpoint.Bind, access.Admin, "Give a role to a group or to subjects of a provider", bind),
		call(endpoint.Unbind, access.Admin, "Remove a binding of a role", unbind),
	}
}

func listProviders(q *request, _, _ none) (api.List[api.Provider], error) {
	items := q.Backend.Accounts.Providers(q.Caller())
	return api.List[api.Provider]{Items: items, Total: len(items)}, nil
}

func testLogin(q *request, _ none, login api.Login) (api.LoginTest, error) {
	return q.Backend.Accounts.TestLogin(q.Context(), login)
}

func startLogin(q *request, _ none, start api.LoginStart) (api.PendingLogin, error) {
	return q.Backend.Accounts.StartLogin(q.Context(), start)
}

func finishLogin(q *request, login api.Login) (api.Session, error) {
	switch {
	case login.User+login.Password+login.Link != "":
		return api.Session{}, conflictingValue("provider", "for a directory, send only a user and a password",
			"body.provider excludes body.user, body.password and body.link")
	case login.Provider == "" || login.Secret == "" || login.Callback == "":
		return api.Session{}, missingValue("callback", "send all three; POST session/start returns the secret",
			"body.provider, body.secret or body.callback is missing")
	}
	token, s, err := q.Backend.Accounts.FinishLogin(q.Context(), login, q.RemoteAddr)
	if err == nil {
		q.replaceCookie(token)
	}
	return s, err
}

func logoutIdentity(q *request, query api.SessionsQuery, _ none) (none, error) {
	return none{}, q.withdraw(query, func(tx *consistency.Tx) error {
		return q.Backend.Accounts.LogoutIdentity(q.Context(), tx, query.Identity)
	})
}

func bind(q *request, query api.BindingQuery, _ none) (none, error) {
	return none{}, q.Backend.Accounts.Bind(q.Context(), query.Role, query.Binding)
}

func unbind(q *request, query api.BindingQuery, _ none) (none, error) {
	return none{}, q.withdraw(query, func(tx *consistency.Tx) error {
		return q.Backend.Accounts.Unbind(q.Context(), tx, query.Role, query.Binding)
	})
}
