package client

import (
	"context"
	"net/http"
	"slices"

	"rollcall/api"
)

// Explain returns why instances are in traffic, unhealthy, out of traffic or removed, from all pages. An
// unknown service, or an address that no service had, is an [*api.Error] with [api.CodeNotFound].
func (c *Admin) Explain(ctx context.Context, q api.ExplainQuery) (api.Explanations, error) {
	all := api.Explanations{List: api.List[api.Explanation]{Items: []api.Explanation{}}}
	for q.Page = (api.Page{Size: api.MaxPageSize}); ; {
		page, err := callAPI[api.Explanations](ctx, c, http.MethodGet, "explain", q, nil)
		if err != nil {
			return all, err
		}
		all.Summary, all.Items = page.Summary, append(all.Items, page.Items...)
		all.Total, all.Missing = len(all.Items), slices.Compact(slices.Sorted(slices.Values(append(all.Missing, page.Missing...))))
		if q.After = page.Next; q.After == "" {
			return all, nil
		}
	}
}
