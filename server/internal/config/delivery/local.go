package delivery

import (
	"cmp"
	"context"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/watch"
	"rollcall/server/internal/request/paging"
)

// question asks a node for the listeners of some configurations.
type question struct {
	Keys []naming.ServiceKey
	Selection
	Waits bool // the asking node remembers the listeners, in case this one restarts

	// These are for upgrades; see upgrade.go.
	WantsReceipts bool
	Mixed         bool          // identify the listeners as an older node does, so that they can move between both
	Since         time.Duration // an older node reports the listeners that have left within this time
}

// share is the answer of one node for one configuration.
type share struct {
	appconfig.Basis
	Uncertain bool
	Counts    map[string]Count // of the present listeners, by release
	Receipts  []receipt
	spans
}

// answer has a share for each key of the question, and the first selected ones of the present listeners.
type answer struct {
	confirm.Status
	Shares []share
	Rows   []row
}

// row is a listener with the number that makes its position unique.
type row struct {
	api.ConfigListener
	Serial uint64
}

// Position is the place of a listener in a list.
type Position struct {
	Key           naming.ServiceKey
	Address, Node string
	Serial        uint64
}

func (p Position) compare(o Position) int {
	return cmp.Or(p.Key.Compare(o.Key), strings.Compare(p.Address, o.Address), strings.Compare(p.Node, o.Node), cmp.Compare(p.Serial, o.Serial))
}

func (r *row) key() naming.ServiceKey {
	return r.ConfigKey()
}

func (r *row) position() Position { return Position{r.key(), r.Address, r.Node, r.Serial} }

// firstRows collects the rows of a page, and one more that shows whether another page follows.
func firstRows(size int) *paging.First[row] {
	return paging.NewFirst(size+1, compareRows)
}

func compareRows(a, b row) int { return a.position().compare(b.position()) }

// local answers for this node.
func (d *Directory) local(ctx context.Context, q question) (a answer, _ error) {
	asking, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	behind := d.log.WaitConsistent(asking) != nil
	a.Status = d.transit.Status(confirm.Listeners, q.Keys...)
	rows := firstRows(q.Size)
	receipts := receiptWriter{directory: d, question: q, recent: time.Now().Add(-a.Grace), rows: maxRoster}
	for _, k := range q.Keys {
		s := share{Counts: make(map[string]Count), Uncertain: behind}
		basis, err := d.store.Listeners(k, func(l *watch.Listener) {
			if q.Address != "" && !naming.SameHost(q.Address, l.Address) {
				return
			}
			receipts.add(&s, k, l)
			if l.Absence != nil {
				return
			}
			release := l.Rule().Name()
			s.Counts[release] = s.Counts[release].with(l.Current())
			at, bound := Position{k, l.Address, d.node, l.Serial}, rows.Bound()
			if q.selects(at, l.Current()) && (bound == nil || at.compare(bound.position()) < 0) {
				rows.Add(d.rowOf(k, l))
			}
		})
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return a, err
		}
		s.Basis = basis
		a.Overflow(d.node, basis.UnknownUntil)
		a.Shares = append(a.Shares, s)
	}
	a.Rows = rows.Sorted()
	return a, nil
}

func (d *Directory) rowOf(k naming.ServiceKey, l *watch.Listener) row {
	r := row{api.ConfigListener{
		ConfigName: api.ConfigNameOf(k),
		Address:    l.Address, Node: d.node, Transport: api.TransportGRPC, Client: l.ID, Agent: l.Agent, Tag: l.Tag, Labels: l.Labels,
		App: l.App, State: stateOf(l), MD5: l.MD5(), Release: l.Rule().Name(),
	}, l.Serial}
	if r.WantedNumber, r.WantedMD5 = l.Wanted(); l.Polls {
		r.Transport = api.TransportHTTP
	}
	return r
}

func stateOf(l *watch.Listener) api.ListenerState {
	switch {
	case l.Current():
		return api.ListenerCurrent
	case l.Denied:
		return api.ListenerDenied
	case l.Paused:
		return api.ListenerAway
	case l.Absence != nil:
		return api.ListenerDisconnected
	case l.Told:
		return api.ListenerNotified
	}
	return api.ListenerOutdated
}
