package httpapi

import (
	"errors"
	"fmt"
	"net/http"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/appconfig"
	"rollcall/server/wire"
)

// configState describes a configuration.
func configState(k naming.ServiceKey, c *appconfig.Config) api.ConfigState {
	return api.ConfigState{
		Namespace: k.Namespace, Group: k.Group, DataID: k.Name, Type: c.Type, MD5: c.MD5(), Bytes: len(c.Content), ModifiedMs: c.ModifiedMs, User: c.User, From: c.From,
		Description: c.Description, App: c.App, Tags: c.Tags,
	}
}

// configVersions returns the former versions of a configuration, the newest first.
func (s *Server) configVersions(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	out := api.Configs{Configs: []api.ConfigState{}}
	history, err := q.configs.History(k)
	for _, c := range history {
		state := configState(k, &c)
		state.Content, state.DataKey = c.Content, c.DataKey
		out.Configs = append(out.Configs, state)
	}
	return out, err
}

// listConfigs returns the configurations of a namespace, without their contents.
func (s *Server) listConfigs(q *request) (any, error) {
	namespace := q.text("namespaceId", naming.DefaultNamespace)
	out := api.Configs{Configs: []api.ConfigState{}}
	found, err := q.configs.List(func(k naming.ServiceKey) bool {
		return k.Namespace == namespace && s.guard.ListsConfig(q.pass.Caller(), k)
	})
	for _, c := range found {
		out.Configs = append(out.Configs, configState(c.ServiceKey, &c.Config))
	}
	return out, err
}

// dropConfig removes a configuration. Unlike Nacos's calls, it fails if there is none.
func (s *Server) dropConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	return configChanged(k, q.configs.RemoveExisting(q.Context(), k, q.pass.Caller().Name, addressOf(q.RemoteAddr)))
}

// restoreConfig publishes a former version again.
func (s *Server) restoreConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	version, err := q.integer("version", 0)
	if err != nil {
		return nil, err
	}
	return configChanged(k, q.configs.Restore(q.Context(), k, version, q.pass.Caller().Name, addressOf(q.RemoteAddr)))
}

// configChanged returns the answer to a change. A missing configuration has a code, which tells it from a
// path that a server lacks.
func configChanged(k naming.ServiceKey, err error) (any, error) {
	if errors.Is(err, appconfig.ErrMissing) {
		text := fmt.Sprintf("there is no configuration %s in group %s of namespace %s", k.Name, k.Group, k.Namespace)
		return answer{http.StatusNotFound, jsonType, object("code", wire.CodeNotFound, "message", text)}, nil
	}
	return "ok\n", err
}
