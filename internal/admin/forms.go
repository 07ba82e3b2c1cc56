package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strings"

	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/httpcall"
)

// CallForm is [Client.Call] for a form-style endpoint.
func (c *Client) CallForm[P, R any](ctx context.Context, e endpoint.Form[P, R], parameters P) (result R, err error) {
	err = c.sendForm(ctx, e, parameters, &result)
	return result, err
}

// DoForm is [Client.Do] for a form-style endpoint.
func (c *Client) DoForm[P any](ctx context.Context, e endpoint.Form[P, endpoint.Text], parameters P) error {
	return c.sendForm(ctx, e, parameters, nil)
}

// sendForm decodes the result into into, unless that is nil.
func (c *Client) sendForm[P, R any](ctx context.Context, e endpoint.Form[P, R], parameters P, into *R) error {
	path := fillPath(e.FullPath(), parameters)
	if into == nil { // as an interface, the pointer would not be nil
		return c.call(ctx, e.Method, path, httpcall.Query(parameters), nil)
	}
	return c.call(ctx, e.Method, path, httpcall.Query(parameters), into)
}

// fillPath replaces each {name} in a path with the field of the parameters that has the tag `path:"name"`.
func fillPath(path string, parameters any) string {
	v := reflect.ValueOf(parameters)
	if v.Kind() != reflect.Struct {
		return path
	}
	for _, f := range reflect.VisibleFields(v.Type()) {
		if name := f.Tag.Get("path"); name != "" {
			path = strings.Replace(path, "{"+name+"}", url.PathEscape(v.FieldByIndex(f.Index).String()), 1)
		}
	}
	return path
}

// openForm is [Client.open] for a form-style endpoint without parameters in its path.
func (c *Client) openForm[P, R any](
	ctx context.Context, e endpoint.Form[P, R], parameters P, header http.Header, body io.Reader,
) (*http.Response, error) {
	return c.stream(ctx, e.Route, httpcall.Query(parameters), header, body)
}

// decodeForm reads the result of [Client.openForm].
func (c *Client) decodeForm[P, R any](_ endpoint.Form[P, R], answer io.Reader) (result R, err error) {
	if err := json.NewDecoder(answer).Decode(&result); err != nil {
		return result, fmt.Errorf("decode the answer of %s: %w", c.base.Host, err)
	}
	return result, nil
}
