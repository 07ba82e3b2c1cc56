package admin

import (
	"cmp"
	"context"
	"net/http"

	"rollcall/api"
	"rollcall/naming"
)

// Namespaces returns the namespaces in which the caller may read something, from all pages. Only Rollcall
// supports it.
func (c *Client) Namespaces(ctx context.Context) (api.List[api.Namespace], error) {
	return everyPage[api.Namespace](ctx, c, "namespaces", func(p api.Page) any { return p })
}

// CreateNamespace creates a namespace. Only Rollcall supports it.
func (c *Client) CreateNamespace(ctx context.Context, id string, texts api.NamespaceChange) (api.Namespace, error) {
	return callAPI[api.Namespace](ctx, c, http.MethodPost, "namespaces", api.NamespaceQuery{Namespace: id}, texts)
}

// ChangeNamespace changes the name or the description of a created namespace. Only Rollcall supports it.
func (c *Client) ChangeNamespace(ctx context.Context, id string, texts api.NamespaceChange) (api.Namespace, error) {
	return callAPI[api.Namespace](ctx, c, http.MethodPatch, "namespaces", api.NamespaceQuery{Namespace: id}, texts)
}

// DeleteNamespace deletes a namespace. One with services or configurations is an [*api.Error] with
// [api.CodeConflict]. Only Rollcall supports it.
func (c *Client) DeleteNamespace(ctx context.Context, id string) error {
	_, err := callAPI[struct{}](ctx, c, http.MethodDelete, "namespaces", api.NamespaceQuery{Namespace: id}, nil)
	return err
}

// NacosNamespaces returns the ids of the created namespaces, from the console API of Nacos 1 and 2.
func (c *Client) NacosNamespaces(ctx context.Context) (ids []string, err error) {
	var list struct{ Data []struct{ Namespace string } }
	err = c.call(ctx, http.MethodGet, "/nacos/v1/console/namespaces", nil, &list)
	for _, n := range list.Data {
		ids = append(ids, cmp.Or(n.Namespace, naming.DefaultNamespace))
	}
	return ids, err
}
