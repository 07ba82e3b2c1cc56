package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"rollcall/api"
)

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

// everyPage reads a whole list. query returns the query of a page.
func everyPage[T any](ctx context.Context, c *Admin, path string, query func(api.Page) any) (api.List[T], error) {
	all := api.List[T]{Items: []T{}}
	for p := (api.Page{Size: api.MaxPageSize}); ; {
		page, err := callAPI[api.List[T]](ctx, c, http.MethodGet, path, query(p), nil)
		if err != nil {
			return all, err
		}
		all.Items = append(all.Items, page.Items...)
		all.Total, all.Missing = len(all.Items), slices.Compact(slices.Sorted(slices.Values(append(all.Missing, page.Missing...))))
		if p.After = page.Next; p.After == "" {
			return all, nil
		}
	}
}
