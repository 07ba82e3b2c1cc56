package admin

import (
	"context"
	"net/http"
	"slices"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/namingform"
	"rollcall/naming"
)

// FindServices returns the first limit services of a query, from as many pages as that takes; all if limit
// is 0. An unknown namespace is an [*api.Error] with [api.CodeNotFound]. Only Rollcall supports it.
func (c *Client) FindServices(ctx context.Context, q api.ServicesQuery, limit int) (api.ServiceList, error) {
	q.Consistent = q.Consistent || c.consistent
	var all api.ServiceList
	list, seen := api.List[api.ServiceRow]{Items: []api.ServiceRow{}}, make(map[api.ServiceName]bool)
	read := func(after string) (api.ServiceList, string, error) {
		q.Page = pageAfter(after, len(list.Items), limit)
		page, err := c.Call(ctx, endpoint.ListServices, q, nil)
		return page, page.Next, err
	}
	for page, err := range pages(q.After, read) {
		if err != nil {
			return all, err
		}
		page.Items = slices.DeleteFunc(page.Items, func(row api.ServiceRow) bool { return seen[row.ServiceName] })
		for _, row := range page.Items {
			seen[row.ServiceName] = true // a service that changes can move to a later page
		}
		appendPage(&list, page.List)
		all = page
		all.Items, all.Missing = list.Items, list.Missing
		if limit > 0 && len(list.Items) >= limit {
			break
		}
	}
	return all, nil
}

// NacosServices returns the services of all groups of a namespace from the catalog of Nacos 1 and 2.
// Of the counts, the rows have only Instances and Healthy.
func (c *Client) NacosServices(ctx context.Context, namespace string) ([]api.ServiceRow, error) {
	type catalog struct {
		Count       int
		ServiceList []struct {
			Name, GroupName               string
			IPCount, HealthyInstanceCount int
		}
	}
	read := func(no int) (page catalog, next int, err error) {
		q := namingform.Page(namespace, naming.DefaultGroup, no, api.MaxPageSize)
		q.Del("groupName")
		q.Set("withInstances", "false")
		err = c.call(ctx, http.MethodGet, "/nacos/v1/ns/catalog/services", q, &page)
		return page, no + 1, err
	}
	rows := []api.ServiceRow{}
	for page, err := range pages(1, read) {
		if err != nil {
			return nil, err
		}
		for _, s := range page.ServiceList {
			name := api.ServiceName{Namespace: namespace, Group: s.GroupName, Service: s.Name}
			rows = append(rows, api.ServiceRow{ServiceName: name, Instances: s.IPCount, Healthy: s.HealthyInstanceCount, States: []string{}})
		}
		if len(page.ServiceList) == 0 || len(rows) >= page.Count {
			break
		}
	}
	return rows, nil
}

// ChangeService changes single settings of a service, and returns the result.
func (c *Client) ChangeService(ctx context.Context, svc api.ServiceName, change api.ServiceChange) (api.Service, error) {
	if err := checkKeyEncoding(change.Metadata); err != nil {
		return api.Service{}, err
	}
	return c.Call(ctx, endpoint.ChangeService, svc, change)
}

// Checks returns the state of the health checks. An empty name
// selects all services of a namespace, an empty key all. Only Rollcall supports it.
func (c *Client) Checks(ctx context.Context, svc naming.ServiceKey) (api.Checks, error) {
	q := endpoint.ChecksQuery{Namespace: svc.Namespace}
	if svc.Name != "" {
		q.Group = svc.Group
		q.Service = svc.Grouped()
	}
	return c.CallForm(ctx, endpoint.ListChecks, q)
}

// Services returns one page of the names of a group's services, and the total number of
// services. The first page is 1.
func (c *Client) Services(ctx context.Context, namespace, group string, page, size int) (names []string, count int, err error) {
	var list struct {
		Count *int     `json:"count"`
		Doms  []string `json:"doms"`
	}
	q := namingform.Page(namespace, group, page, size)
	if err := c.call(ctx, http.MethodGet, "/nacos"+namingform.PathServices, q, &list); err != nil {
		return nil, 0, err
	}
	if list.Count == nil {
		return nil, 0, c.unexpectedAnswer()
	}
	return list.Doms, *list.Count, nil
}
