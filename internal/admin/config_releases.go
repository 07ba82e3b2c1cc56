package admin

import (
	"cmp"
	"context"
	"net/http"

	"rollcall/api"
	"rollcall/naming"
)

// ConfigReleases returns the gray releases of a query without their contents, from all pages.
func (c *Client) ConfigReleases(ctx context.Context, q api.ConfigReleasesQuery) (api.List[api.ConfigRelease], error) {
	return everyPage[api.ConfigRelease](ctx, c, "configs/releases", func(p api.Page) any {
		q.Page = p
		return q
	})
}

// ReadRelease returns a gray release with its content. The name may be empty if there is only one, as in
// [Client.PromoteRelease] and [Client.StopRelease].
func (c *Client) ReadRelease(ctx context.Context, k naming.ServiceKey, name string) (api.ConfigState, error) {
	return callAPI[api.ConfigState](ctx, c, http.MethodGet, "config/release", api.ConfigReleaseName{ConfigName: api.ConfigNameOf(k), Release: name}, nil)
}

// SetRelease publishes content for the clients that a rule selects.
func (c *Client) SetRelease(ctx context.Context, k naming.ServiceKey, change api.ConfigReleaseChange) (api.ConfigReleaseChanged, error) {
	err := cmp.Or(checkUTF8("content", &change.Content), checkUTF8("dataKey", change.DataKey), checkUTF8("note", &change.Note), checkUTF8("labels", &change.Rule.Labels))
	if err != nil {
		return api.ConfigReleaseChanged{}, err
	}
	return callBulk[api.ConfigReleaseChanged](ctx, c, http.MethodPut, "config/release", api.ConfigNameOf(k), change)
}

// MatchRelease counts the listeners that a gray release would get, or picks a share of them.
func (c *Client) MatchRelease(ctx context.Context, q api.ConfigRuleMatchQuery) (api.ConfigRuleMatch, error) {
	return callAPI[api.ConfigRuleMatch](ctx, c, http.MethodGet, "config/release/match", q, nil)
}

// PromoteRelease makes a gray release the main content and ends it, in one step.
func (c *Client) PromoteRelease(ctx context.Context, k naming.ServiceKey, name string, w api.ConfigWrite) (api.ConfigReleaseChanged, error) {
	return c.endRelease(ctx, http.MethodPost, "config/release/promote", k, name, w)
}

// StopRelease ends a gray release, so that its clients get the main content.
func (c *Client) StopRelease(ctx context.Context, k naming.ServiceKey, name string, w api.ConfigWrite) (api.ConfigReleaseChanged, error) {
	return c.endRelease(ctx, http.MethodDelete, "config/release", k, name, w)
}

func (c *Client) endRelease(ctx context.Context, method, path string, k naming.ServiceKey, name string, w api.ConfigWrite) (api.ConfigReleaseChanged, error) {
	q := api.ConfigReleaseEnd{ConfigReleaseName: api.ConfigReleaseName{ConfigName: api.ConfigNameOf(k), Release: name}, ConfigWrite: w}
	return callAPI[api.ConfigReleaseChanged](ctx, c, method, path, q, nil)
}
