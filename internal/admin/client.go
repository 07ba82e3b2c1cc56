package admin

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/system/socket"
	"rollcall/internal/text/address"
)

// Client makes single calls to one server over HTTP. It is safe for concurrent use.
type Client struct {
	at           address.Server
	base         *url.URL // scheme and host
	http         *http.Client
	tls          *tls.Config // nil: the defaults
	agent        string
	token        string
	file         *httpcall.TokenFile // replaces token; nil: none
	consistent   bool                // see Consistent
	newNamespace string              // see WithNewNamespace
	forPeople    bool                // see ForPeople
	confirmed    *atomic.Bool        // see confirmSuccess; shared by the copies of a client
}

// New returns a Client for a server, given as [scheme://]host[:port][/context]. For a URL without a port it
// tries the port of the scheme, then 8848. The token authenticates the caller; it may be empty.
func New(server, token, version string) (*Client, error) {
	at, err := address.Parse(server)
	if err != nil {
		return nil, fmt.Errorf("server is %w", err)
	}
	c := &Client{at: at, base: &url.URL{Scheme: at.Scheme, Host: at.HostPort()}, agent: "Rollcall:v" + version, token: token}
	c.confirmed = new(atomic.Bool)
	if at.Web {
		c.base.Host = strings.TrimSuffix(c.base.Host, ":"+strconv.Itoa(at.Port))
	}
	return c.WithTLS(nil), nil
}

// IdleConnections is the number of simultaneous calls whose connections a Client keeps for further ones.
const IdleConnections = 32

// WithTLS returns a Client that uses this configuration for https.
func (c *Client) WithTLS(cfg *tls.Config) *Client {
	other := *c
	other.tls = cfg
	other.http = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: cfg, IdleConnTimeout: httpcall.IdleTimeout,
		ExpectContinueTimeout: 5 * time.Second, MaxIdleConnsPerHost: IdleConnections,
		DialContext: dialServer(c.at, (&socket.Dialer{Dialer: net.Dialer{Timeout: 4 * time.Second}}).DialContext),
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

// Consistent returns a Client with linearizable reads: each includes every persistent write that any node has
// acknowledged before, and needs a leader. Only Rollcall supports it. A form-style endpoint ignores it.
func (c *Client) Consistent() *Client {
	other := *c
	other.consistent = true
	return &other
}

// WithNewNamespace returns a Client that may write to unknown namespaces. how is a value of
// [endpoint.NewNamespaceHeader].
func (c *Client) WithNewNamespace(how string) *Client {
	other := *c
	other.newNamespace = how
	return &other
}

// WithToken returns a Client with another token.
func (c *Client) WithToken(token string) *Client {
	other := *c
	other.token, other.file = token, nil
	return &other
}

// WithTokenFile returns a Client that reads its token from a file for each request.
// It fails if the file has no token now.
func (c *Client) WithTokenFile(path string) (*Client, error) {
	file, err := httpcall.OpenTokenFile(path)
	if err != nil {
		return nil, err
	}
	other := *c
	other.token, other.file = "", file
	return &other, nil
}

func (c *Client) currentToken() string {
	if c.file != nil {
		return c.file.Token(0)
	}
	return c.token
}
