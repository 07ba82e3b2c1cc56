package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
)

const (
	nacosPageSize = 500
	nacosPasses   = 6 // over a list that keeps changing
)

// nacosList is a list that Nacos serves in pages. Nacos does not sort it, so that a change between two
// pages can hide another item.
type nacosList[T any, K comparable] struct {
	admin *Admin
	path  string
	query url.Values
	key   func(T) K
}

// all returns each item once. It reads several pages at least twice, and until it has as many items as the
// server counts. The result can hold items that were removed meanwhile.
func (l nacosList[T, K]) all(ctx context.Context) ([]T, error) {
	var out []T
	seen := make(map[K]bool)
	for n := range nacosPasses {
		size := nacosPageSize - 7*n // other borders between the pages
		items, total, steady, err := l.pass(ctx, size)
		if err != nil {
			return nil, err
		}
		before := len(out)
		for _, item := range items {
			if k := l.key(item); !seen[k] {
				seen[k], out = true, append(out, item)
			}
		}
		onePage := len(items) == total && total <= size
		if onePage && steady || n > 0 && len(out) >= total && (steady || len(out) == before) {
			return out, nil
		}
	}
	return nil, fmt.Errorf("the list is incomplete after %d passes, with %d items: try again when it changes less", nacosPasses, len(out))
}

// pass reads each page once. steady means that all pages had the same total.
func (l nacosList[T, K]) pass(ctx context.Context, size int) (items []T, total int, steady bool, err error) {
	type page struct {
		Items []T  `json:"pageItems"`
		Pages int  `json:"pagesAvailable"`
		Total *int `json:"totalCount"`
	}
	q := url.Values{"search": {"accurate"}, "pageSize": {strconv.Itoa(size)}}
	maps.Copy(q, l.query)
	read := func(no int) (page, int, error) {
		q.Set("pageNo", strconv.Itoa(no))
		var answer struct {
			page
			Data *page `json:"data"`
		}
		err := l.admin.call(ctx, http.MethodGet, l.path, q, &answer)
		p := *cmp.Or(answer.Data, &answer.page)
		switch {
		case err == nil && p.Total == nil:
			return p, 0, errors.New("the answer is no list: check the address of the Nacos server")
		case no >= p.Pages || len(p.Items) == 0:
			return p, 0, err
		}
		return p, no + 1, err
	}
	steady = true
	for p, err := range pages(1, read) {
		if err != nil {
			return nil, 0, false, err
		}
		steady = steady && (len(items) == 0 || total == *p.Total)
		items, total = append(items, p.Items...), *p.Total
	}
	return items, total, steady, nil
}

// listFault explains why a list could not be read.
func listFault(what string, err error) error {
	switch {
	case err == nil:
		return nil
	case notServed(err):
		return fmt.Errorf("read the %s of Nacos: %w; name its main port and context path, as in http://host:8848/nacos", what, err)
	}
	return fmt.Errorf("read the %s of Nacos: %w", what, deniedByNacos(err))
}
