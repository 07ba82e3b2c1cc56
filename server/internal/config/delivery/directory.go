package delivery

import (
	"context"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
)

const (
	leaderTimeout = fanout.Timeout
	askTimeout    = leaderTimeout + fanout.Timeout
)

// Log is the replicated log; see consistency.Router.
type Log interface {
	WaitConsistent(ctx context.Context) error
}

// Directory answers for all nodes. Safe for concurrent use.
type Directory struct {
	node      string
	store     *appconfig.Store
	log       Log
	transit   *confirm.Transit
	listeners fanout.Question[question, answer]
	listened  fanout.Question[addressQuestion, []Listened]
	match     fanout.Question[matchQuestion, api.ConfigRuleMatch]
	addresses fanout.Question[naming.ServiceKey, map[string]int]
}

// New registers the questions of a directory.
func New(nodes *fanout.Nodes, store *appconfig.Store, log Log, transit *confirm.Transit) *Directory {
	d := &Directory{node: nodes.Self(), store: store, log: log, transit: transit}
	d.listeners = fanout.Register(nodes, "config.listeners", d.local)
	d.listened = fanout.Register(nodes, "config.listened", d.localListened)
	d.match = fanout.Register(nodes, "config.match", d.localMatch)
	d.addresses = fanout.Register(nodes, "config.addresses", d.localAddresses)
	return d
}

// Alone returns a directory that has only the listeners of this node.
func (d *Directory) Alone() *Directory {
	alone := *d
	alone.listeners, alone.listened = d.listeners.Alone(), d.listened.Alone()
	alone.match, alone.addresses = d.match.Alone(), d.addresses.Alone()
	return &alone
}

// Selection selects listeners, and one page of them.
type Selection struct {
	Address string        // empty: all
	Present bool          // leave out those that have left
	Since   time.Duration // see [api.ConfigListenersQuery]

	// These do not change the counts.
	Pending bool // only those that are not current
	After   Position
	Size    int
}

func (s *Selection) selects(at Position, current bool) bool {
	return s.Size > 0 && (!s.Pending || !current) && at.compare(s.After) > 0
}

// Count is a number of listeners.
type Count struct{ Current, Pending int }

func (c Count) with(current bool) Count {
	if current {
		return c.plus(Count{Current: 1})
	}
	return c.plus(Count{Pending: 1})
}

func (c Count) plus(o Count) Count { return Count{c.Current + o.Current, c.Pending + o.Pending} }

// Summary describes the listeners of one configuration.
type Summary struct {
	Count
	Releases map[string]Count // by name; the empty one for the main content
	Last     int64            // the number of the newest change

	uncertain bool                     // a node may lack the newest change
	connected map[confirm.Identity]int // only for a wait; it includes those that are expected back
}

func (s *Summary) add(release string, c Count) {
	s.Count, s.Releases[release] = s.plus(c), s.Releases[release].plus(c)
}

// Found is the result of [Directory.Find].
type Found struct {
	Items     []api.ConfigListener
	Next      *Position // nil: this is the last page
	Summaries map[naming.ServiceKey]Summary
	Missing   []string // nodes without an answer
	Uncertain []string // see [api.ConfigListeners]
	confirm.Round
}

// Find returns the listeners of some configurations on all nodes, sorted by configuration and address.
func (d *Directory) Find(ctx context.Context, keys []naming.ServiceKey, sel Selection) Found {
	return d.find(ctx, new(confirm.Nodes), question{Keys: keys, Selection: sel})
}

func (d *Directory) find(ctx context.Context, nodes *confirm.Nodes, q question) Found {
	keys, sel := q.Keys, q.Selection
	answers, failures := d.listeners.Gather(ctx, askTimeout, q)
	f := Found{Items: []api.ConfigListener{}, Summaries: make(map[naming.ServiceKey]Summary), Missing: fanout.Names(failures)}
	first := firstRows(sel.Size)
	statuses := make(map[string]confirm.Status)
	for _, a := range answers {
		statuses[a.Node] = a.Value.Status
		for _, r := range a.Value.Rows {
			first.Add(r)
		}
	}
	f.Round = nodes.Observe(statuses, failures)
	for n, k := range keys {
		sum := Summary{Releases: make(map[string]Count), connected: make(map[confirm.Identity]int)}
		var spans []span
		for _, a := range answers {
			s := a.Value.Shares[n]
			sum.Last = max(sum.Last, s.Last)
			for release, count := range s.Counts {
				sum.add(release, count)
			}
			for identity, count := range s.Connected {
				sum.connected[identity] += count
			}
			for _, one := range s.Spans {
				one.node = a.Node
				spans = append(spans, one)
			}
		}
		for _, a := range answers {
			if s := a.Value.Shares[n]; s.Uncertain || s.Last != sum.Last {
				f.Uncertain, sum.uncertain = append(f.Uncertain, a.Node), true
			}
		}
		for _, r := range absent(spans) {
			current := r.State == api.ListenerCurrent
			sum.add(r.Release, Count{}.with(current))
			sum.connected[identityOf(&r.ConfigListener)]++
			if sel.selects(r.position(), current) {
				first.Add(r)
			}
		}
		f.Summaries[k] = sum
	}
	f.Uncertain = slices.Compact(slices.Sorted(slices.Values(f.Uncertain)))
	rows := first.Sorted()
	if len(rows) > sel.Size {
		rows, f.Next = rows[:sel.Size], new(rows[sel.Size-1].position())
	}
	histories := make(map[naming.ServiceKey][]*appconfig.Version)
	for _, r := range rows {
		r.Number = d.numberOf(&r, histories)
		f.Items = append(f.Items, r.ConfigListener)
	}
	return f
}

// numberOf returns the newest version with the checksum of a listener; 0 if none is known.
func (d *Directory) numberOf(r *row, histories map[naming.ServiceKey][]*appconfig.Version) int64 {
	switch r.MD5 {
	case "":
		return 0
	case r.WantedMD5:
		return r.WantedNumber
	}
	history, read := histories[r.key()]
	if !read {
		history, _ = d.store.History(r.key()) // without it the number is unknown
		histories[r.key()] = history
	}
	if n := slices.IndexFunc(history, func(v *appconfig.Version) bool { return v.MD5() == r.MD5 }); n >= 0 {
		return history[n].Number
	}
	return 0
}
