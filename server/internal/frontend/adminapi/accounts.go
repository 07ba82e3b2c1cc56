package adminapi

import (
	"net/http"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/internal/frontend/web"
)

func listUsers(q *request) (any, error) { return q.Backend.Accounts.Users(), nil }

func listRoles(q *request) (any, error) { return q.Backend.Accounts.Roles(), nil }

func listSecrets(q *request) (any, error) { return q.Backend.Accounts.Secrets(), nil }

func listRefused(q *request) (any, error) { return q.Backend.Accounts.Report(), nil }

// addUser creates a user. The first one ends the service for clients on this machine without a login,
// so it must be forced while there are some.
func addUser(q *request) (any, error) {
	name, password := q.Text("username", ""), q.Params["password"]
	force, err := q.Flag("force")
	if err != nil {
		return nil, err
	}
	if c := q.Backend.Registry.Counts(); !force && !q.Backend.Accounts.ObservesClients() && q.Backend.Accounts.ServesAnonymous() && c.Connections+c.EphemeralPublishers > 0 {
		return answer{http.StatusConflict, web.PlainText, []byte("clients without a login use this server, and will be refused from the first user on: " +
			"repeat the command with --force (the call with force=true), or start the server with --auth observe-clients until they have a login\n")}, nil
	}
	roles := slices.DeleteFunc(strings.Split(q.Text("roles", ""), ","), func(role string) bool { return role == "" })
	if hash := q.Text("hash", ""); hash != "" {
		return "ok\n", q.Backend.Accounts.ImportUser(q.Context(), name, hash, roles...)
	}
	if password != "" {
		if err := access.CheckPassword(name, password); err != nil {
			return nil, err
		}
	}
	return "ok\n", q.Backend.Accounts.AddUser(q.Context(), name, password, roles...)
}

// changeUser changes what the request names.
func changeUser(q *request) (any, error) {
	name := q.Params["user"]
	logout, err := q.Flag("logout")
	if err != nil {
		return nil, err
	}
	password, newPassword := q.Params["password"]
	disabled, err := q.Flag("disabled")
	switch {
	case err != nil:
		return nil, err
	case newPassword && password == "":
		return nil, &naming.InvalidError{Fault: naming.FaultAccount, Field: "password", Text: "password is empty: the former one stays"}
	case !newPassword && !logout && q.Word("disabled") == "":
		return nil, &naming.InvalidError{Fault: naming.FaultAccount, Field: "password", Text: "nothing to change: set password, disabled or logout=true"}
	}
	if err := q.Backend.Accounts.HasUser(q.Context(), name); err != nil {
		return nil, err
	}
	if newPassword {
		if err := access.CheckPassword(name, password); err != nil {
			return nil, err
		}
		if err := q.Backend.Accounts.ChangePassword(q.Context(), name, password); err != nil {
			return nil, err
		}
	}
	if q.Word("disabled") != "" {
		if err := q.Backend.Accounts.Disable(q.Context(), name, disabled); err != nil {
			return nil, err
		}
	}
	if logout {
		err = q.Backend.Accounts.Logout(q.Context(), name)
	}
	return "ok\n", err
}

func dropUser(q *request) (any, error) {
	if err := q.Backend.Accounts.HasUser(q.Context(), q.Params["user"]); err != nil {
		return nil, err
	}
	return "ok\n", q.Backend.Accounts.DeleteUser(q.Context(), q.Params["user"])
}

func setRole(q *request) (any, error) {
	if q.Method == http.MethodDelete {
		if err := q.Backend.Accounts.HasGrant(q.Context(), q.Params["user"], q.Params["role"]); err != nil {
			return nil, err
		}
		return "ok\n", q.Backend.Accounts.Revoke(q.Context(), q.Params["user"], q.Params["role"])
	}
	if err := q.Backend.Accounts.HasUser(q.Context(), q.Params["user"]); err != nil {
		return nil, err
	}
	if err := q.Backend.Accounts.CheckRole(q.Params["role"]); err != nil {
		return nil, err
	}
	return "ok\n", q.Backend.Accounts.Grant(q.Context(), q.Params["user"], q.Params["role"])
}

func addSecret(q *request) (any, error) {
	secret, err := q.Backend.Accounts.AddSecret(q.Context(), q.Text("username", ""))
	return map[string]string{"secret": secret}, err
}

func removeSecret(q *request) (any, error) {
	return "ok\n", q.Backend.Accounts.RemoveSecret(q.Context(), q.Params["id"])
}

func addRule(q *request) (any, error) {
	return "ok\n", q.Backend.Accounts.AddRule(q.Context(), q.Params["role"], q.Text("resource", ""), q.Text("action", ""))
}

// removeRules removes one rule of a role, or the whole role.
func removeRules(q *request) (any, error) {
	if r := (api.Rule{Resource: q.Text("resource", ""), Action: q.Text("action", "")}); r != (api.Rule{}) {
		if err := q.Backend.Accounts.HasRule(q.Context(), q.Params["role"], r); err != nil {
			return nil, err
		}
		return "ok\n", q.Backend.Accounts.RemoveRule(q.Context(), q.Params["role"], r.Resource, r.Action)
	}
	if err := q.Backend.Accounts.HasOwnRole(q.Context(), q.Params["role"]); err != nil {
		return nil, err
	}
	return "ok\n", q.Backend.Accounts.DeleteRole(q.Context(), q.Params["role"])
}

func newKey(q *request) (any, error) {
	now, err := q.Flag("now")
	if err != nil {
		return nil, err
	}
	if now {
		return "ok\n", q.Backend.Accounts.ReplaceKeys(q.Context())
	}
	return "ok\n", q.Backend.Accounts.NewKey(q.Context())
}
