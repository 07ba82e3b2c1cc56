package adminapi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"rollcall/internal/config/contents"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/paging"
)

// configsCursor is the content of the parameter after, in lists and searches.
type configsCursor struct {
	Key naming.ServiceKey
	// Total is counted for the first page only: with a filter, that visits every configuration.
	Total    int  `json:",omitempty"`
	Releases bool `json:",omitempty"` // a search has read all main contents
	// ModifiedMs completes the position in a list that is sorted by change.
	ModifiedMs int64 `json:",omitempty"`
}

// configsIn selects the configurations that the caller may read, by parameters that may be empty.
func (q *request) configsIn(namespace, group, pattern string) (f appconfig.Filter, err error) {
	if namespace != api.AllNamespaces {
		f.Namespace = cmp.Or(namespace, naming.DefaultNamespace)
	}
	// A pattern is valid if the shortest name that it matches is.
	sample := naming.ServiceKey{
		Namespace: cmp.Or(f.Namespace, naming.DefaultNamespace), Group: cmp.Or(group, naming.DefaultGroup), Name: cmp.Or(strings.ReplaceAll(pattern, "*", ""), "any"),
	}
	if len(pattern) > maxSearchBytes {
		return f, tooLong("dataId", maxSearchBytes, "send a shorter pattern",
			"parameter dataId has %d bytes: the limit is %d", len(pattern), maxSearchBytes)
	}
	if err := appconfig.CheckKey(sample); err != nil {
		return f, err
	}
	if err := q.Allow(naming.ServiceKey{Namespace: f.Namespace, Group: group}); err != nil {
		return f, err
	}
	f.Visible = q.Backend.Accounts.ListedConfigs(q.Caller(), f.Namespace)
	if group != "" || pattern != "" {
		f.Visible = f.Visible.Narrow(func(k naming.ServiceKey) bool {
			return (group == "" || k.Group == group) && (pattern == "" || naming.Matches(pattern, k.Name))
		})
	}
	return f, nil
}

// withSearch narrows a filter by the parameter q of [api.ConfigsQuery].
func withSearch(f appconfig.Filter, text string) (appconfig.Filter, error) {
	if len(text) > maxSearchBytes {
		return f, tooLong("q", maxSearchBytes, "search for a shorter text", "parameter q has %d bytes: the limit is %d", len(text), maxSearchBytes)
	}
	pattern := strings.ToLower(strings.TrimSpace(text))
	if pattern == "" {
		return f, nil
	}
	if !strings.Contains(pattern, "*") {
		pattern = "*" + pattern + "*"
	}
	f.Visible = f.Visible.Narrow(func(k naming.ServiceKey) bool {
		return naming.Matches(pattern, strings.ToLower(k.Name))
	})
	return f, nil
}

func checkConfigType(field, kind string) error {
	if kind != "" && !slices.Contains(contents.Types(), kind) {
		return badValue(field, "send one of "+strings.Join(contents.Types(), ", "), "%s is %q", field, web.Printable(kind))
	}
	return nil
}

func listedConfig(c appconfig.Listed) api.ConfigState {
	s := transfer.State(c.ServiceKey, c.Version)
	s.ReleaseCount, s.Restorable = c.Releases, c.Restorable
	return s
}

func tagsOf(v *appconfig.Version) []string {
	tags := strings.Split(v.Tags, ",")
	for n, tag := range tags {
		tags[n] = strings.TrimSpace(tag)
	}
	return tags
}

// configFilter validates the filters of a query, and limits them to the configurations that the caller may read.
func (q *request) configFilter(asked api.ConfigsQuery) (f appconfig.Filter, err error) {
	if asked.Gray && asked.Removed {
		return f, conflictingValue("removed", "leave out one of them", "parameter removed cannot be combined with gray")
	}
	f, err = q.configsIn(asked.Namespace, asked.Group, asked.DataID)
	if err != nil {
		return f, err
	}
	f.Released, f.Removed = asked.Gray, asked.Removed
	return withAttributes(f, asked)
}

// withAttributes narrows a filter by the application, the tag, the type and the search of a query.
func withAttributes(f appconfig.Filter, asked api.ConfigsQuery) (appconfig.Filter, error) {
	if err := checkConfigType("parameter type", asked.Type); err != nil {
		return f, err
	}
	if asked.App != "" || asked.Tag != "" || asked.Type != "" {
		f.Version = func(v *appconfig.Version) bool {
			tagged := asked.Tag == "" || slices.Contains(tagsOf(v), asked.Tag)
			return tagged && cmp.Or(asked.App, v.App) == v.App && cmp.Or(asked.Type, v.Type) == v.Type
		}
	}
	return withSearch(f, asked.Search)
}

func findConfigs(q *request, asked api.ConfigsQuery, _ none) (out api.List[api.ConfigState], err error) {
	size, cursor, err := paging.Read[configsCursor](asked.Page)
	switch {
	case err != nil:
		return out, err
	case !slices.Contains([]string{"", api.SortName, api.SortChanged}, asked.Sort):
		return out, badValue("sort", "send name or changed", "parameter sort is %q", web.Printable(asked.Sort))
	case asked.After != "" && (cursor.ModifiedMs != 0) != (asked.Sort == api.SortChanged):
		e := paging.InvalidCursor(asked.Page)
		e.Hint += ", with the same sort"
		return out, e
	}
	f, err := q.configFilter(asked)
	if err != nil {
		return out, err
	}
	if asked.After == "" {
		if _, cursor.Total, err = q.Backend.Configs.Page(q.Context(), f, 0, 0); err != nil {
			return out, err
		}
	}
	read := q.configsByName
	if asked.Sort == api.SortChanged {
		read = q.Backend.Configs.Latest
	}
	page, next, err := read(q.Context(), f, appconfig.Position{ModifiedMs: cursor.ModifiedMs, Key: cursor.Key}, size)
	if err != nil {
		return out, err
	}
	out.Items, out.Total = []api.ConfigState{}, cursor.Total
	for _, c := range page {
		out.Items = append(out.Items, listedConfig(c))
	}
	if next != (appconfig.Position{}) {
		out.Next = paging.Cursor(configsCursor{Key: next.Key, ModifiedMs: next.ModifiedMs, Total: cursor.Total})
	}
	if asked.Listeners {
		out.Missing = q.countListeners(out.Items)
	}
	return out, nil
}

// configsByName is [appconfig.Store.Latest] for the order of the keys.
func (q *request) configsByName(
	ctx context.Context, f appconfig.Filter, after appconfig.Position, size int,
) (page []appconfig.Listed, next appconfig.Position, _ error) {
	for c, err := range q.Backend.Configs.All(ctx, f, after.Key) {
		if err != nil {
			return nil, next, err
		}
		if len(page) == size {
			return page, appconfig.Position{Key: page[size-1].ServiceKey}, nil
		}
		page = append(page, c)
	}
	return page, next, nil
}

// countListeners sets the number of listeners in each configuration, and returns the nodes without an answer.
func (q *request) countListeners(configs []api.ConfigState) (missing []string) {
	keys := make([]naming.ServiceKey, len(configs))
	for n, c := range configs {
		keys[n] = naming.ServiceKey{Namespace: c.Namespace, Group: c.Group, Name: c.DataID}
	}
	found := q.Backend.Listeners.Find(q.Context(), keys, delivery.Selection{})
	for n, k := range keys {
		configs[n].ListenerCount = new(found.Summaries[k].Current + found.Summaries[k].Pending)
	}
	return found.Missing
}
