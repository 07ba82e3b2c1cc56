package grpcapi

import (
	"cmp"
	"strings"

	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/nacos"
)

// appLabelPrefix marks the labels of a connection that the application has chosen. The SDK adds it.
const appLabelPrefix = "app_"

// The SDKs' shorthand for one label has two spellings.
const (
	grayLabelJava   = "nacos.config.gray.label"
	grayLabelOthers = "nacos_config_gray_label"
)

// configClient returns the client of a registered connection as gray releases see it.
func (c *conn) configClient() appconfig.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	return *c.configClientLocked()
}

func (c *conn) configClientLocked() *appconfig.Client {
	if c.identity == nil {
		labels := c.appLabelsLocked()
		c.identity = &appconfig.Client{
			Address: c.client.IP, Tag: labels[nacos.TagHeader], Labels: labels, ID: c.id, Agent: c.client.Agent, App: c.client.App,
			Self: c.client.Self,
		}
	}
	return c.identity
}

// appLabelsLocked returns the application's labels without their prefix, the shorthand in both spellings.
func (c *conn) appLabelsLocked() (labels map[string]string) {
	for name, value := range c.setup.Labels {
		if key, ok := strings.CutPrefix(name, appLabelPrefix); ok {
			if labels == nil {
				labels = make(map[string]string)
			}
			labels[key] = string(value)
		}
	}
	if value := cmp.Or(labels[grayLabelJava], labels[grayLabelOthers]); value != "" {
		labels[grayLabelJava], labels[grayLabelOthers] = value, value
	}
	return labels
}
