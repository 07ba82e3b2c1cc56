package client

import (
	"context"
	"net/http"
	"slices"
	"time"

	"rollcall/api"
)

// The calls of this file need a node of this release; for the errors of other servers see [LacksRoute].

// ConfigListenersPage returns one page of the listeners of a configuration, with the counts of all.
func (c *Admin) ConfigListenersPage(ctx context.Context, q api.ConfigListenersQuery) (api.ConfigListeners, error) {
	return callAPI[api.ConfigListeners](ctx, c, http.MethodGet, "config/listeners", q, nil)
}

// ConfigListeners returns the listeners of a configuration from all pages. The counts are those of the last one.
func (c *Admin) ConfigListeners(ctx context.Context, q api.ConfigListenersQuery) (api.ConfigListeners, error) {
	all := api.ConfigListeners{List: api.List[api.ConfigListener]{Items: []api.ConfigListener{}}, Complete: true}
	for q.Page = (api.Page{Size: api.MaxPageSize}); ; {
		page, err := c.ConfigListenersPage(ctx, q)
		if err != nil {
			return all, err
		}
		page.Items, page.Complete = append(all.Items, page.Items...), all.Complete && page.Complete
		page.Missing = slices.Compact(slices.Sorted(slices.Values(append(page.Missing, all.Missing...))))
		if all, q.After = page, page.Next; q.After == "" {
			return all, nil
		}
	}
}

// WaitForListeners waits until every listener has confirmed some configurations, or the timeout of the request
// has passed. Check the field Complete of the result; its field Continue lets another call go on, at any node.
func (c *Admin) WaitForListeners(ctx context.Context, w api.ConfigWait) (api.ConfigProgress, error) {
	timeout, _ := time.ParseDuration(w.Timeout) // the server refuses an invalid one
	ctx, cancel := context.WithTimeout(ctx, min(max(timeout, 0), api.MaxWaitTimeout)+apiTimeout)
	defer cancel()
	return callAPI[api.ConfigProgress](ctx, c, http.MethodPost, "configs/wait", nil, w)
}

// AddressListeners returns what the clients at an address listen to, from all pages.
func (c *Admin) AddressListeners(ctx context.Context, q api.AddressListenersQuery) (api.List[api.ConfigListener], error) {
	return everyPage[api.ConfigListener](ctx, c, "configs/listeners", func(p api.Page) any {
		q.Page = p
		return q
	})
}
