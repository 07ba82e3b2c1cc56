package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"rollcall/server/wire"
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
		wire.Rule
	}
}

// Nacos reads the accounts of a Nacos server. The token must be that of its administrator.
func (c *Admin) Nacos(ctx context.Context) (out NacosAccounts, err error) {
	return out, errors.Join(
		accounts(ctx, c, "users", "user/list", &out.Users),
		accounts(ctx, c, "roles", "role/list", &out.Roles),
		accounts(ctx, c, "permissions", "permission/list", &out.Permissions),
	)
}

func accounts[T any](ctx context.Context, c *Admin, v1, v3 string, into *[]T) error {
	return pages(ctx, c, v1, "/nacos/v1/auth/"+v1, url.Values{}, "/nacos/v3/auth/"+v3, url.Values{}, into)
}

// pages reads all pages of a list of Nacos 2.x or 3.x.
func pages[T any](ctx context.Context, c *Admin, what, v1 string, queryV1 url.Values, v3 string, queryV3 url.Values, into *[]T) error {
	type page struct {
		Items []T `json:"pageItems"`
		Pages int `json:"pagesAvailable"`
	}
	for no := 1; ; no++ {
		for _, q := range [...]url.Values{queryV1, queryV3} {
			q.Set("pageNo", strconv.Itoa(no))
			q.Set("pageSize", "500")
			q.Set("search", "accurate")
		}
		var answer struct {
			page
			Data page `json:"data"`
		}
		if err := c.call(ctx, http.MethodGet, v1, queryV1, &answer); err != nil {
			if c.call(ctx, http.MethodGet, v3, queryV3, &answer) != nil {
				return fmt.Errorf("read the %s of Nacos: %w", what, err)
			}
			answer.page = answer.Data
		}
		*into = append(*into, answer.Items...)
		if no >= answer.Pages {
			return nil
		}
	}
}
