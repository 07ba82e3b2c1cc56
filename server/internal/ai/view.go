package ai

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/ai/layout"
	"rollcall/naming"
)

// Summary returns the row of an entry in a list for people.
func (c *Catalog) Summary(e *Entry) api.AIEntry {
	row := api.AIEntry{Name: e.Name, Latest: e.Latest, Versions: len(e.Versions)}
	latest := layout.AgentCard(e.Namespace, e.Name, e.Latest)
	if e.key.Group == layout.ServerIndexes {
		latest = e.descriptionKey(e.Latest)
	}
	row.Secret = c.configs.IsSecret(e.key) || c.configs.IsSecret(latest) // the index repeats the latest description
	if !row.Secret {
		row.Protocol = naming.Clip(e.Index.Text("protocol"))
		row.Description = fmt.Sprintf("%.300s", e.Index.Text("description"))
	}
	return row
}

// View returns a version for people. visible has the services whose instances the caller may see.
type View func(ctx context.Context, who Caller, q api.AIVersionQuery, visible naming.Visibility) (api.AIVersion, error)

// ViewServer is the [View] of a server.
func (c *Catalog) ViewServer(
	ctx context.Context, who Caller, q api.AIVersionQuery, visible naming.Visibility,
) (v api.AIVersion, err error) {
	s, err := c.describeServer(ctx, who, ServerRef{Namespace: q.Namespace, Name: q.Name, Version: q.Version})
	if err != nil {
		return v, err
	}
	parts := []naming.ServiceKey{s.partKey(layout.Servers)}
	for _, p := range optionalParts() {
		if s.Description.has(p.ref) {
			parts = append(parts, s.partKey(p.group))
		}
	}
	v = c.outline(s.Entry, s.Detail.Text("version"), parts, q)
	if v.Concealed {
		return v, nil
	}
	v.Protocol = s.Description.Text("protocol")
	v.Description = s.Description.Text("description")
	if slices.Contains(parts, s.partKey(layout.ServerTools)) {
		tools, err := c.read(ctx, who, s.Entry, s.partKey(layout.ServerTools))
		if tools == nil {
			return v, cmp.Or(err, s.damaged(layout.ServerTools))
		}
		v.Tools = toolsOf(tools.Objects("tools"), tools.Object("toolsMeta"))
	}
	addServices(&v, s.services(), visible)
	if v.EndpointsHidden {
		return v, nil
	}
	if err := c.addEndpoints(who, s); err != nil {
		return v, err
	}
	m := masker{off: q.ShowSecrets}
	for _, e := range s.Frontends {
		v.Endpoints = append(v.Endpoints, api.AIEndpoint{URL: m.text(e.URL()), Source: api.EndpointFront})
	}
	for _, e := range s.Backends {
		v.Endpoints = append(v.Endpoints, api.AIEndpoint{URL: m.text(e.URL()), Source: api.EndpointInstance})
	}
	v.Client = s.clientConfig(&m)
	v.Masked = m.used
	return v, nil
}

// services returns the services that have the backends and the frontends.
func (s *Server) services() []naming.ServiceKey {
	if s.Local() {
		return nil
	}
	all := []naming.ServiceKey{s.Service()}
	for _, front := range s.Description.Object("remoteServerConfig").Objects("frontEndpointConfigList") {
		svc := member[serviceRef](front, "endpointData").key(s.Namespace)
		if front.Text("endpointType") == endpointRef && !slices.Contains(all, svc) {
			all = append(all, svc)
		}
	}
	return slices.DeleteFunc(all, func(svc naming.ServiceKey) bool { return svc.Name == "" })
}

// ViewAgent is the [View] of an agent.
func (c *Catalog) ViewAgent(
	ctx context.Context, who Caller, q api.AIVersionQuery, visible naming.Visibility,
) (v api.AIVersion, err error) {
	e, err := c.Agent(ctx, who, q.Namespace, q.Name)
	if err != nil {
		return v, err
	}
	version := cmp.Or(q.Version, e.Latest)
	card, err := c.Card(ctx, who, AgentRef{Namespace: e.Namespace, Name: e.Name, Version: version}, FromCard)
	if err != nil {
		return v, err
	}
	v = c.outline(e, version, []naming.ServiceKey{layout.AgentCard(e.Namespace, e.Name, version)}, q)
	if v.Concealed {
		return v, nil
	}
	v.Protocol = card.Text("preferredTransport")
	v.Description = card.Text("description")
	v.Tools = toolsOf(card.Objects("skills"), nil)
	var instances []*naming.Registration
	if strings.EqualFold(card.Text("registrationType"), FromService) {
		svc := layout.AgentService(e.Namespace, e.Name, version)
		addServices(&v, []naming.ServiceKey{svc}, visible)
		if v.EndpointsHidden {
			return v, nil
		}
		if instances, err = c.inTraffic(who, svc); err != nil {
			return v, err
		}
	}
	source := api.EndpointCard
	if len(instances) > 0 {
		source = api.EndpointInstance
		useEndpoints(card, instances)
	}
	m := masker{off: q.ShowSecrets}
	for _, i := range card.Objects("supportedInterfaces") {
		v.Endpoints = append(v.Endpoints, api.AIEndpoint{URL: m.text(i.Text("url")), Source: source})
	}
	v.Masked = m.used
	return v, nil
}

// outline returns the fields of a version that are not concealed if one of its configurations is secret.
func (c *Catalog) outline(e *Entry, version string, parts []naming.ServiceKey, q api.AIVersionQuery) api.AIVersion {
	v := api.AIVersion{Name: e.Name, Version: version, Latest: e.Latest}
	for _, detail := range slices.Backward(e.Versions) {
		released := cmp.Or(detail.Text("release_date"), detail.Text("createdAt"))
		v.Versions = append(v.Versions, api.AIRelease{Version: detail.Text("version"), Released: released})
	}
	configs := append([]naming.ServiceKey{e.key}, parts...)
	for _, k := range configs {
		v.Configs = append(v.Configs, api.ConfigName{Namespace: k.Namespace, Group: k.Group, DataID: k.Name})
	}
	v.Concealed = !q.ShowContent && slices.ContainsFunc(configs, c.configs.IsSecret)
	return v
}

func addServices(v *api.AIVersion, services []naming.ServiceKey, visible naming.Visibility) {
	for _, svc := range services {
		v.Services = append(v.Services, api.ServiceNameOf(svc))
		v.EndpointsHidden = v.EndpointsHidden || !visible.Shows(svc)
	}
}

// toolsOf reads tools or skills. settings has an object for each name, and may be nil.
func toolsOf(tools []Object, settings Object) (out []api.AITool) {
	for _, t := range tools {
		name := cmp.Or(t.Text("name"), t.Text("id"))
		disabled := string(settings.Object(name)["enabled"]) == "false"
		out = append(out, api.AITool{Name: name, Description: t.Text("description"), Disabled: disabled})
	}
	return out
}
