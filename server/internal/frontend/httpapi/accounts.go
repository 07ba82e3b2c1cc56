package httpapi

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"slices"
	"strings"

	"rollcall/consistency"
	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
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
	want := q.Text(name, "")
	blur := q.Word("search") == "blur" || q.isV3() && strings.EqualFold(q.Word("search"), "blur")
	return want == "" || want == value || blur && naming.Matches(want, value)
}

// withdraw decides a removal of access, and returns once the other nodes have it too. Such a removal can be repeated.
func (q *request) withdraw(remove func(*consistency.Tx) error) error {
	if err := q.decide(remove); err != nil {
		return err
	}
	return q.awaitWithdrawal()
}

func (q *request) awaitWithdrawal() error {
	if lacking := access.AwaitRemoval(q.Context(), q.operator, 0); len(lacking) > 0 {
		pending := &access.PendingError{Nodes: lacking}
		return nacos.Answer{Status: http.StatusServiceUnavailable, Code: wire.CodeServerError, Text: pending.Error()}
	}
	return nil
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
		if err := q.pass.Require(access.Admin, naming.ServiceKey{}); err != nil {
			return nil, err
		}
	}
	q.pass.Audit()
	chosen := q.Text("password", "")
	password := cmp.Or(chosen, rand.Text())
	if err := s.guard.AddUser(q.pass.Attribute(q.Context()), firstAdmin, password, account.RoleAdmin); err != nil {
		return nil, err
	}
	s.warnOfWeakPassword(q, firstAdmin, chosen)
	return bareInV1(q, object("username", firstAdmin, "password", password)), nil
}

// warnOfWeakPassword warns of a stored password that Rollcall's own API would refuse. Nacos accepts any, and
// the scripts written for it must keep working.
func (s *Server) warnOfWeakPassword(q *request, name, password string) {
	user := problem.Subject{Source: name}
	problem.PasswordWeak.Set(s.log, user, nil) // that of the previous password
	if err := account.CheckPassword(name, password); err != nil && password != "" {
		problem.PasswordWeak.Seen(s.log, user, err, "user", name) // it may be replaced at another node
		q.w.Header().Set(web.WarningHeader, err.Error()+"; replace it with rollcall user password")
	}
}

func (s *Server) createUser(q *request) (any, error) {
	name := q.Text("username", "")
	if name == firstAdmin && q.version == 1 {
		return jsonBody(object("code", http.StatusConflict, "message", nil, "data", "the user nacos is created by POST /nacos/v1/auth/users/admin")), nil
	}
	if err := s.guard.AddUser(q.Context(), name, q.params["password"]); err != nil {
		return nil, err
	}
	s.warnOfWeakPassword(q, name, q.params["password"])
	return "create user ok!", nil
}

// changePassword is for administrators, and for users themselves.
func (s *Server) changePassword(q *request) (any, error) {
	name := q.Text("username", "")
	if name != q.pass.Caller().Name {
		if err := q.pass.Require(access.Admin, naming.ServiceKey{}); err != nil {
			return nil, err
		}
	}
	q.pass.Audit()
	err := q.decide(func(tx *consistency.Tx) error {
		return s.guard.ChangePassword(q.pass.Attribute(q.Context()), tx, name, q.params["newPassword"])
	})
	if err != nil {
		return nil, err
	}
	s.warnOfWeakPassword(q, name, q.params["newPassword"])
	return "update user ok!", q.awaitWithdrawal()
}

func (s *Server) deleteUser(q *request) (any, error) {
	return "delete user ok!", q.withdraw(func(tx *consistency.Tx) error {
		return s.guard.DeleteUser(q.Context(), tx, q.Text("username", ""))
	})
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
	return searchNames(q, q.Text("username", ""), names), nil
}

func (s *Server) grant(q *request) (any, error) {
	role, name := q.Text("role", ""), q.Text("username", "")
	if role == account.RoleAdmin {
		return nil, &naming.InvalidError{Fault: naming.FaultAccount, Field: "role", Text: "role '" + role + "' is not permitted to create!"}
	}
	return "add role ok!", q.decide(func(tx *consistency.Tx) error {
		if s.guard.HasUser(name) != nil {
			return &naming.InvalidError{Fault: naming.FaultAccount, Field: "username", Text: "user '" + naming.Clip(name) + "' not found!"}
		}
		return s.guard.Grant(q.Context(), tx, name, role)
	})
}

// revoke takes a role from a user, or without a user from all.
func (s *Server) revoke(q *request) (any, error) {
	role, name := q.Text("role", ""), q.Text("username", "")
	return "delete role of user " + name + " ok!", q.withdraw(func(tx *consistency.Tx) error {
		if name == "" {
			return s.guard.DeleteRole(q.Context(), tx, role)
		}
		return s.guard.Revoke(q.Context(), tx, name, role)
	})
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
	return searchNames(q, q.Text("role", ""), slices.Compact(names)), nil
}

func (s *Server) addPermission(q *request) (any, error) {
	role := q.Text("role", "")
	return "add permission ok!", q.decide(func(tx *consistency.Tx) error {
		if err := s.guard.CheckRole(role); err != nil {
			return err
		}
		return s.guard.AddRule(q.Context(), tx, role, q.Text("resource", ""), q.Text("action", ""))
	})
}

func (s *Server) removePermission(q *request) (any, error) {
	return "delete permission ok!", q.withdraw(func(tx *consistency.Tx) error {
		return s.guard.RemoveRule(q.Context(), tx, q.Text("role", ""), q.Text("resource", ""), q.Text("action", ""))
	})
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
	if q.version == 1 && q.Word("search") == "" {
		return s.hasPermission(q)
	}
	list := slices.DeleteFunc(s.rules(), func(p permission) bool { return !q.selects("role", p.role) })
	return accountPage(q, list, func(p permission) raw {
		return object("role", p.role, "resource", p.Resource, "action", p.Action)
	})
}

func (s *Server) hasPermission(q *request) (any, error) {
	want := permission{q.Text("role", ""), api.Rule{Resource: q.Text("resource", ""), Action: q.Text("action", "")}}
	return jsonBody(codeResult(wire.CodeSuccess, slices.Contains(s.rules(), want))), nil // in v1 too
}
