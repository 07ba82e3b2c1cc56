package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"rollcall/naming"
	"rollcall/server/wire"
)

const configPath = "/nacos/v2/cs/config"

// configQuery returns the query parameters that identify a configuration. The data id is k.Name.
func configQuery(k naming.ServiceKey) url.Values {
	return url.Values{"namespaceId": {k.Namespace}, "group": {k.Group}, "dataId": {k.Name}}
}

// Config returns the content of a configuration.
func (c *Admin) Config(ctx context.Context, k naming.ServiceKey) (string, error) {
	var out struct{ Data string }
	err := c.call(ctx, http.MethodGet, configPath, configQuery(k), &out)
	return out.Data, err
}

// SetConfig publishes a configuration.
func (c *Admin) SetConfig(ctx context.Context, k naming.ServiceKey, content, contentType, description string) error {
	q := configQuery(k)
	q.Set("content", content)
	q.Set("type", contentType)
	q.Set("desc", description)
	return c.call(ctx, http.MethodPost, configPath, q, nil)
}

// isMissing reports whether a server says that a configuration does not exist. Other answers with status 404
// say nothing about it.
func isMissing(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.code == wire.CodeNotFound
}

// RemoveConfig removes a configuration.
func (c *Admin) RemoveConfig(ctx context.Context, k naming.ServiceKey) error {
	return c.call(ctx, http.MethodDelete, configPath, configQuery(k), nil)
}

// Configs lists the configurations of a namespace without their contents. Only Rollcall supports it.
func (c *Admin) Configs(ctx context.Context, namespace string) ([]wire.ConfigState, error) {
	var out wire.Configs
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/appconfig", url.Values{"namespaceId": {namespace}}, &out)
	return out.Configs, err
}

// ConfigVersions returns the former versions of a configuration, the newest first. Only Rollcall supports it.
func (c *Admin) ConfigVersions(ctx context.Context, k naming.ServiceKey) ([]wire.ConfigState, error) {
	var out wire.Configs
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/appconfig/versions", configQuery(k), &out)
	return out.Configs, err
}
