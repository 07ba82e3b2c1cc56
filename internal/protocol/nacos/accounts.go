package nacos

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"rollcall/api"
)

// Accounts are the users of a server with their roles and permissions.
type Accounts struct {
	Users []struct {
		Name string `json:"username"`
		Hash string `json:"password"`
	}
	Roles []struct {
		Name string `json:"role"`
		User string `json:"username"`
	}
	Permissions []struct {
		Role string `json:"role"`
		api.Rule
	}
	V3 bool // the server is Nacos 3.x; there, "public" in a rule means the default namespace
}

// Login returns a token and its lifetime, which is 0 if the server names none.
func (c *Client) Login(ctx context.Context, name, password string) (token string, seconds int64, err error) {
	var answer struct {
		AccessToken string
		TokenTTL    int64
	}
	form := url.Values{"username": {name}, "password": {password}}
	err = c.either(func(d dialect) error {
		return c.call(ctx, http.MethodPost, d.pick("/v1/auth/users/login", "/v3/auth/user/login"), form, &answer)
	})
	return answer.AccessToken, answer.TokenTTL, err
}

// Accounts needs the administrator. The error is [errors.ErrUnsupported] if the server lacks the plugin for users.
func (c *Client) Accounts(ctx context.Context) (a Accounts, err error) {
	if err = readAccounts(ctx, c, "user", &a.Users); err != nil {
		return a, err
	}
	if err = readAccounts(ctx, c, "role", &a.Roles); err != nil {
		return a, err
	}
	err = readAccounts(ctx, c, "permission", &a.Permissions)
	a.V3 = c.dialect() == v3
	a.dropGrants()
	return a, err
}

// dropGrants removes the roles in which Nacos 3.3 stores who else may use the AI resources of an owner. They permit
// nothing without an ordinary rule, and Rollcall has no owners.
func (a *Accounts) dropGrants() {
	const grantRole = "__nacos_vis__."
	for n, r := range slices.Backward(a.Roles) {
		if strings.HasPrefix(r.Name, grantRole) {
			a.Roles = slices.Delete(a.Roles, n, n+1)
		}
	}
	for n, p := range slices.Backward(a.Permissions) {
		if strings.HasPrefix(p.Role, grantRole) {
			a.Permissions = slices.Delete(a.Permissions, n, n+1)
		}
	}
}

func readAccounts[T comparable](ctx context.Context, c *Client, kind string, into *[]T) error {
	err := c.either(func(d dialect) (err error) {
		path := d.pick("/v1/auth/"+kind+"s", "/v3/auth/"+kind+"/list")
		*into, err = list[T]{c, path, url.Values{"search": {"accurate"}}, pageSize}.all(ctx, itself)
		return err
	})
	if err != nil {
		return listFault(kind+"s", err)
	}
	return nil
}

// Grant gives a role to a user.
func (c *Client) Grant(ctx context.Context, user, role string) error {
	form := url.Values{"username": {user}, "role": {role}}
	return c.call(ctx, http.MethodPost, c.pick("/v1/auth/roles", "/v3/auth/role"), form, nil)
}

// Allow adds a rule to a role.
func (c *Client) Allow(ctx context.Context, role string, rule api.Rule) error {
	form := url.Values{"role": {role}, "resource": {rule.Resource}, "action": {rule.Action}}
	return c.call(ctx, http.MethodPost, c.pick("/v1/auth/permissions", "/v3/auth/permission"), form, nil)
}
