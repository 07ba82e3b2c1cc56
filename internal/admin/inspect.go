package admin

import (
	"context"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

// Explain returns why instances are in traffic, unhealthy, out of traffic or removed, from all pages. An
// unknown service, or an address that no service had, is an [*api.Error] with [api.CodeNotFound].
func (c *Client) Explain(ctx context.Context, q api.ExplainQuery) (api.Explanations, error) {
	all := api.Explanations{List: api.List[api.Explanation]{Items: []api.Explanation{}}}
	read := func(after string) (api.Explanations, string, error) {
		q.Page = pageAfter(after, 0, 0)
		page, err := c.Call(ctx, endpoint.Explain, q, nil)
		return page, page.Next, err
	}
	for page, err := range pages("", read) {
		if err != nil {
			return all, err
		}
		appendPage(&all.List, page.List)
		all.Summary, all.SummaryMessage = page.Summary, page.SummaryMessage
		all.Refused, all.Problems = append(all.Refused, page.Refused...), append(all.Problems, page.Problems...)
	}
	return all, nil
}

// AllEvents returns the newest limit events, from as many pages as that takes; 0: all. Next is set if
// there are more.
func (c *Client) AllEvents(ctx context.Context, q api.EventQuery, limit int) (api.Events, error) {
	all := api.Events{List: api.List[api.Event]{Items: []api.Event{}}}
	read := func(after string) (api.Events, string, error) {
		q.Page = pageAfter(after, len(all.Items), limit)
		page, err := c.Call(ctx, endpoint.ListEvents, q, nil)
		return page, page.Next, err
	}
	for page, err := range pages(q.After, read) {
		if err != nil {
			return all, err
		}
		appendPage(&all.List, page.List)
		all.Since = page.Since
		if page.Next != "" && limit > 0 && len(all.Items) >= limit {
			all.Total = max(page.Total, limit+1)
			break
		}
	}
	return all, nil
}
