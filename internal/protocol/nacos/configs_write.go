package nacos

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"rollcall/naming"
)

var errConflict = errors.New("another writer has changed the configuration: read it again")

// CompareAndSet publishes a content with its attributes, if the present content has the checksum before, or if there is
// none and before is empty. Nacos reports a conflict as an internal error, so read again after a failure.
// Nacos 2.0 to 2.5.0 need their gRPC port for this.
func (r *Reader) CompareAndSet(ctx context.Context, k naming.ServiceKey, c Config, before string) error {
	_, tenants, err := r.find(ctx, k)
	if err != nil {
		return err
	}
	if tenants == nil {
		tenants = r.client.dialect().tenants(r.namespace)[:1]
	}
	for _, tenant := range tenants {
		err := r.publish(ctx, tenant, k, c, cmp.Or(before, "none"))
		if err != nil || r.client.dialect() == v3 {
			return ConfigFault(err)
		}
		// With its embedded database, Nacos 2.2 reports success for a write that it has skipped.
		now, _, err := r.find(ctx, k)
		if errors.Is(err, errTwoContents) {
			continue
		}
		if err != nil || now.Content == c.Content {
			return err
		}
	}
	return errConflict
}

func (r *Reader) publish(ctx context.Context, tenant string, k naming.ServiceKey, c Config, casMD5 string) error {
	state, err := r.client.State(ctx)
	if err != nil && !unsupported(err) {
		return err
	}
	d := r.client.dialect()
	attributes := map[string]string{"type": cmp.Or(c.Type, "text"), "desc": c.Description, "appName": c.App}
	if c.Tags != "" {
		attributes[d.pick("config_tags", "configTags")] = c.Tags
	}
	// Over HTTP, Nacos 2.2 ignores casMd5. 2.5.1 is the oldest version that is known to check it there.
	versionUnknown := err != nil
	mayIgnoreCAS := !state.Before(2) && state.Before(2, 5, 1)
	if versionUnknown || mayIgnoreCAS {
		_, err := r.transport.RPC(ctx, "ConfigPublishRequest", map[string]any{
			"tenant": tenant, "group": k.Group, "dataId": k.Name,
			"content": c.Content, "casMd5": casMD5, "additionMap": attributes,
		})
		return err
	}
	form := d.configForm(tenant, k)
	form.Set("content", c.Content)
	for name, value := range attributes {
		form.Set(name, value)
	}
	return r.transport.Call(ctx, http.MethodPost, d.pick(configsV1, configsV3), form, nil, "casMd5", casMD5)
}
