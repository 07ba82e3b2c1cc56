package client

import (
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // the protocol's checksum
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"rollcall/naming"
)

// ErrChangedHere means that the configuration was changed since it was copied from the other server.
var ErrChangedHere = errors.New("it is different here")

// CopyConfig publishes a configuration of another server, or removes it if it has no content there. before
// is the checksum of the last copy, empty if there is none. It reports whether it changed anything.
func (c *Admin) CopyConfig(ctx context.Context, k naming.ServiceKey, from NacosConfig, before string) (bool, error) {
	here, err := c.Config(ctx, k)
	switch {
	case err != nil && !isMissing(err):
		return false, err
	case here == from.Content:
		return false, nil
	case k.Group == "mapping" && from.Content != "": // the server adds Dubbo's names to those that are there
	case (NacosConfig{Content: here}).Checksum() != before:
		return false, ErrChangedHere
	case from.Content == "":
		return true, c.RemoveConfig(ctx, k)
	}
	q := configQuery(k)
	for name, value := range map[string]string{
		"content": from.Content, "type": from.Type, "desc": from.Description, "config_tags": from.Tags, "appName": from.App, "encryptedDataKey": from.DataKey,
	} {
		q.Set(name, value)
	}
	return true, c.call(ctx, http.MethodPost, configPath, q, nil, "casMd5", cmp.Or(before, "none"))
}

// NacosConfig is a configuration of a Nacos server.
type NacosConfig struct {
	DataID      string `json:"dataId"`
	Group       string `json:"group"`
	GroupName   string `json:"groupName"` // in 3.x
	Content     string `json:"content"`
	Type        string `json:"type"`
	Description string `json:"desc"`
	Tags        string `json:"configTags"`
	App         string `json:"appName"`
	DataKey     string `json:"encryptedDataKey"`
}

// Checksum returns the checksum of the content, empty if there is none.
func (n NacosConfig) Checksum() string {
	if n.Content == "" {
		return ""
	}
	sum := md5.Sum([]byte(n.Content)) //nolint:gosec // the protocol's checksum
	return hex.EncodeToString(sum[:])
}

// nacosNamespace returns the name that Nacos's old paths know: 2.x finds nothing under "public".
func nacosNamespace(namespace string) string {
	if namespace == naming.DefaultNamespace {
		return ""
	}
	return namespace
}

// NacosConfigs reads the configurations of a namespace of a Nacos server that are not known yet, and calls
// fn for each.
func (c *Admin) NacosConfigs(ctx context.Context, namespace string, known map[naming.ServiceKey]string, fn func(naming.ServiceKey, NacosConfig)) error {
	var all []NacosConfig
	old := url.Values{"tenant": {nacosNamespace(namespace)}, "dataId": {""}, "group": {""}}
	v3 := url.Values{"namespaceId": {nacosNamespace(namespace)}, "dataId": {""}, "groupName": {""}}
	if err := pages(ctx, c, "configurations", "/nacos/v1/cs/configs", old, "/nacos/v3/admin/cs/config/list", v3, &all); err != nil {
		return err
	}
	for _, one := range all {
		k := naming.ServiceKey{Namespace: namespace, Group: cmp.Or(one.GroupName, one.Group), Name: one.DataID}
		if _, ok := known[k]; ok {
			continue
		}
		one, err := c.nacosConfig(ctx, k, one.GroupName != "")
		if err != nil {
			return err
		}
		fn(k, one)
	}
	return nil
}

// nacosConfig reads a configuration; the result has no content if it does not exist.
func (c *Admin) nacosConfig(ctx context.Context, k naming.ServiceKey, v3 bool) (NacosConfig, error) {
	if !v3 {
		var out NacosConfig
		var text []byte
		err := c.call(ctx, http.MethodGet, "/nacos/v1/cs/configs", url.Values{"tenant": {nacosNamespace(k.Namespace)}, "dataId": {k.Name}, "group": {k.Group}, "show": {"all"}}, &text)
		if err == nil && len(text) > 0 {
			err = json.Unmarshal(text, &out)
		}
		if refused, ok := errors.AsType[*refusedError](err); !ok || refused.status != http.StatusGone { // 3.x has closed this path
			return out, err
		}
	}
	var out struct{ Data NacosConfig }
	err := c.call(ctx, http.MethodGet, "/nacos/v3/admin/cs/config", url.Values{"namespaceId": {nacosNamespace(k.Namespace)}, "dataId": {k.Name}, "groupName": {k.Group}}, &out)
	if isMissing(err) {
		return NacosConfig{}, nil
	}
	return out.Data, err
}

// ChangedNacosConfigs waits until configurations of a Nacos server have other checksums than known, but not
// for more than ten seconds, and calls fn for each.
func (c *Admin) ChangedNacosConfigs(ctx context.Context, namespace string, known map[naming.ServiceKey]string, fn func(naming.ServiceKey, NacosConfig)) error {
	var list strings.Builder
	for k, sum := range known {
		_, _ = list.WriteString(k.Name + "\x02" + k.Group + "\x02" + sum + "\x02" + nacosNamespace(namespace) + "\x01")
	}
	patient := *c
	patient.http = &http.Client{Transport: c.http.Transport, Timeout: time.Minute}
	var text []byte
	err := patient.call(ctx, http.MethodPost, "/nacos/v1/cs/configs/listener", url.Values{"Listening-Configs": {list.String()}}, &text, "Long-Pulling-Timeout", "10000")
	if err != nil {
		return err
	}
	lines, err := url.QueryUnescape(strings.TrimSpace(string(text)))
	for line := range strings.SplitSeq(lines, "\x01") {
		f := strings.Split(line, "\x02")
		if err != nil || len(f) < 2 {
			return err
		}
		k := naming.ServiceKey{Namespace: namespace, Group: f[1], Name: f[0]}
		changed, err := c.nacosConfig(ctx, k, false)
		if err != nil {
			return err
		}
		fn(k, changed)
	}
	return nil
}
