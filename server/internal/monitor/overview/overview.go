// Package overview reports the problems of a cluster and its services, its counts, and its largest users.
//
// A report needs no quorum: it reads this node's replicas, and asks the other nodes directly. It judges the
// states of the nodes and the services, and adds the conditions that the parts of all nodes have reported to package problem.
// For each requested report the voters test each other's Raft ports. Periodic reports reuse a recent success.
//
// The package stores only mutes. Package history remembers the instances that services have lost. A mute
// lists the subjects that it covers. A new subject is not covered and shows as a warning, so no node has to end the
// mute.
//
// A report runs a few goroutines until it returns. [Latest] runs one that makes a report every 10 seconds.
package overview

import (
	"context"
	"log/slog"
	"math"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/links"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/registry"
)

// largest is the number of namespaces and of services that a report names for their size.
const largest = 5

// Nodes returns the present state of all nodes; see peers.Operator.
type Nodes interface {
	Survey(ctx context.Context) []api.NodeState
	// Nodes asks no other node: it returns the states of the last few seconds.
	Nodes() []api.NodeState
}

// Sources are the parts of a node that a report reads.
type Sources struct {
	Registry   *registry.Registry
	Records    *consistency.Router
	Configs    *appconfig.Store
	Nodes      Nodes
	Handshake  Handshake
	Checker    *checks.Checker
	Health     *instances.Directory
	History    *history.Tracker
	Links      *links.Tracker
	Conditions func() []problemapi.Condition
	Auth       string // the setting
}

// Reporter makes reports. Safe for concurrent use.
type Reporter struct {
	Latest *Latest

	from     Sources
	shares   fanout.Question[struct{}, share]
	switches fanout.Question[struct{}, map[string]string]
	ports    fanout.Question[portTest, reached]
	self     string
}

// share has the facts that only one node knows.
type share struct {
	Subscriptions int
	Checks        []checks.Trouble
	Recovering    bool              // it shows no lists until clients had time to register again
	Switches      map[string]string // its local values
	Outages       []history.Report
	Unreached     []string // the nodes that do not answer it
	Auth          string   // its --auth
	Conditions    []problemapi.Condition
	Incidents     []history.Incident `json:"Troubles"`
}

// New returns a reporter, and registers its questions. Call it before the node starts.
func New(from Sources, questions *fanout.Nodes, log *slog.Logger) *Reporter {
	r := &Reporter{from: from, self: questions.Self()}
	r.Latest = newLatest(r, log)
	r.shares = fanout.Register(questions, "overview", r.share)
	r.ports = fanout.Register(questions, "raft-ports", portTester(from.Nodes, from.Handshake))
	r.switches = fanout.Register(questions, "switches", func(context.Context, struct{}) (map[string]string, error) {
		return localSwitches(from.Registry), nil
	})
	return r
}

func (r *Reporter) share(_ context.Context, _ struct{}) (share, error) {
	from := r.from
	return share{
		Subscriptions: from.Registry.Counts().Subscriptions, Recovering: from.Registry.ListsReady() != nil,
		Checks: from.Checker.Troubles(), Switches: localSwitches(from.Registry), Outages: from.History.Reports(),
		Unreached: Unreached(from.Nodes.Nodes()), Conditions: from.Conditions(),
		Auth: from.Auth, Incidents: from.History.Incidents(),
	}, nil
}

// Report returns the overview. It lists and counts only what the reader may see.
func (r *Reporter) Report(ctx context.Context, reader Reader) api.Overview {
	g := r.gather(ctx, reader, 0)
	o := summarize(g.nodes, g.mayFail, r.describe(g.findings, reader))
	mentionSettings(&o, g.settings)
	o.Counts.Subscriptions, o.Missing = g.subscriptions, g.missing
	namespaces := r.from.Registry.LargestNamespaces(math.MaxInt, reader.Services)
	for _, n := range namespaces {
		o.Counts.Services += n.Services
		o.Counts.Instances += n.Instances
	}
	o.Counts.Namespaces, o.Namespaces = len(namespaces), namespaces[:min(len(namespaces), largest)]
	o.Services = r.from.Registry.LargestServices(largest, reader.Services)
	return o
}

// PartialReport returns the overview for a reader who may not see the cluster. It has only the problems of the
// reader's services and configurations. counts has the numbers of those.
func (r *Reporter) PartialReport(ctx context.Context, reader Reader, counts api.Counts) api.Overview {
	found := slices.DeleteFunc(slices.Clone(r.gather(ctx, reader, gatherInterval).findings), func(f finding) bool {
		return !namesResource(f.about) || !reader.sees(f.about)
	})
	o := summarize([]api.NodeState{}, 0, r.describe(found, reader))
	o.Safe, o.Partial, o.Counts = false, true, counts
	o.SummaryMessage = message.New("summary.partial", "count", len(o.Problems),
		"services", counts.Services, "configurations", counts.Configurations)
	if counts.Services+counts.Configurations+len(found) == 0 {
		o.SummaryMessage = message.New("summary.nothing-visible")
	}
	o.Summary = message.Text(o.SummaryMessage)
	return o
}

// gathered is the result of asking all nodes.
type gathered struct {
	nodes         []api.NodeState
	mayFail       int
	findings      []finding
	explained     []finding      // see explainedConditions
	silent        []string       // see silentNodes
	settings      []*api.Message // that the summary mentions
	subscriptions int
	missing       []string
}

// gather joins the conditions of all nodes with the judgements of this one, and applies the mutes.
func (r *Reporter) gather(ctx context.Context, reader Reader, maxPortAge time.Duration) (g gathered) {
	began, visible := time.Now(), reader.Services
	var gone []links.Gone
	var survey panics.WaitGroup
	survey.Go(func() { g.nodes = r.from.Nodes.Survey(ctx) })
	survey.Go(func() { gone = r.from.Links.Gone(ctx, visible) })
	shares, failures := r.shares.Gather(ctx, fanout.Timeout, struct{}{})
	g.missing = fanout.Names(failures)
	survey.Wait()
	exhausted := outOfFiles(shares)
	ignoreLackOfFiles(g.nodes, shares, exhausted)
	members := membersOf(g.nodes)
	markUnreachable(members, shares)
	markRecovering(members, shares)
	// After the survey, so that no node is tested before it listens.
	ports := r.testRaftPorts(ctx, g.nodes, maxPortAge)
	gaps := ports.gaps(g.nodes)
	markGaps(members, withoutNodes(gaps, exhausted...))

	var failedChecks []checks.Trouble
	for _, s := range shares {
		failedChecks = append(failedChecks, s.Value.Checks...)
		g.subscriptions += s.Value.Subscriptions
	}
	ofNodes, mayFail := judge(members)
	notices, settings := observing(shares)
	g.mayFail, g.settings = max(mayFail-lostTolerance(gaps), 0), settings
	judged := described(slices.Concat(
		ofNodes, twoVoters(g.nodes), incompleteProblems(g.missing, g.nodes),
		stoppingSwitches(r.from.Registry.SharedSwitches()), limitProblems(r.nearLimits()), historyProblems(r.from.Configs),
		r.drainProblems(visible, began), switchProblems(shares), notices,
	))
	judged = slices.Concat(judged, linkProblems(gone), outageProblems(shares, visible), incidentProblems(shares, visible),
		r.healthProblems(visible), checkProblems(failedChecks, visible))
	r.weigh(judged) // first, because a muted warning explains no condition
	conditions := joinConditions(shares, judged, reader)
	r.weigh(conditions)
	g.findings = append(judged, conditions...)
	if visible.ShowsAll() && reader.Configs.ShowsAll() && ctx.Err() == nil {
		for n, f := range g.findings {
			if problemapi.IsIncident(f.code) {
				state := r.from.History.State(f.about.Key)
				g.findings[n].size = max(state.InTraffic+state.Missing, 1)
			}
		}
		g.explained, g.silent = explainedConditions(shares, conditions), silentNodes(g.nodes, shares, g.missing)
		r.Latest.store(began, g)
	}
	return g
}
