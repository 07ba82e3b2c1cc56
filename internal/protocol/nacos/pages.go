package nacos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
)

const (
	pageSize  = 500
	wholeList = 1_000_000 // a page size for small items
	maxPasses = 6         // over a list that keeps changing
)

var errNoList = errors.New("the answer is no list: check the address and its context path")

// list is a list that Nacos serves in pages. Nacos does not sort it, so a change between two pages can hide an item.
type list[T any] struct {
	client *Client
	path   string
	query  url.Values
	size   int
}

// page has the fields of all lists, with and without an envelope.
type page[T any] struct {
	Count, TotalCount            *int
	List, ServiceList, PageItems []T
	Data                         *page[T]
}

func (l list[T]) page(ctx context.Context, no int) (items []T, total int, err error) {
	query := url.Values{"pageNo": {strconv.Itoa(no)}, "pageSize": {strconv.Itoa(l.size)}}
	maps.Copy(query, l.query)
	var answer page[T]
	err = l.client.get(ctx, l.path, query, &answer)
	p := cmp.Or(answer.Data, &answer)
	count := cmp.Or(p.TotalCount, p.Count)
	if err != nil || count == nil {
		return nil, 0, cmp.Or(err, errNoList)
	}
	return slices.Concat(p.List, p.ServiceList, p.PageItems), *count, nil
}

// pass reads each page once. steady means that all pages had the same total.
func (l list[T]) pass(ctx context.Context) (all []T, total int, steady bool, err error) {
	for no := 1; ; no++ {
		items, count, err := l.page(ctx, no)
		steady = no == 1 || steady && count == total
		all, total = append(all, items...), count
		if len(items) == 0 || len(all) >= total {
			return all, total, steady, err
		}
	}
}

// all returns one item for each key. It reads several pages at least twice, and until it has as many items as the
// server counts. The result can hold items that were removed meanwhile.
func (l list[T]) all(ctx context.Context, key func(T) any) (all []T, err error) {
	seen := make(map[any]bool)
	for n := 1; ; n++ {
		items, total, steady, err := l.pass(ctx)
		if err != nil {
			return nil, err
		}
		before := len(all)
		for _, item := range items {
			if k := key(item); !seen[k] {
				seen[k], all = true, append(all, item)
			}
		}
		// A single page is consistent. Several need a further pass, in which the total is steady or no item is new.
		onePage := steady && len(items) == total && total <= l.size
		converged := steady || len(all) == before
		confirmed := n > 1 && len(all) >= total && converged
		if onePage || confirmed {
			return all, nil
		}
		if n == maxPasses {
			return nil, fmt.Errorf("%s has listed only %d of %d items: try again later", l.path, len(all), total)
		}
		l.size -= 7 // moves the page boundaries, where items get skipped
	}
}

func itself[T comparable](item T) any { return item }

// unpaged reads a list that is the field data of one answer.
func unpaged[T any](ctx context.Context, c *Client, pathV1, pathV3 string) ([]T, error) {
	var answer struct{ Data []T }
	err := c.either(func(d dialect) error {
		err := c.get(ctx, d.pick(pathV1, pathV3), nil, &answer)
		if err == nil && answer.Data == nil {
			return errNoList
		}
		return err
	})
	return answer.Data, err
}

// listFault explains why a list could not be read.
func listFault(what string, err error) error {
	if unsupported(err) {
		err = fmt.Errorf("%w; name its main port and context path, as in http://host:8848/nacos", err)
	}
	return fmt.Errorf("list the %s: %w", what, err)
}
