package client

import (
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // the protocol's checksum
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"rollcall/naming"
)

const (
	nacosConfigsV1 = "/nacos/v1/cs/configs"
	nacosConfigsV3 = "/nacos/v3/admin/cs/config"
)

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
	MD5         string `json:"md5"` // of the content that Nacos has stored
	Stamp       string `json:"-"`   // see [NacosReader.List]
	Note        string `json:"-"`   // that [Admin.CopyConfig] writes into the history, if the node keeps notes
}

// Checksum returns the checksum of the content, empty if there is none.
func (n NacosConfig) Checksum() string {
	if n.Content == "" {
		return ""
	}
	sum := md5.Sum([]byte(n.Content)) //nolint:gosec // the protocol's checksum
	return hex.EncodeToString(sum[:])
}

// NacosReader reads the configurations of one namespace of a Nacos server. Call List first, and not
// concurrently with other methods: it finds out which paths the server has.
type NacosReader struct {
	admin     *Admin
	namespace string
	group     string // of List; empty: all
	v3        bool
	listed    bool
}

// NacosReader returns a reader for a namespace.
func (c *Admin) NacosReader(namespace string) *NacosReader {
	patient, h := *c, *c.http
	h.Timeout, patient.http = nacosTimeout, &h
	return &NacosReader{admin: &patient, namespace: namespace}
}

// InGroup returns a reader whose List has only one group. It needs no List of its own if r has had one.
func (r *NacosReader) InGroup(group string) *NacosReader {
	return &NacosReader{admin: r.admin, namespace: r.namespace, group: group, v3: r.v3}
}

// tenant returns the namespace as all versions know it: 2.x finds nothing under "public".
func (r *NacosReader) tenant() string {
	if r.namespace == naming.DefaultNamespace {
		return ""
	}
	return r.namespace
}

func (r *NacosReader) query(k naming.ServiceKey) url.Values {
	if r.v3 {
		return url.Values{"namespaceId": {r.tenant()}, "dataId": {k.Name}, "groupName": {k.Group}}
	}
	return url.Values{"tenant": {r.tenant()}, "dataId": {k.Name}, "group": {k.Group}}
}

// stamp identifies a content in both lists and single reads. Lists of v1 have no checksums, and those of v3 no contents.
func (r *NacosReader) stamp(c NacosConfig) string {
	if r.v3 {
		return c.MD5
	}
	return c.Checksum()
}

// List returns the configurations, each with a stamp that changes with its content. The first list is
// complete. Later ones are cheaper, and can miss a configuration while others are added or removed.
func (r *NacosReader) List(ctx context.Context) (map[naming.ServiceKey]string, error) {
	key := func(c NacosConfig) naming.ServiceKey {
		return naming.ServiceKey{Namespace: r.namespace, Group: cmp.Or(c.GroupName, c.Group), Name: c.DataID}
	}
	var all []NacosConfig
	at := func(v3 bool) func() error {
		return func() (err error) {
			r.v3 = v3
			l := nacosList[NacosConfig, naming.ServiceKey]{r.admin, nacosConfigsV1, r.query(naming.ServiceKey{Group: r.group}), key}
			if v3 {
				l.path = nacosConfigsV3 + "/list"
			}
			if r.listed {
				all, _, _, err = l.pass(ctx, nacosPageSize)
			} else {
				all, err = l.all(ctx)
			}
			return err
		}
	}
	was := r.v3
	if _, err := eitherPath(at(was), at(!was)); err != nil {
		r.v3 = was
		return nil, listFault("configurations", err)
	}
	r.listed = true
	out := make(map[naming.ServiceKey]string, len(all))
	for _, c := range all {
		out[key(c)] = r.stamp(c)
	}
	return out, nil
}

// Read returns a configuration as clients get it, an encrypted one as cipher text with its key. The result
// has no content if the configuration does not exist.
func (r *NacosReader) Read(ctx context.Context, k naming.ServiceKey) (NacosConfig, error) {
	c, err := r.detail(ctx, k)
	if hasStatus(err, http.StatusInternalServerError) { // as for a content that its plugin cannot decrypt
		return NacosConfig{}, fmt.Errorf("%w: %w", ErrConfigRefused, err)
	} else if err != nil {
		return NacosConfig{}, configFault(err)
	}
	c.Stamp = r.stamp(c)
	// With an encryption plugin, the calls for administrators decrypt the content.
	if !strings.HasPrefix(k.Name, "cipher-") || c.Content == "" || c.Checksum() == c.MD5 {
		return c, nil
	}
	stored, err := r.cipherText(ctx, k)
	switch {
	case err != nil:
		return NacosConfig{}, fmt.Errorf("%w: read its cipher text: %w", ErrConfigRefused, err)
	case stored.Checksum() != c.MD5 || stored.Content == "":
		return NacosConfig{}, fmt.Errorf("%w: Nacos serves another cipher text than it has stored: try again", ErrConfigRefused)
	}
	// After a restart, the cache of 3.0 can lack the key that its database has.
	c.Content, c.DataKey = stored.Content, cmp.Or(stored.DataKey, c.DataKey)
	return c, nil
}

// detail reads a configuration from the database of Nacos, never a gray release.
func (r *NacosReader) detail(ctx context.Context, k naming.ServiceKey) (NacosConfig, error) {
	var out struct{ Data NacosConfig }
	q := r.query(k)
	if r.v3 {
		err := r.admin.call(ctx, http.MethodGet, nacosConfigsV3, q, &out)
		if isMissing(err) {
			return NacosConfig{}, nil
		}
		return out.Data, cmp.Or(err, r.checkDetail(out.Data))
	}
	q.Set("show", "all")
	var text []byte
	if err := r.admin.call(ctx, http.MethodGet, nacosConfigsV1, q, &text); err != nil || len(text) == 0 {
		return NacosConfig{}, err
	}
	err := json.Unmarshal(text, &out.Data)
	return out.Data, cmp.Or(r.checkDetail(out.Data), err)
}

// checkDetail keeps an answer of something else, such as a proxy, from counting as a removal.
func (r *NacosReader) checkDetail(c NacosConfig) error {
	if c.DataID == "" {
		return fmt.Errorf("the answer of %s is no configuration", r.admin.base.Host)
	}
	return nil
}

// Beta returns the addresses of the clients that get a gray release of a configuration, empty if it has
// none. Nacos has no call that finds the releases for tags.
func (r *NacosReader) Beta(ctx context.Context, k naming.ServiceKey) (string, error) {
	path, q := nacosConfigsV3+"/beta", r.query(k)
	if !r.v3 {
		path = nacosConfigsV1
		q.Set("beta", "true")
	}
	var out struct {
		Data *struct{ BetaIPs, GrayRule string }
	}
	err := r.admin.call(ctx, http.MethodGet, path, q, &out)
	if isMissing(err) || err == nil && out.Data == nil {
		return "", nil
	} else if err != nil {
		return "", configFault(fmt.Errorf("look for a gray release: %w", err))
	}
	var rule struct{ Expr string }
	_ = json.Unmarshal([]byte(out.Data.GrayRule), &rule) // v1 has no rule
	return cmp.Or(out.Data.BetaIPs, rule.Expr, "some clients"), nil
}

// CompareAndSet publishes a content with its type, description and application, if the present content has the
// checksum before, or if there is none and before is empty. Nacos reports a conflict as an internal error, so
// read again after a failure.
func (r *NacosReader) CompareAndSet(ctx context.Context, k naming.ServiceKey, c NacosConfig, before string) error {
	path, q := nacosConfigsV1, r.query(k)
	if r.v3 {
		path = nacosConfigsV3
	}
	maps.Copy(q, url.Values{"content": {c.Content}, "type": {cmp.Or(c.Type, "text")}, "desc": {c.Description}, "appName": {c.App}})
	return configFault(deniedByNacos(r.admin.call(ctx, http.MethodPost, path, q, nil, "casMd5", cmp.Or(before, "none"))))
}

// NacosConfigs reads the configurations of a namespace of a Nacos server that are not known yet, and calls
// fn for each.
func (c *Admin) NacosConfigs(ctx context.Context, namespace string, known map[naming.ServiceKey]string, fn func(naming.ServiceKey, NacosConfig)) error {
	r := c.NacosReader(namespace)
	all, err := r.List(ctx)
	if err != nil {
		return err
	}
	for k := range all {
		if _, ok := known[k]; ok {
			continue
		}
		one, err := r.Read(ctx, k)
		if err != nil {
			return err
		}
		fn(k, one)
	}
	return nil
}
