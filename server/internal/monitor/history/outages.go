package history

import (
	"cmp"
	"hash/fnv"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/fanout"
)

const (
	// reconnectTime is how long callers may take to subscribe again after a restart of their node or a move.
	reconnectTime = time.Minute
	// retention is how long an outage without callers is kept: twice the longest restart delay of Kubernetes.
	retention = 10 * time.Minute
)

// Clients are the callers at this node; see [push.Engine].
type Clients interface {
	Subscribers(svc naming.ServiceKey) []push.Subscription
	Polls(svc naming.ServiceKey) (polls []push.Poll, more bool)
}

// Outage is a service whose callers have no instance in traffic.
type Outage struct {
	Service naming.ServiceKey
	Since   time.Time
	Cause   *api.Message
	Drained []string // the addresses of its first drained instances
	Callers int      // 0: a node has just started, and the callers may not have returned yet
	Failing bool     // see [naming.Service.FailsItsCheck]
}

// Report is what one node knows of a service that has no instance in traffic there.
type Report struct {
	Downtime downtime `json:"Loss"`
	Stored   bool
	Message  *api.Message // of the cause
	Drained  []string     `json:",omitempty"`
	Callers  []uint64     // hashes, because a client over HTTP calls several nodes
	Awaited  bool         // the service had callers before this node started, and they may still return
	Failing  bool         `json:",omitempty"`
}

// outageQuestion asks a node for the reports that have callers or are stored.
type outageQuestion struct {
	All bool // the others too
}

// Reports returns the reports of this node, for [Merge].
func (t *Tracker) Reports() []Report { return t.reports(outageQuestion{}) }

func (t *Tracker) reports(q outageQuestion) (out []Report) {
	current, records := t.downtimes(q.All)
	for k, d := range current {
		r := Report{Downtime: d}
		if _, r.Stored = records[k]; r.Stored {
			r.Awaited = d.Since.Before(t.started) && time.Since(t.started) < reconnectTime
		}
		if s, _ := t.router.Service(k); len(inTraffic(&s)) == 0 {
			r.Callers, r.Message, r.Drained = t.callers(k), cause(&s, d.Removal), drainedAddresses(&s)
			r.Failing = s.FailsItsCheck()
			out = append(out, r)
		}
	}
	return out
}

// downtimes returns those that have a record, or callers at this node; with all, the others too.
func (t *Tracker) downtimes(all bool) (current map[naming.ServiceKey]downtime, records map[naming.ServiceKey]record) {
	if t.router.Ready() != nil {
		return nil, nil
	}
	t.lockCurrent()
	defer t.mu.Unlock()
	current, records = make(map[naming.ServiceKey]downtime), t.recordsLocked()
	for k, r := range records {
		current[k] = r.downtime
	}
	for k, s := range t.empty {
		if d, stored := current[k]; stored {
			d.Removal = cmp.Or(d.Removal, s.Removal)
			current[k] = d
		} else if s.isDown() && (all || t.Called(k)) {
			current[k] = downtime{Service: k, Since: s.Emptied, Removal: s.Removal}
		}
	}
	return current, records
}

// callers identifies the clients that subscribe to a service at this node, or poll it. A link is no caller.
func (t *Tracker) callers(k naming.ServiceKey) (hashes []uint64) {
	add := func(c push.Client) {
		if c.App == copies.App {
			return
		}
		h := fnv.New64a()
		_, _ = h.Write([]byte(cmp.Or(c.ID, c.IP+" "+c.Agent+" "+c.App))) // a hash never fails
		hashes = append(hashes, h.Sum64())
	}
	for _, s := range t.clients.Subscribers(k) {
		add(s.Client)
	}
	polls, _ := t.clients.Polls(k)
	for _, p := range polls {
		add(p.Client)
	}
	return hashes
}

// Called reports whether a service has callers at this node.
func (t *Tracker) Called(k naming.ServiceKey) bool { return len(t.callers(k)) > 0 }

// cause says why a service has no instance in traffic.
func cause(s *naming.Service, removal string) *api.Message {
	if len(s.Instances) == 0 {
		return message.New("service.emptied", "cause", removal)
	}
	var drained, disabled, noWeight, unhealthy int
	for _, i := range s.Effective() {
		switch {
		case s.Overrides[i.Key()].Drain() != nil:
			drained++
		case !i.Enabled:
			disabled++
		case i.Weight <= 0:
			noWeight++
		default:
			unhealthy++
		}
	}
	return message.New("service.out-of-traffic", "disabled", message.NonZero(disabled), "drained", message.NonZero(drained),
		"unhealthy", message.NonZero(unhealthy), "noWeight", message.NonZero(noWeight))
}

// drainedAddresses returns as many addresses of drained instances as fit into a command.
func drainedAddresses(s *naming.Service) (addresses []string) {
	const most = 10
	for _, i := range s.Instances {
		if len(addresses) < most && s.OverrideOf(i).Drain() != nil {
			addresses = append(addresses, selection.Address{IP: i.IP, Port: i.Port}.String())
		}
	}
	return addresses
}

func flatten(answers []fanout.Answer[[]Report]) (all []Report) {
	for _, a := range answers {
		all = append(all, a.Value...)
	}
	return all
}

// compare orders the reports of one service: the stored one is first, and then the earliest.
func (r Report) compare(o Report) int {
	switch {
	case r.Stored == o.Stored:
		return r.Downtime.Since.Compare(o.Downtime.Since)
	case r.Stored:
		return -1
	}
	return 1
}

// Merge returns the outages in the reports of some nodes, without the dismissed ones. The one with most callers is first.
func Merge(reports []Report) (out []Outage) {
	byService := make(map[naming.ServiceKey][]Report)
	for _, r := range reports {
		byService[r.Downtime.Service] = append(byService[r.Downtime.Service], r)
	}
	for k, all := range byService {
		var callers []uint64
		var dismissed, awaited bool
		for _, r := range all {
			callers, dismissed, awaited = append(callers, r.Callers...), dismissed || r.Downtime.Dismissed, awaited || r.Awaited
		}
		slices.Sort(callers)
		isNeeded := len(callers) > 0 || awaited
		if isNeeded && !dismissed {
			first := slices.MinFunc(all, Report.compare)
			out = append(out, Outage{
				Service: k, Since: first.Downtime.Since.UTC(), Cause: first.Message, Drained: first.Drained,
				Callers: len(slices.Compact(callers)), Failing: first.Failing,
			})
		}
	}
	slices.SortFunc(out, func(a, b Outage) int { return cmp.Or(cmp.Compare(b.Callers, a.Callers), a.Service.Compare(b.Service)) })
	return out
}
