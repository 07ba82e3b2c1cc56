package adminapi

import (
	"errors"
	"maps"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/registry"
)

func serviceSettingsRoutes() []route {
	return []route{
		call(endpoint.GetService, access.ReadService, "Settings, protection and clusters of a service", getService),
		call(endpoint.ChangeService, access.WriteService,
			"Change the protection or single metadata keys of a service, or create it", changeService),
		call(endpoint.DeleteService, access.WriteService,
			"Delete a service without instances, with its settings and overrides", deleteService),
	}
}

func serviceKinds() map[naming.Kind]string {
	return map[naming.Kind]string{naming.KindNone: "", naming.KindEphemeral: api.ServiceEphemeral, naming.KindPersistent: api.ServicePersistent}
}

func getService(q *request, name api.ServiceName, _ none) (api.Service, error) {
	svc, err := q.allowedService(name)
	if err != nil {
		return api.Service{}, err
	}
	return q.describeService(svc)
}

func (q *request) describeService(svc naming.ServiceKey) (api.Service, error) {
	s, exists := q.Backend.Registry.Summary(svc)
	if !exists {
		return api.Service{}, q.noSuchService(svc)
	}
	out := api.Service{
		ServiceName: api.ServiceNameOf(svc), Metadata: map[string]string{}, Clusters: []api.ServiceCluster{},
	}
	out.Redacted = !q.showsService(svc)
	if out.Redacted {
		return out, nil
	}
	out.Kind = serviceKinds()[q.Backend.Registry.Kind(svc)]
	out.Protected = s.Protected
	if s.Settings != nil {
		maps.Copy(out.Metadata, s.Settings.Metadata)
		if !s.Settings.NoThreshold && s.Settings.Metadata[naming.MetaProtection] != "off" {
			out.ProtectThreshold = &s.Settings.ProtectThreshold
		}
	}
	out.Instances = len(s.Effective)
	out.Healthy = s.Healthy
	out.InTraffic = s.InTraffic
	out.Overridden = s.Overridden
	for _, c := range s.Clusters {
		out.Clusters = append(out.Clusters, api.ServiceCluster{
			Name: c.Name, Metadata: c.Settings.Metadata, Check: q.describeCheck(svc, c),
			Instances: len(c.Effective), Healthy: c.Healthy,
		})
	}
	return out, nil
}

func (q *request) describeCheck(svc naming.ServiceKey, c registry.ClusterSummary) api.CheckSettings {
	out := checks.Describe(c.Settings, q.Backend.Registry.Kind(svc), q.Backend.Registry.Switches())
	out.Cluster = c.Name
	out.Configured = c.Configured
	out.Instances = len(c.Effective)
	return out
}

func changeService(q *request, name api.ServiceName, c api.ServiceChange) (api.Service, error) {
	svc, err := q.allowedService(name)
	if err != nil {
		return api.Service{}, err
	}
	e := registry.ServiceEdit{Create: c.Create, Threshold: c.ProtectThreshold, NoProtection: c.NoProtection, Metadata: c.Metadata}
	for kind, word := range serviceKinds() {
		if word == c.Kind {
			e.Kind = kind
		}
	}
	switch {
	case c.Kind != "" && e.Kind == naming.KindNone:
		err = badValue("kind", "omit it to let the first instance decide",
			"kind is %q: it must be ephemeral or persistent", web.Printable(c.Kind))
	case c.NoProtection && c.ProtectThreshold != nil:
		err = conflictingValue("noProtection", "send one of them", "protectThreshold and noProtection contradict each other")
	case !c.Create && !c.NoProtection && c.Kind == "" && c.ProtectThreshold == nil && len(c.Metadata) == 0:
		err = missingValue("body", "send protectThreshold, noProtection, metadata or create", "the body changes nothing")
	}
	if err != nil {
		return api.Service{}, err
	}
	if err := q.Backend.Registry.EditService(q.Context(), svc, e); err != nil {
		return api.Service{}, q.withServiceHint(svc, err)
	}
	return q.describeService(svc)
}

func deleteService(q *request, name api.ServiceName, _ none) (none, error) {
	svc, err := q.allowedService(name)
	if err == nil {
		err = q.RequireLists() // after a crash, a service with living clients looks empty
	}
	if err == nil {
		err = q.Backend.Registry.DeleteService(q.Context(), svc)
	}
	return none{}, q.withServiceHint(svc, err)
}

// withServiceHint replaces the registry's error for an unknown service by [request.noSuchService].
func (q *request) withServiceHint(svc naming.ServiceKey, err error) error {
	if refused, ok := errors.AsType[*naming.InvalidError](err); ok && refused.Fault == naming.FaultServiceUnknown {
		return q.noSuchService(svc)
	}
	return err
}
