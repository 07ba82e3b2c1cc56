package nacos

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"

	"golang.org/x/sync/errgroup"

	"rollcall/naming"
)

// internalNamespace has the markers with which Nacos 3.3 converts its own data.
const internalNamespace = "_nacos_internal_"

// Namespace is a created namespace.
type Namespace struct {
	ID          string `json:"namespace"`
	Name        string `json:"namespaceShowName"`
	Description string `json:"namespaceDesc"`
}

// Namespaces returns the created namespaces and the default one. Clients can also use others.
func (c *Client) Namespaces(ctx context.Context) ([]Namespace, error) {
	all, err := unpaged[Namespace](ctx, c, "/v1/console/namespaces", "/v3/admin/core/namespace/list")
	for n := range all {
		all[n].ID = cmp.Or(all[n].ID, naming.DefaultNamespace)
	}
	return all, err
}

// WriteNamespace creates a namespace, or replaces its name and description.
func (c *Client) WriteNamespace(ctx context.Context, n Namespace, exists bool) error {
	method, id, name := http.MethodPost, "customNamespaceId", "namespaceName"
	if exists {
		method, id, name = http.MethodPut, "namespace", c.pick("namespaceShowName", name)
	}
	form := url.Values{c.pick(id, "namespaceId"): {n.ID}, name: {n.Name}, "namespaceDesc": {n.Description}}
	return c.call(ctx, method, c.pick("/v1/console/namespaces", "/v3/admin/core/namespace"), form, nil)
}

// NamespaceIDs returns the created namespaces and, if the server has the v1 API, all others with services. It is cheap.
func (c *Client) NamespaceIDs(ctx context.Context) ([]string, error) {
	ids, err := c.namespacesOfNames(ctx)
	if err != nil && !unsupported(err) {
		return nil, err
	}
	created, err := c.Namespaces(ctx)
	for _, n := range created {
		ids = append(ids, n.ID)
	}
	return distinct(ids), err
}

func (c *Client) namespacesOfNames(ctx context.Context) (ids []string, err error) {
	names, err := c.namesV1(ctx, "")
	for id, services := range names {
		if len(services) > 0 {
			ids = append(ids, id)
		}
	}
	return distinct(ids), err
}

// NamespacesOfServices returns the namespaces that have services. Nacos 3 needs a call for each client.
func (c *Client) NamespacesOfServices(ctx context.Context) ([]string, error) {
	if c.dialect() == v1 {
		return c.namespacesOfNames(ctx)
	}
	clients, err := c.ClientIDs(ctx)
	ids := make([][]string, len(clients))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(4)
	for n, id := range clients {
		g.Go(func() error {
			var answer struct {
				Data []struct{ NamespaceID string }
			}
			err := c.get(ctx, "/v3/admin/ns/client/publish/list", url.Values{"clientId": {id}}, &answer)
			if unsupported(err) { // the client has left
				return nil
			}
			for _, service := range answer.Data {
				ids[n] = append(ids[n], service.NamespaceID)
			}
			return err
		})
	}
	err = cmp.Or(err, g.Wait())
	return distinct(slices.Concat(ids...)), err
}

// NamespacesOfConfigs returns the namespaces that have configurations. It downloads all contents from Nacos 2.
func (c *Client) NamespacesOfConfigs(ctx context.Context) (ids []string, err error) {
	type row struct{ Tenant, NamespaceID, Group, GroupName, DataID string }
	rows, err := searchConfigs[row](c.call, c.dialect(), "blur", "*", "").all(ctx, itself)
	for _, r := range rows {
		if r.NamespaceID != internalNamespace {
			ids = append(ids, cmp.Or(r.Tenant, r.NamespaceID))
		}
	}
	return distinct(ids), err
}

// distinct sorts the ids of namespaces, and gives the default one its name.
func distinct(ids []string) []string {
	for n, id := range ids {
		ids[n] = cmp.Or(id, naming.DefaultNamespace)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
