package adminapi

import (
	"cmp"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/transfer"
)

func cloneConfigs(q *request, query api.CloneQuery, _ none) (api.Imported, error) {
	query.Namespace = cmp.Or(query.Namespace, naming.DefaultNamespace)
	change, err := q.newChange(query.ImportOptions)
	if err = cmp.Or(err, checkScope(query.To, "")); err != nil {
		return api.Imported{}, err
	}
	if query.As == "" && query.To == query.Namespace {
		return api.Imported{}, conflictingValue("to", "name another namespace, or name the copies with the parameter as",
			"parameter to is %q, which is the namespace of the originals", query.To)
	}
	tx, err := q.current()
	if err != nil {
		return api.Imported{}, err
	}
	keys, err := q.selectConfigs(query.ConfigSelection)
	if err != nil {
		return api.Imported{}, err
	}
	copies, err := copiesOf(keys, query)
	if err != nil {
		return api.Imported{}, err
	}
	result, err := change.Clone(q.Context(), tx, copies, query.To)
	return result, stopped(result, err, false)
}

// copiesOf gives each selected configuration the key of its copy.
func copiesOf(selected []naming.ServiceKey, query api.CloneQuery) (copies []transfer.Copy, _ error) {
	switch {
	case query.As == "":
		for _, k := range selected {
			copies = append(copies, transfer.Copy{From: k, To: naming.ServiceKey{Namespace: query.To, Group: k.Group, Name: k.Name}})
		}
		return copies, nil
	case query.Configs == "":
		return nil, missingValue("configs", "name the originals, in the order of their copies", "parameter as needs the parameter configs")
	}
	originals, err := parseConfigNames("configs", query.Namespace, query.Configs) // selected has lost their order
	targets, errAs := parseConfigNames("as", query.To, query.As)
	if err = cmp.Or(err, errAs); err != nil {
		return nil, err
	}
	if len(targets) != len(originals) {
		return nil, conflictingValue("as", "name one copy for each original",
			"parameter as has %d names, and parameter configs has %d", len(targets), len(originals))
	}
	for n, k := range originals {
		if targets[n] == k {
			return nil, conflictingValue("as", "give the copy another data ID, group or namespace",
				"parameter as has %s/%s, which is the name of its original", k.Group, k.Name)
		}
		copies = append(copies, transfer.Copy{From: k, To: targets[n]})
	}
	return copies, nil
}
