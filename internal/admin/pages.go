package admin

import (
	"context"
	"iter"
	"reflect"
	"slices"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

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
	all.Partial, all.ClientsHidden = page.Partial, page.ClientsHidden
	if page.ClientsHidden {
		all.Total = page.Total
	}
	all.Missing = slices.Compact(slices.Sorted(slices.Values(append(all.Missing, page.Missing...))))
}

// All returns a whole list, from as many pages as that takes. It ignores the page of the query.
func (c *Client) All[Q, T any](
	ctx context.Context, e endpoint.Endpoint[Q, endpoint.None, api.List[T]], query Q,
) (api.List[T], error) {
	all := api.List[T]{Items: []T{}}
	for page, err := range c.listPages(ctx, e, query) {
		if err != nil {
			return all, err
		}
		appendPage(&all, page)
	}
	return all, nil
}

// listPages yields the pages of a list. An error is the last item.
func (c *Client) listPages[Q, T any](
	ctx context.Context, e endpoint.Endpoint[Q, endpoint.None, api.List[T]], query Q,
) iter.Seq2[api.List[T], error] {
	return pages("", func(after string) (api.List[T], string, error) {
		paged := query
		setPage(&paged, pageAfter(after, 0, 0))
		page, err := c.Call(ctx, e, paged, nil)
		return page, page.Next, err
	})
}

// setPage sets the page of a query, which it gets as a pointer. A list whose query has no page is always whole.
func setPage(query any, p api.Page) {
	v := reflect.ValueOf(query).Elem()
	if v.Kind() == reflect.Struct && v.Type() != reflect.TypeFor[api.Page]() {
		v = v.FieldByName("Page")
	}
	if v.Kind() == reflect.Struct {
		v.Set(reflect.ValueOf(p))
	}
}
