package push

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"rollcall/internal/protocol/applied"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// maxDeparted bounds the subscriptions of departed clients that the engine remembers. They take about 25 MB.
const maxDeparted = 250_000

// Departure describes how a client has left a node. The zero value means that it was lost just now.
type Departure struct {
	// Heard is the last evidence that the client still used this node. It may have moved at any later time.
	Heard time.Time
	// Closed is set if the client's side has closed the connection.
	Closed bool
	// Moved is set if the node has caused the departure, so that it says nothing about the application.
	Moved bool
	// ReturnsWithin is the time after which a client that has not returned has ended. It is 0 if its absence proves
	// nothing.
	ReturnsWithin time.Duration
}

// Absence is the time from the departure of a client until it is given up.
type Absence struct {
	Heard, Left, Until time.Time
	Closed, Moved      bool // see [Departure]
}

// Absence begins the absence of a client. It lasts for the grace period at most.
func (d Departure) Absence(grace time.Duration) Absence {
	now := time.Now()
	length := min(cmp.Or(d.ReturnsWithin, grace), grace)
	return Absence{Heard: cmp.Or(d.Heard, now), Left: now, Until: now.Add(length), Closed: d.Closed, Moved: d.Moved}
}

// departedClient is a closed subscriber. It has no pointer to it, which would keep its connection in memory.
type departedClient struct {
	Absence
	client                 Client
	transport              string
	since, joined, lastAck time.Time
	subscriptions          []departedSubscription
}

// departedSubscription is what the client of a subscription may have taken with it.
type departedSubscription struct {
	of       *departedClient
	service  naming.ServiceKey
	clusters string
	lists    []*content
	known    bool // it has no other lists
	arriving bool // see [Progress]

	selections []applied.Selection
}

// departures has the clients that have left within the grace period. One that is given up sooner stays too, because it
// shows that a client which had left before it has come back.
type departures struct {
	mu           sync.Mutex
	clients      []*departedClient // the oldest first
	byService    map[naming.ServiceKey][]*departedSubscription
	size         int       // of all subscriptions
	unknownUntil time.Time // the latest end of an absence that had no space
}

// recordLocked remembers the subscriptions of a subscriber that is being closed.
func (s *Subscriber) recordLocked(d Departure) {
	if len(s.subscriptions) == 0 {
		return
	}
	e := s.engine
	c := &departedClient{
		Absence: d.Absence(e.cfg.Grace), client: s.client, transport: s.policy.Transport,
		since: s.created, joined: e.started.Add(s.joined), lastAck: s.lastAck,
	}
	for v, x := range s.subscriptions {
		lists, known := x.evidence.held(s.reports)
		c.subscriptions = append(c.subscriptions, departedSubscription{
			of: c, service: v.topic.key, clusters: v.filter.Clusters,
			lists: lists, known: known, arriving: x.evidence.arriving(), selections: x.evidence.usage.selections(),
		})
	}
	e.departed.add(c, e.cfg.Grace)
	// During a deployment, each client can leave with another version of a large list.
	time.AfterFunc(time.Until(c.Until), func() { e.departed.releaseLists(c) })
}

func (l *departures) add(c *departedClient, grace time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byService == nil {
		l.byService = make(map[naming.ServiceKey][]*departedSubscription)
	}
	l.clients = append(l.clients, c)
	l.size += len(c.subscriptions)
	for n, x := range c.subscriptions {
		l.byService[x.service] = append(l.byService[x.service], &c.subscriptions[n])
	}
	l.expireLocked(grace)
}

func (l *departures) releaseLists(c *departedClient) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for n := range c.subscriptions {
		c.subscriptions[n].lists = nil
		c.subscriptions[n].known = false
		c.subscriptions[n].selections = nil
	}
}

func (l *departures) expireLocked(grace time.Duration) {
	for len(l.clients) > 0 {
		oldest := l.clients[0]
		if l.size <= maxDeparted && time.Since(oldest.Left) < grace {
			return
		}
		l.clients[0] = nil
		l.clients = l.clients[1:]
		l.size -= len(oldest.subscriptions)
		l.unknownUntil = later(l.unknownUntil, oldest.Until)
		for _, x := range oldest.subscriptions {
			l.removeOldestLocked(x.service)
		}
	}
}

func (l *departures) removeOldestLocked(svc naming.ServiceKey) {
	all := l.byService[svc]
	if len(all) == 1 {
		compactmap.Delete(&l.byService, svc)
		return
	}
	all[0] = nil
	l.byService[svc] = all[1:]
}

// of returns copies of the departed subscriptions to a service.
func (l *departures) of(
	svc naming.ServiceKey, grace time.Duration,
) (all []departedSubscription, unknownUntil time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expireLocked(grace)
	for _, x := range l.byService[svc] {
		all = append(all, *x)
	}
	return all, l.unknownUntil
}

// Departed is a subscription whose client has left, and keeps its lists.
type Departed struct {
	Progress
	Absence
}

// Clients returns the result of [Engine.Progress] for the open subscriptions to a service, and the subscriptions of the
// clients that have left within the grace period. Further clients may be absent until unknownUntil, because the
// engine had no space for them.
func (e *Engine) Clients(
	svc naming.ServiceKey, match func(*naming.Registration) bool,
) (open []Progress, departed []Departed, unknownUntil time.Time) {
	type connection struct {
		id    string
		since time.Time
	}
	open = e.Progress(svc, match) // first, so that one which is closed meanwhile is among the departed
	all, unknownUntil := e.departed.of(svc, e.cfg.Grace)
	in := e.inspect(match)
	closed := make(map[connection]bool)
	for _, x := range all {
		c := x.of
		closed[connection{c.client.ID, c.since}] = true
		departed = append(departed, Departed{Absence: c.Absence, Progress: Progress{
			Subscription: Subscription{c.client, x.clusters}, Service: svc, Transport: c.transport,
			Since: c.since, Joined: c.joined, LastAck: c.lastAck, Dropped: true,
			Holds: !x.known || slices.ContainsFunc(x.lists, in.has), Arriving: x.arriving, Selections: x.selections,
		}})
	}
	open = slices.DeleteFunc(open, func(p Progress) bool { return p.Dropped || closed[connection{p.ID, p.Since}] })
	return open, departed, unknownUntil
}
