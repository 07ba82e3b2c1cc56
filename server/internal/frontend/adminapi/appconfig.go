package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
)

func formConfigRoutes() []route {
	return []route{
		formStyle(inQuery, endpoint.ListConfigsByForm, access.ReadConfig,
			"Configurations of applications, without their contents", listConfigs),
		formStyle(inQuery, endpoint.DeleteConfigByForm, access.WriteConfig,
			"Remove a configuration, or fail if there is none", dropConfig),
		formStyle(inQuery, endpoint.ListVersionsByForm, access.ReadConfig,
			"Previous versions of a configuration", configVersions),
		formStyle(inForm, endpoint.RestoreVersionByForm, access.WriteConfig,
			"Publish a previous version of a configuration again; 1 is the newest", restoreConfig),
	}
}

// formConfigKey returns the key of a configuration, and checks the caller's permission for it.
func (q *request) formConfigKey(n endpoint.FormConfigName) (naming.ServiceKey, error) {
	k := naming.ServiceKey{Namespace: cmp.Or(n.Tenant, n.Namespace, naming.DefaultNamespace), Group: cmp.Or(n.GroupName, n.Group), Name: n.DataID}
	if err := appconfig.CheckKey(k); err != nil {
		return k, err
	}
	return k, q.Allow(k)
}

// author returns a write of the caller.
func (q *request) author() appconfig.Write {
	ip, _, _ := net.SplitHostPort(q.RemoteAddr)
	return appconfig.Write{User: q.Caller().Name, From: ip}
}

// formVersions is the number of versions that appconfig/versions returns, each with its content.
const formVersions = 5

// configVersions returns the former versions of a configuration, the newest first.
func configVersions(q *request, name endpoint.FormConfigName) (api.Configs, error) {
	k, err := q.formConfigKey(name)
	if err != nil {
		return api.Configs{}, err
	}
	out := api.Configs{Configs: []api.ConfigState{}}
	history, err := q.Backend.Configs.History(k)
	former := appconfig.Restorable(history)
	for n, v := range former[:min(len(former), formVersions)] {
		c, err := q.Backend.Configs.Version(q.Context(), k, v.Number)
		if c == nil {
			return out, err
		}
		state := transfer.State(k, c)
		state.Position = n + 1
		out.Configs = append(out.Configs, state)
	}
	return out, err
}

// listConfigs returns the configurations of a namespace, without their contents.
func listConfigs(q *request, query endpoint.FormNamespace) (api.Configs, error) {
	namespace := orDefault(query.Namespace, naming.DefaultNamespace)
	out := api.Configs{Configs: []api.ConfigState{}}
	lists := q.Backend.Accounts.ListedConfigs(q.Caller(), namespace)
	found, _, err := q.Backend.Configs.Page(q.Context(), appconfig.Filter{
		Namespace: namespace, Visible: lists,
	}, 0, math.MaxInt)
	for _, c := range found {
		out.Configs = append(out.Configs, listedConfig(c))
	}
	return out, err
}

// dropConfig removes a configuration. Unlike Nacos's calls, it fails if there is none.
func dropConfig(q *request, name endpoint.FormConfigName) (plainText, error) {
	k, err := q.formConfigKey(name)
	if err != nil {
		return "", err
	}
	_, err = q.Backend.Configs.RemoveExisting(q.Context(), k, q.author())
	return configChanged(k, err)
}

// restoreConfig publishes a former version again.
func restoreConfig(q *request, query endpoint.FormConfigVersion) (plainText, error) {
	k, err := q.formConfigKey(query.FormConfigName)
	if err != nil {
		return "", err
	}
	version, err := web.Params{"version": string(query.Version)}.Integer("version", 0)
	if err != nil {
		return "", err
	}
	_, err = q.Backend.Configs.Restore(q.Context(), k, version, q.author())
	return configChanged(k, err)
}

// configChanged returns the answer to a change. A missing configuration has a code, which tells it from a
// path that a server lacks.
func configChanged(k naming.ServiceKey, err error) (plainText, error) {
	if errors.Is(err, appconfig.ErrMissing) {
		text := fmt.Sprintf("there is no configuration %s in group %s of namespace %s", k.Name, k.Group, k.Namespace)
		body := fmt.Appendf(nil, `{"code":%d,"message":%s}`, wire.CodeNotFound, wire.AppendString(nil, text))
		return "", &formError{&api.Error{Code: api.CodeNotFound, Text: text}, http.StatusNotFound, web.JSON, body}
	}
	return done, err
}
