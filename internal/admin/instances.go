package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"iter"
	"net/http"
	"strconv"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/namingform"
	"rollcall/naming"
)

// Instances returns the enabled instances of a service; clusters is a comma separated list,
// empty for all.
func (c *Client) Instances(ctx context.Context, svc naming.ServiceKey, clusters string, healthyOnly bool) (namingform.Listing, error) {
	var s namingform.Listing
	err := c.call(ctx, http.MethodGet, "/nacos"+namingform.PathList, namingform.List(svc, naming.Filter{Clusters: clusters, HealthyOnly: healthyOnly}), &s)
	return s, err
}

// Instance returns an instance with the overrides of operators, also a disabled one.
func (c *Client) Instance(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) (namingform.ListedInstance, error) {
	var answer struct{ Data namingform.ListedInstance }
	err := c.call(ctx, http.MethodGet, "/nacos/v3/admin/ns/instance", namingform.Address(svc, k), &answer)
	return answer.Data, err
}

// Register registers an instance over HTTP. An ephemeral instance expires without calls of
// Beat.
func (c *Client) Register(ctx context.Context, svc naming.ServiceKey, i naming.Instance) error {
	if err := namingform.CheckEncoding(i.Metadata); err != nil {
		return err
	}
	return c.call(ctx, http.MethodPost, "/nacos"+namingform.PathInstance, namingform.Instance(svc, i), nil)
}

// RemoveHTTPInstance removes an instance that was registered over HTTP, and fails if there is none. Unlike
// [endpoint.RemoveInstances], it accepts a stored ip that is invalid, and never removes the instance of a gRPC client.
func (c *Client) RemoveHTTPInstance(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) error {
	return c.DoForm(ctx, endpoint.RemoveHTTPInstance, endpoint.InstanceAddress{
		Namespace: svc.Namespace, Group: svc.Group, Service: svc.Grouped(),
		IP: k.IP, Port: endpoint.Decimal(strconv.Itoa(k.Port)), Cluster: k.Cluster,
	})
}

// Beat sends a heartbeat for an ephemeral instance, which also registers an unknown one. It
// returns the time until the next heartbeat.
func (c *Client) Beat(ctx context.Context, svc naming.ServiceKey, i naming.Instance) (time.Duration, error) {
	if err := namingform.CheckEncoding(i.Metadata); err != nil {
		return 0, err
	}
	q := namingform.Service(svc)
	q.Set("beat", namingform.Heartbeat(svc, i, i.Pack().BeatInterval(naming.DefaultBeatInterval)))
	var answer struct {
		IntervalMs int64 `json:"clientBeatInterval"`
	}
	err := c.call(ctx, http.MethodPut, "/nacos"+namingform.PathBeat, q, &answer)
	return time.Duration(answer.IntervalMs) * time.Millisecond, err
}

// FindInstances returns the instances of a service that pass a filter, from all pages, also disabled and
// drained ones. An unknown service is an [*api.Error] with [api.CodeNotFound]. Only Rollcall supports it.
func (c *Client) FindInstances(ctx context.Context, f api.InstanceFilter) (api.List[api.Instance], error) {
	return c.All(ctx, endpoint.ListInstances, api.InstanceQuery{InstanceFilter: f, Consistent: c.consistent})
}

// InstancePages is [Client.FindInstances] for a caller that need not hold all instances. An error is the last item.
func (c *Client) InstancePages(ctx context.Context, f api.InstanceFilter) iter.Seq2[api.List[api.Instance], error] {
	return c.listPages(ctx, endpoint.ListInstances, api.InstanceQuery{InstanceFilter: f, Consistent: c.consistent})
}

// AddInstance registers an instance like [Client.Register], and returns it with the override that it has.
// Only Rollcall supports it.
func (c *Client) AddInstance(ctx context.Context, svc api.ServiceName, r api.Registration) (api.InstanceResult, error) {
	if err := namingform.CheckEncoding(r.Metadata); err != nil {
		return api.InstanceResult{}, err
	}
	return c.Call(ctx, endpoint.AddInstance, svc, r)
}

// ChangeInstances changes instances. A change that is invalid for one changes none. If only some writes
// fail, it returns the outcome for each instance beside the error.
func (c *Client) ChangeInstances(ctx context.Context, t api.InstanceTarget, change api.InstanceChange) (api.InstanceResults, error) {
	if err := checkKeyEncoding(change.Metadata); err != nil {
		return api.InstanceResults{}, err
	}
	return withOutcomes(c.Call(ctx, endpoint.ChangeInstances, t, change))
}

// RemoveInstances deregisters instances. It reports failed writes as [Client.ChangeInstances] does.
func (c *Client) RemoveInstances(ctx context.Context, t api.InstanceTarget) (api.InstanceResults, error) {
	return withOutcomes(c.Call(ctx, endpoint.RemoveInstances, t, nil))
}

// withOutcomes adds the items of an [api.InstancesError] to the results of a call.
func withOutcomes(results api.InstanceResults, err error) (api.InstanceResults, error) {
	if refused, ok := errors.AsType[*refusedError](err); ok {
		var partial api.InstancesError
		_ = json.Unmarshal(refused.body, &partial) // other refusals have no items
		results.Items = partial.Items
	}
	return results, err
}

// ReplaceOverride replaces the override of an address. If no instance is registered there, the override waits for one.
// Only Rollcall supports it.
func (c *Client) ReplaceOverride(ctx context.Context, svc api.ServiceName, o api.AddressOverride) error {
	if err := namingform.CheckEncoding(o.Override.Metadata); err != nil {
		return err
	}
	return c.Do(ctx, endpoint.ReplaceOverride, svc, o)
}

// checkKeyEncoding refuses texts that JSON would alter.
func checkKeyEncoding(metadata map[string]*string) error {
	texts := make(map[string]string, len(metadata))
	for key, value := range metadata {
		texts[key] = *cmp.Or(value, new(string))
	}
	return namingform.CheckEncoding(texts)
}

// DrainInstances takes instances out of traffic, and waits until no subscriber has them or the waiting time
// has passed. Check the field Complete of the result. Only Rollcall supports it.
func (c *Client) DrainInstances(ctx context.Context, q api.DrainQuery) (api.DrainResult, error) {
	wait, err := time.ParseDuration(q.Wait)
	if err != nil {
		wait = api.MaxDrainWait // the default, and the caches
	}
	settle, _ := time.ParseDuration(q.Settle) // the server refuses invalid durations
	ctx, cancel := context.WithTimeout(ctx, min(max(wait, 0), api.MaxDrainWait)+min(max(settle, 0), api.MaxDrainWait)+3*apiTimeout)
	defer cancel()
	return c.Call(ctx, endpoint.DrainInstances, q, nil)
}

// UndrainInstances ends the drains of instances. The result lists only those that were drained.
func (c *Client) UndrainInstances(ctx context.Context, q api.UndrainQuery) (api.UndrainResult, error) {
	wait, _ := time.ParseDuration(q.Wait) // the server refuses an invalid one
	limit := 3 * apiTimeout
	if wait > 0 {
		minHealthy, err := time.ParseDuration(q.MinHealthy)
		if err != nil {
			minHealthy = api.DefaultMinHealthy
		}
		limit += min(wait, api.MaxDrainWait) + min(max(minHealthy, 0), api.MaxDrainWait) + api.MaxSignOfLife
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return c.Call(ctx, endpoint.UndrainInstances, q, nil)
}

// longestTrial covers the probes with which the nodes try new settings: three in a row, of up to 30 s each.
const longestTrial = 90 * time.Second

// ChangeCheck changes the check settings of a cluster. Only Rollcall supports it.
func (c *Client) ChangeCheck(
	ctx context.Context, t api.CheckTarget, change api.CheckChange,
) (api.CheckSettings, error) {
	ctx, cancel := context.WithTimeout(ctx, longestTrial+apiTimeout)
	defer cancel()
	return c.Call(ctx, endpoint.ChangeCheckSettings, t, change)
}

// WaitForHolders continues a wait until no caller uses some instances.
func (c *Client) WaitForHolders(ctx context.Context, q api.HoldersQuery, w api.Wait) (api.HoldersProgress, error) {
	timeout, _ := time.ParseDuration(w.Timeout) // the server refuses an invalid one
	ctx, cancel := context.WithTimeout(ctx, min(max(timeout, 0), api.MaxWaitTimeout)+apiTimeout)
	defer cancel()
	return c.Call(ctx, endpoint.WaitForHolders, q, w)
}
