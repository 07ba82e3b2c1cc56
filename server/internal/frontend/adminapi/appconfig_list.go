package adminapi

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/appconfig"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/paging"
)

// configsCursor is the content of the parameter after, in lists and searches.
type configsCursor struct {
	Key naming.ServiceKey
	// Total is counted for the first page only: with a filter, that visits every configuration.
	Total    int  `json:",omitempty"`
	Releases bool `json:",omitempty"` // a search has read all main contents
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
	lists := q.Backend.Accounts.ListedConfigs(q.Caller(), f.Namespace)
	if f.Key = lists; group != "" || pattern != "" {
		f.Key = func(k naming.ServiceKey) bool {
			return (group == "" || k.Group == group) && (pattern == "" || naming.Matches(pattern, k.Name)) && (lists == nil || lists(k))
		}
	}
	return f, nil
}

func checkConfigType(field, kind string) error {
	if kind != "" && !slices.Contains(appconfig.Types(), kind) {
		return badValue(field, "send one of "+strings.Join(appconfig.Types(), ", "), "%s is %q", field, web.Printable(kind))
	}
	return nil
}

func listedConfig(c appconfig.Listed) api.ConfigState {
	s := configState(c.ServiceKey, c.Version)
	s.ReleaseCount = c.Releases
	return s
}

func findConfigs(q *request, asked api.ConfigsQuery, _ none) (out api.List[api.ConfigState], err error) {
	size, cursor, err := paging.Read[configsCursor](asked.Page)
	if err = cmp.Or(err, checkConfigType("parameter type", asked.Type)); err != nil {
		return out, err
	}
	f, err := q.configsIn(asked.Namespace, asked.Group, asked.DataID)
	if err != nil {
		return out, err
	}
	if f.Released = asked.Gray; asked.App != "" || asked.Tag != "" || asked.Type != "" {
		f.Version = func(v *appconfig.Version) bool {
			tagged := asked.Tag == "" || slices.ContainsFunc(strings.Split(v.Tags, ","), func(tag string) bool { return strings.TrimSpace(tag) == asked.Tag })
			return tagged && cmp.Or(asked.App, v.App) == v.App && cmp.Or(asked.Type, v.Type) == v.Type
		}
	}
	if asked.After == "" {
		if _, cursor.Total, err = q.Backend.Configs.Page(q.Context(), f, 0, 0); err != nil {
			return out, err
		}
	}
	out.Items, out.Total = []api.ConfigState{}, cursor.Total
	for c, err := range q.Backend.Configs.All(q.Context(), f, cursor.Key) {
		if err != nil {
			return out, err
		}
		if len(out.Items) == size {
			out.Next = paging.Cursor(cursor)
			break
		}
		out.Items, cursor.Key = append(out.Items, listedConfig(c)), c.ServiceKey
	}
	return out, nil
}
