package links

import (
	"context"
	"iter"
	"maps"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/callers"
)

const (
	// searchInterval is the time between two searches for a link that has gone.
	searchInterval = 5 * time.Second
	// retention is how long a loss is kept, and the origin of a connection that has ended.
	retention = 24 * time.Hour
)

// Tracker follows the links of the cluster at one node. Safe for concurrent use.
type Tracker struct {
	router   *consistency.Router
	sessions iter.Seq[callers.Session]
	called   func(naming.ServiceKey) bool
	flush    func()

	askConnections fanout.Question[connectionsQuestion, []connection]
	askLosses      fanout.Question[struct{}, []report]
	askDismiss     fanout.Question[naming.ServiceKey, bool]

	reviewing sync.Mutex // guards losses
	losses    map[lossKey]loss

	mu      sync.Mutex
	origins map[string]origin // by connection
	removed []removal         // since the last review

	// Only Step uses these.
	adopted  bool
	searched time.Time
}

// origin says where the copies of a connection come from.
type origin struct {
	from  string    // empty: unknown
	asked bool      // the nodes were asked about it
	ended time.Time // when a search first missed it; zero: it exists
}

type connectionsQuestion struct{ WithServices bool }

// connection is a connection of a link.
type connection struct {
	ID, From string
	Age      time.Duration
	Services []naming.ServiceKey // that it subscribes to
}

// New returns a tracker to be run as a follower of the history. sessions are the gRPC connections of this
// node, and called reports whether a service has callers at this node. flush returns when [Tracker.Changed] has
// received all changes so far.
func New(router *consistency.Router, sessions iter.Seq[callers.Session], called func(naming.ServiceKey) bool, flush func(),
	nodes *fanout.Nodes,
) *Tracker {
	t := &Tracker{
		router: router, sessions: sessions, called: called, flush: flush,
		origins: make(map[string]origin), losses: make(map[lossKey]loss),
	}
	t.askConnections = fanout.Register(nodes, "links.connections", t.localConnections)
	t.askLosses = fanout.Register(nodes, "links.losses", t.localLosses)
	t.askDismiss = fanout.Register(nodes, "links.dismiss", t.dismissHere)
	return t
}

// Step asks for the origins of new connections, and examines the copies that were lost with a link.
func (t *Tracker) Step(ctx context.Context) {
	if t.router.Ready() != nil {
		return
	}
	if !t.adopted {
		t.adopted = t.adoptLosses(ctx)
	}
	linkGone := len(t.review()) > 0
	searchDue := linkGone && time.Since(t.searched) >= searchInterval
	if t.hasUnasked() || searchDue {
		t.search(ctx, linkGone)
		t.searched = time.Now()
	}
}

// Changed notes the connections that publish copies, and the copies that end without a request.
func (t *Tracker) Changed(c *consistency.Change, at time.Time) {
	switch lost := c.Cause == consistency.CauseConnectionClosed || c.Cause == consistency.CauseNodeLost; {
	case c.After != nil && c.After.IsCopy():
		t.mu.Lock()
		defer t.mu.Unlock()
		if _, known := t.origins[c.Publisher]; !known {
			t.origins[c.Publisher] = origin{}
		}
	case c.After == nil && lost && c.Before != nil && c.Before.IsCopy():
		t.mu.Lock()
		defer t.mu.Unlock()
		t.removed = append(t.removed, removal{lossKey{c.Service, t.origins[c.Publisher].from}, c.Instance, at})
	}
}

// From returns the addresses of the registry that the copies of a connection come from; empty if they are unknown.
// It may ask all nodes.
func (t *Tracker) From(ctx context.Context, connection string) string {
	t.mu.Lock()
	due := !t.origins[connection].asked
	t.mu.Unlock()
	if due {
		t.search(ctx, false)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.origins[connection].from
}

func (t *Tracker) localConnections(_ context.Context, q connectionsQuestion) (out []connection, _ error) {
	for s := range t.sessions {
		if s.App != copies.App || s.Subscriber == nil {
			continue
		}
		c := connection{ID: s.ID, From: s.CopiesFrom, Age: time.Since(s.Since)}
		if q.WithServices {
			c.Services = s.Subscriber.Services()
		}
		out = append(out, c)
	}
	return out, nil
}

func (t *Tracker) hasUnasked() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range t.origins {
		if !o.asked {
			return true
		}
	}
	return false
}

// search asks all nodes for the connections of links, and updates the origins. With services, it also ends the
// losses of the links that are back, and returns the test for that.
func (t *Tracker) search(ctx context.Context, withServices bool) (isBack func(loss) bool) {
	t.mu.Lock()
	asked := maps.Clone(t.origins)
	t.mu.Unlock()
	answers, _ := t.askConnections.AskAll(ctx, fanout.Timeout, connectionsQuestion{withServices})
	var found []connection
	for _, a := range answers {
		found = append(found, a.Value...)
	}
	now := time.Now()
	t.mu.Lock()
	for id, o := range asked {
		switch {
		case t.origins[id] != o: // another search has ended meanwhile
		case o.ended.IsZero():
			t.origins[id] = origin{from: o.from, asked: true, ended: now}
		case now.Sub(o.ended) >= retention:
			delete(t.origins, id)
		}
	}
	for _, c := range found {
		t.origins[c.ID] = origin{from: c.From, asked: true}
	}
	t.mu.Unlock()

	isBack = returned(found, now)
	t.reviewing.Lock()
	defer t.reviewing.Unlock()
	maps.DeleteFunc(t.losses, func(_ lossKey, l loss) bool { return isBack(l) })
	return isBack
}
