package client

import (
	"context"
	"net/http"
	"slices"

	"rollcall/api"
	"rollcall/naming"
)

// FindServices returns the first limit services of a query, from as many pages as that takes; all if limit
// is 0. An unknown namespace is an [*api.Error] with [api.CodeNotFound]. Only Rollcall supports it.
func (c *Admin) FindServices(ctx context.Context, q api.ServicesQuery, limit int) (api.ServiceList, error) {
	q.Consistent = q.Consistent || c.consistent
	var all api.ServiceList
	rows, seen := []api.ServiceRow{}, make(map[api.ServiceName]bool)
	for {
		if q.Size = api.MaxPageSize; limit > 0 {
			q.Size = min(q.Size, limit-len(rows))
		}
		page, err := callAPI[api.ServiceList](ctx, c, http.MethodGet, "services", q, nil)
		if err != nil {
			return all, err
		}
		for _, row := range page.Items {
			if !seen[row.ServiceName] { // a service that changes can move to a later page
				rows, seen[row.ServiceName] = append(rows, row), true
			}
		}
		page.Items, page.Missing = rows, slices.Compact(slices.Sorted(slices.Values(append(all.Missing, page.Missing...))))
		if all, q.After = page, page.Next; q.After == "" || limit > 0 && len(rows) >= limit {
			return all, nil
		}
	}
}

// NacosServices returns the services of all groups of a namespace from the catalog of Nacos 1 and 2, which
// every release of Rollcall serves too. Of the counts, the rows have only Instances and Healthy.
func (c *Admin) NacosServices(ctx context.Context, namespace string) ([]api.ServiceRow, error) {
	rows := []api.ServiceRow{}
	for no := 1; ; no++ {
		var page struct {
			Count       int
			ServiceList []struct {
				Name, GroupName               string
				IPCount, HealthyInstanceCount int
			}
		}
		q := pageQuery(namespace, naming.DefaultGroup, no, api.MaxPageSize)
		q.Del("groupName")
		q.Set("withInstances", "false")
		if err := c.call(ctx, http.MethodGet, "/nacos/v1/ns/catalog/services", q, &page); err != nil {
			return nil, err
		}
		for _, s := range page.ServiceList {
			name := api.ServiceName{Namespace: namespace, Group: s.GroupName, Service: s.Name}
			rows = append(rows, api.ServiceRow{ServiceName: name, Instances: s.IPCount, Healthy: s.HealthyInstanceCount, States: []string{}})
		}
		if len(page.ServiceList) == 0 || len(rows) >= page.Count {
			return rows, nil
		}
	}
}
