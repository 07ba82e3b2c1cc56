package adminapi

import (
	"cmp"
	"errors"
	"time"

	"rollcall/api"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/service/drain"
)

const longestDrain = 365 * 24 * time.Hour

func drainRoutes() []route {
	return []route{
		call("POST", "instances/drain", access.WriteService, "Take instances out of traffic, and wait until no subscriber has them", drainInstances),
		call("DELETE", "instances/drain", access.WriteService, "End the drain of instances", undrainInstances),
	}
}

func drainInstances(q *request, query api.DrainQuery, _ none) (result api.DrainResult, err error) {
	began := time.Now()
	options, err := drainOptions(query)
	if err != nil {
		return result, err
	}
	plan, err := q.planDrain(query.DrainTarget, query.Keep)
	if err != nil {
		return result, err
	}
	ctx, cancel := q.waitContext(options.Wait + options.Settle)
	defer cancel()
	result, err = plan.Drain(ctx, options)
	result.TookMs = time.Since(began).Milliseconds()
	return result, err
}

func undrainInstances(q *request, query api.DrainTarget, _ none) (api.DrainChange, error) {
	plan, err := q.planDrain(query, false)
	if err != nil {
		return api.DrainChange{}, err
	}
	return plan.Undrain(q.Context(), query.DryRun)
}

// planDrain selects the instances of a request. Unless it is a dry run, the request then enters the audit log.
func (q *request) planDrain(query api.DrainTarget, keep bool) (*drain.Plan, error) {
	s, err := q.drainSelection(query, keep)
	if err != nil {
		return nil, err
	}
	plan, err := q.Backend.Drainer.Select(q.Context(), q.Pass, s)
	if errors.Is(err, drain.ErrNoService) {
		return nil, q.noSuchService(s.Within)
	}
	if err == nil && !query.DryRun {
		q.Audit()
	}
	return plan, err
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

func drainOptions(query api.DrainQuery) (o drain.Options, err error) {
	read := func(name, text string, least, most, def time.Duration) time.Duration {
		d, unreadable := time.ParseDuration(text)
		switch {
		case text == "":
			return def
		case unreadable != nil || d < least || d > most:
			err = badValue(name, "send a duration with a unit, such as 30s or 2m",
				"%s is %q: it must be from %s to %s", name, web.Printable(text), least, most)
		}
		return d
	}
	o.Wait = read("wait", query.Wait, 0, api.MaxDrainWait, api.DefaultDrainWait)
	o.Settle = read("settle", query.Settle, 0, api.MaxDrainWait, 0)
	if lasts := read("for", query.For, time.Second, longestDrain, 0); lasts > 0 {
		o.Until = time.Now().Add(lasts)
	}
	o.Reason, o.DryRun, o.Keep = query.Reason, query.DryRun, query.Keep
	return o, cmp.Or(err, naming.CheckReason(query.Reason))
}
