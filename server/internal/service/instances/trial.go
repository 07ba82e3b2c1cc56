package instances

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/service/checks"
)

// MaxProbed is the number of instances that one request may have probed.
const MaxProbed = 100

// maxShown is the number of results that a refusal lists.
const maxShown = 5

// metaManagementPort is the key under which Spring Cloud Alibaba registers a separate port of the actuator.
const metaManagementPort = "management.port"

// trial asks a node to probe registered instances with settings that are not stored.
type trial struct {
	Instances []checks.Instance
	Settings  naming.Cluster
}

// TryCheck probes the instances in traffic of a cluster with new settings. It returns a result for each that does not
// pass. The error is an [*api.Error] if the settings would take all of them out of traffic.
func (d *Directory) TryCheck(
	ctx context.Context, svc naming.ServiceKey, cluster string, settings naming.Cluster,
) (notPassed []api.Probe, err error) {
	s, _ := d.registry.Service(svc)
	tried := inTraffic(&s, cluster)
	if len(tried) == 0 || !settings.Checks(tried[0].Ephemeral) {
		return nil, nil
	}
	t := trial{Settings: settings}
	for _, i := range tried {
		t.Instances = append(t.Instances, checks.Instance{Service: svc, InstanceKey: i.Key()})
	}
	harmful := false
	for n, r := range d.bestResults(ctx, t) {
		if r.Class == checks.Passed {
			continue
		}
		harmful = harmful || d.countsAsFailure(t.Instances[n], r, settings.Checker)
		notPassed = append(notPassed, api.Probe{
			Address: addressOf(tried[n]), Cluster: cluster, Type: settings.Checker.Type,
			Node: r.Node, Result: r.Class.String(), Reason: r.Text,
		})
	}
	if len(notPassed) < len(tried) || !harmful || d.allFailAlready(ctx, t.Instances) {
		return notPassed, nil
	}
	return nil, refusalOf(notPassed, managementPort(tried, settings))
}

// inTraffic returns the first working instances of a cluster.
func inTraffic(s *naming.Service, cluster string) (found []*naming.Registration) {
	for _, i := range s.Effective() {
		if i.Cluster == cluster && traffic.Receives(i) && len(found) < MaxProbed {
			found = append(found, i)
		}
	}
	return found
}

// bestResults returns the result that says most about each instance. It asks the other nodes unless all pass here.
func (d *Directory) bestResults(ctx context.Context, t trial) []checks.Result {
	best := d.checker.Try(ctx, t.Instances, &t.Settings)
	if !slices.ContainsFunc(best, func(r checks.Result) bool { return r.Class != checks.Passed }) {
		return best
	}
	timeout := checks.WithDefaults(t.Settings.Checker, d.registry.Switches()).Timeout + fanout.Timeout
	answers, _ := d.trials.AskExcept(ctx, timeout, t, []string{d.self}) // a missing node is no witness
	for _, a := range answers {
		for n, r := range a.Value[:min(len(a.Value), len(best))] {
			isBetter := r.Class == checks.Passed || (r.Class.Counts() && !best[n].Class.Counts())
			if isBetter && best[n].Class != checks.Passed {
				best[n] = r
			}
		}
	}
	return best
}

func (d *Directory) tryHere(ctx context.Context, t trial) ([]checks.Result, error) {
	return d.checker.Try(ctx, t.Instances, &t.Settings), nil
}

// countsAsFailure reports whether a result would make an instance unhealthy.
func (d *Directory) countsAsFailure(i checks.Instance, r checks.Result, c naming.Checker) bool {
	if r.Class != checks.NoAnswer {
		return r.Class.Counts()
	}
	wasReached := d.router.Record(consistency.VerdictKey(i.Service, i.InstanceKey)).Version != 0
	return c.Strict || wasReached
}

// allFailAlready reports whether the stored check fails some instances and passes none. New settings then make nothing
// worse.
func (d *Directory) allFailAlready(ctx context.Context, instances []checks.Instance) bool {
	results := d.checker.Probe(ctx, instances)
	passes := func(r checks.Result) bool { return r.Class == checks.Passed }
	fails := func(r checks.Result) bool { return r.Class == checks.Failed || r.Class == checks.Degraded }
	return slices.ContainsFunc(results, fails) && !slices.ContainsFunc(results, passes)
}

// managementPort returns the port of Spring's actuator, if the instances agree about it and the settings have another
// one; otherwise 0.
func managementPort(instances []*naming.Registration, settings naming.Cluster) int {
	text := instances[0].Metadata.Get(metaManagementPort)
	differs := func(i *naming.Registration) bool { return i.Metadata.Get(metaManagementPort) != text }
	port, err := strconv.ParseUint(text, 10, 16)
	isProbed := !settings.UseInstancePort && settings.CheckPort == int(port)
	if err != nil || isProbed || slices.ContainsFunc(instances, differs) {
		return 0
	}
	return int(port)
}

func refusalOf(failed []api.Probe, betterPort int) error {
	var results []string
	for _, p := range failed[:min(len(failed), maxShown)] {
		results = append(results, p.Address+": "+p.Reason)
	}
	if len(failed) > maxShown {
		results = append(results, "…")
	}
	e := &api.Error{
		Code: api.CodeConflict, Reason: api.ReasonCheckFails,
		Text: "every instance in traffic fails this check, so it was not stored (" + strings.Join(results, "; ") + ")",
		Hint: "correct the settings, or store them anyway with --force",
	}
	if betterPort != 0 {
		e.Field = "port"
		e.Value = strconv.Itoa(betterPort)
		e.Hint = fmt.Sprintf("the instances have %s %d, so try --port %[2]d; --force stores the settings anyway",
			metaManagementPort, betterPort)
	}
	return e
}
