package client

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

// FindServices returns the first limit services of a query, from as many pages as that takes; all if limit
// is 0. An unknown namespace is an [*api.Error] with [api.CodeNotFound]. Only Rollcall supports it.
func (c *Admin) FindServices(ctx context.Context, q api.ServicesQuery, limit int) (api.ServiceList, error) {
	q.Consistent = q.Consistent || c.consistent
	var all api.ServiceList
	list, seen := api.List[api.ServiceRow]{Items: []api.ServiceRow{}}, make(map[api.ServiceName]bool)
	read := func(after string) (api.ServiceList, string, error) {
		q.Page = pageAfter(after, len(list.Items), limit)
		page, err := callAPI[api.ServiceList](ctx, c, http.MethodGet, "services", q, nil)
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

// NacosServices returns the services of all groups of a namespace from the catalog of Nacos 1 and 2, which
// every release of Rollcall serves too. Of the counts, the rows have only Instances and Healthy.
func (c *Admin) NacosServices(ctx context.Context, namespace string) ([]api.ServiceRow, error) {
	type catalog struct {
		Count       int
		ServiceList []struct {
			Name, GroupName               string
			IPCount, HealthyInstanceCount int
		}
	}
	read := func(no int) (page catalog, next int, err error) {
		q := pageQuery(namespace, naming.DefaultGroup, no, api.MaxPageSize)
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

// Service returns the settings, the protection and the clusters of a service.
func (c *Admin) Service(ctx context.Context, svc api.ServiceName) (api.Service, error) {
	return callAPI[api.Service](ctx, c, http.MethodGet, "service", svc, nil)
}

// ChangeService changes single settings of a service, and returns the result.
func (c *Admin) ChangeService(ctx context.Context, svc api.ServiceName, change api.ServiceChange) (api.Service, error) {
	if err := checkKeyEncoding(change.Metadata); err != nil {
		return api.Service{}, err
	}
	return callAPI[api.Service](ctx, c, http.MethodPatch, "service", svc, change)
}

// DeleteService deletes a service without instances.
func (c *Admin) DeleteService(ctx context.Context, svc api.ServiceName) error {
	_, err := callAPI[struct{}](ctx, c, http.MethodDelete, "service", svc, nil)
	return err
}

// DismissOutage ends the problem [api.ProblemNoInstances] of a retired service. It is reported again after the service
// has had an instance in traffic.
func (c *Admin) DismissOutage(ctx context.Context, svc api.ServiceName) error {
	_, err := callAPI[struct{}](ctx, c, http.MethodPost, "service/dismiss", svc, nil)
	return err
}

// CheckSettings returns the check settings of one or all clusters of a service.
func (c *Admin) CheckSettings(ctx context.Context, name api.ClusterName) (api.List[api.CheckSettings], error) {
	return callAPI[api.List[api.CheckSettings]](ctx, c, http.MethodGet, "checks/settings", name, nil)
}

// ChangeCheck changes single check settings of a cluster, and returns the result.
func (c *Admin) ChangeCheck(ctx context.Context, name api.ClusterName, change api.CheckChange) (api.CheckSettings, error) {
	return callAPI[api.CheckSettings](ctx, c, http.MethodPatch, "checks/settings", name, change)
}

// Probe has each node probe persistent instances once.
func (c *Admin) Probe(ctx context.Context, f api.InstanceFilter) (api.List[api.Probe], error) {
	return callBulk[api.List[api.Probe]](ctx, c, http.MethodPost, "checks/probe", f, nil)
}

// Checks returns the state of the health checks of persistent instances. An empty name
// selects all services of a namespace, an empty key all. Only Rollcall supports it.
func (c *Admin) Checks(ctx context.Context, svc naming.ServiceKey) (api.Checks, error) {
	q := url.Values{}
	if svc.Name != "" {
		q = serviceQuery(svc)
	} else if svc.Namespace != "" {
		q.Set("namespaceId", svc.Namespace)
	}
	var out api.Checks
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/checks", q, &out)
	return out, err
}

// Services returns one page of the names of a group's services, and the total number of
// services. The first page is 1.
func (c *Admin) Services(ctx context.Context, namespace, group string, page, size int) (names []string, count int, err error) {
	var list struct {
		Count int      `json:"count"`
		Doms  []string `json:"doms"`
	}
	err = c.call(ctx, http.MethodGet, "/nacos"+pathServices, pageQuery(namespace, group, page, size), &list)
	return list.Doms, list.Count, err
}

// Instances returns the enabled instances of a service; clusters is a comma separated list,
// empty for all.
func (c *Admin) Instances(ctx context.Context, svc naming.ServiceKey, clusters string, healthyOnly bool) (Listing, error) {
	var s Listing
	err := c.call(ctx, http.MethodGet, "/nacos"+pathList, listQuery(svc, naming.Filter{Clusters: clusters, HealthyOnly: healthyOnly}), &s)
	return s, err
}

// Instance returns an instance with the overrides of operators, also a disabled one.
func (c *Admin) Instance(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) (ListedInstance, error) {
	var answer struct{ Data ListedInstance }
	err := c.call(ctx, http.MethodGet, "/nacos/v3/admin/ns/instance", addressQuery(svc, k), &answer)
	return answer.Data, err
}

// Register registers an instance over HTTP. An ephemeral instance expires without calls of
// Beat.
func (c *Admin) Register(ctx context.Context, svc naming.ServiceKey, i naming.Instance) error {
	if err := checkEncoding(i.Metadata); err != nil {
		return err
	}
	return c.call(ctx, http.MethodPost, "/nacos"+pathInstance, instanceQuery(svc, i), nil)
}

// Deregister removes an instance that was registered over HTTP. It fails if there is none. Only
// Rollcall supports it.
//
// Deprecated: Use [Admin.RemoveInstances], which removes instances of any kind.
// Only nodes without that route need this call; see [LacksRoute].
func (c *Admin) Deregister(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) error {
	return c.call(ctx, http.MethodDelete, "/rollcall/v1/instance", addressQuery(svc, k), nil)
}

// DeregisterInstance removes an instance that was registered over HTTP, if it is of the kind that
// i.Ephemeral names. An unknown instance is no error. Nacos supports it, too.
func (c *Admin) DeregisterInstance(ctx context.Context, svc naming.ServiceKey, i naming.Instance) error {
	return c.call(ctx, http.MethodDelete, "/nacos"+pathInstance, instanceQuery(svc, i), nil)
}

// Beat sends a heartbeat for an ephemeral instance, which also registers an unknown one. It
// returns the time until the next heartbeat.
func (c *Admin) Beat(ctx context.Context, svc naming.ServiceKey, i naming.Instance) (time.Duration, error) {
	if err := checkEncoding(i.Metadata); err != nil {
		return 0, err
	}
	q := serviceQuery(svc)
	q.Set("beat", heartbeatJSON(svc, i, i.BeatInterval(naming.DefaultBeatInterval)))
	var answer struct {
		IntervalMs int64 `json:"clientBeatInterval"`
	}
	err := c.call(ctx, http.MethodPut, "/nacos"+pathBeat, q, &answer)
	return time.Duration(answer.IntervalMs) * time.Millisecond, err
}

// FindInstances returns the instances of a service that pass a filter, from all pages, also disabled and
// drained ones. An unknown service is an [*api.Error] with [api.CodeNotFound]. Only Rollcall supports it.
func (c *Admin) FindInstances(ctx context.Context, f api.InstanceFilter) (api.List[api.Instance], error) {
	return everyPage[api.Instance](ctx, c, "instances", func(p api.Page) any {
		return api.InstanceQuery{InstanceFilter: f, Page: p, Consistent: c.consistent}
	})
}

// AddInstance registers an instance like [Admin.Register], and returns it with the override that it has.
// Only Rollcall supports it.
func (c *Admin) AddInstance(ctx context.Context, svc api.ServiceName, r api.Registration) (api.InstanceResult, error) {
	if err := checkEncoding(r.Metadata); err != nil {
		return api.InstanceResult{}, err
	}
	return callAPI[api.InstanceResult](ctx, c, http.MethodPost, "instances", svc, r)
}

// ChangeInstances changes instances. A change that is invalid for one changes none. If only some writes
// fail, their results have the errors.
func (c *Admin) ChangeInstances(ctx context.Context, t api.InstanceTarget, change api.InstanceChange) (api.InstanceResults, error) {
	if err := checkKeyEncoding(change.Metadata); err != nil {
		return api.InstanceResults{}, err
	}
	return callBulk[api.InstanceResults](ctx, c, http.MethodPatch, "instances", t, change)
}

// Overrides returns the overrides of a service, those of absent instances included. Only Rollcall supports it.
func (c *Admin) Overrides(ctx context.Context, svc api.ServiceName) (api.List[api.AddressOverride], error) {
	return callAPI[api.List[api.AddressOverride]](ctx, c, http.MethodGet, "overrides", svc, nil)
}

// ReplaceOverride replaces the override of an address. If no instance is registered there, the override waits for one.
// Only Rollcall supports it.
func (c *Admin) ReplaceOverride(ctx context.Context, svc api.ServiceName, o api.AddressOverride) error {
	if err := checkEncoding(o.Override.Metadata); err != nil {
		return err
	}
	_, err := callAPI[struct{}](ctx, c, http.MethodPut, "overrides", svc, o)
	return err
}

// checkKeyEncoding refuses texts that JSON would alter.
func checkKeyEncoding(metadata map[string]*string) error {
	texts := make(map[string]string, len(metadata))
	for key, value := range metadata {
		texts[key] = *cmp.Or(value, new(string))
	}
	return checkEncoding(texts)
}

// RemoveInstances deregisters instances of any kind. If only some removals fail, their results have the errors.
func (c *Admin) RemoveInstances(ctx context.Context, t api.InstanceTarget) (api.InstanceResults, error) {
	return callBulk[api.InstanceResults](ctx, c, http.MethodDelete, "instances", t, nil)
}

// DrainInstances takes instances out of traffic, and waits until no subscriber has them or the waiting time
// has passed. Check the field Complete of the result. Only Rollcall supports it.
func (c *Admin) DrainInstances(ctx context.Context, q api.DrainQuery) (api.DrainResult, error) {
	wait, err := time.ParseDuration(q.Wait)
	if err != nil {
		wait = api.DefaultDrainWait
	}
	settle, _ := time.ParseDuration(q.Settle) // the server refuses invalid durations
	ctx, cancel := context.WithTimeout(ctx, min(max(wait, 0), api.MaxDrainWait)+min(max(settle, 0), api.MaxDrainWait)+3*apiTimeout)
	defer cancel()
	return callAPI[api.DrainResult](ctx, c, http.MethodPost, "instances/drain", q, nil)
}

// UndrainInstances ends the drains of instances. The result lists only those that were drained.
func (c *Admin) UndrainInstances(ctx context.Context, target api.DrainTarget) (api.DrainChange, error) {
	return callAPI[api.DrainChange](ctx, c, http.MethodDelete, "instances/drain", target, nil)
}
