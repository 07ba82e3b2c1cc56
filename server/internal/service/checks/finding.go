package checks

import (
	"context"
	"slices"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/probe"
)

// maxSample is the number of instances by which the nodes find out whether they can judge a service at all.
const maxSample = 10

// Finding is what the nodes find when each probes an instance once.
type Finding struct {
	Kind FindingKind
	Text string // why it has not passed
}

// FindingKind is the kind of a [Finding].
type FindingKind uint8

// The kinds.
const (
	FoundNothing   FindingKind = iota // this node could not probe
	FoundPassing                      // at some node
	FoundFailing                      // which includes an instance that no node reaches, although they reach others
	FoundUnchecked                    // there is no check, or the nodes can judge no instance of the service
)

// Examine has the nodes probe an instance now. It changes no health.
func (c *Checker) Examine(ctx context.Context, i Instance) Finding {
	instance, _ := c.find(i)
	if instance == nil {
		return Finding{}
	}
	cluster := c.clusterOf(i)
	if !cluster.Checks(instance.Ephemeral) || !c.switches().HealthCheckEnabled {
		return Finding{Kind: FoundUnchecked}
	}
	return c.conclude(i.Service, cluster.Checker.Strict, c.survey(ctx, []Instance{i}))
}

// conclude sums up the results for one instance. The first is that of this node.
func (c *Checker) conclude(svc naming.ServiceKey, strict bool, results []Result) Finding {
	if slices.ContainsFunc(results, passes) {
		return Finding{Kind: FoundPassing}
	}
	if n := slices.IndexFunc(results, wasAnswered); n >= 0 {
		return Finding{Kind: FoundFailing, Text: results[n].Text}
	}
	own := results[0]
	silenceCounts := strict && slices.ContainsFunc(results, func(r Result) bool { return r.Class == NoAnswer })
	switch {
	case own.Class == Inconclusive:
		return Finding{Text: own.Text}
	case silenceCounts, c.canJudge(svc):
		return Finding{Kind: FoundFailing, Text: own.Text}
	}
	return Finding{Kind: FoundUnchecked, Text: own.Text}
}

func passes(r Result) bool { return r.Class == Passed }

// wasAnswered reports whether a probe has reached its host, with settings that allow a result.
func wasAnswered(r Result) bool { return r.Class == Passed || r.Class == Failed || r.Class == Degraded }

// canJudge reports whether a node gets an answer from any instance of a service. Otherwise the registry is in another
// network than the service, or the check is wrong, and new processes would start for ever.
func (c *Checker) canJudge(svc naming.ServiceKey) bool {
	answered, _, _ := c.samples.Do(svc.String(), func() (any, error) {
		return slices.ContainsFunc(c.survey(c.ctx, c.sampleOf(svc)), wasAnswered), nil
	})
	return answered.(bool)
}

// sampleOf returns some checked instances of a service. It prefers those that are past their start.
func (c *Checker) sampleOf(svc naming.ServiceKey) []Instance {
	s, _ := c.readService(svc)
	var running, starting []Instance
	for _, i := range s.Instances {
		switch {
		case !s.ClusterOf(i.Cluster).Checks(i.Ephemeral):
		case i.Starting:
			starting = append(starting, Instance{svc, i.Key()})
		default:
			running = append(running, Instance{svc, i.Key()})
		}
	}
	all := slices.Concat(running, starting)
	return all[:min(len(all), maxSample)]
}

// survey has all nodes probe some instances. The results of this node come first. If one of those passes, it does not
// wait for the peers.
func (c *Checker) survey(ctx context.Context, instances []Instance) []Result {
	longest := time.Duration(0)
	for _, i := range instances {
		longest = max(longest, probe.SettingsOf(c.clusterOf(i).Checker).Value().Timeout)
	}
	asking, cancel := context.WithTimeout(ctx, longest+time.Second)
	defer cancel()
	nodes, _ := c.cluster.Others()
	answers := make([][]Result, len(nodes))
	var calls panics.WaitGroup
	for n, node := range nodes {
		calls.Go(func() { answers[n] = c.cluster.Probe(asking, node, instances) })
	}
	own := c.Probe(ctx, instances)
	if slices.ContainsFunc(own, passes) {
		cancel()
	}
	calls.Wait()
	return append(own, slices.Concat(answers...)...)
}
