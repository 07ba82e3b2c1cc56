package admin

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"rollcall/api"
	"rollcall/internal/config/attribute"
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
	if needed, err := c.WouldCopyConfig(ctx, k, from, before); !needed {
		return false, err
	}
	write := c.copyAsNacos
	if from.Note != "" && !quirks.IsDubboMapping(k) { // only the Nacos call merges a mapping
		write = c.copyWithNote
	}
	err := write(ctx, k, from, before)
	if hasStatus(err, http.StatusConflict) {
		return false, ErrChangedHere
	}
	return err == nil, configFault(err)
}

func (c *Client) copyWithNote(ctx context.Context, k naming.ServiceKey, from NacosConfig, before string) error {
	here, err := c.ReadConfig(ctx, k)
	if e, ok := errors.AsType[*api.Error](err); err != nil && (!ok || e.Code != api.CodeNotFound) {
		return err
	}
	if here.MD5 != before {
		return ErrChangedHere
	}
	w := api.ConfigWrite{Note: from.Note, IfNumber: &here.Number}
	if from.Content == "" {
		_, err = c.DeleteConfig(ctx, k, w)
		return err
	}
	change := api.ConfigChange{Content: &from.Content, ConfigWrite: w, NamespaceMode: true}
	for _, a := range attribute.All() {
		*a.Optional(&change) = a.Text(&from)
	}
	_, err = c.ChangeConfig(ctx, k, change)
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
	here, err := c.Config(ctx, k)
	switch {
	case err != nil && !isMissing(err):
		return false, configFault(err)
	case here == from.Content:
		return false, nil
	case quirks.IsDubboMapping(k) && from.Content != "": // the server adds Dubbo's names to those that are there
	case (NacosConfig{Content: here}).Checksum() != before:
		return false, ErrChangedHere
	}
	return true, nil
}

// configFault tells the refusal of one configuration from that of the caller.
func configFault(err error) error { return nacos.ConfigFault(denied(err)) }
