package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/system/socket"
	"rollcall/internal/text/address"
)

// Admin makes single calls to one server over HTTP, for the command line. Most calls need a Rollcall node that has
// their route; for the errors of Nacos and of older nodes see [LacksRoute].
type Admin struct {
	at         address.Server
	base       *url.URL // scheme and host
	http       *http.Client
	tls        *tls.Config // nil: the defaults
	agent      string
	token      string
	file       *tokenFile // replaces token; nil: none
	consistent bool       // see Consistent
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
	other.tls = cfg
	other.http = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: cfg, IdleConnTimeout: idleTimeout, ExpectContinueTimeout: 5 * time.Second,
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
	other.token, other.file = token, nil
	return &other
}

// WithTokenFile returns an Admin that reads its token from a file for each request; see [Config.TokenFile].
// It fails if the file has no token now.
func (c *Admin) WithTokenFile(path string) (*Admin, error) {
	file, err := openTokenFile(path)
	if err != nil {
		return nil, err
	}
	other := *c
	other.token, other.file = "", file
	return &other, nil
}

func (c *Admin) currentToken() string {
	if c.file != nil {
		return c.file.token(0)
	}
	return c.token
}

// apiTimeout limits a call of [callAPI] whose context has no deadline.
const apiTimeout = 10 * time.Second

// callAPI calls a route below /rollcall/v1/. query is a struct of package api with `query` tags; it and
// body may be nil. A refusal wraps an [*api.Error].
func callAPI[R any](ctx context.Context, c *Admin, method, path string, query, body any) (result R, err error) {
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, apiTimeout)
		defer cancel()
	}
	var sent io.Reader
	header := make(http.Header)
	if body != nil {
		encoded, err := json.Marshal(body)
		if err != nil {
			return result, fmt.Errorf("encode the request: %w", err)
		}
		sent = bytes.NewReader(encoded)
		header.Set("Content-Type", "application/json")
	}
	answer, err := c.stream(ctx, method, "/rollcall/v1/"+path, queryOf(query), header, sent)
	if err != nil {
		return result, err
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusNoContent {
		return result, nil
	}
	if err := json.NewDecoder(answer.Body).Decode(&result); err != nil {
		return result, fmt.Errorf("decode the answer of %s: %w; %s", c.base.Host, err, c.pathAdvice())
	}
	return result, nil
}

// queryOf returns the fields of a struct that have a `query` tag and are not zero.
func queryOf(query any) url.Values {
	values := make(url.Values)
	if query == nil {
		return values
	}
	for _, f := range reflect.VisibleFields(reflect.TypeOf(query)) {
		name, _, _ := strings.Cut(f.Tag.Get("query"), ",")
		field := reflect.ValueOf(query).FieldByIndex(f.Index)
		if name == "" || field.IsZero() {
			continue
		}
		value := reflect.Indirect(field).Interface()
		if at, ok := value.(time.Time); ok {
			value = at.Format(time.RFC3339Nano)
		}
		values.Set(name, fmt.Sprint(value))
	}
	return values
}

// pages yields the pages of a list, from the one at a cursor on. read returns a page and the cursor of the next one,
// which is zero after the last. An error is the last item.
func pages[C comparable, P any](at C, read func(C) (P, C, error)) iter.Seq2[P, error] {
	return func(yield func(P, error) bool) {
		var end C
		for cursor := at; ; {
			page, next, err := read(cursor)
			if !yield(page, err) || err != nil || next == end {
				return
			}
			cursor = next
		}
	}
}

// pageAfter selects the largest page after a cursor. If limit is positive, the page ends when the caller, which has
// some items already, has that many.
func pageAfter(cursor string, have, limit int) api.Page {
	if limit > 0 {
		return api.Page{Size: min(api.MaxPageSize, limit-have), After: cursor}
	}
	return api.Page{Size: api.MaxPageSize, After: cursor}
}

// appendPage adds the items and the missing nodes of a page to a list, whose total is then its length.
func appendPage[T any](all *api.List[T], page api.List[T]) {
	all.Items = append(all.Items, page.Items...)
	all.Total, all.Next = len(all.Items), page.Next
	all.Missing = slices.Compact(slices.Sorted(slices.Values(append(all.Missing, page.Missing...))))
}

// everyPage reads a whole list. query returns the query of a page.
func everyPage[T any](ctx context.Context, c *Admin, path string, query func(api.Page) any) (api.List[T], error) {
	all := api.List[T]{Items: []T{}}
	read := func(after string) (api.List[T], string, error) {
		page, err := callAPI[api.List[T]](ctx, c, http.MethodGet, path, query(pageAfter(after, 0, 0)), nil)
		return page, page.Next, err
	}
	for page, err := range pages("", read) {
		if err != nil {
			return all, err
		}
		appendPage(&all, page)
	}
	return all, nil
}

// bulkTimeout limits a call that writes or probes many instances, or waits for an identity provider.
const bulkTimeout = time.Minute

func callBulk[R any](ctx context.Context, c *Admin, method, path string, query, body any) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	return callAPI[R](ctx, c, method, path, query, body)
}

// LacksRoute reports whether a call of /rollcall/v1 has failed because the server does not have it: the
// server is Nacos, or an earlier release.
func LacksRoute(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.body == nil && (notServed(err) || hasStatus(err, http.StatusForbidden))
}
