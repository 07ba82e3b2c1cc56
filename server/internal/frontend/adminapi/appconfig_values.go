package adminapi

import (
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/paging"
)

func listConfigValues(q *request, asked api.ConfigValuesQuery, _ none) (out api.List[api.ConfigValue], err error) {
	f, err := q.configsIn(asked.Namespace, "", "")
	if err != nil {
		return out, err
	}
	var values []api.ConfigValue
	seen, part := map[string]bool{"": true}, strings.ToLower(asked.Search)
	add := func(value string) {
		if !seen[value] && strings.Contains(strings.ToLower(value), part) {
			values = append(values, api.ConfigValue{Value: value})
		}
		seen[value] = true
	}
	switch asked.Field {
	case "group": // keys need no decryption
		keys, err := q.Backend.Configs.Keys(q.Context(), f)
		if err != nil {
			return out, err
		}
		for _, k := range keys {
			add(k.Group)
		}
	case "app", "tag":
		for c, err := range q.Backend.Configs.All(q.Context(), f, naming.ServiceKey{}) {
			if err != nil {
				return out, err
			}
			own := []string{c.App}
			if asked.Field == "tag" {
				own = tagsOf(c.Version)
			}
			for _, value := range own {
				add(value)
			}
		}
	default:
		return out, badValue("field", "send group, app or tag", "parameter field is %q", web.Printable(asked.Field))
	}
	return paging.List(values, asked.Page, func(v api.ConfigValue) string { return v.Value })
}
