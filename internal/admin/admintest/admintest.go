// Package admintest writes and reads configurations for tests through the Nacos API, as the tools of Nacos do.
package admintest

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"rollcall/internal/admin"
	"rollcall/internal/config/attribute"
	"rollcall/naming"
)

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

const configPath = "/v2/cs/config"

func nameOf(k naming.ServiceKey) url.Values {
	return url.Values{"namespaceId": {k.Namespace}, "group": {k.Group}, "dataId": {k.Name}}
}

// Publish replaces a configuration with all its fields.
func Publish(ctx context.Context, cl *admin.Client, k naming.ServiceKey, d ConfigDetails) error {
	form := nameOf(k)
	form.Set("content", d.Content)
	for _, a := range attribute.All() {
		if value := a.Text(&d); value != nil {
			form.Set(a.Param, *value)
		}
	}
	return cl.CallNacos(ctx, http.MethodPost, configPath, form, nil)
}

// Set publishes a configuration. Its type may be empty.
func Set(ctx context.Context, cl *admin.Client, k naming.ServiceKey, content, contentType string) error {
	return Publish(ctx, cl, k, ConfigDetails{Content: content, Type: contentType})
}

// Remove removes a configuration, if there is one.
func Remove(ctx context.Context, cl *admin.Client, k naming.ServiceKey) error {
	return cl.CallNacos(ctx, http.MethodDelete, configPath, nameOf(k), nil)
}

// Read returns a configuration with all its fields. It has no content if it does not exist.
func Read(ctx context.Context, cl *admin.Client, k naming.ServiceKey) (d ConfigDetails, err error) {
	var text []byte
	query := url.Values{"tenant": {k.Namespace}, "group": {k.Group}, "dataId": {k.Name}, "show": {"all"}}
	err = cl.CallNacos(ctx, http.MethodGet, "/v1/cs/configs", query, &text)
	if err == nil && len(text) > 0 {
		err = json.Unmarshal(text, &d)
	}
	return d, err
}
