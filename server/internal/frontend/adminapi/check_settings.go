package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/probe"
)

func checkRoutes() []route {
	return []route{
		call(endpoint.GetCheckSettings, access.ReadService,
			"The check settings of the clusters of a service, without credentials", getCheckSettings),
		call(endpoint.ChangeCheckSettings, access.WriteService,
			"Change the check settings of a cluster", changeCheckSettings),
		call(endpoint.Probe, access.WriteService,
			"Have each node probe instances once, without a change of their health", probeNow),
	}
}

// allowedCluster is allowedService that also validates the name of a cluster.
func (q *request) allowedCluster(name api.ClusterName) (naming.ServiceKey, error) {
	svc, err := q.allowedService(name.ServiceName)
	if err != nil || name.Cluster == "" {
		return svc, err
	}
	example := naming.NewRegistration("localhost", 0) // a cluster that no instance can join needs no check
	example.Cluster = name.Cluster
	return svc, naming.CheckInstance(&example, 0)
}

func getCheckSettings(q *request, name api.ClusterName, _ none) (out api.List[api.CheckSettings], err error) {
	svc, err := q.allowedCluster(name)
	if err != nil {
		return out, err
	}
	s, exists := q.Backend.Registry.Summary(svc)
	if !exists {
		return out, q.noSuchService(svc)
	}
	out.Items = []api.CheckSettings{}
	for _, c := range s.Clusters {
		if name.Cluster == "" || name.Cluster == c.Name {
			out.Items = append(out.Items, q.describeCheck(svc, c))
		}
	}
	if out.Total = len(out.Items); out.Total == 0 && name.Cluster != "" {
		return out, &api.Error{Code: api.CodeNotFound, Text: "service " + svc.Grouped() + " has no cluster " + name.Cluster, Hint: "omit the cluster to see all"}
	}
	return out, nil
}

func changeCheckSettings(q *request, t api.CheckTarget, change api.CheckChange) (out api.CheckSettings, err error) {
	svc, err := q.allowedCluster(t.ClusterName)
	if err != nil {
		return out, err
	}
	if change == (api.CheckChange{}) {
		return out, missingValue("body", "send a setting such as type, or reset", "the body changes nothing")
	}
	reg := q.Backend.Registry
	cluster := cmp.Or(t.Cluster, naming.DefaultCluster)
	apply := func(c *naming.Cluster) error { return checks.Apply(c, reg.Kind(svc), change) }
	var notPassed []api.Probe
	endsChecks := change.Type != nil && strings.EqualFold(*change.Type, naming.CheckNone)
	if !t.Force && !endsChecks {
		if err := q.refuseEmptyDefault(svc, cluster); err != nil {
			return out, err
		}
		notPassed, err = q.tryCheck(svc, cluster, apply)
		if err != nil {
			return out, err
		}
	}
	if err := reg.EditCluster(q.Context(), svc, cluster, apply); err != nil {
		return out, q.withServiceHint(svc, err)
	}
	if !q.showsService(svc) {
		return api.CheckSettings{Cluster: cluster, Configured: true}, nil
	}
	s, _ := reg.Summary(svc)
	changed, _ := s.Cluster(cluster)
	out = q.describeCheck(svc, changed)
	out.NotPassed = notPassed
	return out, nil
}

// refuseEmptyDefault refuses a check of the default cluster if all instances are in others. It would check nothing.
func (q *request) refuseEmptyDefault(svc naming.ServiceKey, cluster string) error {
	s, _ := q.Backend.Registry.Service(svc)
	inCluster := func(i *naming.Registration) bool { return i.Cluster == cluster }
	isUsed := len(s.Instances) == 0 || slices.ContainsFunc(s.Instances, inCluster) || s.Clusters[cluster] != nil
	if cluster != naming.DefaultCluster || isUsed || !q.showsService(svc) {
		return nil
	}
	return &api.Error{
		Code: api.CodeConflict, Reason: string(naming.RuleConflict), Field: "cluster", Value: s.Instances[0].Cluster,
		Text: "the check was not stored, because no instance is in the cluster " + cluster,
		Hint: "set one for each cluster, such as with --cluster " + s.Instances[0].Cluster + "; --force stores it anyway",
	}
}

// tryCheck probes the instances of a cluster with the settings that a change would store.
func (q *request) tryCheck(
	svc naming.ServiceKey, cluster string, change func(*naming.Cluster) error,
) (notPassed []api.Probe, err error) {
	if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil { // the change builds on the stored settings
		return nil, err
	}
	settings, err := q.Backend.Registry.PreviewCluster(svc, cluster, change)
	if err != nil {
		return nil, err
	}
	ctx, cancel := q.waitContext(3 * probe.MaxTimeout)
	defer cancel()
	notPassed, err = q.Backend.Instances.TryCheck(ctx, svc, cluster, settings)
	if refusal, ok := errors.AsType[*api.Error](err); ok && !q.showsService(svc) {
		return nil, &api.Error{
			Code: refusal.Code, Reason: refusal.Reason,
			Text: "every instance in traffic fails this check", Hint: "correct the settings, or add --force",
		}
	}
	return notPassed, cmp.Or(err, ctx.Err()) // probes that were canceled prove nothing
}

// probeNow probes all instances of the service unless the filter names some.
func probeNow(q *request, filter api.InstanceFilter, _ none) (out api.List[api.Probe], err error) {
	svc, f, err := q.instanceFilter(filter)
	if err != nil {
		return out, err
	}
	if err := q.Require(access.ReadService, svc); err != nil {
		return out, withHint(err, "a probe shows the health of instances, so it also needs the permission to read the service")
	}
	found, err := q.selectInstances(svc, f)
	if err != nil { // it needs a leader only to be sure that an instance is missing
		if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil {
			return out, err
		}
		found, err = q.selectInstances(svc, f)
	}
	if err != nil {
		return out, err
	}
	first := found[0]
	found = slices.DeleteFunc(found, func(i api.Instance) bool { return i.Health.Check == "" || i.Health.Check == naming.CheckNone })
	switch {
	case len(found) == 0:
		return out, &api.Error{Code: api.CodeConflict, Text: "the checks of cluster " + first.Cluster + " are off", Hint: "choose a type with rollcall checks set"}
	case len(found) > instances.MaxProbed:
		return out, &api.Error{
			Code: api.CodeLimit,
			Text: fmt.Sprintf("%d instances are selected, the limit is %d", len(found), instances.MaxProbed),
			Hint: "name fewer by address, cluster or selector",
		}
	}
	return q.Backend.Instances.Probe(q.Context(), svc, found), nil
}
