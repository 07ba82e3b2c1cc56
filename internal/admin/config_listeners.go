package admin

import (
	"context"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

// ConfigListeners returns the listeners of a configuration from all pages. The counts are those of the last one.
func (c *Client) ConfigListeners(ctx context.Context, q api.ConfigListenersQuery) (api.ConfigListeners, error) {
	all := api.ConfigListeners{List: api.List[api.ConfigListener]{Items: []api.ConfigListener{}}, Complete: true}
	read := func(after string) (api.ConfigListeners, string, error) {
		q.Page = pageAfter(after, 0, 0)
		page, err := c.Call(ctx, endpoint.ListListeners, q, nil)
		return page, page.Next, err
	}
	for page, err := range pages("", read) {
		if err != nil {
			return all, err
		}
		appendPage(&all.List, page.List)
		page.Items, page.Missing, page.Complete = all.Items, all.Missing, all.Complete && page.Complete
		all = page
	}
	return all, nil
}

// WaitForListeners waits until every listener has confirmed some configurations, or the timeout of the request
// has passed. Check the field Complete of the result; its field Continue lets another call go on, at any node.
func (c *Client) WaitForListeners(ctx context.Context, w api.ConfigWait) (api.ConfigProgress, error) {
	timeout, _ := time.ParseDuration(w.Timeout) // the server refuses an invalid one
	ctx, cancel := context.WithTimeout(ctx, min(max(timeout, 0), api.MaxWaitTimeout)+apiTimeout)
	defer cancel()
	return c.Call(ctx, endpoint.WaitForListeners, nil, w)
}
