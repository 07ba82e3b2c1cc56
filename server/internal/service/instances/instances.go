package instances

import (
	"context"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/links"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
)

// Directory answers for the instances of the whole cluster. Safe for concurrent use.
type Directory struct {
	registry *registry.Registry
	router   *consistency.Router
	clients  *presence.Tracker
	checker  *checks.Checker
	links    *links.Tracker

	heartbeats fanout.Question[heartbeatQuestion, map[string]time.Duration]
	removals   fanout.Question[removal, struct{}]
	probes     fanout.Question[[]checks.Instance, []api.Probe]
	trials     fanout.Question[trial, []checks.Result]
	starts     fanout.Question[naming.ServiceKey, []api.CheckState]
	answers    fanout.Question[string, struct{}]
	self       string // name of this node
}

// New returns a directory, and registers its questions. Call it before the node starts.
func New(r *registry.Registry, router *consistency.Router, clients *presence.Tracker, checker *checks.Checker, links *links.Tracker,
	nodes *fanout.Nodes,
) *Directory {
	d := &Directory{registry: r, router: router, clients: clients, checker: checker, links: links, self: nodes.Self()}
	d.heartbeats = fanout.Register(nodes, "instances.heartbeats", d.localHeartbeats)
	d.removals = fanout.Register(nodes, "instances.remove", d.removeHere)
	d.probes = fanout.Register(nodes, "instances.probe", d.probeHere)
	d.trials = fanout.Register(nodes, "instances.try", d.tryHere)
	d.starts = fanout.Register(nodes, "instances.starts", d.localStarts)
	d.answers = fanout.Register(nodes, "instances.answer", d.awaitAnswer)
	return d
}

// Collect returns all facts about the instances that pass a filter, and the nodes that did not answer.
func (d *Directory) Collect(ctx context.Context, svc naming.ServiceKey, f selection.Filter) (found []api.Instance, missing []string) {
	found, _ = d.Select(svc, f)
	return found, d.Complete(ctx, svc, found)
}

// Key returns the key of an instance.
func Key(i *api.Instance) naming.InstanceKey {
	return naming.InstanceKey{Cluster: i.Cluster, IP: i.IP, Port: i.Port}
}

// Complete adds publishers, origins of copies, times, the cause of the health and the reason to results of [Directory.Select].
// It asks the other nodes if an instance sends heartbeats or is starting, and returns those that did not answer.
func (d *Directory) Complete(ctx context.Context, svc naming.ServiceKey, list []api.Instance) (missing []string) {
	_, missing = d.CompleteWithHealth(ctx, svc, list)
	return missing
}

// CompleteAll is [Directory.Complete] for instances that are ordered by service. It asks about all services at once, so a node that
// does not answer delays it only once.
func (d *Directory) CompleteAll(ctx context.Context, list []api.Instance) []string {
	missing := make([][]string, len(list))
	var calls panics.WaitGroup
	for start, end := 0, 1; end <= len(list); end++ {
		if end < len(list) && list[end].ServiceName == list[start].ServiceName {
			continue
		}
		part := list[start:end]
		calls.Go(func() { missing[end-1] = d.Complete(ctx, part[0].ServiceKey(), part) })
		start = end
	}
	calls.Wait()
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(missing...))))
}

// CompleteWithHealth is like [Directory.Complete], and also returns the message of each instance's health.
func (d *Directory) CompleteWithHealth(
	ctx context.Context, svc naming.ServiceKey, list []api.Instance,
) (health []*api.Message, missing []string) {
	question, processes := heartbeatQuestion{Service: svc}, make([]string, len(list))
	for n := range list {
		if i := &list[n]; i.Ephemeral {
			processes[n] = d.addPublisher(svc, i)
			if i.Connection == "" {
				question.Publishers = append(question.Publishers, Key(i).Address())
			}
			if i.Copy && i.Connection != "" {
				i.CopiedFrom = d.links.From(ctx, i.Connection)
			}
		}
	}
	var answers []fanout.Answer[map[string]time.Duration]
	var lastResults map[naming.InstanceKey]string
	var calls panics.WaitGroup
	now := time.Now()
	if slices.ContainsFunc(list, isStarting) {
		calls.Go(func() { lastResults = d.resultsOfStarts(ctx, svc) })
	}
	if question.Publishers != nil {
		answers, missing = d.heartbeats.AskAll(ctx, fanout.Timeout, question)
	}
	calls.Wait()
	for n := range list {
		i := &list[n]
		for _, a := range answers {
			ago, ok := a.Value[Key(i).Address()]
			if at := now.Add(-ago).Truncate(time.Millisecond).UTC(); ok && i.Ephemeral && i.Connection == "" && at.After(i.LastHeartbeat) {
				i.LastHeartbeat = at
			}
		}
		if isStarting(*i) {
			health = append(health, explainStart(i, lastResults[Key(i)]))
		} else {
			health = append(health, d.explain(svc, i, processes[n], now))
		}
	}
	return health, missing
}

// Registered describes an instance that was just registered, which this node may not list yet. It has no
// publisher and no times.
func (d *Directory) Registered(svc naming.ServiceKey, published *naming.Registration) api.Instance {
	s, _ := d.router.ServiceAt(svc, published.Key())
	s.Key = svc
	s.Instances = []*naming.Registration{published}
	i := describe(&s, published, s.Effective()[0], naming.Fallback{})
	d.explain(svc, &i, "", time.Now())
	return i
}

func (d *Directory) explain(svc naming.ServiceKey, i *api.Instance, process string, now time.Time) (health *api.Message) {
	v := d.verdictOf(svc, i, process)
	if checkDecides := v != nil && v.Healthy == i.Health.Healthy; i.Ephemeral && !checkDecides {
		health = explainEphemeral(i, now)
	} else {
		health = explainVerdict(i, v)
	}
	i.Health.Text = message.Text(health)
	i.Reason = reason(i)
	return health
}

// verdictOf returns the verdict about the process of an instance, or nil.
func (d *Directory) verdictOf(svc naming.ServiceKey, i *api.Instance, process string) *naming.Verdict {
	if i.Health.Check == "" {
		return nil
	}
	record := d.router.Record(consistency.VerdictKey(svc, Key(i)))
	if v := consistency.ReadVerdict(record.Value); record.Version != 0 && v.Process == process {
		return v
	}
	return nil
}

// publications returns the ephemeral publications of an instance, the one that is shown first.
func (d *Directory) publications(svc naming.ServiceKey, k naming.InstanceKey) []consistency.Datum {
	all := slices.DeleteFunc(d.router.Store(true).AtAddress(svc, k.IP, k.Port), func(p consistency.Datum) bool { return p.Key.Instance != k })
	slices.SortFunc(all, consistency.Datum.ComparePrecedence)
	return all
}

// addPublisher completes an ephemeral instance, and returns its process; see [naming.Life.Process].
func (d *Directory) addPublisher(svc naming.ServiceKey, i *api.Instance) (process string) {
	for n, p := range d.publications(svc, Key(i)) {
		if n > 0 {
			i.OtherPublishers = append(i.OtherPublishers, p.Publisher)
			continue
		}
		i.Node, i.Registered = p.Version.Node, d.clients.LocalTime(p.Life.Born).UTC()
		if p.Publisher != Key(i).Address() {
			i.Connection = p.Publisher
		}
		process = p.Life.Process(p.Instance)
	}
	return process
}

// heartbeatQuestion asks how long ago HTTP clients sent their last heartbeats. Durations do not depend on
// the clock of the node that answers.
type heartbeatQuestion struct {
	Service    naming.ServiceKey
	Publishers []string
}

func (d *Directory) localHeartbeats(_ context.Context, q heartbeatQuestion) (map[string]time.Duration, error) {
	ago := make(map[string]time.Duration)
	for _, publisher := range q.Publishers {
		if last := d.clients.LastHeartbeat(q.Service, publisher); !last.IsZero() {
			ago[publisher] = time.Since(last)
		}
	}
	return ago, nil
}
