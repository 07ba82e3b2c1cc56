package adminapi

import (
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/internal/endpoint"
	"rollcall/server/internal/access"
)

// maxChangedRoles limits each list of a request. It is the number of roles that a user can have.
const maxChangedRoles = 1000

func userRoutes() []route {
	return []route{
		call(endpoint.CreateUser, access.Admin,
			"Create a user with its roles, or an application with its first token", createUser, anytime),
		call(endpoint.ChangeRoles, access.Admin,
			"Grant and revoke roles of a user, all or none", changeRoles, anytime),
		call(endpoint.WaitRemovals, access.LoggedIn,
			"Wait briefly until all nodes have the stored removals of access; it changes nothing", waitRemovals, anytime),
	}
}

func createUser(q *request, at api.UserQuery, u api.NewUser) (out api.UserCreated, err error) {
	if refusal := q.requireNoAnonymous(u.Force); refusal != nil {
		return out, refusal
	}
	if err := checkRoleList("roles", u.Roles); err != nil {
		return out, err
	}
	if u.Token == nil {
		if u.Password != "" {
			if err := account.CheckPassword(at.User, u.Password); err != nil {
				return out, err
			}
		}
		return out, q.Backend.Accounts.AddUser(q.Context(), at.User, u.Password, u.Roles...)
	}
	if u.Password != "" {
		return out, conflictingValue("token", "send a password for a person, or a token for an application",
			"body.token excludes body.password")
	}
	terms, err := secretTerms(u.Token.Description, u.Token.TTL)
	if err != nil {
		return out, err
	}
	out.Token, err = q.Backend.Accounts.AddApplication(q.Context(), at.User, terms, u.Roles...)
	return out, err
}

func checkRoleList(field string, roles []string) error {
	if len(roles) > maxChangedRoles {
		return tooMany(field, maxChangedRoles, "put the rules into fewer roles",
			"body.%s has %d roles, the limit is %d", field, len(roles), maxChangedRoles)
	}
	return nil
}

func changeRoles(q *request, at api.UserQuery, c api.RolesChange) (none, error) {
	if len(c.Grant)+len(c.Revoke) == 0 {
		return none{}, missingValue("body", "send grant or revoke", "the body changes nothing")
	}
	if err := checkRoleList("grant", c.Grant); err != nil {
		return none{}, err
	}
	if err := checkRoleList("revoke", c.Revoke); err != nil {
		return none{}, err
	}
	accounts := q.Backend.Accounts
	err := q.decide(consistency.Everything, func(tx *consistency.Tx) error {
		for _, role := range c.Grant {
			if err := accounts.CheckRole(role); err != nil {
				return err
			}
		}
		return accounts.EditUser(q.Context(), tx, at.User, access.UserEdit{Grant: c.Grant, Revoke: c.Revoke})
	})
	if err != nil || len(c.Revoke) == 0 {
		return none{}, err
	}
	return none{}, q.awaitOtherNodes()
}

// waitRemovals needs no permission, because an administrator may have revoked their own role.
func waitRemovals(q *request, _, _ none) (none, error) {
	if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil { // another node may have stored the removal
		return none{}, err
	}
	return none{}, q.awaitOtherNodes()
}

// awaitOtherNodes waits briefly until the other nodes have all that this one has applied.
func (q *request) awaitOtherNodes() error {
	lacking := access.AwaitRemoval(q.Context(), q.Backend.Operator, 0)
	if len(lacking) == 0 {
		return nil
	}
	nodes := strings.Join(lacking, ",")
	return &api.Error{
		Code: api.CodeUnavailable, Reason: api.ReasonRemovalPending, Value: nodes,
		Text: "the removal is stored, but has not reached " + nodes + ", where the access may continue until then",
		Hint: endpoint.WaitRemovals.String() + " waits again; if a node is gone for good, run rollcall node remove",
	}
}
