package adminapi

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

func accountRoutes() []route {
	return []route{
		formStyle(inForm, endpoint.ListUsers, access.Admin, "All users", accountList((*access.Guard).Users)),
		formStyle(inForm, endpoint.AddUser, access.Admin, "Create a user; without a password for an application", addUser),
		formStyle(inForm, endpoint.ChangeUser, access.Admin,
			"Change the password of a user, disable it, or end its sessions", changeUser),
		formStyle(inForm, endpoint.RemoveUser, access.Admin, "Delete a user with its secrets", dropUser),
		formStyle(inForm, endpoint.GrantRole, access.Admin, "Give a role to a user", grantRole),
		formStyle(inForm, endpoint.RevokeRole, access.Admin, "Take a role from a user", revokeRole),
		formStyle(inForm, endpoint.ListSecrets, access.Admin,
			"Secrets of applications, without their texts", accountList((*access.Guard).Secrets)),
		formStyle(inForm, endpoint.AddSecret, access.Admin,
			"Make a secret with which an application logs in; with a ttl such as 720h it expires", addSecret),
		formStyle(inForm, endpoint.RemoveSecret, access.Admin, "Remove the secret of an application", removeSecret),
		formStyle(inForm, endpoint.ListRoles, access.Admin, "All roles with their rules", listRoles),
		formStyle(inForm, endpoint.AddRule, access.Admin, "Add a rule to a role", addRule),
		formStyle(inForm, endpoint.RemoveRule, access.Admin, "Remove a rule of a role, or the role", removeRules),
		formStyle(inForm, endpoint.ReplaceTokenKey, access.Admin,
			"Replace the key for tokens; with now=true all sessions end", newKey),
		formStyle(inForm, endpoint.ListRefused, access.ReadOperator,
			"Callers that this node refused, or would refuse if it did not only observe", accountList((*access.Guard).Report)),
	}
}

// accountList returns the handler of a list, which waits for a consistent read if the request asks for one.
func accountList[T any](list func(*access.Guard) []T) func(*request, endpoint.AccountsQuery) ([]T, error) {
	return func(q *request, query endpoint.AccountsQuery) ([]T, error) {
		if query.Consistent {
			if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil {
				return nil, err
			}
		}
		return list(q.Backend.Accounts), nil
	}
}

// requireNoAnonymous refuses the first user while it would lock out clients on this machine that have no credentials.
func (q *request) requireNoAnonymous(force bool) *api.Error {
	accounts, c := q.Backend.Accounts, q.Backend.Registry.Counts()
	if force || accounts.ObservesClients() || !accounts.ServesAnonymous() || c.Connections+c.EphemeralPublishers == 0 {
		return nil
	}
	text := "clients without credentials use this server, and will be refused from the first user on: " +
		"repeat the command with --force (the call with force=true), " +
		"or start the server with --auth observe-clients until they have credentials"
	return &api.Error{Code: api.CodeConflict, Reason: api.ReasonAnonymousClients, Text: text}
}

func addUser(q *request, u endpoint.NewUser) (plainText, error) {
	if refusal := q.requireNoAnonymous(u.Force); refusal != nil {
		return "", released(refusal)
	}
	accounts := q.Backend.Accounts
	roles := slices.DeleteFunc(strings.Split(orDefault(u.Roles, ""), ","), func(role string) bool { return role == "" })
	if orDefault(u.Hash, "") != "" {
		return done, accounts.ImportUser(q.Context(), u.Name, u.Hash, roles...)
	}
	if u.Password != "" {
		if err := account.CheckPassword(u.Name, u.Password); err != nil {
			return "", err
		}
	}
	return done, accounts.AddUser(q.Context(), u.Name, u.Password, roles...)
}

// changeUser changes only what the request has.
func changeUser(q *request, c endpoint.UserChange) (plainText, error) {
	switch {
	case c.Password != nil && *c.Password == "":
		return "", noChange("password is empty: the previous one stays")
	case c.Password != nil && c.Hash != "":
		return "", noChange("password and hash are both set: send only one of them")
	case c.Password == nil && c.Hash == "" && !c.Logout && c.Disabled == nil:
		return "", noChange("nothing to change: set password, disabled or logout=true")
	}
	if err := q.decide(consistency.Everything, func(tx *consistency.Tx) error {
		return applyUserChange(q, tx, c)
	}); err != nil {
		return "", err
	}
	if onlyEnables := c.Password == nil && c.Hash == "" && !c.Logout && !*c.Disabled; onlyEnables {
		return done, nil
	}
	return done, q.awaitWithdrawal(c.User, nil)
}

func applyUserChange(q *request, tx *consistency.Tx, c endpoint.UserChange) error {
	accounts := q.Backend.Accounts
	if err := accounts.HasUser(c.User); err != nil {
		return err
	}
	if c.Password != nil {
		if err := account.CheckPassword(c.User, *c.Password); err != nil {
			return err
		}
	}
	edit := access.UserEdit{Password: c.Password, Hash: c.Hash, Disabled: c.Disabled, Logout: c.Logout}
	return accounts.EditUser(q.Context(), tx, c.User, edit)
}

// withdraw runs remove as one decision, which ends some access, and waits for the other nodes.
func (q *request) withdraw(parameters any, remove func(*consistency.Tx) error) error {
	return q.awaitWithdrawal(parameters, q.decide(consistency.Everything, remove))
}

// awaitWithdrawal waits until the other nodes have a removal with this result. Requests to one endpoint with equal
// parameters are repeats of each other.
func (q *request) awaitWithdrawal(parameters any, result error) error {
	subject := fmt.Sprintf("%s %s %q", q.Method, q.URL.Path, parameters)
	err := q.Backend.Accounts.AwaitWithdrawal(q.Context(), q.Backend.Operator, subject, result)
	if pending, ok := errors.AsType[*access.PendingError](err); ok {
		return released(&api.Error{
			Code: api.CodeUnavailable, Reason: api.ReasonRemovalPending, Value: strings.Join(pending.Nodes, ","), Text: pending.Error(),
		})
	}
	return err
}

func noChange(text string) error {
	return &naming.InvalidError{Fault: naming.FaultAccount, Rule: naming.RuleRequired, Field: "password", Text: text}
}

func dropUser(q *request, at endpoint.UserPath) (plainText, error) {
	return done, q.withdraw(at, func(tx *consistency.Tx) error {
		if err := q.Backend.Accounts.HasUser(at.User); err != nil {
			return err
		}
		return q.Backend.Accounts.DeleteUser(q.Context(), tx, at.User)
	})
}

func grantRole(q *request, at endpoint.GrantPath) (plainText, error) {
	return done, q.decide(consistency.Everything, func(tx *consistency.Tx) error {
		if err := q.Backend.Accounts.HasUser(at.User); err != nil {
			return err
		}
		if err := q.Backend.Accounts.CheckRole(at.Role); err != nil {
			return err
		}
		return q.Backend.Accounts.Grant(q.Context(), tx, at.User, at.Role)
	})
}

func revokeRole(q *request, at endpoint.GrantPath) (plainText, error) {
	return done, q.withdraw(at, func(tx *consistency.Tx) error {
		if err := q.Backend.Accounts.HasGrant(at.User, at.Role); err != nil {
			return err
		}
		return q.Backend.Accounts.Revoke(q.Context(), tx, at.User, at.Role)
	})
}

func addSecret(q *request, owner endpoint.SecretOwner) (endpoint.NewSecret, error) {
	terms, err := secretTerms(owner.Description, owner.TTL)
	if err != nil {
		return endpoint.NewSecret{}, err
	}
	secret, err := q.Backend.Accounts.AddSecretWith(q.Context(), owner.User, terms)
	return endpoint.NewSecret{Secret: secret, ID: account.TokenID(secret), Expires: terms.Expires}, err
}

// secretTerms reads the properties of a new secret. Without a ttl it never expires.
func secretTerms(description string, ttl *string) (access.SecretTerms, error) {
	terms := access.SecretTerms{Description: description}
	if ttl == nil {
		return terms, nil
	}
	lifetime, err := account.ParseTTL(*ttl)
	terms.Expires = time.Now().Add(lifetime).Truncate(time.Millisecond)
	return terms, err
}

func removeSecret(q *request, at endpoint.SecretPath) (plainText, error) {
	return done, q.withdraw(at, func(tx *consistency.Tx) error {
		return q.Backend.Accounts.RemoveSecret(q.Context(), tx, at.ID)
	})
}

func newKey(q *request, rotation endpoint.KeyRotation) (plainText, error) {
	if rotation.Now {
		return done, q.withdraw("", func(tx *consistency.Tx) error { return q.Backend.Accounts.ReplaceKeys(q.Context(), tx) })
	}
	return done, q.Backend.Accounts.NewKey(q.Context())
}
