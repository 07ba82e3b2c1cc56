package client

import (
	"context"

	"rollcall/api"
)

// NacosAccounts are the users of a Nacos server with their roles and permissions.
type NacosAccounts struct {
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

// Nacos reads the accounts of a Nacos server. The token must be that of its administrator.
func (c *Admin) Nacos(ctx context.Context) (out NacosAccounts, err error) {
	if out.V3, err = accounts(ctx, c, "user", &out.Users); err != nil {
		return out, err
	}
	if _, err = accounts(ctx, c, "role", &out.Roles); err != nil {
		return out, err
	}
	_, err = accounts(ctx, c, "permission", &out.Permissions)
	return out, err
}

// accounts reads the list of users, roles or permissions, and reports whether the server has the paths of v3.
func accounts[T comparable](ctx context.Context, c *Admin, kind string, into *[]T) (v3 bool, err error) {
	at := func(path string) func() error {
		return func() (err error) {
			*into, err = nacosList[T, T]{admin: c, path: path, key: func(item T) T { return item }}.all(ctx)
			return err
		}
	}
	old, err := eitherPath(at("/nacos/v3/auth/"+kind+"/list"), at("/nacos/v1/auth/"+kind+"s"))
	return !old, listFault(kind+"s", err)
}
