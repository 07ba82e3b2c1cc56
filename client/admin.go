package client

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"rollcall/internal/address"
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
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: cfg, IdleConnTimeout: idleTimeout, ExpectContinueTimeout: 5 * time.Second,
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

// Consistent returns an Admin with linearizable reads of services and instances: they include
// every persistent write that any node has acknowledged before. They need a leader. Only
// Rollcall supports it.
func (c *Admin) Consistent() *Admin {
	other := *c
	other.consistent = true
	return &other
}

// WithToken returns an Admin with another token.
func (c *Admin) WithToken(token string) *Admin {
	other := *c
	other.token = token
	return &other
}
