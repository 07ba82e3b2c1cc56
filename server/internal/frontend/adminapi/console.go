package adminapi

import (
	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/server/internal/access"
)

func consoleRoutes() []route {
	return []route{
		call(endpoint.NewConsoleLink, access.Admin,
			"A token that logs one browser in with all permissions; it needs operator-token", newConsoleLink),
	}
}

// Console says where a node serves the web console.
type Console struct {
	Off     bool
	Address string // host:port; empty: the main port
}

// newConsoleLink refuses administrators: the session would outlast their own rights, and hide their names.
func newConsoleLink(q *request, _, _ none) (api.ConsoleLink, error) {
	if !q.Backend.Accounts.HasOperatorToken(q.Caller()) {
		return api.ConsoleLink{}, &api.Error{
			Code: api.CodeForbidden, Text: "a link needs the operator's token", Hint: "run rollcall console on the machine of the node, with its --data-dir",
		}
	}
	if q.Backend.Console.Off {
		return api.ConsoleLink{}, &api.Error{Code: api.CodeConflict, Text: "this node has no console", Hint: "start it with --console on"}
	}
	token, expires := q.Backend.Accounts.NewLink()
	return api.ConsoleLink{Token: token, Expires: expires, Address: q.Backend.Console.Address}, nil
}

func beginLinkSession(q *request, link string) (api.Session, error) {
	token, s, err := q.Backend.Accounts.BeginLinkSession(link, q.RemoteAddr)
	if err != nil {
		return s, &api.Error{Code: api.CodeUnauthenticated, Text: "the link was used, has expired, or belongs to another node", Hint: "rollcall console prints a new one"}
	}
	q.replaceCookie(token)
	return s, nil
}
