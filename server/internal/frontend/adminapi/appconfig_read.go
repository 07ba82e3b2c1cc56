package adminapi

import (
	"cmp"
	"fmt"
	"math"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/keydiff"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/request/paging"
)

func configRoutes() []route {
	comparer := configComparer{keydiff.New()}
	return []route{
		call(endpoint.ListConfigs, access.ReadConfig,
			"Configurations without their contents; namespace=* lists all namespaces", findConfigs),
		call(endpoint.ListConfigValues, access.ReadConfig,
			"Groups, applications or tags that configurations have", listConfigValues),
		call(endpoint.CompareConfigs, access.ReadConfig,
			"Which configurations of two namespaces are equal, differ or are missing", comparer.configs),
		call(endpoint.CompareKeys, access.ReadConfig,
			"Which keys of a configuration differ or are missing in two namespaces", comparer.keys),
		call(endpoint.SearchConfigs, access.ReadConfig,
			"Lines of configurations that have a text; namespace=* searches all namespaces", searchConfigs),
		call(endpoint.GetContents, access.ReadConfig,
			"Some configurations with their contents, until the answer has 4 MiB", readContents),
		call(endpoint.GetConfig, access.ReadConfig,
			"A configuration with its content and its gray releases, or the version with a number", readConfig),
		call(endpoint.ChangeConfig, access.WriteConfig,
			"Publish content or attributes; the others stay as they are", publishConfig, withContent),
		call(endpoint.DeleteConfig, access.WriteConfig,
			"Remove a configuration with its gray releases; its history stays", removeConfig),
		call(endpoint.ListVersions, access.ReadConfig,
			"Versions of a configuration without their contents, the newest first", configHistory),
		call(endpoint.RestoreVersion, access.WriteConfig, "Publish a previous version again", restoreVersion),
		call(endpoint.RestoreRemoved, access.WriteConfig,
			"Publish several removed configurations again; one refusal refuses all", restoreRemoved),
	}
}

// allowedConfig returns the key of a configuration, if it is valid and the caller has the route's permission for it.
func (q *request) allowedConfig(name api.ConfigName) (naming.ServiceKey, error) {
	k := naming.ServiceKey{Namespace: cmp.Or(name.Namespace, naming.DefaultNamespace), Group: cmp.Or(name.Group, naming.DefaultGroup), Name: name.DataID}
	if err := appconfig.CheckKey(k); err != nil {
		return k, err
	}
	return k, q.Allow(k)
}

func noSuchConfig(k naming.ServiceKey) *api.Error {
	text := fmt.Sprintf("there is no configuration %s in group %s of namespace %s", k.Name, k.Group, k.Namespace)
	return &api.Error{Code: api.CodeNotFound, Text: text, Hint: "see " + hint.FindConfig(k)}
}

func readConfig(q *request, asked api.ConfigQuery, _ none) (out api.Config, err error) {
	k, err := q.allowedConfig(asked.ConfigName)
	if err != nil {
		return out, err
	}
	var v *appconfig.Version
	if asked.Number == nil {
		v, err = q.Backend.Configs.Get(q.Context(), k)
	} else if v, err = q.Backend.Configs.Version(q.Context(), k, *asked.Number); v == nil && err == nil {
		err = q.noSuchVersion(k, *asked.Number)
	}
	if err != nil {
		return out, err
	}
	releases, err := q.Backend.Configs.Releases(k)
	if err == nil && v == nil && len(releases) == 0 {
		return out, noSuchConfig(k)
	}
	out = api.Config{ConfigState: transfer.State(k, cmp.Or(v, new(appconfig.Version))), Releases: []api.ConfigState{}}
	out.ReleaseCount = len(releases)
	out.Secret = q.Backend.Configs.IsSecret(k)
	for _, r := range releases {
		out.Releases = append(out.Releases, transfer.State(k, r))
	}
	return out, err
}

// maxContentsBytes ends an answer of [readContents].
const maxContentsBytes = 4 << 20

func readContents(q *request, asked api.ConfigContentsQuery, _ none) (out api.List[api.ConfigState], _ error) {
	keys, err := parseConfigNames("configs", cmp.Or(asked.Namespace, naming.DefaultNamespace), asked.Configs)
	if err != nil {
		return out, err
	}
	for _, k := range keys {
		if err := q.Allow(k); err != nil {
			return out, err
		}
	}
	const attributeBytes = 512 // so that a name that is repeated cannot make the answer large
	out.Items = []api.ConfigState{}
	for size, n := 0, 0; n < len(keys) && size < maxContentsBytes; n++ {
		v, err := q.Backend.Configs.Get(q.Context(), keys[n])
		if err != nil {
			return out, err
		}
		size += attributeBytes
		if v != nil {
			out.Items = append(out.Items, transfer.State(keys[n], v))
			size += len(v.Content) + len(v.Schema) + len(v.DataKey)
		}
	}
	out.Total = len(out.Items)
	return out, nil
}

// noSuchVersion tells a wrong number from a wrong name.
func (q *request) noSuchVersion(k naming.ServiceKey, number int64) error {
	history, err := q.Backend.Configs.History(k)
	switch {
	case err != nil:
		return err
	case len(history) == 0:
		return noSuchConfig(k)
	}
	return &api.Error{Code: api.CodeNotFound, Text: appconfig.NoVersion(k, number).Error(), Hint: fmt.Sprint("its newest version is ", history[0].Number)}
}

func configHistory(q *request, asked api.ConfigHistoryQuery, _ none) (out api.List[api.ConfigState], err error) {
	k, err := q.allowedConfig(asked.ConfigName)
	if err != nil {
		return out, err
	}
	var history []*appconfig.Version
	if q.isConsistent() { // it has waited for the leader already
		history, err = q.Backend.Configs.History(k)
	} else {
		history, err = q.Backend.Configs.NewestHistory(q.Context(), k) // the console chooses a rollback's target from it
	}
	switch {
	case err != nil:
		return out, err
	case len(history) == 0:
		return out, noSuchConfig(k)
	}
	positions := make(map[int64]int)
	for n, v := range appconfig.Restorable(history) {
		positions[v.Number] = n + 1
	}
	states := make([]api.ConfigState, len(history))
	for n, v := range history {
		states[n] = transfer.State(k, v)
		states[n].Position = positions[v.Number]
	}
	return paging.List(states, asked.Page, func(s api.ConfigState) string { return fmt.Sprint(math.MaxInt64 - s.Number) })
}
