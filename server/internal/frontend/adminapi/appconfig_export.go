package adminapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/config/bundle"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
)

func configFileRoutes() []route {
	uploads := transfer.NewUploads()
	importZip := func(q *request, query api.ImportQuery, _ endpoint.Zip) (api.Imported, error) {
		return importConfigs(q, query, uploads)
	}
	return []route{
		call(endpoint.ExportConfigs, access.ReadConfig, "Configurations of a namespace as a zip", exportConfigs),
		call(endpoint.ImportConfigs, access.WriteConfig,
			"Check all configurations of a zip, and then publish them", importZip),
		call(endpoint.CloneConfigs, access.WriteConfig,
			"Copy configurations into another namespace, or under other names", cloneConfigs),
	}
}

func exportConfigs(q *request, s api.ConfigSelection, _ none) (endpoint.Zip, error) {
	keys, err := q.selectConfigs(s)
	if err != nil {
		return endpoint.Zip{}, err
	}
	out := bundle.NewZipWriter(zipDownload{q, keys[0].Namespace}, bundle.FormatNew)
	return endpoint.Zip{}, transfer.Export(q.Context(), q.Backend.Configs, keys, out, q.clusterID())
}

// clusterID returns the ID of this node's cluster.
func (q *request) clusterID() string {
	for _, node := range q.Backend.Operator.Nodes() {
		if node.Self && node.Cluster != "" {
			return node.Cluster
		}
	}
	return "none"
}

// zipDownload is a [download] with a file name.
type zipDownload struct {
	*request
	name string
}

// Write implements io.Writer.
func (d zipDownload) Write(p []byte) (int, error) {
	if h := d.w.Header(); !d.begun {
		d.begun = true
		h.Set("Content-Type", "application/zip")
		h.Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", d.name+".zip"))
		h.Set("Cache-Control", "no-store")
	}
	return download{d.request}.Write(p)
}

// selectConfigs returns the sorted keys of a selection, at least one, which the caller may read.
func (q *request) selectConfigs(s api.ConfigSelection) ([]naming.ServiceKey, error) {
	scope := naming.ServiceKey{Namespace: cmp.Or(s.Namespace, naming.DefaultNamespace), Group: cmp.Or(s.Group, "*"), Name: cmp.Or(s.DataID, "*")}
	if err := cmp.Or(checkScope(scope.Namespace, s.Group), naming.CheckPattern("dataId", s.DataID)); err != nil {
		return nil, err
	}
	named, err := q.namedConfigs(scope.Namespace, s)
	if err != nil {
		return nil, err
	}
	// The rules decide and not what exists, so that a refusal reveals no name.
	if named == nil && !s.Partial {
		if err := q.Require(access.ReadConfig, scope); err != nil {
			return nil, withHint(err, "select only what you may read, or leave out the rest with partial=true (--partial)")
		}
	}
	if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil {
		return nil, err
	}
	selected := naming.VisibleIf(func(k naming.ServiceKey) bool {
		if named != nil {
			return named[k]
		}
		return naming.Matches(scope.Group, k.Group) && naming.Matches(scope.Name, k.Name) && q.Backend.Accounts.ListsConfig(q.Caller(), k)
	})
	keys, err := q.filteredKeys(s, appconfig.Filter{Namespace: scope.Namespace, Visible: selected})
	if err != nil {
		return nil, err
	}
	if err := q.Backend.Configs.Undecryptable(); err != nil && named == nil && !s.Partial {
		return nil, &api.Error{Code: api.CodeConflict, Text: err.Error(), Hint: "partial=true (--partial) leaves them out"}
	}
	for _, k := range keys {
		delete(named, k)
	}
	const hint = "check the names; the namespace is an id, not a name"
	switch {
	case len(named) > 0:
		var missing []string
		for k := range named {
			missing = append(missing, k.Group+"/"+k.Name)
		}
		slices.Sort(missing)
		return nil, &api.Error{Code: api.CodeNotFound, Text: fmt.Sprintf("the namespace %s has no configuration %s", scope.Namespace, someOf(missing)), Hint: hint}
	case len(keys) == 0:
		return nil, &api.Error{Code: api.CodeNotFound, Text: fmt.Sprintf("the namespace %s has no configuration %s/%s", scope.Namespace, scope.Group, web.Printable(scope.Name)), Hint: hint}
	}
	return keys, nil
}

// filteredKeys returns the keys of the main contents that f and the filters of a selection both select.
func (q *request) filteredKeys(s api.ConfigSelection, f appconfig.Filter) ([]naming.ServiceKey, error) {
	f, err := withAttributes(f, api.ConfigsQuery{Search: s.Search, App: s.App, Tag: s.Tag, Type: s.Type})
	if err != nil {
		return nil, err
	}
	keys, err := q.Backend.Configs.Keys(q.Context(), f)
	if err != nil || f.Version == nil && !s.Gray {
		return keys, err
	}
	f.Released = s.Gray // this also lists releases without a main content, which keys lacks
	listed := make(map[naming.ServiceKey]bool)
	for c, err := range q.Backend.Configs.All(q.Context(), f, naming.ServiceKey{}) {
		if err != nil {
			return nil, err
		}
		listed[c.ServiceKey] = true
	}
	return slices.DeleteFunc(keys, func(k naming.ServiceKey) bool { return !listed[k] }), nil
}

// namedConfigs returns the configurations that a selection names one by one; nil if it names none.
func (q *request) namedConfigs(namespace string, s api.ConfigSelection) (map[naming.ServiceKey]bool, error) {
	if s.Configs == "" {
		return nil, nil
	}
	if s != (api.ConfigSelection{Namespace: s.Namespace, Configs: s.Configs}) {
		return nil, conflictingValue("configs", "leave out configs, or the others",
			"parameter configs cannot be combined with group, dataId or partial, or with another filter")
	}
	keys, err := parseConfigNames("configs", namespace, s.Configs)
	if err != nil {
		return nil, err
	}
	named := make(map[naming.ServiceKey]bool)
	for _, k := range keys {
		if err := q.Require(access.ReadConfig, k); err != nil {
			return nil, err
		}
		named[k] = true
	}
	return named, nil
}

// parseConfigNames reads a parameter that lists configurations of a namespace.
func parseConfigNames(parameter, namespace, list string) (keys []naming.ServiceKey, _ error) {
	for text := range strings.SplitSeq(list, ",") {
		group, dataID, _ := strings.Cut(text, "/")
		k := naming.ServiceKey{Namespace: namespace, Group: group, Name: dataID}
		if err := appconfig.CheckKey(k); err != nil {
			return nil, badValue(parameter, "write GROUP/DATAID, separated by commas",
				"parameter %s has %q: %v", parameter, web.Printable(text), err)
		}
		keys = append(keys, k)
	}
	return keys, nil
}

// checkScope refuses a namespace, and a group that is not empty, if no configuration can have it.
func checkScope(namespace, group string) error {
	return appconfig.CheckKey(naming.ServiceKey{Namespace: namespace, Group: cmp.Or(group, naming.DefaultGroup), Name: "any"})
}

// hinted is a refusal of the gate with a hint of its own. The gate still recognizes it.
type hinted struct{ answer, cause error }

func (h hinted) Error() string   { return h.answer.Error() }
func (h hinted) Unwrap() []error { return []error{h.answer, h.cause} }

func withHint(err error, hint string) error {
	e := translate(err)
	return hinted{&api.Error{Code: e.Code, Reason: e.Reason, Text: e.Text, Hint: hint}, err}
}

// someOf lists the first few of some names.
func someOf(names []string) string {
	const most = 10
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}
