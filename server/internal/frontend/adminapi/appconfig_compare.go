package adminapi

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/appconfig"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/paging"
)

// comparisonCursor is the content of the parameter after.
type comparisonCursor struct {
	Key    naming.ServiceKey
	Counts map[string]int
}

func compareConfigs(q *request, asked api.ConfigComparisonQuery, _ none) (out api.ConfigComparison, err error) {
	asked.Namespace = cmp.Or(asked.Namespace, naming.DefaultNamespace)
	states := []string{api.ComparedOnlyHere, api.ComparedOnlyThere, api.ComparedDifferent, api.ComparedEqual}
	size, cursor, err := paging.Read[comparisonCursor](asked.Page)
	switch {
	case err != nil:
		return out, err
	case asked.State != "" && !slices.Contains(states, asked.State):
		return out, badValue("state", "send one of "+strings.Join(states, ", "), "parameter state is %q", web.Printable(asked.State))
	case asked.With == asked.Namespace:
		return out, conflictingValue("with", "name another namespace", "parameter with is %q, like parameter namespace", web.Printable(asked.With))
	}
	here, err := q.comparableConfigs(asked.Namespace, asked.With)
	if err != nil {
		return out, err
	}
	out.Partial = here.Key != nil
	here, err = withSearch(here, asked.Search)
	if err != nil {
		return out, err
	}
	there, counting := appconfig.Filter{Namespace: asked.With, Key: here.Key}, asked.After == ""
	out.Items, out.Counts = []api.ComparedConfig{}, make(map[string]int)
	more := false
	for _, state := range states {
		out.Counts[state] = cursor.Counts[state]
	}
	for p, err := range transfer.Compare(q.Context(), q.Backend.Configs, here, there, cursor.Key) {
		if err != nil {
			return out, err
		}
		state := p.State()
		if counting {
			out.Counts[state]++
		}
		if cmp.Or(asked.State, state) != state {
			continue
		}
		more = len(out.Items) == size
		if !more {
			item := api.ComparedConfig{Group: p.Key.Group, DataID: p.Key.Name, State: state, Here: comparedSide(p.Here), There: comparedSide(p.There)}
			out.Items, cursor.Key = append(out.Items, item), p.Key
		} else if !counting {
			break
		}
	}
	for state, n := range out.Counts {
		if cmp.Or(asked.State, state) == state {
			out.Total += n
		}
	}
	if more {
		out.Next = paging.Cursor(comparisonCursor{cursor.Key, out.Counts})
	}
	return out, nil
}

// comparableConfigs selects the configurations of the first namespace whose names the caller may read in both: of any
// other name, it could not say whether the second has it. Key is nil if that is all, and ignores the namespace.
func (q *request) comparableConfigs(here, there string) (f appconfig.Filter, _ error) {
	for _, namespace := range []string{here, there} {
		if err := checkScope(namespace, ""); err != nil {
			return f, err
		}
		readable, err := q.configsIn(namespace, "", "")
		if err != nil {
			return f, err
		}
		if readable.Key != nil {
			f.Key = func(k naming.ServiceKey) bool {
				other := k
				k.Namespace, other.Namespace = here, there
				return q.showsConfig(k) && q.showsConfig(other)
			}
		}
	}
	if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil {
		return f, err
	}
	for _, namespace := range []string{here, there} {
		if !q.namespaceExists(namespace) {
			return f, q.noSuchNamespace(namespace)
		}
	}
	if err := q.Backend.Configs.Undecryptable(); err != nil { // they would count as missing
		return f, &api.Error{Code: api.CodeConflict, Text: err.Error(), Hint: "publish them again, or remove them"}
	}
	f.Namespace = here
	return f, nil
}

func comparedSide(c appconfig.Listed) *api.ConfigState {
	if c.Version == nil {
		return nil
	}
	return new(listedConfig(c))
}
