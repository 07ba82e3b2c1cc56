// Package paging divides the lists of /rollcall/v1 into pages.
//
// A cursor is the position of the last item of a page, so a list continues correctly after that item is gone. Any
// node of a cluster may get the cursor of another, also of an older one: never change how a position is encoded.
package paging

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
)

// Size returns the number of items that a page may have. Like all errors of this package, its error is an [*api.Error].
func Size(p api.Page) (int, error) {
	if p.Size < 0 || p.Size > api.MaxPageSize {
		text := fmt.Sprintf("parameter size is %d: it must be from 1 to %d", p.Size, api.MaxPageSize)
		return 0, &api.Error{
			Code: api.CodeInvalid, Text: text, Hint: "ask for the rest with the parameter after",
			Reason: string(naming.RuleRange), Field: "size", Limit: api.MaxPageSize,
		}
	}
	return cmp.Or(p.Size, api.DefaultPageSize), nil
}

// Read returns the size of a page, and the position that [Cursor] has encoded; zero for the first page.
func Read[P any](p api.Page) (size int, after P, err error) {
	size, err = Size(p)
	if err != nil || p.After == "" {
		return size, after, err
	}
	decoded, err := base64.RawURLEncoding.DecodeString(p.After)
	if key, plain := any(&after).(*string); plain {
		*key = string(decoded)
	} else if err == nil {
		err = json.Unmarshal(decoded, &after)
	}
	if err != nil {
		return 0, after, InvalidCursor(p)
	}
	return size, after, nil
}

// Cursor returns the value of [api.List].Next for a position, which is a string or a struct of strings and numbers.
func Cursor[P any](last P) string {
	if key, plain := any(last).(string); plain { // JSON would change bytes that are not UTF-8
		return base64.RawURLEncoding.EncodeToString([]byte(key))
	}
	encoded, _ := json.Marshal(last) // strings and numbers have no error
	return base64.RawURLEncoding.EncodeToString(encoded)
}

// InvalidCursor returns the error for a page whose cursor does not belong to the list.
func InvalidCursor(p api.Page) *api.Error {
	text := fmt.Sprintf("parameter after is %q", naming.Clip(p.After))
	return &api.Error{
		Code: api.CodeInvalid, Text: text, Hint: "send the field next of the page before", Reason: string(naming.RuleFormat), Field: "after",
	}
}

// List returns one page of a list that is in memory. The order is that of their unique keys.
func List[T any](items []T, p api.Page, key func(T) string) (api.List[T], error) {
	size, after, err := Read[string](p)
	if err != nil {
		return api.List[T]{}, err
	}
	page, last := After(Sorted(items, key), after, size, key)
	return api.List[T]{Items: append([]T{}, page...), Total: len(items), Next: Cursor(last)}, nil
}

// Sorted returns a copy of some items in the order of their keys. It makes each key once.
func Sorted[T any](items []T, key func(T) string) []T {
	keys, order := make([]string, len(items)), make([]int, len(items))
	for n, item := range items {
		keys[n], order[n] = key(item), n
	}
	slices.SortFunc(order, func(a, b int) int { return strings.Compare(keys[a], keys[b]) })
	out := make([]T, len(items))
	for to, from := range order {
		out[to] = items[from]
	}
	return out
}

// After returns at most size of the items that follow a key; for an empty key, the first ones. The items must be sorted
// by their unique keys. last is the key of the last of them if more follow, and otherwise empty.
func After[T any](items []T, after string, size int, key func(T) string) (page []T, last string) {
	from, found := slices.BinarySearchFunc(items, after, func(item T, after string) int { return strings.Compare(key(item), after) })
	if found && after != "" {
		from++
	}
	to := min(from+size, len(items))
	if to < len(items) {
		last = key(items[to-1])
	}
	return items[from:to], last
}
