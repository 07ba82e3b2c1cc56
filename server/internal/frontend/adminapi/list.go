package adminapi

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
)

// readPage returns the size of a page, and the key of the item before it.
func readPage(p api.Page) (size int, after string, err error) {
	if p.Size < 0 || p.Size > api.MaxPageSize {
		return 0, "", invalid("ask for the rest with the parameter after", "parameter size is %d: it must be from 1 to %d", p.Size, api.MaxPageSize)
	}
	key, err := base64.RawURLEncoding.DecodeString(p.After)
	if err != nil {
		return 0, "", invalid("send the field next of the page before", "parameter after is %q", web.Printable(p.After))
	}
	return cmp.Or(p.Size, api.DefaultPageSize), string(key), nil
}

// nextPage returns the value of [api.List].Next for the key of a page's last item.
func nextPage(key string) string { return base64.RawURLEncoding.EncodeToString([]byte(key)) }

// pageOf sorts items by their unique keys, and returns one page of them.
func pageOf[T any](items []T, p api.Page, key func(T) string) (api.List[T], error) {
	size, after, err := readPage(p)
	if err != nil {
		return api.List[T]{}, err
	}
	slices.SortFunc(items, func(a, b T) int { return strings.Compare(key(a), key(b)) })
	from, found := slices.BinarySearchFunc(items, after, func(item T, after string) int { return strings.Compare(key(item), after) })
	if found && after != "" {
		from++
	}
	to := min(from+size, len(items))
	list := api.List[T]{Items: append([]T{}, items[from:to]...), Total: len(items)}
	if to < len(items) {
		list.Next = nextPage(key(items[to-1]))
	}
	return list, nil
}

// allowedService returns the key of a service, if it is valid and the caller has the route's permission for it.
func (q *request) allowedService(name api.ServiceName) (naming.ServiceKey, error) {
	k := naming.ServiceKey{Namespace: cmp.Or(name.Namespace, naming.DefaultNamespace), Group: cmp.Or(name.Group, naming.DefaultGroup), Name: name.Service}
	if k.Name == "" {
		return k, invalid("name a service; GET "+prefix+"services lists them", "parameter service is missing")
	}
	if err := naming.CheckKey(k); err != nil {
		return k, err
	}
	return k, q.Allow(k)
}
