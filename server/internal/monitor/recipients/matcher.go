package recipients

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/history"
)

const (
	maxReaders = 500  // of one version that a node reports
	batchSize  = 2000 // addresses in one survey
	maxSample  = 20   // instances of a service whose listeners are looked up

	// pausePerEntry is the pause after a step for each version and instance that its surveys have returned.
	pausePerEntry = 200 * time.Microsecond
)

// Listeners are the listeners of configurations at this node; see watch.Table.
type Listeners interface {
	Listened(selects func(*gray.Client) bool, visit func(k naming.ServiceKey, md5 string))
}

// Sources are the parts of a node that a matcher reads.
type Sources struct {
	Log         *Log
	Router      *consistency.Router
	Connections callers.FrontEnd
	Heartbeats  interface{ Publishers() map[string]int }
	Listeners   Listeners
	Versions    func(naming.ServiceKey) ([]*appconfig.Version, error)
	Down        func() []string // the nodes that do not answer; their clients have moved
}

// Matcher matches the readers of configurations with instances. Safe for concurrent use.
type Matcher struct {
	from         Sources
	history      *history.Tracker
	askAddresses fanout.Question[addressQuestion, []string]
	askVersions  fanout.Question[[]string, []history.Version]
	askSurvey    fanout.Question[surveyQuestion, []*client]
	askMatch     fanout.Question[[]naming.ServiceKey, int]

	expired, pausedUntil time.Time // only Step uses them
}

// NewMatcher returns a matcher that reports to a history. Call it before the node starts.
func NewMatcher(from Sources, past *history.Tracker, nodes *fanout.Nodes) *Matcher {
	m := &Matcher{from: from, history: past}
	m.askAddresses = fanout.Register(nodes, "recipients.addresses", m.localAddresses)
	m.askVersions = fanout.Register(nodes, "recipients.versions", func(_ context.Context, at []string) ([]history.Version, error) {
		return from.Log.versions(setOf(at)), nil
	})
	m.askSurvey = fanout.Register(nodes, "recipients", m.localSurvey)
	m.askMatch = fanout.Register(nodes, "recipients.match", func(ctx context.Context, services []naming.ServiceKey) (int, error) {
		return m.matchFailing(ctx, services), nil
	})
	return m
}

// Changed implements [history.Follower].
func (m *Matcher) Changed(c *consistency.Change, at time.Time) { m.from.Log.changed(c, at) }

// Step matches the services that may be failing. After large surveys it pauses, and the services that fail meanwhile
// share the next ones.
func (m *Matcher) Step(ctx context.Context) {
	now := time.Now()
	if now.Sub(m.expired) >= time.Minute {
		m.expired = now
		m.from.Log.expire(now)
	}
	if now.Before(m.pausedUntil) {
		return
	}
	if services := m.history.Unmatched(); len(services) > 0 {
		m.pausedUntil = now.Add(time.Duration(m.matchFailing(ctx, services)) * pausePerEntry)
	}
}

// Close makes all nodes match the services that have just failed, because the log of this node ends with it. Call it
// while the node still answers its peers.
func (m *Matcher) Close() error {
	if services := m.history.JustFailed(); len(services) > 0 && len(m.history.Recent()) > 0 {
		m.askMatch.AskExcept(context.Background(), fanout.Timeout, services, m.from.Down())
	}
	return nil
}

// matchFailing records the publications that some services were sent, and returns the size of its surveys. To tell how
// far the publications have spread, it also matches their other readers.
func (m *Matcher) matchFailing(ctx context.Context, services []naming.ServiceKey) int {
	addresses := m.addressesOf(ctx, services)
	versions := m.versionsAt(ctx, addresses)
	if len(versions) == 0 {
		return 0
	}
	readers := m.addresses(ctx, addressQuestion{Versions: versions})
	found, entries := m.match(ctx, services, append(addresses, readers...))
	m.record(found)
	return entries
}

// versionsAt returns the recent versions that may have been read at some addresses.
func (m *Matcher) versionsAt(ctx context.Context, addresses []string) (out []history.Version) {
	if len(addresses) == 0 {
		return nil
	}
	answers, failures := m.askVersions.Gather(ctx, fanout.Timeout, addresses)
	unknown := len(m.running(failures)) > 0
	read := make(map[history.Version]bool)
	for _, a := range answers {
		maps.Copy(read, setOf(a.Value))
	}
	for v := range m.history.Recent() {
		if unknown || read[v] {
			out = append(out, v)
		}
	}
	return out
}

// Timeline returns the past of a service for a valid period. It has the publications that readable accepts.
func (m *Matcher) Timeline(
	ctx context.Context, k naming.ServiceKey, period string, readable naming.Visibility,
) api.Timeline {
	services := []naming.ServiceKey{k}
	found, _ := m.match(ctx, services, m.addressesOf(ctx, services))
	m.record(found)
	line := m.history.Timeline(k, period, readable)
	// Nobody remembers the readers of older versions. The present listeners stand for them.
	listened, _ := m.Listened(ctx, k)
	for _, c := range listened {
		if readable.Shows(c.ConfigKey()) {
			m.markOlder(&line, c.ConfigName)
		}
	}
	slices.SortStableFunc(line.Marks, func(a, b api.TimelineMark) int { return a.Time.Compare(b.Time) })
	return line
}

// markOlder marks the versions of a main content that are no longer recent, if the service had instances at their time.
func (m *Matcher) markOlder(line *api.Timeline, name api.ConfigName) {
	hadInstances := func(at time.Time) bool {
		return line.Buckets[int(at.Sub(line.Start).Seconds())/line.StepSeconds].High > 0
	}
	versions, _ := m.from.Versions(name.ConfigKey()) // the problem undecryptable reports an error
	for _, v := range versions {
		at := time.UnixMilli(v.ModifiedMs).UTC()
		if v.Rule.Name() != "" || at.Before(line.Start) || line.Now.Sub(at) < history.Window {
			continue
		}
		marked := slices.ContainsFunc(line.Marks, func(o api.TimelineMark) bool {
			return o.Config != nil && *o.Config == name && o.Version == v.Number
		})
		// The history counts instances once a second, so those that had just registered can be in the next step.
		if !marked && (hadInstances(at) || hadInstances(at.Add(time.Second))) {
			line.Marks = append(line.Marks, api.TimelineMark{Kind: api.MarkPublication, Time: at, Count: 1, Config: &name, Version: v.Number})
		}
	}
}

// addressesOf returns the addresses of the present and the ended processes of some services; none unless a publication
// is recent.
func (m *Matcher) addressesOf(ctx context.Context, services []naming.ServiceKey) []string {
	if len(m.history.Recent()) == 0 {
		return nil
	}
	ended := m.addresses(ctx, addressQuestion{Services: services})
	return append(ended, m.presentAddresses(ctx, math.MaxInt, services...)...)
}

// presentAddresses returns the addresses of up to limit processes of each service.
func (m *Matcher) presentAddresses(ctx context.Context, limit int, services ...naming.ServiceKey) (addresses []string) {
	var connections []string
	for _, k := range services {
		own := m.from.Router.Store(true).Matching(k, func(i *naming.Registration) bool { return !i.IsCopy() })
		for _, d := range own[:min(len(own), limit)] {
			if sendsHeartbeats(d.Key) {
				addresses = append(addresses, naming.CanonicalHost(d.Instance.IP))
			} else {
				connections = append(connections, d.Publisher)
			}
		}
	}
	if len(connections) > 0 {
		addresses = append(addresses, m.addresses(ctx, addressQuestion{Connections: connections})...)
	}
	return addresses
}

// reach has the clients that were sent a version.
type reach struct {
	readers    int
	publishers map[*client]history.Evidence
}

// match returns the recent versions that were read at some addresses, and the size of the surveys. Only the given
// services have all their removed instances among the recipients.
func (m *Matcher) match(
	ctx context.Context, services []naming.ServiceKey, addresses []string,
) (found map[history.Version]*reach, entries int) {
	recent, found := m.history.Recent(), make(map[history.Version]*reach)
	for batch := range slices.Chunk(slices.Compact(slices.Sorted(slices.Values(addresses))), batchSize) {
		asked := time.Now()
		hosts, failures := m.survey(ctx, surveyQuestion{Addresses: batch, Services: services})
		complete := len(m.running(failures)) == 0
		for _, h := range hosts {
			entries += h.entries
			for v := range h.readers {
				if published, ok := recent[v]; ok {
					found[v] = cmp.Or(found[v], &reach{publishers: make(map[*client]history.Evidence)})
					found[v].readers += h.countReaders(v)
					maps.Copy(found[v].publishers, h.match(v, asked.Sub(published), complete))
				}
			}
		}
	}
	return found, entries
}

func (r *reach) instances() history.Recipients {
	all := history.Recipients{}
	for p, how := range r.publishers {
		for _, i := range p.Instances {
			if all[i.Service] == nil {
				all[i.Service] = make(map[naming.InstanceKey]history.Evidence)
			}
			all[i.Service][i.Key] = max(all[i.Service][i.Key], how)
		}
	}
	return all
}

// record lists the instances of one version at a time, while the history has room for them. One connection with
// thousands of instances can have read thousands of versions.
func (m *Matcher) record(found map[history.Version]*reach) {
	for v, r := range found {
		if full := m.history.Received(v, r.readers, r.instances()); full {
			return
		}
	}
}

// running leaves out the nodes that are known to be down.
func (m *Matcher) running(failures []fanout.Failure) []fanout.Failure {
	if len(failures) == 0 {
		return nil
	}
	down := m.from.Down()
	return slices.DeleteFunc(slices.Clone(failures), func(f fanout.Failure) bool { return slices.Contains(down, f.Node) })
}

func (m *Matcher) addresses(ctx context.Context, q addressQuestion) (all []string) {
	answers, _ := m.askAddresses.AskAll(ctx, fanout.Timeout, q) // the survey names the missing nodes
	for _, a := range answers {
		all = append(all, a.Value...)
	}
	return all
}

func (m *Matcher) survey(ctx context.Context, q surveyQuestion) (map[string]*host, []fanout.Failure) {
	answers, failures := m.askSurvey.Gather(ctx, fanout.Timeout, q)
	var clients []*client
	for _, a := range answers {
		clients = append(clients, a.Value...)
	}
	return hostsOf(clients), failures
}

// Listened returns the configurations that a sample of the processes of a service listens to, sorted, and the nodes
// without an answer.
func (m *Matcher) Listened(ctx context.Context, svc naming.ServiceKey) (out []api.ServiceConfig, missing []string) {
	addresses := m.presentAddresses(ctx, maxSample, svc)
	hosts, failures := m.survey(ctx, surveyQuestion{Addresses: addresses, Listening: true})
	complete, found := len(m.running(failures)) == 0, make(map[naming.ServiceKey]history.Evidence)
	for _, h := range hosts {
		for v := range h.readers {
			for p, how := range h.match(v, 0, complete) {
				if how > history.Unsure && p.services[svc] {
					found[v.Config] = max(found[v.Config], how)
				}
			}
		}
	}
	for _, k := range slices.SortedFunc(maps.Keys(found), naming.ServiceKey.Compare) {
		out = append(out, api.ServiceConfig{ConfigName: api.ConfigNameOf(k), SameAddress: found[k] == history.ByAddress})
	}
	return out, fanout.Names(failures)
}
