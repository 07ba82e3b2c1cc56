package admin

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"rollcall/api"
	"rollcall/internal/config/attribute"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/nacos"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
)

var (
	// ErrChangedHere means that the configuration was changed since it was copied from the other server.
	ErrChangedHere = errors.New("it is different here")
	// ErrConfigRefused means that one configuration cannot be read or stored, while others can.
	ErrConfigRefused = nacos.ErrRefused
)

// CopyConfig publishes a configuration of another server, or removes it if it has no content there. before
// is the checksum of the last copy, empty if there is none. It reports whether it changed anything.
func (c *Client) CopyConfig(ctx context.Context, k naming.ServiceKey, from NacosConfig, before string) (bool, error) {
	here, needed, err := c.planCopy(ctx, k, from, before)
	switch {
	case !needed:
		return false, err
	case from.Note != "" && !quirks.IsDubboMapping(k): // only the Nacos call merges a mapping
		err = c.copyWithNote(ctx, k, from, here)
	default:
		err = c.copyAsNacos(ctx, k, from, before)
	}
	if hasStatus(err, http.StatusConflict) {
		return false, ErrChangedHere
	}
	return err == nil, configFault(err)
}

func (c *Client) copyWithNote(ctx context.Context, k naming.ServiceKey, from NacosConfig, here int64) (err error) {
	w := api.ConfigWrite{Note: from.Note, IfNumber: &here}
	if from.Content == "" {
		_, err = c.Call(ctx, endpoint.DeleteConfig, api.ConfigRemoval{ConfigName: api.ConfigNameOf(k), ConfigWrite: w}, nil)
		return err
	}
	change := api.ConfigChange{Content: &from.Content, ConfigWrite: w, NamespaceMode: true}
	for _, a := range attribute.All() {
		*a.Optional(&change) = a.Text(&from)
	}
	_, err = c.WithNewNamespace(endpoint.NamespaceImply).ChangeConfig(ctx, k, change)
	return err
}

func (c *Client) copyAsNacos(ctx context.Context, k naming.ServiceKey, from NacosConfig, before string) error {
	method, q := http.MethodDelete, configQuery(k)
	if from.Content != "" {
		method, q = http.MethodPost, publicationQuery(k, from.Content, &from)
	}
	return c.call(ctx, method, configPath, q, nil, "casMd5", cmp.Or(before, "none"))
}

// WouldCopyConfig reports whether [Client.CopyConfig] would write, and writes nothing.
func (c *Client) WouldCopyConfig(ctx context.Context, k naming.ServiceKey, from NacosConfig, before string) (bool, error) {
	_, needed, err := c.planCopy(ctx, k, from, before)
	return needed, err
}

// planCopy is [Client.WouldCopyConfig] that also returns the number of the main content here; 0: there is none.
func (c *Client) planCopy(ctx context.Context, k naming.ServiceKey, from NacosConfig, before string) (int64, bool, error) {
	here, err := c.Call(ctx, endpoint.GetConfig, api.ConfigQuery{ConfigName: api.ConfigNameOf(k)}, nil)
	switch e, refused := errors.AsType[*api.Error](err); {
	case err != nil && (!refused || e.Code != api.CodeNotFound):
		return 0, false, configFault(err)
	case here.Content == from.Content:
		return here.Number, false, nil
	case quirks.IsDubboMapping(k) && from.Content != "": // the server adds Dubbo's names to those that are there
	case here.MD5 != before:
		return here.Number, false, ErrChangedHere
	}
	return here.Number, true, nil
}

// configFault tells the refusal of one configuration from that of the caller.
func configFault(err error) error { return nacos.ConfigFault(denied(err)) }
