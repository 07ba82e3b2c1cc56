package nacos

import (
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // the protocol's checksum
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"rollcall/naming"
)

const (
	configsV1 = "/v1/cs/configs"
	configsV3 = "/v3/admin/cs/config"

	codeNotFound = 20004 // RESOURCE_NOT_FOUND in the error codes of Nacos
)

// ErrRefused means that one configuration cannot be read or stored, while others can.
var ErrRefused = errors.New("left out")

var errTwoContents = fmt.Errorf(`%w: Nacos has different contents under the tenants "" and "public", `+
	"which are one namespace in Rollcall. Make them equal, or delete one with DELETE /nacos/v1/cs/configs", ErrRefused)

// Config is a configuration of a Nacos server.
type Config struct {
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
	Stamp       string `json:"-"`   // see [Reader.List]
	Note        string `json:"-"`   // that a copy writes into the history, if the node keeps notes
}

// Checksum returns the checksum of the content, empty if there is none.
func (c Config) Checksum() string {
	if c.Content == "" {
		return ""
	}
	sum := md5.Sum([]byte(c.Content)) //nolint:gosec // the protocol's checksum
	return hex.EncodeToString(sum[:])
}

// decrypted reports whether an encryption plugin has decrypted the content, as it does for administrators.
func (c Config) decrypted() bool {
	return strings.HasPrefix(c.DataID, "cipher-") && c.Content != "" && c.Checksum() != c.MD5
}

// Transport has the further calls that configurations need.
type Transport struct {
	// Server identifies the server, whose readers take turns to list.
	Server string
	// Call is a [Call] with the names and values of headers.
	Call func(ctx context.Context, method, path string, form url.Values, into any, headers ...string) error
	// RPC makes one gRPC request about a configuration.
	RPC func(ctx context.Context, requestType string, body map[string]any) (Config, error)
}

// Reader reads the configurations of one namespace. Call List first, and not concurrently with other methods.
type Reader struct {
	client    *Client
	transport *Transport
	namespace string
	group     string      // of List; empty: all
	last      *[2]listing // by the index of the tenant
}

// Reader returns a reader for a namespace.
func (c *Client) Reader(t *Transport, namespace string) *Reader {
	return &Reader{c, t, namespace, "", new([2]listing)}
}

// InGroup returns a reader whose List has only one group. It needs no List of its own if r has had one.
func (r *Reader) InGroup(group string) *Reader {
	return &Reader{r.client, r.transport, r.namespace, group, new([2]listing)}
}

// tenants returns the names under which the server stores a namespace; new configurations go to the first.
// Up to 2.5.0, Nacos stores what clients publish under "public" apart from the default namespace.
func (d dialect) tenants(namespace string) []string {
	if d == v1 && cmp.Or(namespace, naming.DefaultNamespace) == naming.DefaultNamespace {
		return []string{"", naming.DefaultNamespace}
	}
	return []string{namespace}
}

func (d dialect) configForm(tenant string, k naming.ServiceKey) url.Values {
	return url.Values{
		d.pick("tenant", "namespaceId"): {tenant}, d.pick("group", "groupName"): {k.Group}, "dataId": {k.Name},
	}
}

// stamp identifies content in lists and single reads. Lists of v1 have no checksums, and those of v3 no contents.
func (d dialect) stamp(c Config) string { return d.pick(c.Checksum(), c.MD5) }

// Read returns a configuration as clients get it, an encrypted one as cipher text with its key. The result
// has no content if the configuration does not exist.
func (r *Reader) Read(ctx context.Context, k naming.ServiceKey) (Config, error) {
	c, tenants, err := r.find(ctx, k)
	if err != nil || !c.decrypted() {
		return c, err
	}
	stored, err := r.cipherText(ctx, tenants[0], k)
	switch {
	case err != nil:
		return Config{}, fmt.Errorf("%w: read its cipher text: %w", ErrRefused, err)
	case stored.Checksum() != c.MD5 || stored.Content == "":
		return Config{}, fmt.Errorf("%w: Nacos serves another cipher text than it has stored: try again", ErrRefused)
	}
	// After a restart, the cache of 3.0 can lack the key that its database has.
	c.Content, c.DataKey = stored.Content, cmp.Or(stored.DataKey, c.DataKey)
	return c, nil
}

// find returns a configuration and the tenants that have it. It fails if their contents differ.
func (r *Reader) find(ctx context.Context, k naming.ServiceKey) (found Config, tenants []string, err error) {
	err = r.client.either(func(d dialect) error {
		for _, tenant := range d.tenants(r.namespace) {
			switch c, err := r.detail(ctx, d, tenant, k); {
			case err != nil:
				return err
			case c.DataID == "":
			case tenants != nil && c.Content != found.Content:
				return errTwoContents
			default:
				found, tenants = cmp.Or(found, c), append(tenants, tenant)
			}
		}
		return nil
	})
	if status, _ := refusal(err); status == http.StatusInternalServerError { // as if its plugin cannot decrypt it
		err = fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if err != nil {
		return Config{}, nil, ConfigFault(err)
	}
	return found, tenants, nil
}

// detail reads a configuration from the database of Nacos, never a gray release.
func (r *Reader) detail(ctx context.Context, d dialect, tenant string, k naming.ServiceKey) (Config, error) {
	query := d.configForm(tenant, k)
	if d == v1 {
		query.Set("show", "all")
	}
	var text []byte
	switch err := r.client.get(ctx, d.pick(configsV1, configsV3), query, &text); {
	case missing(err), err == nil && d == v1 && len(text) == 0:
		return Config{}, nil
	case err != nil:
		return Config{}, err
	}
	var answer struct {
		Config
		Data Config
	}
	err := json.Unmarshal(text, &answer)
	c := cmp.Or(answer.Data, answer.Config)
	if err != nil || c.DataID == "" { // the page of a proxy must not count as a removal
		return Config{}, errors.New("the answer is no configuration: check the address and its context path")
	}
	c.Stamp = d.stamp(c)
	return c, nil
}

// cipherText reads a configuration as a client, so that Nacos does not decrypt it. Before 3.x that needs gRPC.
func (r *Reader) cipherText(ctx context.Context, tenant string, k naming.ServiceKey) (Config, error) {
	if r.client.dialect() == v1 {
		body := map[string]any{"tenant": tenant, "group": k.Group, "dataId": k.Name}
		return r.transport.RPC(ctx, "ConfigQueryRequest", body)
	}
	var answer struct{ Data Config }
	err := r.client.get(ctx, "/v3/client/cs/config", v3.configForm(tenant, k), &answer)
	return answer.Data, err
}

// Beta returns the addresses of the clients that get a gray release of a configuration, empty if it has
// none. Nacos has no call that finds the releases for tags.
func (r *Reader) Beta(ctx context.Context, k naming.ServiceKey) (string, error) {
	d := r.client.dialect()
	for _, tenant := range d.tenants(r.namespace) {
		var answer struct {
			Data *struct{ BetaIPs, GrayRule string }
		}
		query := d.configForm(tenant, k)
		query.Set("beta", "true")
		if err := r.client.get(ctx, d.pick(configsV1, configsV3+"/beta"), query, &answer); err != nil && !missing(err) {
			return "", ConfigFault(fmt.Errorf("look for a gray release: %w", err))
		}
		if answer.Data != nil {
			var rule struct{ Expr string }
			_ = json.Unmarshal([]byte(answer.Data.GrayRule), &rule) // v1 has no rule
			return cmp.Or(answer.Data.BetaIPs, rule.Expr, "some clients"), nil
		}
	}
	return "", nil
}

func missing(err error) bool {
	_, code := refusal(err)
	return code == codeNotFound
}

// ConfigFault marks the refusal of one configuration as [ErrRefused].
func ConfigFault(err error) error {
	if status, _ := refusal(err); status == http.StatusBadRequest || status == http.StatusRequestEntityTooLarge {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return err
}
