package httpapi

import (
	"crypto/rand"
	"net/http"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/access"
)

// The calls of Nacos for users, roles and permissions (protocol/security.md 5).

// firstAdmin is the user that Nacos's calls create as the first administrator.
const firstAdmin = "nacos"

// bareInV1 returns a result that only v3 puts into an envelope.
func bareInV1(q *request, result raw) any {
	if q.version == 1 {
		return jsonBody(result)
	}
	return result
}

// accountPage returns the page of a list that a request asks for.
func accountPage[T any](q *request, list []T, element func(T) raw) (any, error) {
	page, err := pageV3(q, list, element)
	if err != nil {
		return nil, err
	}
	return bareInV1(q, page), nil
}

// selects reports whether a value is one that a list is searched for.
func (q *request) selects(name, value string) bool {
	want := q.text(name, "")
	return want == "" || want == value || q.word("search") == "blur" && naming.Matches(want, value)
}

func (s *Server) createAdmin(q *request) (any, error) {
	if len(s.guard.Admins()) > 0 {
		text := "have admin user cannot use it"
		if q.version != 1 {
			return jsonBody(object("code", http.StatusConflict, "message", text+".", "data", nil)), nil
		}
		return jsonBody(object("code", http.StatusConflict, "message", nil, "data", text)), nil
	}
	if !s.guard.MayCreateAdmin(q.pass.Caller()) {
		return nil, q.pass.Require(access.Admin, naming.ServiceKey{})
	}
	password := q.text("password", "")
	if password == "" {
		password = rand.Text()
	}
	if err := s.guard.AddUser(q.Context(), firstAdmin, password, access.RoleAdmin); err != nil {
		return nil, err
	}
	return bareInV1(q, object("username", firstAdmin, "password", password)), nil
}

func (s *Server) createUser(q *request) (any, error) {
	name := q.text("username", "")
	if name == firstAdmin && q.version == 1 {
		return jsonBody(object("code", http.StatusConflict, "message", nil, "data", "the user nacos is created by POST /nacos/v1/auth/users/admin")), nil
	}
	return "create user ok!", s.guard.AddUser(q.Context(), name, q.params["password"])
}

// changePassword is for administrators, and for users themselves.
func (s *Server) changePassword(q *request) (any, error) {
	name := q.text("username", "")
	if name != q.pass.Caller().Name {
		if err := q.pass.Require(access.Admin, naming.ServiceKey{}); err != nil {
			return nil, err
		}
	}
	return "update user ok!", s.guard.ChangePassword(q.Context(), name, q.params["newPassword"])
}

func (s *Server) deleteUser(q *request) (any, error) {
	return "delete user ok!", s.guard.DeleteUser(q.Context(), q.text("username", ""))
}

func (s *Server) users(q *request) (any, error) {
	list := slices.DeleteFunc(s.guard.Users(), func(u api.User) bool { return !q.selects("username", u.Name) })
	return accountPage(q, list, func(u api.User) raw { return object("username", u.Name, "password", "") })
}

// searchNames lists the names that contain a text.
func searchNames(q *request, text string, names []string) any {
	found := []string{}
	for _, name := range names {
		if strings.Contains(name, text) {
			found = append(found, name)
		}
	}
	return bareInV1(q, appendValue(nil, found))
}

func (s *Server) searchUsers(q *request) (any, error) {
	var names []string
	for _, u := range s.guard.Users() {
		names = append(names, u.Name)
	}
	return searchNames(q, q.text("username", ""), names), nil
}

func (s *Server) grant(q *request) (any, error) {
	role, name := q.text("role", ""), q.text("username", "")
	if role == access.RoleAdmin {
		return nil, &naming.InvalidError{Fault: naming.FaultAccount, Field: "role", Text: "role '" + role + "' is not permitted to create!"}
	}
	if !slices.ContainsFunc(s.guard.Users(), func(u api.User) bool { return u.Name == name }) {
		return nil, &naming.InvalidError{Fault: naming.FaultAccount, Field: "username", Text: "user '" + naming.Clip(name) + "' not found!"}
	}
	return "add role ok!", s.guard.Grant(q.Context(), name, role)
}

// revoke takes a role from a user, or without a user from all.
func (s *Server) revoke(q *request) (any, error) {
	role, name := q.text("role", ""), q.text("username", "")
	err := error(nil)
	if name == "" {
		err = s.guard.DeleteRole(q.Context(), role)
	} else {
		err = s.guard.Revoke(q.Context(), name, role)
	}
	return "delete role of user " + name + " ok!", err
}

// bound is a role of a user.
type bound struct{ role, user string }

func (s *Server) bindings() (out []bound) {
	for _, u := range s.guard.Users() {
		for _, role := range u.Roles {
			out = append(out, bound{role, u.Name})
		}
	}
	return out
}

func (s *Server) roles(q *request) (any, error) {
	list := slices.DeleteFunc(s.bindings(), func(b bound) bool { return !q.selects("role", b.role) || !q.selects("username", b.user) })
	return accountPage(q, list, func(b bound) raw { return object("role", b.role, "username", b.user) })
}

func (s *Server) searchRoles(q *request) (any, error) {
	var names []string
	for _, b := range s.bindings() {
		names = append(names, b.role)
	}
	slices.Sort(names)
	return searchNames(q, q.text("role", ""), slices.Compact(names)), nil
}

func (s *Server) addPermission(q *request) (any, error) {
	role := q.text("role", "")
	if err := s.guard.CheckRole(role); err != nil {
		return nil, err
	}
	return "add permission ok!", s.guard.AddRule(q.Context(), role, q.text("resource", ""), q.text("action", ""))
}

func (s *Server) removePermission(q *request) (any, error) {
	return "delete permission ok!", s.guard.RemoveRule(q.Context(), q.text("role", ""), q.text("resource", ""), q.text("action", ""))
}

// permission is a rule of a role.
type permission struct {
	role string
	api.Rule
}

func (s *Server) rules() (out []permission) {
	for _, r := range s.guard.Roles() {
		for _, rule := range r.Rules {
			out = append(out, permission{r.Name, rule})
		}
	}
	return out
}

// permissions lists rules. In v1 a request without a search asks whether a role has one.
func (s *Server) permissions(q *request) (any, error) {
	if q.version == 1 && q.word("search") == "" {
		return s.hasPermission(q)
	}
	list := slices.DeleteFunc(s.rules(), func(p permission) bool { return !q.selects("role", p.role) })
	return accountPage(q, list, func(p permission) raw {
		return object("role", p.role, "resource", p.Resource, "action", p.Action)
	})
}

func (s *Server) hasPermission(q *request) (any, error) {
	want := permission{q.text("role", ""), api.Rule{Resource: q.text("resource", ""), Action: q.text("action", "")}}
	return slices.Contains(s.rules(), want), nil
}

// The calls of the command line.

func (s *Server) listUsers(*request) (any, error) { return s.guard.Users(), nil }

func (s *Server) listRoles(*request) (any, error) { return s.guard.Roles(), nil }

func (s *Server) listSecrets(*request) (any, error) { return s.guard.Secrets(), nil }

func (s *Server) listRefused(*request) (any, error) { return s.guard.Report(), nil }

// addUser creates a user. The first one ends the service for clients on this machine without a login,
// so it must be forced while there are some.
func (s *Server) addUser(q *request) (any, error) {
	name, password := q.text("username", ""), q.params["password"]
	force, err := q.ownFlag("force")
	if err != nil {
		return nil, err
	}
	if c := q.registry.Counts(); !force && !s.guard.Observes() && s.guard.ServesAnonymous() && c.Connections+c.EphemeralPublishers > 0 {
		return answer{http.StatusConflict, plainText, []byte("clients without a login use this server, and will be refused from the first user on: " +
			"repeat the command with --force (the call with force=true), or start the server with --anonymous write until they have a login\n")}, nil
	}
	roles := slices.DeleteFunc(strings.Split(q.text("roles", ""), ","), func(role string) bool { return role == "" })
	if hash := q.text("hash", ""); hash != "" {
		return "ok\n", s.guard.ImportUser(q.Context(), name, hash, roles...)
	}
	if password != "" {
		if err := access.CheckPassword(name, password); err != nil {
			return nil, err
		}
	}
	return "ok\n", s.guard.AddUser(q.Context(), name, password, roles...)
}

// changeUser changes what the request names.
func (s *Server) changeUser(q *request) (any, error) {
	name := q.params["user"]
	logout, err := q.ownFlag("logout")
	if err != nil {
		return nil, err
	}
	password, newPassword := q.params["password"]
	disabled, err := q.ownFlag("disabled")
	switch {
	case err != nil:
		return nil, err
	case newPassword && password == "":
		return nil, &naming.InvalidError{Fault: naming.FaultAccount, Field: "password", Text: "password is empty: the former one stays"}
	case !newPassword && !logout && q.word("disabled") == "":
		return nil, &naming.InvalidError{Fault: naming.FaultAccount, Field: "password", Text: "nothing to change: set password, disabled or logout=true"}
	}
	if err := s.guard.HasUser(q.Context(), name); err != nil {
		return nil, err
	}
	if newPassword {
		if err := access.CheckPassword(name, password); err != nil {
			return nil, err
		}
		if err := s.guard.ChangePassword(q.Context(), name, password); err != nil {
			return nil, err
		}
	}
	if q.word("disabled") != "" {
		if err := s.guard.Disable(q.Context(), name, disabled); err != nil {
			return nil, err
		}
	}
	if logout {
		err = s.guard.Logout(q.Context(), name)
	}
	return "ok\n", err
}

func (s *Server) dropUser(q *request) (any, error) {
	if err := s.guard.HasUser(q.Context(), q.params["user"]); err != nil {
		return nil, err
	}
	return "ok\n", s.guard.DeleteUser(q.Context(), q.params["user"])
}

func (s *Server) setRole(q *request) (any, error) {
	if q.Method == http.MethodDelete {
		if err := s.guard.HasGrant(q.Context(), q.params["user"], q.params["role"]); err != nil {
			return nil, err
		}
		return "ok\n", s.guard.Revoke(q.Context(), q.params["user"], q.params["role"])
	}
	if err := s.guard.HasUser(q.Context(), q.params["user"]); err != nil {
		return nil, err
	}
	if err := s.guard.CheckRole(q.params["role"]); err != nil {
		return nil, err
	}
	return "ok\n", s.guard.Grant(q.Context(), q.params["user"], q.params["role"])
}

func (s *Server) addSecret(q *request) (any, error) {
	secret, err := s.guard.AddSecret(q.Context(), q.text("username", ""))
	return object("secret", secret), err
}

func (s *Server) removeSecret(q *request) (any, error) {
	return "ok\n", s.guard.RemoveSecret(q.Context(), q.params["id"])
}

func (s *Server) addRule(q *request) (any, error) {
	return "ok\n", s.guard.AddRule(q.Context(), q.params["role"], q.text("resource", ""), q.text("action", ""))
}

// removeRules removes one rule of a role, or the whole role.
func (s *Server) removeRules(q *request) (any, error) {
	if r := (api.Rule{Resource: q.text("resource", ""), Action: q.text("action", "")}); r != (api.Rule{}) {
		if err := s.guard.HasRule(q.Context(), q.params["role"], r); err != nil {
			return nil, err
		}
		return "ok\n", s.guard.RemoveRule(q.Context(), q.params["role"], r.Resource, r.Action)
	}
	if err := s.guard.HasOwnRole(q.Context(), q.params["role"]); err != nil {
		return nil, err
	}
	return "ok\n", s.guard.DeleteRole(q.Context(), q.params["role"])
}

func (s *Server) newKey(q *request) (any, error) {
	now, err := q.ownFlag("now")
	if err != nil {
		return nil, err
	}
	if now {
		return "ok\n", s.guard.ReplaceKeys(q.Context())
	}
	return "ok\n", s.guard.NewKey(q.Context())
}
