package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"

	"rollcall/internal/protocol/httpcall"
	"rollcall/naming"
)

// Transport returns a RoundTripper that sends requests to the instances of services. The
// host is the service: http://orders/path names a service of DEFAULT_GROUP, and
// http://orders.group/path one of another group. Select chooses an instance for each
// request; the Host header and the request's URL do not change. A host with a port and an IP
// address are not services, and their requests are sent unchanged. inner sends the requests;
// nil means a transport like http.DefaultTransport.
//
// If no connection to the instance can be made, and the body can be sent again, the request
// is tried at one other instance. The first request to a service subscribes to it, and blocks
// for its list. Without a selectable instance the error is [ErrNoInstance].
func (c *Client) Transport(inner http.RoundTripper) http.RoundTripper {
	if inner == nil {
		t := &http.Transport{
			Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true, IdleConnTimeout: httpcall.IdleTimeout,
		}
		context.AfterFunc(c.closing, t.CloseIdleConnections)
		inner = t
	}
	return &roundTripper{client: c, inner: inner}
}

type roundTripper struct {
	client *Client
	inner  http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t *roundTripper) RoundTrip(r *http.Request) (*http.Response, error) {
	svc, ok := serviceOf(r.URL.Host)
	if !ok {
		return t.inner.RoundTrip(r)
	}
	tried := ""
	for {
		i, err := t.choose(r, svc, tried)
		if err != nil {
			if r.Body != nil {
				_ = r.Body.Close()
			}
			return nil, fmt.Errorf("send to %s: %w", svc.Grouped(), err)
		}
		out := r.Clone(r.Context())
		out.URL.Host = hostPort(i)
		if out.Host == "" {
			out.Host = r.URL.Host
		}
		answer, err := t.inner.RoundTrip(out)
		if err == nil {
			answer.Request = r
			return answer, nil
		}
		if tried != "" || !retryable(r, err) {
			return nil, err
		}
		tried = out.URL.Host
		if r.GetBody != nil {
			body, bodyErr := r.GetBody()
			if bodyErr != nil {
				return nil, err
			}
			r = r.Clone(r.Context())
			r.Body = body
		}
	}
}

// choose selects an instance, if possible not the one that was tried.
func (t *roundTripper) choose(r *http.Request, svc naming.ServiceKey, tried string) (*naming.Instance, error) {
	p, err := t.client.Picker(r.Context(), svc, "")
	if err != nil {
		return nil, err
	}
	if now := p.table(); now != nil && tried != "" {
		others := slices.DeleteFunc(slices.Clone(now.instances), func(i *naming.Instance) bool {
			return hostPort(i) == tried
		})
		if i := newTable(others).pick(); i != nil {
			return i, nil
		}
	}
	return p.Pick()
}

// retryable reports whether a failed request can be sent again, because it was not sent at
// all.
func retryable(r *http.Request, err error) bool {
	var op *net.OpError
	unsent := errors.As(err, &op) && op.Op == "dial"
	return unsent && r.Context().Err() == nil && (r.Body == nil || r.Body == http.NoBody || r.GetBody != nil)
}

// serviceOf returns the service for the host of a URL, and false for other hosts.
func serviceOf(host string) (naming.ServiceKey, bool) {
	if host == "" || strings.Contains(host, ":") || net.ParseIP(host) != nil {
		return naming.ServiceKey{}, false
	}
	name, group, grouped := strings.Cut(host, ".")
	if !grouped {
		group = naming.DefaultGroup
	}
	return naming.ServiceKey{Group: group, Name: name}, true
}

// Health returns a handler for an application's health endpoint. It answers 200 and UP while
// the client is connected to a server, else 503 and DOWN.
func (c *Client) Health() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		state := c.Status()
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		if state != Up {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = io.WriteString(w, string(state)+"\n")
	})
}
