package explain

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/events"
	"rollcall/server/internal/request/paging"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/drain"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/registry"
)

// maxGathering is the number of services whose facts one request collects at once.
const maxGathering = 32

// ErrNoService reports that neither the registry nor an event knows the service of a question.
var ErrNoService = errors.New("no such service")

// Sources are the parts of a node that have the facts.
type Sources struct {
	Registry  *registry.Registry
	Router    *consistency.Router
	Instances *instances.Directory
	Events    *events.Log
	Callers   *callers.Callers
	Waiter    *drain.Waiter
	Checker   *checks.Checker

	Conditions *problem.Table
}

// Explainer answers questions about instances. Safe for concurrent use.
type Explainer struct {
	from    Sources
	views   fanout.Question[viewQuestion, nodeView]
	surveys paging.Recent[surveyKey, *survey]
}

// New returns an explainer, and registers its question. Call it before the node starts.
func New(from Sources, nodes *fanout.Nodes) *Explainer {
	x := &Explainer{from: from}
	x.views = fanout.Register(nodes, "explain", x.localView)
	return x
}

// Question is a valid [api.ExplainQuery].
type Question struct {
	Service         naming.ServiceKey  // without a name: all services of the parts that are set
	Address         *selection.Address // nil: the instances of the service that need attention
	Cluster, Client string
	Removed         bool
	Visible         naming.Visibility
	Identified      naming.Visibility // the services whose clients the answer may identify
	Size            int
	After           string // Next of the page before
}

// Explain returns one page of explanations. An address that a named service never had gets an explanation
// too. Without a service, such an address is an [*api.Error]. With [ErrNoService], the result has only Refused.
func (x *Explainer) Explain(ctx context.Context, q Question) (out api.Explanations, err error) {
	var refusals panics.WaitGroup
	if !q.Removed && q.After == "" {
		refusals.Go(func() { out.Refused = x.refusals(ctx, q) })
	}
	gathered := make(map[naming.ServiceKey]*gathering)
	all, err := x.survey(ctx, q, gathered)
	refusals.Wait()
	if err != nil {
		return out, err
	}

	page, last := paging.After(all.keys, q.After, q.Size, func(key string) string { return key })
	x.gatherPage(ctx, q, all.subjects, page, gathered)
	out.SummaryMessage, out.Summary, out.Next = all.summary, message.Text(all.summary), last
	out.Items, out.Total, out.Missing = make([]api.Explanation, len(page)), len(all.keys), all.history.Missing
	for n, key := range page {
		s := all.subjects[key]
		f := x.factsOf(s, gathered[s.service], all.history)
		if f.instance != nil && !q.Identified.Shows(s.service) {
			instances.HidePublishers(f.instance)
		}
		out.Items[n], out.Missing = explain(f), union(out.Missing, f.missing)
	}
	if q.Address != nil && len(all.keys) == 1 && len(page) == 1 {
		out.Summary, out.SummaryMessage = out.Items[0].Summary, out.Items[0].SummaryMessage
	}
	return out, nil
}

// gatherPage collects the facts of those services of a page that have none yet.
func (x *Explainer) gatherPage(ctx context.Context, q Question, all subjects, page []string, gathered map[naming.ServiceKey]*gathering) {
	byService := make(map[naming.ServiceKey][]*subject)
	for _, key := range page {
		if s := all[key]; gathered[s.service] == nil {
			byService[s.service] = append(byService[s.service], s)
		}
	}
	group, _ := panics.NewGroup(ctx, maxGathering)
	for svc, of := range byService {
		g, addresses := new(gathering), make([]selection.Address, len(of))
		for n, s := range of {
			addresses[n] = s.address
		}
		gathered[svc] = g
		group.Go(func() error {
			*g = x.gather(ctx, q, svc, of, addresses)
			return nil
		})
	}
	_ = group.Wait() // no function fails
}

func (x *Explainer) factsOf(s *subject, g *gathering, history api.Events) *facts {
	key := instanceKey(s.cluster, s.address)
	f := &facts{
		serviceFacts: &g.serviceFacts, now: time.Now(), address: s.address.String(), cluster: s.cluster, hint: s.hint,
		events: s.events, eventsSince: history.Since, instance: g.instances[key], health: g.health[key], views: make(map[string]string),
	}
	for _, a := range g.views {
		f.views[a.Node] = a.Value.Instances[key]
		if c, ok := a.Value.Checks[key]; ok {
			f.check = &c
		}
	}
	if f.instance == nil {
		f.stored = s.stored
		return f
	}
	for _, d := range x.from.Router.Store(true).AtAddress(s.service, s.address.IP, s.address.Port) {
		if i := d.Instance; i.Cluster == s.cluster {
			f.publications = append(f.publications, publication{slices.Contains(f.instance.OtherPublishers, d.Publisher), traffic.Receives(i), i.IsCopy()})
		}
	}
	return f
}

// summary returns the sentence about all subjects. total is the number of registered instances that the question covers.
func summary(q Question, all subjects, total int, truncated bool) *api.Message {
	var unhealthy, idle, removed int
	for _, s := range all {
		switch i := s.instance; {
		case i == nil:
			removed++
		case !i.Enabled || i.Weight == 0:
			idle++
		case !i.Health.Healthy:
			unhealthy++
		}
	}
	var name []string
	if q.Service.Name != "" {
		name = append(name, shortName(q.Service))
	}
	if q.Address != nil {
		name = append(name, q.Address.String())
	}
	subject, inTraffic, limit := strings.Join(name, " "), total-unhealthy-idle, ""
	if truncated {
		limit = strconv.Itoa(maxEvents)
	}
	if q.Address == nil {
		return message.New("explain.recent-counts", "subject", subject,
			"inTraffic", inTraffic, "unhealthy", unhealthy, "outOfTraffic", idle, "removed", removed, "maxEvents", limit)
	}
	return message.New("explain.counts", "subject", subject,
		"inTraffic", inTraffic, "unhealthy", unhealthy, "outOfTraffic", idle, "removed", removed, "maxEvents", limit)
}

// union returns the sorted names of both lists.
func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
