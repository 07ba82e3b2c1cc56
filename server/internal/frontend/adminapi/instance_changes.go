package adminapi

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/registry"
)

const (
	// parallelWrites is the number of instances that one request changes at once. Raft batches them.
	parallelWrites = 32
	maxExpiry      = 10 * 365 * 24 * time.Hour
)

func registerInstance(q *request, name api.ServiceName, r api.Registration) (api.InstanceResult, error) {
	svc, err := q.allowedService(name)
	if err != nil {
		return api.InstanceResult{}, err
	}
	a, err := selection.ParseInstance(r.Address)
	if err != nil {
		return api.InstanceResult{}, err
	}
	i := naming.NewRegistration(a.IP, a.Port)
	i.Cluster = cmp.Or(r.Cluster, i.Cluster)
	i.Metadata = naming.MetadataOf(r.Metadata)
	i.Weight, i.Enabled = *cmp.Or(r.Weight, &i.Weight), *cmp.Or(r.Enabled, &i.Enabled)
	if i.Ephemeral = *cmp.Or(r.Ephemeral, new(q.Backend.Registry.Switches().DefaultInstanceEphemeral)); !i.Ephemeral {
		q.Audit()
	}
	if i.IP, err = naming.RegisteredIP(q.Backend.Registry, svc, i.IP, i.Port); err != nil { // another spelling would be a second instance
		return api.InstanceResult{}, err
	}
	address, err := selection.Parse(api.InstanceFilter{Address: r.Address})
	if err != nil {
		return api.InstanceResult{}, err
	}
	before, _ := q.Backend.Instances.Select(svc, address)
	if err := q.Backend.Registry.RegisterAddress(q.Context(), svc, &i); err != nil {
		return api.InstanceResult{}, err
	}
	result := q.instanceResult(svc, new(q.Backend.Instances.Registered(svc, &i)))
	for _, old := range before { // an instance of a gRPC connection has another publisher, and stays
		if old.Cluster != i.Cluster && old.Connection == "" && old.Ephemeral == i.Ephemeral && q.showsService(svc) {
			result.MovedFrom = old.Cluster
		}
	}
	return result, nil
}

// changeInstances checks the change for every instance before it writes the first one.
func changeInstances(q *request, target api.InstanceTarget, c api.InstanceChange) (out api.InstanceResults, err error) {
	asked, err := readInstanceChange(c)
	if err != nil {
		return out, err
	}
	edit, err := q.Backend.Registry.PrepareEdit(asked)
	if err != nil {
		return out, err
	}
	svc, f, err := q.checkTarget(target)
	if err != nil {
		return out, err
	}
	reg, directory := q.Backend.Registry, q.Backend.Instances
	var found []api.Instance
	var failures []error
	err = q.decide(consistency.ServiceScope(svc), func(tx *consistency.Tx) (err error) {
		if found, err = q.selectInstances(svc, f); err != nil {
			return err
		}
		for n := range found {
			if err := reg.CheckEdit(svc, instances.Key(&found[n]), edit); err != nil {
				return err
			}
		}
		failures, err = eachInstance(found, target.DryRun, func(i *api.Instance) error {
			return reg.Edit(q.Context(), tx, svc, instances.Key(i), edit)
		})
		return err
	})
	if err != nil {
		return out, err
	}
	unchanged := make([]bool, len(found))
	after, _ := directory.Select(svc, selection.Filter{})
	for n := range found {
		if at, ok := slices.BinarySearchFunc(after, instances.Key(&found[n]), func(i api.Instance, k naming.InstanceKey) int { return instances.Key(&i).Compare(k) }); ok {
			found[n], unchanged[n] = after[at], reflect.DeepEqual(found[n], after[at])
		}
	}
	directory.Complete(q.Context(), svc, found)
	out = q.instanceResults(svc, found, failures, target.DryRun)
	for n := range out.Items {
		out.Items[n].Unchanged = unchanged[n] && !target.DryRun && failures[n] == nil && q.showsService(svc)
	}
	return out, partialFailure(out.Items)
}

func readInstanceChange(c api.InstanceChange) (registry.InstanceEdit, error) {
	e := registry.InstanceEdit{Clear: c.Clear, Reset: c.Reset, Weight: c.Weight, Enabled: c.Enabled, Metadata: c.Metadata, Healthy: c.Healthy}
	for _, name := range c.Reset {
		if key, isKey := strings.CutPrefix(name, "metadata."); (!isKey || key == "") && name != "weight" && name != "enabled" && name != "healthy" {
			return e, badValue("reset", "send weight, enabled, healthy or metadata.KEY", "body.reset has %q", web.Printable(name))
		}
	}
	switch ms := c.ExpiresInMs; {
	case ms == nil && !c.Clear && len(c.Reset) == 0 && c.Weight == nil && c.Enabled == nil && c.Healthy == nil && len(c.Metadata) == 0:
		return e, missingValue("body", "send weight, enabled, metadata, expiresInMs, healthy, reset or clear", "the body changes nothing")
	case ms == nil:
	case *ms < 0 || *ms > maxExpiry.Milliseconds():
		return e, outOfRange("expiresInMs", maxExpiry.Milliseconds(), "send 0 for no expiry",
			"expiresInMs is %d: it must be from 0 to %d (ten years)", *ms, maxExpiry.Milliseconds())
	case *ms == 0:
		e.Until = new(time.Time)
	default:
		e.Until = new(time.Now().Add(time.Duration(*ms) * time.Millisecond).UTC().Truncate(time.Millisecond))
	}
	return e, nil
}

func deregisterInstances(q *request, target api.InstanceTarget, _ none) (out api.InstanceResults, err error) {
	svc, f, err := q.checkTarget(target)
	if err != nil {
		return out, err
	}
	remove := func(tx *consistency.Tx) error {
		found, err := q.selectInstances(svc, f)
		if err != nil {
			return err
		}
		directory := q.Backend.Instances
		directory.Complete(q.Context(), svc, found)
		failures, err := eachInstance(found, target.DryRun, func(i *api.Instance) error {
			return directory.Remove(q.Context(), tx, svc, i)
		})
		if err == nil {
			out = q.instanceResults(svc, found, failures, target.DryRun)
		}
		return err
	}
	found, _ := q.selectInstances(svc, f)
	mayLackPersistent := len(found) == 0 && q.Backend.Registry.Kind(svc) != naming.KindEphemeral
	if mayLackPersistent || slices.ContainsFunc(found, isPersistent) {
		err = q.decide(consistency.ServiceScope(svc), remove)
		return out, cmp.Or(err, partialFailure(out.Items))
	}
	// Ephemeral instances can be removed without a leader, unless outdated overrides could select the wrong ones.
	tx := q.Backend.Router.Direct()
	if f.ReadsOverrides() {
		if tx, err = q.current(); err != nil {
			return out, withHint(err, "a selector or a state needs a leader; name the instances by address instead")
		}
	}
	err = remove(tx)
	return out, cmp.Or(err, partialFailure(out.Items))
}

func isPersistent(i api.Instance) bool { return !i.Ephemeral }

// checkTarget returns the filter of a change, if it names instances and the caller may use it.
func (q *request) checkTarget(target api.InstanceTarget) (naming.ServiceKey, selection.Filter, error) {
	filter := target.InstanceFilter
	svc, f, err := q.instanceFilter(filter)
	switch {
	case err != nil:
	case filter.Address == "" && filter.Selector == "":
		err = missingValue("address", "name the instances with address or selector", "parameters address and selector are both missing")
	case filter.Address == "":
		err = q.RequireLists()
	}
	if err == nil && (inspects(filter, target.DryRun) || !hasPorts(f)) {
		err = q.requireRead(svc)
	}
	return svc, f, err
}

// inspects reports whether a change tests the data of instances, or only shows them.
func inspects(filter api.InstanceFilter, dryRun bool) bool {
	return dryRun || filter.Selector != "" || filter.State != ""
}

// hasPorts reports whether each address of a filter has a port.
func hasPorts(f selection.Filter) bool {
	return !slices.ContainsFunc(f.Addresses, func(a selection.Address) bool { return a.Port == selection.AnyPort })
}

// requireRead refuses a change that would show instances to a caller who may not read them.
func (q *request) requireRead(svc naming.ServiceKey) error {
	if err := q.Require(access.ReadService, svc); err != nil {
		return withHint(err, "without the permission to read the service, name each instance as IP:PORT, and use no selector, state or dry run")
	}
	return nil
}

// selectInstances returns the instances that a filter names: at least one, and one for each address.
func (q *request) selectInstances(svc naming.ServiceKey, f selection.Filter) ([]api.Instance, error) {
	found, exists := q.Backend.Instances.Select(svc, f)
	unmatched := f.Unmatched(found)
	switch {
	case !exists:
		return nil, q.noSuchService(svc)
	case len(unmatched) > 0 && q.showsService(svc):
		all, _ := q.Backend.Instances.Select(svc, selection.Filter{})
		return nil, selection.NotFound(svc, unmatched[0], all)
	case len(unmatched) > 0 || len(found) == 0:
		return nil, &api.Error{Code: api.CodeNotFound, Text: "service " + svc.Grouped() + " has no instance that passes the filter", Hint: "rollcall instance list shows addresses and metadata"}
	}
	return found, nil
}

// eachInstance returns the error of do for each instance, or the first one if all have failed.
func eachInstance(list []api.Instance, dryRun bool, do func(*api.Instance) error) ([]error, error) {
	failures := make([]error, len(list))
	if dryRun {
		return failures, nil
	}
	writes, _ := panics.NewGroup(context.Background(), parallelWrites)
	for n := range list {
		writes.Go(func() error {
			failures[n] = do(&list[n])
			return failures[n]
		})
	}
	if err := writes.Wait(); !slices.Contains(failures, nil) {
		return nil, err
	}
	return failures, nil
}

// partialFailure returns an error with all results if one of them has failed. It has the code of the failure with the
// highest status, so that a 404 for one instance does not hide the 503 of another.
func partialFailure(results []api.InstanceResult) error {
	failed := slices.DeleteFunc(slices.Clone(results), func(r api.InstanceResult) bool { return r.Error == nil })
	if len(failed) == 0 {
		return nil
	}
	rank := func(r api.InstanceResult) int {
		if r.Error.Reason == api.ReasonSkipped { // it only follows from another failure
			return 0
		}
		return r.Error.Code.Status()
	}
	worst := slices.MaxFunc(failed, func(a, b api.InstanceResult) int { return cmp.Compare(rank(a), rank(b)) })
	e := worst.Error
	text := fmt.Sprintf("%d of %d instances have failed, and the others are done; %s: %s",
		len(failed), len(results), worst.Address, e.Text)
	return &api.InstancesError{Code: e.Code, Text: text, Hint: e.Hint, Reason: e.Reason, Items: results}
}

func (q *request) instanceResults(svc naming.ServiceKey, list []api.Instance, failures []error, dryRun bool) api.InstanceResults {
	out := api.InstanceResults{Items: make([]api.InstanceResult, len(list)), DryRun: dryRun}
	for n := range list {
		if out.Items[n] = q.instanceResult(svc, &list[n]); failures[n] != nil {
			out.Items[n].Error = translate(failures[n])
		}
	}
	return out
}

func (q *request) instanceResult(svc naming.ServiceKey, i *api.Instance) api.InstanceResult {
	result := api.InstanceResult{Address: i.Address, Cluster: i.Cluster}
	if q.showsService(svc) {
		result.Instance = i
	}
	return result
}

// showsService reports whether the answer to a write may show the data of a service.
func (q *request) showsService(svc naming.ServiceKey) bool {
	visible := q.Visible()
	return visible.Shows(svc)
}
