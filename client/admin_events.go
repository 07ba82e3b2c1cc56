package client

import (
	"context"
	"net/http"
	"slices"

	"rollcall/api"
)

// Events returns one page of the events of all nodes, newest first.
func (c *Admin) Events(ctx context.Context, q api.EventQuery) (api.Events, error) {
	return callAPI[api.Events](ctx, c, http.MethodGet, "events", q, nil)
}

// AllEvents returns the newest limit events, from as many pages as that takes; 0: all. Next is set if
// there are more.
func (c *Admin) AllEvents(ctx context.Context, q api.EventQuery, limit int) (api.Events, error) {
	all := api.Events{List: api.List[api.Event]{Items: []api.Event{}}}
	for {
		if q.Size = api.MaxPageSize; limit > 0 {
			q.Size = min(q.Size, limit-len(all.Items))
		}
		page, err := c.Events(ctx, q)
		if err != nil {
			return all, err
		}
		all.Items, all.Next, all.Since = append(all.Items, page.Items...), page.Next, page.Since
		all.Missing = slices.Compact(slices.Sorted(slices.Values(append(all.Missing, page.Missing...))))
		if all.Total = len(all.Items); page.Next == "" {
			return all, nil
		}
		if q.After = page.Next; limit > 0 && len(all.Items) >= limit {
			all.Total = max(page.Total, limit+1)
			return all, nil
		}
	}
}
