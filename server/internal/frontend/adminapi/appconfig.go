package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/appconfig"
	"rollcall/server/internal/frontend/web"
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

// author returns a write of the caller.
func (q *request) author() appconfig.Write {
	ip, _, _ := net.SplitHostPort(q.RemoteAddr)
	return appconfig.Write{User: q.Caller().Name, From: ip}
}

// earlierVersions is the number of versions that appconfig/versions returns, each with its content.
const earlierVersions = 5

// configVersions returns the former versions of a configuration, the newest first.
func configVersions(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	out := api.Configs{Configs: []api.ConfigState{}}
	history, err := q.Backend.Configs.History(k)
	former := appconfig.Restorable(history)
	for n, v := range former[:min(len(former), earlierVersions)] {
		c, err := q.Backend.Configs.Version(q.Context(), k, v.Number)
		if c == nil {
			return out, err
		}
		state := configState(k, c)
		state.Position = n + 1
		out.Configs = append(out.Configs, state)
	}
	return out, err
}

// listConfigs returns the configurations of a namespace, without their contents.
func listConfigs(q *request) (any, error) {
	namespace := q.Text("namespaceId", naming.DefaultNamespace)
	out := api.Configs{Configs: []api.ConfigState{}}
	lists := q.Backend.Accounts.ListedConfigs(q.Caller(), namespace)
	found, _, err := q.Backend.Configs.Page(q.Context(), appconfig.Filter{Namespace: namespace, Key: lists}, 0, math.MaxInt)
	for _, c := range found {
		out.Configs = append(out.Configs, listedConfig(c))
	}
	return out, err
}

// dropConfig removes a configuration. Unlike Nacos's calls, it fails if there is none.
func dropConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	_, err = q.Backend.Configs.RemoveExisting(q.Context(), k, q.author())
	return configChanged(k, err)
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
	_, err = q.Backend.Configs.Restore(q.Context(), k, version, q.author())
	return configChanged(k, err)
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
