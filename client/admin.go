package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/address"
	"rollcall/internal/printable"
	"rollcall/naming"
)

// Admin makes single calls to one server over HTTP, for the command line.
type Admin struct {
	at         address.Server
	base       *url.URL // scheme and host
	http       *http.Client
	agent      string
	token      string
	consistent bool // see Consistent
}

// NewAdmin returns an Admin for a server, given as in [Config.Servers]. For a URL without a port it
// tries the port of the scheme, then 8848. The token authenticates the caller; it may be empty.
func NewAdmin(server, token, version string) (*Admin, error) {
	at, err := address.Parse(server)
	if err != nil {
		return nil, fmt.Errorf("server is %w", err)
	}
	c := &Admin{at: at, base: &url.URL{Scheme: at.Scheme, Host: at.HostPort()}, agent: "Rollcall:v" + version, token: token}
	if at.Web {
		c.base.Host = strings.TrimSuffix(c.base.Host, ":"+strconv.Itoa(at.Port))
	}
	return c.WithTLS(nil), nil
}

// WithTLS returns an Admin that uses this configuration for https.
func (c *Admin) WithTLS(cfg *tls.Config) *Admin {
	other := *c
	other.http = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: cfg, IdleConnTimeout: idleTimeout,
		DialContext: dialServer(c.at, (&net.Dialer{Timeout: 4 * time.Second}).DialContext),
	}}
	return &other
}

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// dialServer returns a function that tries the main port if the URL has no port and that of its scheme is closed.
func dialServer(at address.Server, dial dialFunc) dialFunc {
	return func(ctx context.Context, network, to string) (net.Conn, error) {
		conn, err := dial(ctx, network, to)
		if err != nil && at.Web && (to == net.JoinHostPort(at.Host, "80") || to == net.JoinHostPort(at.Host, "443")) {
			return dial(ctx, network, at.HostPort())
		}
		return conn, err
	}
}

// url returns the URL of an escaped path. The context path of the server replaces /nacos.
func (c *Admin) url(path string) *url.URL {
	u := *c.base
	u.Path = c.at.Root()
	if rest, ok := strings.CutPrefix(path, address.DefaultPath+"/"); ok {
		u.Path, path = c.at.Path, "/"+rest
	}
	// JoinPath would resolve a name such as "..", and so call another route.
	parts := strings.Split(path, "/")
	for n, part := range parts {
		if part == "." || part == ".." {
			parts[n] = strings.Repeat("%2E", len(part))
		}
	}
	u.RawPath = u.EscapedPath() + strings.Join(parts, "/")
	u.Path, _ = url.PathUnescape(u.RawPath) // both parts are escaped
	return &u
}

// Authority returns the certificate authority of the server in PEM.
func (c *Admin) Authority(ctx context.Context) (string, error) {
	answer, err := c.stream(ctx, http.MethodGet, "/rollcall/v1/ca", nil, nil)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	return string(text), err
}

// ListedInstance is an instance in the JSON format of servers.
type ListedInstance struct {
	InstanceID string            `json:"instanceId,omitempty"`
	IP         string            `json:"ip"`
	Port       int               `json:"port"`
	Cluster    string            `json:"clusterName"`
	Weight     float64           `json:"weight"`
	Healthy    bool              `json:"healthy"`
	Enabled    bool              `json:"enabled"`
	Ephemeral  bool              `json:"ephemeral"`
	Metadata   map[string]string `json:"metadata"`
}

// Listing is the list of a service's instances in the JSON format of servers.
type Listing struct {
	Name              string           `json:"name"`
	Group             string           `json:"groupName"`
	Clusters          string           `json:"clusters"`
	Hosts             []ListedInstance `json:"hosts"`
	LastRefTimeMs     int64            `json:"lastRefTime"`
	ReachedProtection bool             `json:"reachProtectionThreshold"`
	CacheMs           int64            `json:"cacheMillis"`
}

// ListingOf converts a list of a [Client].
func ListingOf(s Service, clusters string) Listing {
	out := Listing{
		Name: s.Key.Name, Group: s.Key.Group, Clusters: clusters, Hosts: []ListedInstance{},
		LastRefTimeMs: s.LastRefTimeMs, ReachedProtection: s.ReachedProtection, CacheMs: s.CacheMs,
	}
	for _, i := range s.Instances {
		host := listed(*i)
		host.InstanceID = i.InstanceID(s.Key)
		out.Hosts = append(out.Hosts, host)
	}
	return out
}

func listed(i naming.Instance) ListedInstance {
	out := ListedInstance{
		InstanceID: i.ID, IP: i.IP, Port: i.Port, Cluster: i.Cluster, Weight: i.Weight,
		Healthy: i.Healthy, Enabled: i.Enabled, Ephemeral: i.Ephemeral, Metadata: i.Metadata,
	}
	if out.Metadata == nil {
		out.Metadata = map[string]string{}
	}
	return out
}

// Instances returns the enabled instances of a service; clusters is a comma separated list,
// empty for all.
func (c *Admin) Instances(ctx context.Context, svc naming.ServiceKey, clusters string, healthyOnly bool) (Listing, error) {
	q := serviceQuery(svc)
	q.Set("clusters", clusters)
	q.Set("healthyOnly", strconv.FormatBool(healthyOnly))
	var s Listing
	err := c.call(ctx, http.MethodGet, "/nacos"+pathList, q, &s)
	return s, err
}

// Instance returns an instance with the overrides of operators, also a disabled one.
func (c *Admin) Instance(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) (ListedInstance, error) {
	q := serviceQuery(svc)
	q.Set("ip", k.IP)
	q.Set("port", strconv.Itoa(k.Port))
	q.Set("clusterName", k.Cluster)
	var answer struct{ Data ListedInstance }
	err := c.call(ctx, http.MethodGet, "/nacos/v3/admin/ns/instance", q, &answer)
	return answer.Data, err
}

// Services returns one page of the names of a group's services, and the total number of
// services. The first page is 1.
func (c *Admin) Services(ctx context.Context, namespace, group string, page, size int) (names []string, count int, err error) {
	var list struct {
		Count int      `json:"count"`
		Doms  []string `json:"doms"`
	}
	err = c.call(ctx, http.MethodGet, "/nacos"+pathServices, pageQuery(namespace, group, page, size), &list)
	return list.Doms, list.Count, err
}

// Register registers an instance over HTTP. An ephemeral instance expires without calls of
// Beat.
func (c *Admin) Register(ctx context.Context, svc naming.ServiceKey, i naming.Instance) error {
	if err := checkEncoding(i.Metadata); err != nil {
		return err
	}
	q := serviceQuery(svc)
	setInstance(q, i)
	return c.call(ctx, http.MethodPost, "/nacos"+pathInstance, q, nil)
}

// Deregister removes an instance that was registered over HTTP. It fails if there is none. Only
// Rollcall supports it.
func (c *Admin) Deregister(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) error {
	q := serviceQuery(svc)
	q.Set("ip", k.IP)
	q.Set("port", strconv.Itoa(k.Port))
	q.Set("clusterName", k.Cluster)
	return c.call(ctx, http.MethodDelete, "/rollcall/v1/instance", q, nil)
}

// DeregisterInstance removes an instance that was registered over HTTP, if it is of the kind that
// i.Ephemeral names. An unknown instance is no error. Nacos supports it, too.
func (c *Admin) DeregisterInstance(ctx context.Context, svc naming.ServiceKey, i naming.Instance) error {
	q := serviceQuery(svc)
	setInstance(q, i)
	return c.call(ctx, http.MethodDelete, "/nacos"+pathInstance, q, nil)
}

// Beat sends a heartbeat for an ephemeral instance, which also registers an unknown one. It
// returns the time until the next heartbeat.
func (c *Admin) Beat(ctx context.Context, svc naming.ServiceKey, i naming.Instance) (time.Duration, error) {
	if err := checkEncoding(i.Metadata); err != nil {
		return 0, err
	}
	q := serviceQuery(svc)
	q.Set("beat", heartbeatJSON(svc, i, i.BeatInterval(naming.DefaultBeatInterval)))
	var answer struct {
		IntervalMs int64 `json:"clientBeatInterval"`
	}
	err := c.call(ctx, http.MethodPut, "/nacos"+pathBeat, q, &answer)
	return time.Duration(answer.IntervalMs) * time.Millisecond, err
}

// Nodes returns the states of all nodes. Only Rollcall supports it.
func (c *Admin) Nodes(ctx context.Context) ([]api.NodeState, error) {
	var list api.Nodes
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/nodes", nil, &list)
	return list.Nodes, err
}

// Checks returns what the nodes know of the persistent instances that they probe. An empty name
// selects all services of a namespace, an empty key all. Only Rollcall supports it.
func (c *Admin) Checks(ctx context.Context, svc naming.ServiceKey) (api.Checks, error) {
	q := url.Values{}
	if svc.Name != "" {
		q = serviceQuery(svc)
	} else if svc.Namespace != "" {
		q.Set("namespaceId", svc.Namespace)
	}
	var out api.Checks
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/checks", q, &out)
	return out, err
}

// RemoveNode removes a dead node from the Raft cluster, by its name or id. The server refuses
// to remove a live node.
func (c *Admin) RemoveNode(ctx context.Context, node string) error {
	return c.call(ctx, http.MethodDelete, "/rollcall/v1/nodes/"+url.PathEscape(node), nil, nil)
}

// Drain moves the clients of the server to other nodes; with false it accepts clients again.
// It does not wait for the clients.
func (c *Admin) Drain(ctx context.Context, on bool) error {
	method := http.MethodPost
	if !on {
		method = http.MethodDelete
	}
	return c.call(ctx, method, "/rollcall/v1/drain", nil, nil)
}

// Leave removes the server's node from the cluster permanently: it moves its clients to other
// nodes, leaves Raft, and exits. Leave does not wait for that.
func (c *Admin) Leave(ctx context.Context) error {
	return c.call(ctx, http.MethodPost, "/rollcall/v1/leave", nil, nil)
}

// Consistent returns an Admin with linearizable reads of services and instances: they include
// every persistent write that any node has acknowledged before. They need a leader. Only
// Rollcall supports it.
func (c *Admin) Consistent() *Admin {
	other := *c
	other.consistent = true
	return &other
}

// Ready returns nil if the server is ready.
func (c *Admin) Ready(ctx context.Context) error {
	return c.call(ctx, http.MethodGet, "/readyz", nil, nil)
}

func setInstance(q url.Values, i naming.Instance) {
	q.Set("ip", i.IP)
	q.Set("port", strconv.Itoa(i.Port))
	q.Set("clusterName", i.Cluster)
	q.Set("weight", strconv.FormatFloat(i.Weight, 'g', -1, 64))
	q.Set("enabled", strconv.FormatBool(i.Enabled))
	q.Set("healthy", strconv.FormatBool(i.Healthy))
	q.Set("ephemeral", strconv.FormatBool(i.Ephemeral))
	if len(i.Metadata) > 0 {
		b, _ := json.Marshal(i.Metadata) // a map of strings always encodes
		q.Set("metadata", string(b))
	}
}

// call makes one request and decodes the answer into into, unless it is nil. headers are names and values.
func (c *Admin) call(ctx context.Context, method, path string, q url.Values, into any, headers ...string) error {
	if c.consistent && method == http.MethodGet && q != nil {
		q.Set("consistent", "true")
	}
	status, text, err := exchange(ctx, c.http, c.agent, c.token, method, *c.url(path), q, headers...)
	if err != nil {
		return err
	}
	if status != http.StatusOK {
		return c.refusal(status, text)
	}
	if raw, ok := into.(*[]byte); ok {
		*raw = text
		return nil
	}
	if isPage(text) {
		return fmt.Errorf("%s answered with a web page instead of data: %s", c.base.Host, c.pathAdvice())
	}
	if into == nil {
		return nil
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("decode the answer of %s: %w", c.base.Host, err)
	}
	return nil
}

// isPage reports whether an answer is HTML or XML, which no call of the API returns.
func isPage(text []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(text), []byte("<")) }

// pathAdvice returns the next step after a call that the server does not know.
func (c *Admin) pathAdvice() string {
	if c.at.Path != address.DefaultPath {
		return fmt.Sprintf("check the context path %q in the address; without one, %s is used", c.at.Path, address.DefaultPath)
	}
	return "check the port and the context path in the address; a node of an earlier release may need an upgrade"
}

// refusedError is an answer other than 200.
type refusedError struct {
	status, code int // code: Nacos's own number, 0 if the answer has none
	text         string
}

func (e *refusedError) Error() string { return e.text }

// refusal returns an error with the message of the server.
func (c *Admin) refusal(status int, text []byte) error {
	body := struct {
		Code    int
		Message string
		Data    any    // v2 and v3 have the reason here
		Path    string // only in the general error of a web server
	}{}
	if json.Unmarshal(text, &body) != nil || body.Message == "" {
		body.Message = string(bytes.TrimSpace(text))
	}
	switch {
	case status == http.StatusNotFound && (isPage(text) || body.Path != "" || body.Message == "" || body.Message == "404 page not found"):
		body.Message = "it has no such call: " + c.pathAdvice()
	case isPage(text):
		body.Message = "a web page, probably of a proxy: check the address, and whether the server behind it runs"
	}
	if reason, _ := body.Data.(string); !strings.Contains(body.Message, reason) {
		body.Message += ": " + reason
	}
	if strings.HasSuffix(body.Message, unknownUser) {
		body.Message += loginAdvice
	}
	return &refusedError{status, body.Code, fmt.Sprintf("%s answered %d %s: %s", c.base.Host, status, http.StatusText(status), printable.Text(body.Message))}
}
