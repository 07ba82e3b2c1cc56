package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/appconfig"
	"rollcall/server/internal/web"
	"rollcall/server/wire"
)

// configKey reads the name of a configuration, and checks the caller's permission for it.
func (q *request) configKey() (naming.ServiceKey, error) {
	k := naming.ServiceKey{
		Namespace: cmp.Or(q.Params["tenant"], q.Params["namespaceId"], naming.DefaultNamespace),
		Group:     cmp.Or(q.Params["groupName"], q.Params["group"]), Name: q.Params["dataId"],
	}
	if err := appconfig.CheckKey(k); err != nil {
		return k, err
	}
	return k, q.Allow(k)
}

// ip returns the address of the caller without its port.
func (q *request) ip() string {
	ip, _, _ := net.SplitHostPort(q.RemoteAddr)
	return ip
}

// configState describes a configuration.
func configState(k naming.ServiceKey, c *appconfig.Config) api.ConfigState {
	return api.ConfigState{
		Namespace: k.Namespace, Group: k.Group, DataID: k.Name, Type: c.Type, MD5: c.MD5(), Bytes: len(c.Content), ModifiedMs: c.ModifiedMs, User: c.User, From: c.From,
		Description: c.Description, App: c.App, Tags: c.Tags,
	}
}

// configVersions returns the former versions of a configuration, the newest first.
func configVersions(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	out := api.Configs{Configs: []api.ConfigState{}}
	history, err := q.Backend.Configs.History(k)
	for _, c := range history {
		state := configState(k, &c)
		state.Content, state.DataKey = c.Content, c.DataKey
		out.Configs = append(out.Configs, state)
	}
	return out, err
}

// listConfigs returns the configurations of a namespace, without their contents.
func listConfigs(q *request) (any, error) {
	namespace := q.Text("namespaceId", naming.DefaultNamespace)
	out := api.Configs{Configs: []api.ConfigState{}}
	found, err := q.Backend.Configs.List(func(k naming.ServiceKey) bool {
		return k.Namespace == namespace && q.Backend.Accounts.ListsConfig(q.Caller(), k)
	})
	for _, c := range found {
		out.Configs = append(out.Configs, configState(c.ServiceKey, &c.Config))
	}
	return out, err
}

// dropConfig removes a configuration. Unlike Nacos's calls, it fails if there is none.
func dropConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	return configChanged(k, q.Backend.Configs.RemoveExisting(q.Context(), k, q.Caller().Name, q.ip()))
}

// restoreConfig publishes a former version again.
func restoreConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	version, err := q.Integer("version", 0)
	if err != nil {
		return nil, err
	}
	return configChanged(k, q.Backend.Configs.Restore(q.Context(), k, version, q.Caller().Name, q.ip()))
}

// configChanged returns the answer to a change. A missing configuration has a code, which tells it from a
// path that a server lacks.
func configChanged(k naming.ServiceKey, err error) (any, error) {
	if errors.Is(err, appconfig.ErrMissing) {
		text := fmt.Sprintf("there is no configuration %s in group %s of namespace %s", k.Name, k.Group, k.Namespace)
		return answer{http.StatusNotFound, web.JSON, fmt.Appendf(nil, `{"code":%d,"message":%s}`, wire.CodeNotFound, wire.AppendString(nil, text))}, nil
	}
	return "ok\n", err
}
