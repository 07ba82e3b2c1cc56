package client

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"rollcall/api"
)

// FindInstances returns the instances of a service that pass a filter, from all pages, also disabled and
// drained ones. An unknown service is an [*api.Error] with [api.CodeNotFound]. Only Rollcall supports it.
func (c *Admin) FindInstances(ctx context.Context, f api.InstanceFilter) (api.List[api.Instance], error) {
	return everyPage[api.Instance](ctx, c, "instances", func(p api.Page) any {
		return api.InstanceQuery{InstanceFilter: f, Page: p, Consistent: c.consistent}
	})
}

// LacksRoute reports whether a call of /rollcall/v1 has failed because the server does not have it: the
// server is Nacos, or an earlier release.
func LacksRoute(err error) bool {
	_, own := errors.AsType[*api.Error](err)
	return !own && (notServed(err) || hasStatus(err, http.StatusForbidden))
}

// bulkTimeout limits a call that writes or probes many instances.
const bulkTimeout = time.Minute

func callBulk[R any](ctx context.Context, c *Admin, method, path string, query, body any) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	return callAPI[R](ctx, c, method, path, query, body)
}

// AddInstance registers an instance like [Admin.Register], and returns it with the override that it has.
// Like all following calls, only Rollcall supports it.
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

// Switches returns all switches.
func (c *Admin) Switches(ctx context.Context) (api.List[api.Switch], error) {
	return callAPI[api.List[api.Switch]](ctx, c, http.MethodGet, "switches", nil, nil)
}

// SetSwitch sets a switch, and returns the result.
func (c *Admin) SetSwitch(ctx context.Context, name string, change api.SwitchChange) (api.Switch, error) {
	return callAPI[api.Switch](ctx, c, http.MethodPut, "switches", api.SwitchName{Name: name}, change)
}

// ResetLocalSwitch ends the local value of a switch on the node that is called. It needs no leader.
func (c *Admin) ResetLocalSwitch(ctx context.Context, name string) (api.Switch, error) {
	return callAPI[api.Switch](ctx, c, http.MethodDelete, "switches", api.SwitchReset{Name: name, Local: true}, nil)
}

// ResetSwitch returns a switch to its default.
func (c *Admin) ResetSwitch(ctx context.Context, name string) (api.Switch, error) {
	return callAPI[api.Switch](ctx, c, http.MethodDelete, "switches", api.SwitchName{Name: name}, nil)
}
