package adminapi

import (
	"context"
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

// addUser creates a user. The first one locks out the clients on this machine that have no credentials,
// so it must be forced while there are some.
func addUser(q *request, u endpoint.NewUser) (plainText, error) {
	accounts, c := q.Backend.Accounts, q.Backend.Registry.Counts()
	if !u.Force && !accounts.ObservesClients() && accounts.ServesAnonymous() && c.Connections+c.EphemeralPublishers > 0 {
		text := "clients without credentials use this server, and will be refused from the first user on: repeat the command with " +
			"--force (the call with force=true), or start the server with --auth observe-clients until they have credentials"
		return "", released(&api.Error{Code: api.CodeConflict, Reason: api.ReasonAnonymousClients, Text: text})
	}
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
	accounts := q.Backend.Accounts
	switch {
	case c.Password != nil && *c.Password == "":
		return "", noChange("password is empty: the previous one stays")
	case c.Password != nil && c.Hash != "":
		return "", noChange("password and hash are both set: send only one of them")
	case c.Password == nil && c.Hash == "" && !c.Logout && c.Disabled == nil:
		return "", noChange("nothing to change: set password, disabled or logout=true")
	}
	if err := q.decide(consistency.Everything, func(tx *consistency.Tx) error {
		return applyUserChange(q.Context(), tx, accounts, c)
	}); err != nil {
		return "", err
	}
	if onlyEnables := c.Password == nil && c.Hash == "" && !c.Logout && !*c.Disabled; onlyEnables {
		return done, nil
	}
	return done, q.awaitWithdrawal(c.User, nil)
}

func applyUserChange(ctx context.Context, tx *consistency.Tx, accounts *access.Guard, c endpoint.UserChange) error {
	if err := accounts.HasUser(c.User); err != nil {
		return err
	}
	if c.Password != nil {
		if err := account.CheckPassword(c.User, *c.Password); err != nil {
			return err
		}
	}
	if c.Disabled != nil { // first, because it is refused for the last administrator
		if err := accounts.Disable(ctx, tx, c.User, *c.Disabled); err != nil {
			return err
		}
	}
	if c.Password != nil {
		if err := accounts.ChangePassword(ctx, tx, c.User, *c.Password); err != nil {
			return err
		}
	}
	if c.Hash != "" {
		if err := accounts.ImportPassword(ctx, tx, c.User, c.Hash); err != nil {
			return err
		}
	}
	if c.Logout {
		return accounts.Logout(ctx, tx, c.User)
	}
	return nil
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
	terms := access.SecretTerms{Description: owner.Description}
	if owner.TTL != nil {
		ttl, err := account.ParseTTL(*owner.TTL)
		if err != nil {
			return endpoint.NewSecret{}, err
		}
		terms.Expires = time.Now().Add(ttl).Truncate(time.Millisecond)
	}
	secret, err := q.Backend.Accounts.AddSecretWith(q.Context(), owner.User, terms)
	return endpoint.NewSecret{Secret: secret, ID: account.TokenID(secret), Expires: terms.Expires}, err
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
