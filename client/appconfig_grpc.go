package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// codeNoConfig is the answer to a query of a missing configuration (config.md 4).
const codeNoConfig = 300

// tenant returns the namespace for requests about configurations. Nacos 2 knows the default one only as blank.
func tenant(k naming.ServiceKey) string {
	if k.Namespace == naming.DefaultNamespace {
		return ""
	}
	return k.Namespace
}

func configRequest(k naming.ServiceKey, more request) request {
	r := request{"module": "config", "tenant": tenant(k), "group": k.Group, "dataId": k.Name}
	maps.Copy(r, more)
	return r
}

// busyIf turns the refusal with which a server asks to repeat a query into codeBusy.
func busyIf(err error, code int) error {
	if refusal, ok := errors.AsType[*ServerError](err); ok && refusal.Code == code {
		refusal.Code = codeBusy
	}
	return err
}

func (s *grpcSession) config(ctx context.Context, k naming.ServiceKey) (AppConfig, error) {
	a := AppConfig{Key: ConfigKey{k.Group, k.Name}}
	answer, err := s.call(ctx, wire.TypeConfigQuery, configRequest(k, nil))
	// A server that is starting answers with the same code, in another type.
	if hasCode(err, codeNoConfig) && answer.typ == wire.TypeConfigQueryAnswer {
		return a, nil
	}
	if err != nil {
		return a, busyIf(err, http.StatusBadRequest)
	}
	var in struct{ Content, ContentType wire.Str }
	if err := json.Unmarshal(answer.body, &in); err != nil || in.Content == "" {
		return a, errors.Join(fmt.Errorf("the answer to %s has no content", wire.TypeConfigQuery), err)
	}
	a.Content, a.Type = string(in.Content), string(in.ContentType)
	return a, nil
}

func (s *grpcSession) publish(ctx context.Context, k naming.ServiceKey, a AppConfig, oldMD5 string) error {
	more := request{"content": a.Content, "casMd5": oldMD5, "additionMap": request{"type": a.Type}}
	_, err := s.call(ctx, wire.TypeConfigPublish, configRequest(k, more))
	return err
}

func (s *grpcSession) removeConfig(ctx context.Context, k naming.ServiceKey) error {
	_, err := s.call(ctx, wire.TypeConfigRemove, configRequest(k, nil))
	return err
}

func (s *grpcSession) listen(ctx context.Context, k naming.ServiceKey, md5 string) (changed bool, err error) {
	answer, err := s.call(ctx, wire.TypeConfigListen, listenRequest(k, md5, true))
	if err != nil {
		return false, err
	}
	var in struct{ ChangedConfigs []struct{} }
	err = json.Unmarshal(answer.body, &in)
	return len(in.ChangedConfigs) > 0, err
}

func (s *grpcSession) unlisten(ctx context.Context, k naming.ServiceKey) error {
	_, err := s.call(ctx, wire.TypeConfigListen, listenRequest(k, "", false))
	return err
}

func listenRequest(k naming.ServiceKey, md5 string, on bool) request {
	return request{"module": "config", "listen": on, "configListenContexts": []request{
		{"tenant": tenant(k), "group": k.Group, "dataId": k.Name, "md5": md5},
	}}
}

// configNotice handles the notice that a configuration has changed.
func (s *grpcSession) configNotice(body []byte) error {
	var name wire.ConfigName
	err := json.Unmarshal(body, &name)
	s.client.redo.configChanged(name.Key())
	return err
}
