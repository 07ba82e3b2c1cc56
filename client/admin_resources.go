package client

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"rollcall/api"
)

// FindInstances returns the instances of a service that pass a filter, from all pages, also disabled and
// drained ones. An unknown service is an [*api.Error] with [api.CodeNotFound]. Only Rollcall supports it.
func (c *Admin) FindInstances(ctx context.Context, f api.InstanceFilter) (api.List[api.Instance], error) {
	q := api.InstanceQuery{InstanceFilter: f, Page: api.Page{Size: api.MaxPageSize}, Consistent: c.consistent}
	all := api.List[api.Instance]{Items: []api.Instance{}}
	for {
		page, err := callAPI[api.List[api.Instance]](ctx, c, http.MethodGet, "instances", q, nil)
		if err != nil {
			return all, err
		}
		all.Items = append(all.Items, page.Items...)
		all.Total, all.Missing = len(all.Items), slices.Compact(slices.Sorted(slices.Values(append(all.Missing, page.Missing...))))
		if q.After = page.Next; q.After == "" {
			return all, nil
		}
	}
}

// LacksRoute reports whether a call of /rollcall/v1 has failed because the server does not have it: the
// server is Nacos, or an earlier release.
func LacksRoute(err error) bool {
	_, own := errors.AsType[*api.Error](err)
	return !own && (notServed(err) || hasStatus(err, http.StatusForbidden))
}
