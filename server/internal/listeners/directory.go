package listeners

import (
	"context"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/appconfig"
	"rollcall/server/internal/fanout"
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
	listeners fanout.Question[question, answer]
	listened  fanout.Question[addressQuestion, []Listened]
}

// New registers the questions of a directory.
func New(nodes *fanout.Nodes, store *appconfig.Store, log Log) *Directory {
	d := &Directory{node: nodes.Self(), store: store, log: log}
	d.listeners = fanout.Register(nodes, "config.listeners", d.local)
	d.listened = fanout.Register(nodes, "config.listened", d.localListened)
	return d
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
}

// Find returns the listeners of some configurations on all nodes, sorted by configuration and address.
func (d *Directory) Find(ctx context.Context, keys []naming.ServiceKey, sel Selection) Found {
	answers, missing := d.listeners.AskAll(ctx, askTimeout, question{keys, sel})
	f := Found{Items: []api.ConfigListener{}, Summaries: make(map[naming.ServiceKey]Summary), Missing: missing}
	var rows []row
	for _, a := range answers {
		rows = append(rows, a.Value.Rows...)
	}
	for n, k := range keys {
		sum := Summary{Releases: make(map[string]Count)}
		var spans []span
		for _, a := range answers {
			s := a.Value.Shares[n]
			sum.Last = max(sum.Last, s.Last)
			for release, count := range s.Counts {
				sum.add(release, count)
			}
			for _, one := range s.Spans {
				one.node = a.Node
				spans = append(spans, one)
			}
		}
		for _, a := range answers {
			if s := a.Value.Shares[n]; s.Uncertain || s.Last != sum.Last {
				f.Uncertain = append(f.Uncertain, a.Node)
			}
		}
		for _, r := range absent(spans) {
			current := r.State == api.ListenerCurrent
			if sum.add(r.Release, Count{}.with(current)); sel.selects(r.position(), current) {
				rows = append(rows, r)
			}
		}
		f.Summaries[k] = sum
	}
	f.Uncertain = slices.Compact(slices.Sorted(slices.Values(f.Uncertain)))
	if rows = first(rows, sel.Size+1); len(rows) > sel.Size {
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
