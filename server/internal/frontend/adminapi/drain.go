package adminapi

import (
	"cmp"
	"errors"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/service/drain"
)

const longestDrain = 365 * 24 * time.Hour

func drainRoutes() []route {
	return []route{
		call(endpoint.DrainInstances, access.WriteService,
			"Take instances out of traffic, and wait until no caller uses them", drainInstances),
		call(endpoint.UndrainInstances, access.WriteService,
			"End the drain of instances, and optionally wait until they have proved to work", undrainInstances),
	}
}

func drainInstances(q *request, query api.DrainQuery, _ none) (result api.DrainResult, err error) {
	began := time.Now()
	options, err := drainOptions(query)
	if err != nil {
		return result, err
	}
	var written *drain.Written
	err = q.withPlan(query.DrainTarget, query.Keep, func(tx *consistency.Tx, plan *drain.Plan) (err error) {
		written, err = plan.Drain(q.Context(), tx, options)
		return err
	})
	if err != nil {
		return result, err
	}
	ctx, cancel := q.waitContext(options.Timeout + api.MaxDrainWait) // the rest is for lost callers and caches
	defer cancel()
	result, err = written.Await(ctx)
	result.TookMs = time.Since(began).Milliseconds()
	return result, err
}

func undrainInstances(q *request, query api.UndrainQuery, _ none) (result api.UndrainResult, err error) {
	wait, waitErr := readDuration("wait", query.Wait, 0, api.MaxDrainWait)
	minHealthy, minErr := readDuration("minHealthy", query.MinHealthy, 0, api.MaxDrainWait)
	if err := cmp.Or(waitErr, minErr); err != nil {
		return result, err
	}
	waits := wait != nil && *wait > 0
	if minHealthy != nil && !waits {
		return result, missingValue("wait", "add a wait, such as wait=1m", "minHealthy needs a wait")
	}
	if waits && !query.DryRun {
		return q.undrainAndWait(query.DrainTarget, *wait, *cmp.Or(minHealthy, new(api.DefaultMinHealthy)))
	}
	err = q.withPlan(query.DrainTarget, false, func(tx *consistency.Tx, plan *drain.Plan) (err error) {
		result.DrainChange, err = plan.Undrain(q.Context(), tx, query.DryRun)
		return err
	})
	return result, err
}

func (q *request) undrainAndWait(target api.DrainTarget, wait, minHealthy time.Duration) (api.UndrainResult, error) {
	if target.State != "" {
		return api.UndrainResult{}, conflictingValue("state", "select the instances by address or selector",
			"state is %q: it cannot be combined with wait, because the state changes", web.Printable(target.State))
	}
	s, err := q.drainSelection(target, false)
	if err != nil {
		return api.UndrainResult{}, err
	}
	q.Audit()
	ctx, cancel := q.waitContext(wait + minHealthy + api.MaxSignOfLife)
	defer cancel()
	return q.Backend.Drainer.UndrainAndWait(ctx, q.Pass, s, wait, minHealthy)
}

// withPlan selects the instances of a request and changes them, as one decision. Unless it is a dry run, the request
// enters the audit log once it has a plan.
func (q *request) withPlan(query api.DrainTarget, keep bool, change func(*consistency.Tx, *drain.Plan) error) error {
	s, err := q.drainSelection(query, keep)
	if err != nil {
		return err
	}
	return q.decide(s.Scope(), func(tx *consistency.Tx) error {
		plan, err := q.Backend.Drainer.Select(tx, q.Pass, s)
		if errors.Is(err, drain.ErrNoService) {
			return q.noSuchService(s.Within)
		} else if err != nil {
			return err
		}
		if !query.DryRun {
			q.Audit()
		}
		return change(tx, plan)
	})
}

// drainSelection reads the filter of a request, and checks the permissions that do not depend on its result.
func (q *request) drainSelection(query api.DrainTarget, keep bool) (s drain.Selection, err error) {
	filter := query.InstanceFilter
	s.Filter, err = selection.Parse(filter)
	if err != nil {
		return s, err
	}
	if filter.Address == "" && (filter.Service == "" || filter.Selector == "" && filter.State == "") {
		return s, missingValue("address", "send address=IP:PORT or address=IP, or service and selector", "no instance is named")
	}
	s.Within = naming.ServiceKey{Namespace: filter.Namespace, Group: filter.Group}
	s.HasPorts, s.Inspects = hasPorts(s.Filter), keep || inspects(filter, query.DryRun)
	if filter.Service != "" {
		s.Within, err = q.allowedService(filter.ServiceName)
	}
	if err == nil && s.Inspects {
		err = q.requireRead(s.Within)
	}
	if err != nil {
		return s, err
	}
	return s, q.RequireLists()
}

func drainOptions(query api.DrainQuery) (drain.Options, error) {
	wait, waitErr := readDuration("wait", query.Wait, 0, api.MaxDrainWait)
	settle, settleErr := readDuration("settle", query.Settle, 0, api.MaxDrainWait)
	lasts, forErr := readDuration("for", query.For, time.Second, longestDrain)
	o := drain.Options{Reason: query.Reason, Force: query.Force, DryRun: query.DryRun, Keep: query.Keep}
	o.Whole = query.Whole
	o.Limits = drain.Limits{
		Timeout: *cmp.Or(wait, new(api.DefaultDrainWait)), Settle: settle,
		PlusCaches: wait == nil || settle != nil, PlusLost: wait == nil,
	}
	if o.Timeout == 0 && settle != nil { // the settle time begins with the acknowledgements
		o.Timeout = *settle
	}
	if lasts != nil {
		o.Until = time.Now().Add(*lasts)
	}
	return o, cmp.Or(waitErr, settleErr, forErr, naming.CheckReason(query.Reason))
}

// readDuration reads a parameter; nil: it is absent.
func readDuration(name, text string, least, most time.Duration) (*time.Duration, error) {
	if text == "" {
		return nil, nil //nolint:nilnil // an absent parameter is no error
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < least || d > most {
		return nil, badValue(name, "send a duration with a unit, such as 30s or 2m",
			"%s is %q: it must be from %s to %s", name, web.Printable(text), least, most)
	}
	return &d, nil
}
