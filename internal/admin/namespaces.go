package admin

import (
	"cmp"
	"context"
	"net/http"

	"rollcall/naming"
)

// NacosNamespaces returns the ids of the created namespaces, from the console API of Nacos 1 and 2.
func (c *Client) NacosNamespaces(ctx context.Context) (ids []string, err error) {
	var list struct{ Data []struct{ Namespace string } }
	err = c.call(ctx, http.MethodGet, "/nacos/v1/console/namespaces", nil, &list)
	for _, n := range list.Data {
		ids = append(ids, cmp.Or(n.Namespace, naming.DefaultNamespace))
	}
	return ids, err
}
