package soak

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"rollcall/api"
	"rollcall/integration"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// changeSettings creates and deletes a namespace, and a service in it.
func (c *cluster) changeSettings(ctx context.Context) error {
	admin, svc := c.any().admin, api.ServiceName{Namespace: c.name("namespace"), Group: c.name("group"), Service: c.name("service")}
	namespace := api.NamespaceQuery{Namespace: svc.Namespace}
	defer cleanUp(func(ctx context.Context) error { return admin.Do(ctx, endpoint.DeleteNamespace, namespace, nil) })
	return steps(
		func() error {
			return errorOf(admin.Call(ctx, endpoint.CreateNamespace, namespace, api.NamespaceChange{}))
		},
		func() error {
			return errorOf(admin.ChangeService(ctx, svc, api.ServiceChange{Create: true, ProtectThreshold: new(0.5)}))
		},
		func() error { return admin.Do(ctx, endpoint.DeleteService, svc, nil) })
}

// logIn begins and ends a session as a browser does. The ended one is refused.
func (c *cluster) logIn(context.Context) error {
	const path = "/rollcall/v1/session"
	n := c.any()
	login, err := n.TryRaw(http.MethodPost, path, "", fmt.Sprintf(`{"user":%q,"password":%q}`, person, c.password),
		integration.WithoutLogin(), integration.WithHeader("Content-Type", "application/json"))
	if err != nil {
		return err
	}
	cookie, _, _ := strings.Cut(login.Header.Get("Set-Cookie"), ";")
	call := func(method, path string) error {
		return errorOf(n.call(method, path, nil, integration.WithoutLogin(), integration.WithHeader("Cookie", cookie)))
	}
	if err := errors.Join(call(http.MethodGet, "/rollcall/v1/services"), call(http.MethodDelete, path)); err != nil {
		return err
	}
	if call(http.MethodGet, "/rollcall/v1/services") == nil {
		return errors.New("the session works after its end")
	}
	return nil
}

// addUser creates an application, uses its secret, and removes it.
func (c *cluster) addUser(ctx context.Context) error {
	admin, name := c.any().admin, c.name("user")
	defer cleanUp(func(ctx context.Context) error { return c.any().admin.RemoveUser(ctx, name) })
	if err := admin.AddUser(ctx, name, "", "", []string{"reader"}, false); err != nil {
		return err
	}
	secret, err := admin.AddSecret(ctx, name)
	if err != nil {
		return err
	}
	return errorOf(admin.WithToken(secret).Instances(ctx, keyOf(popular), "", false))
}

// follow reads the stream of the console for a while. Each topic must send something.
func (c *cluster) follow(ctx context.Context) error {
	topics := []string{api.TopicServices, api.TopicEvents, api.TopicNodes, "service:" + popular, "service:" + c.name("absent")}
	ctx, cancel := context.WithTimeout(ctx, stay)
	defer cancel()
	got := make(map[string]bool)
	for update, err := range c.any().admin.Stream(ctx, topics...) {
		if err == nil {
			got[update.Topic] = true
		} else if ctx.Err() == nil {
			return err
		}
	}
	if len(got) < len(topics) {
		return fmt.Errorf("of the topics %v only %v have sent something", topics, got)
	}
	return nil
}

// browse loads the console and the data of its pages.
func (c *cluster) browse(ctx context.Context) error {
	n, svc := c.any(), c.service("browsed")
	service, config := url.Values{"service": {svc.Name}}, url.Values{"dataId": {"large"}}
	return c.registered(ctx, svc, func(naming.Instance) error {
		errs := []error{
			errorOf(n.call(http.MethodGet, "/console/", nil)),
			await(ctx, func() error { return errorOf(n.call(http.MethodGet, "/rollcall/v1/service", service)) }),
		}
		for route, query := range map[string]url.Values{
			"overview": nil, "activity": nil, "nodes": nil, "namespaces": nil, "services": nil, "clients": nil, "clients/agents": nil,
			"events": nil, "audit": nil, "switches": nil, "users": nil, "refusals": nil, "configs": nil, "configs/releases": nil,
			"proposals": nil, "webhooks": nil, "map": nil, "service/timeline": service, "service/configs": service,
			"instances": service, "subscribers": service, "graph": service, "explain": service, "checks/settings": service,
			"config": config, "config/history": config, "config/listeners": config,
		} {
			errs = append(errs, errorOf(n.call(http.MethodGet, "/rollcall/v1/"+route, query)))
		}
		return errors.Join(errs...)
	})
}

func (c *cluster) scrape(context.Context) error {
	return errorOf(c.any().metric("rollcall_connections"))
}

func (c *cluster) backUp(ctx context.Context) error {
	return c.any().admin.SaveSnapshot(ctx, io.Discard, false)
}
