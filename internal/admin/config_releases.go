package admin

import (
	"cmp"
	"context"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// SetRelease publishes content for the clients that a rule selects.
func (c *Client) SetRelease(ctx context.Context, k naming.ServiceKey, change api.ConfigReleaseChange) (api.ConfigReleaseChanged, error) {
	err := cmp.Or(checkUTF8("content", &change.Content), checkUTF8("dataKey", change.DataKey), checkUTF8("note", &change.Note), checkUTF8("labels", &change.Rule.Labels))
	if err != nil {
		return api.ConfigReleaseChanged{}, err
	}
	return c.Call(ctx, endpoint.SetRelease, api.ConfigNameOf(k), change)
}
