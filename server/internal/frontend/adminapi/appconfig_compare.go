package adminapi

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/config/syntax"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/keydiff"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/paging"
)

// comparisonCursor is the content of the parameter after.
type comparisonCursor struct {
	Key    naming.ServiceKey
	Counts map[string]int
}

// configComparer serves the comparisons of two namespaces.
type configComparer struct{ differ *keydiff.Differ }

func sameNamespace(with string) error {
	return conflictingValue("with", "name another namespace", "parameter with is %q, like parameter namespace", web.Printable(with))
}

func (c configComparer) configs(q *request, asked api.ConfigComparisonQuery, _ none) (out api.ConfigComparison, err error) {
	asked.Namespace = cmp.Or(asked.Namespace, naming.DefaultNamespace)
	states := []string{api.ComparedOnlyHere, api.ComparedOnlyThere, api.ComparedDifferent, api.ComparedEqual}
	size, cursor, err := paging.Read[comparisonCursor](asked.Page)
	switch {
	case err != nil:
		return out, err
	case asked.State != "" && !slices.Contains(states, asked.State):
		return out, badValue("state", "send one of "+strings.Join(states, ", "), "parameter state is %q", web.Printable(asked.State))
	case asked.With == asked.Namespace:
		return out, sameNamespace(asked.With)
	}
	here, err := q.comparableConfigs(asked.Namespace, asked.With)
	if err != nil {
		return out, err
	}
	out.Partial = !here.Visible.ShowsAll()
	here, err = withSearch(here, asked.Search)
	if err != nil {
		return out, err
	}
	there := appconfig.Filter{Namespace: asked.With, Visible: here.Visible}
	counting := asked.After == ""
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
	if asked.Keys {
		c.countKeys(q, out.Items)
	}
	return out, nil
}

// countKeys sets the key counts of the items that are cheap to parse. A failure only leaves an item without them.
func (c configComparer) countKeys(q *request, items []api.ComparedConfig) {
	const pageBytes, leastBytes = 1 << 20, 8 << 10 // aliases make even a small content cost something
	left := pageBytes
	for n, item := range items {
		if item.State != api.ComparedDifferent || item.Here.MD5 == item.There.MD5 || max(item.Here.Bytes, item.There.Bytes) > syntax.LargeText {
			continue
		}
		if left -= max(item.Here.Bytes+item.There.Bytes, leastBytes); left < 0 {
			return
		}
		var sides [2]keydiff.Side
		for i, state := range []*api.ConfigState{item.Here, item.There} {
			k := naming.ServiceKey{Namespace: state.Namespace, Group: state.Group, Name: state.DataID}
			v, err := q.Backend.Configs.Version(q.Context(), k, state.Number)
			if err != nil || v == nil {
				return
			}
			sides[i] = keydiff.Side{Key: k, Version: v}
		}
		items[n].Keys = c.differ.Count(q.Context(), sides)
	}
}

func (c configComparer) keys(q *request, asked api.KeyComparisonQuery, _ none) (out api.KeyComparison, err error) {
	other := asked.ConfigName
	other.Namespace = asked.With
	var sides [2]keydiff.Side
	for n, name := range []api.ConfigName{asked.ConfigName, other} {
		if sides[n].Key, err = q.allowedConfig(name); err != nil {
			return out, err
		}
	}
	if sides[0].Key == sides[1].Key {
		return out, sameNamespace(asked.With)
	}
	if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil {
		return out, err
	}
	for n, side := range sides {
		if !q.namespaceExists(side.Key.Namespace) {
			return out, q.noSuchNamespace(side.Key.Namespace)
		}
		if sides[n].Version, err = q.Backend.Configs.Get(q.Context(), side.Key); err != nil {
			return out, err
		}
	}
	if sides[0].Version == nil && sides[1].Version == nil {
		return out, noSuchConfig(sides[0].Key)
	}
	return c.differ.Compare(q.Context(), sides, asked.ShowSecrets)
}

// comparableConfigs selects the configurations of the first namespace whose names the caller may read in both: of any
// other name, it could not say whether the second has it. Its visibility ignores the namespace.
func (q *request) comparableConfigs(here, there string) (f appconfig.Filter, _ error) {
	f.Visible = naming.AllVisible()
	for _, namespace := range []string{here, there} {
		if err := checkScope(namespace, ""); err != nil {
			return f, err
		}
		readable, err := q.configsIn(namespace, "", "")
		if err != nil {
			return f, err
		}
		if !readable.Visible.ShowsAll() {
			f.Visible = naming.VisibleIf(func(k naming.ServiceKey) bool {
				other := k
				k.Namespace, other.Namespace = here, there
				return q.showsConfig(k) && q.showsConfig(other)
			})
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
