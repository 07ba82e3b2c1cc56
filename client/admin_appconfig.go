package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/internal/hint"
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
	if isMissing(err) {
		err = missingConfig(k)
	}
	return out.Data, err
}

func missingConfig(k naming.ServiceKey) error {
	return &refusedError{
		status: http.StatusNotFound, code: wire.CodeNotFound,
		text: fmt.Sprintf("there is no configuration %s in group %s of namespace %s: see %s",
			k.Name, k.Group, cmp.Or(k.Namespace, naming.DefaultNamespace), hint.Configs(k.Namespace)),
	}
}

// ConfigDetails is a configuration with all the fields that a publication sets.
type ConfigDetails struct {
	Content     string `json:"content"`
	Type        string `json:"type"`
	Description string `json:"desc"`
	App         string `json:"appName"`
	Tags        string `json:"configTags"`       // separated by commas; a publication without any keeps the stored ones
	DataKey     string `json:"encryptedDataKey"` // of a client that encrypts its contents
	Use         string `json:"use"`
	Effect      string `json:"effect"`
	Schema      string `json:"schema"`
}

// ConfigDetails returns a configuration with all its fields. It has no content if it does not exist.
func (c *Admin) ConfigDetails(ctx context.Context, k naming.ServiceKey) (ConfigDetails, error) {
	var out ConfigDetails
	var text []byte
	q := url.Values{"tenant": {k.Namespace}, "group": {k.Group}, "dataId": {k.Name}, "show": {"all"}}
	if k.Namespace == naming.DefaultNamespace { // Nacos 2 finds nothing under that name
		q.Del("tenant")
	}
	err := c.call(ctx, http.MethodGet, "/nacos/v1/cs/configs", q, &text)
	if err == nil && len(text) > 0 {
		err = json.Unmarshal(text, &out)
	}
	return out, err
}

// SetConfig publishes a configuration without further fields; see [Admin.PublishConfig].
func (c *Admin) SetConfig(ctx context.Context, k naming.ServiceKey, content, contentType, description string) error {
	return c.PublishConfig(ctx, k, ConfigDetails{Content: content, Type: contentType, Description: description})
}

// PublishConfig replaces a configuration with all its fields.
func (c *Admin) PublishConfig(ctx context.Context, k naming.ServiceKey, d ConfigDetails) error {
	q := configQuery(k)
	for name, value := range map[string]string{
		"content": d.Content, "type": d.Type, "desc": d.Description, "appName": d.App, "config_tags": d.Tags,
		"encryptedDataKey": d.DataKey, "use": d.Use, "effect": d.Effect, "schema": d.Schema,
	} {
		if err := checkUTF8(name, &value); err != nil {
			return err
		}
		q.Set(name, value)
	}
	return c.call(ctx, http.MethodPost, configPath, q, nil)
}

// RestoreConfig publishes a former version again, with all its fields. Version 1 is the first of
// [Admin.ConfigVersions]. Only Rollcall supports it. A node of an earlier release restores the content and the
// type, keeps the other fields, and cannot restore an encrypted content.
func (c *Admin) RestoreConfig(ctx context.Context, k naming.ServiceKey, version int) error {
	q := configQuery(k)
	q.Set("version", strconv.Itoa(version))
	err := c.call(ctx, http.MethodPost, "/rollcall/v1/appconfig/restore", q, nil)
	if isMissing(err) {
		return missingConfig(k)
	}
	if notServed(err) {
		return c.republishConfig(ctx, k, version)
	}
	return err
}

// republishConfig restores a version by publishing it again. Release 7ef36c7 has no call for a
// restore, and its history returns only content and type.
func (c *Admin) republishConfig(ctx context.Context, k naming.ServiceKey, version int) error {
	all, err := c.ConfigVersions(ctx, k)
	if err != nil {
		return err
	}
	d, err := c.ConfigDetails(ctx, k)
	switch {
	case err != nil:
		return err
	case len(all) == 0 && d.Content == "":
		return missingConfig(k)
	case len(all) == 0:
		return fmt.Errorf("position is %d, but %s has no previous version", version, k.Name)
	case version < 1 || version > len(all):
		return fmt.Errorf("position is %d: it must be a number from 1 to %d, see %s", version, len(all), hint.Config("history", k))
	case d.DataKey != "" || strings.HasPrefix(k.Name, "cipher-"): // the prefix of encrypted configurations
		return fmt.Errorf("%s is encrypted, and %s cannot restore the key of a former version: upgrade that node, or call one that is upgraded", k.Name, c.base.Host)
	}
	d.Content, d.Type = all[version-1].Content, all[version-1].Type
	return c.PublishConfig(ctx, k, d)
}

// isMissing reports whether a server says that a configuration does not exist. Other answers with status 404
// say nothing about it.
func isMissing(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.code == wire.CodeNotFound
}

// RemoveExistingConfig removes a configuration, and fails if there is none.
func (c *Admin) RemoveExistingConfig(ctx context.Context, k naming.ServiceKey) error {
	err := c.call(ctx, http.MethodDelete, "/rollcall/v1/appconfig", configQuery(k), nil)
	if isMissing(err) {
		return missingConfig(k)
	}
	if !hasStatus(err, http.StatusNotFound, http.StatusMethodNotAllowed) {
		return err
	}
	// Nacos and older nodes lack that call.
	if _, err := c.Config(ctx, k); isMissing(err) {
		return err
	}
	return c.RemoveConfig(ctx, k)
}

// RemoveConfig removes a configuration, if there is one.
func (c *Admin) RemoveConfig(ctx context.Context, k naming.ServiceKey) error {
	return c.call(ctx, http.MethodDelete, configPath, configQuery(k), nil)
}

// Configs lists the configurations of a namespace without their contents. Only Rollcall supports it.
func (c *Admin) Configs(ctx context.Context, namespace string) ([]api.ConfigState, error) {
	var out api.Configs
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/appconfig", url.Values{"namespaceId": {namespace}}, &out)
	return out.Configs, err
}

// ConfigVersions returns the former versions of a configuration, the newest first. Only Rollcall supports it.
func (c *Admin) ConfigVersions(ctx context.Context, k naming.ServiceKey) ([]api.ConfigState, error) {
	var out api.Configs
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/appconfig/versions", configQuery(k), &out)
	return out.Configs, err
}
