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
	Address string // empty: all
	Present bool   // leave out those that have left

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

	uncertain []string // the nodes that may lack the newest change
	absent    []row    // the counted listeners that have left
	outcome   confirm.Outcome[row]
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
	return d.find(ctx, new(Wait), question{Keys: keys, Selection: sel})
}

// find makes one round of a wait.
func (d *Directory) find(ctx context.Context, w *Wait, q question) Found {
	began := time.Now()
	q.WantsReceipts = true
	q.Mixed = w.Mixed
	q.Since = d.transit.Grace()
	answers, failures := d.listeners.Gather(ctx, askTimeout, q)
	for n := range answers {
		if a := &answers[n]; a.Value.Now == 0 { // only an answer with receipts has a time
			a.Value.convertSpans(a.Node, q.Since)
			w.Mixed = true
		}
	}
	f := Found{Summaries: make(map[naming.ServiceKey]Summary), Missing: fanout.Names(failures)}
	first := firstRows(q.Size)
	statuses := make(map[string]confirm.Status)
	for _, a := range answers {
		statuses[a.Node] = a.Value.Status
		for _, r := range a.Value.Rows {
			first.Add(r)
		}
	}
	f.Round = w.Nodes.Observe(began, statuses, failures)
	for n, k := range q.Keys {
		shares := make(map[string]share)
		for _, a := range answers {
			shares[a.Node] = a.Value.Shares[n]
		}
		sum := summarize(shares, f.Round, w.rosterOf(k))
		for _, r := range sum.absent {
			if q.selects(r.position(), r.State == api.ListenerCurrent) {
				first.Add(r)
			}
		}
		f.Uncertain = append(f.Uncertain, sum.uncertain...)
		f.Summaries[k] = sum
	}
	f.Uncertain = slices.Compact(slices.Sorted(slices.Values(f.Uncertain)))
	rows := first.Sorted()
	if len(rows) > q.Size {
		rows = rows[:q.Size]
		f.Next = new(rows[q.Size-1].position())
	}
	f.Items = d.describe(rows)
	return f
}

// summarize adds up the shares of a configuration by node, with the listeners that have left.
func summarize(shares map[string]share, round confirm.Round, roster *confirm.Roster[row]) Summary {
	sum := Summary{Releases: make(map[string]Count)}
	receipts := make(map[string][]receipt)
	for node, s := range shares {
		receipts[node] = s.Receipts
		sum.Last = max(sum.Last, s.Last)
		for release, count := range s.Counts {
			sum.add(release, count)
		}
	}
	for node, s := range shares {
		if s.Uncertain || s.Last != sum.Last {
			sum.uncertain = append(sum.uncertain, node)
		}
	}
	sum.outcome = roster.Update(round, receipts)
	for _, r := range sum.outcome.Lost {
		sum.addLost(r)
	}
	for _, r := range sum.outcome.Away {
		if r.Row != nil { // it is between two polls
			sum.add(r.Row.Release, Count{Current: 1})
			sum.absent = append(sum.absent, *r.Row)
		}
	}
	for _, r := range sum.outcome.Abandoned {
		if r.Row != nil { // its node has counted it as pending
			sum.add(r.Row.Release, Count{Pending: -1})
		}
	}
	return sum
}

func (s *Summary) addLost(r receipt) {
	if r.Row == nil {
		s.add("", Count{Pending: 1})
		return
	}
	lost := *r.Row
	lost.LostMs = r.Remaining().Milliseconds() + 1
	if lost.State == api.ListenerOutdated || lost.State == api.ListenerNotified { // its node has restarted since
		lost.State = api.ListenerDisconnected
	}
	s.add(lost.Release, Count{Pending: 1})
	s.absent = append(s.absent, lost)
}

// describe adds the numbers of the versions that the listeners have.
func (d *Directory) describe(rows []row) []api.ConfigListener {
	items := []api.ConfigListener{}
	histories := make(map[naming.ServiceKey][]*appconfig.Version)
	for _, r := range rows {
		r.Number = d.numberOf(&r, histories)
		items = append(items, r.ConfigListener)
	}
	return items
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
