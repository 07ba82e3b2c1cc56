package client

import (
	"context"
	"net/http"
	"time"

	"rollcall/api"
)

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
