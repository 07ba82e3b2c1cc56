package admin

import (
	"context"
	"iter"
	"net/http"
	"slices"

	"rollcall/api"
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

// listPages yields the pages of a list. query returns the query of a page.
func listPages[T any](ctx context.Context, c *Client, path string, query func(api.Page) any) iter.Seq2[api.List[T], error] {
	return pages("", func(after string) (api.List[T], string, error) {
		page, err := callAPI[api.List[T]](ctx, c, http.MethodGet, path, query(pageAfter(after, 0, 0)), nil)
		return page, page.Next, err
	})
}

// everyPage reads a whole list; see [listPages].
func everyPage[T any](ctx context.Context, c *Client, path string, query func(api.Page) any) (api.List[T], error) {
	all := api.List[T]{Items: []T{}}
	for page, err := range listPages[T](ctx, c, path, query) {
		if err != nil {
			return all, err
		}
		appendPage(&all, page)
	}
	return all, nil
}
