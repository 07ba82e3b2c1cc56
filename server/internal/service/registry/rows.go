package registry

import (
	"cmp"
	"math"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/request/paging"
)

// stateNames has the names that package api gives to states.
var stateNames = [stateCount]string{ //nolint:gochecknoglobals // a constant table
	stateUnhealthy: api.ServiceUnhealthy, stateEmpty: api.ServiceEmpty, stateProtected: api.ServiceProtected, stateOverridden: api.ServiceOverridden,
}

// ServiceQuery selects a page of services. Its fields are those of [api.ServicesQuery], and valid.
type ServiceQuery struct {
	Namespace, Group    string // empty: all
	Search, State, Sort string
	Visible             naming.Visibility
	Subscribers         map[naming.ServiceKey]int // for api.SortSubscribers
	// Outages has, for api.SortFailing, the services whose callers have lost all instances, also expired ones.
	Outages map[naming.ServiceKey]bool
	Losing  map[naming.ServiceKey]int // for api.SortFailing: the numbers of lost or restarting instances
	After   Position                  // zero: the first page
	Size    int
}

// Position is the place of a service in an order.
type Position struct {
	Rank    int64 // the value that is sorted by, largest first
	Service naming.ServiceKey
}

func (p Position) compare(o Position) int {
	return cmp.Or(cmp.Compare(o.Rank, p.Rank), p.Service.Compare(o.Service))
}

// ServiceRows is a page of services. The rows have no subscribers: other nodes know them.
type ServiceRows struct {
	Rows   []api.ServiceRow
	Total  int
	Counts api.ServiceCounts // of the query without its state
	Next   Position          // After of the next page; zero: this is the last one
}

// Services returns a page of services. In the order by name, without a search and a filter of rights,
// it costs as much as the page holds. The order api.SortFailing also visits the services that have a state.
// Otherwise it visits each service of the namespace or group.
func (r *Registry) Services(q ServiceQuery) ServiceRows {
	r.index.review()
	in := scope{q.Namespace, q.Group}
	fits := q.Visible.Narrow(r.textFilter(q.Search))
	if q.Namespace == "" && q.Group != "" {
		in = scope{}
		fits = fits.Narrow(func(k naming.ServiceKey) bool { return k.Group == q.Group })
	}
	wanted := state(max(slices.Index(stateNames[:], q.State), 0)) //nolint:gosec // an index of stateNames
	var page []Position                                           // with one more, if there is a next page
	var t tally
	indexedOrder := cmp.Or(q.Sort, api.SortName) == api.SortName || q.Sort == api.SortFailing
	if fits.ShowsAll() && indexedOrder {
		t, _ = r.index.count(in)
		page = r.indexedPage(&q, in, wanted, min(q.Size+1, t[wanted]))
	} else {
		first := paging.NewFirst(q.Size+1, Position.compare)
		for e := range r.index.entries(in) {
			if !fits.ShowsAll() && !fits.Shows(e.key()) {
				continue
			}
			t.add(e.states, 1)
			if p := (Position{q.rank(e), e.key()}); e.states.has(wanted) && q.follows(p) {
				first.Add(p)
			}
		}
		page = first.Sorted()
	}
	// A service with an outage may have expired from the index. It is still shown, as empty and with the highest rank.
	for k := range q.Outages {
		expired := states(1<<stateListed | 1<<stateEmpty)
		if !in.contains(k) || !r.Unlisted(k) || !fits.Shows(k) {
			continue
		}
		t.add(expired, 1)
		if p := (Position{math.MaxInt64, k}); expired.has(wanted) && q.follows(p) {
			page = append(page, p)
		}
	}
	slices.SortFunc(page, Position.compare)
	out := ServiceRows{Rows: []api.ServiceRow{}, Total: t[wanted], Counts: api.ServiceCounts{
		All: t[stateListed], Unhealthy: t[stateUnhealthy], Empty: t[stateEmpty], Protected: t[stateProtected], Overridden: t[stateOverridden],
	}}
	if len(page) > q.Size {
		page = page[:q.Size]
		if q.Size > 0 {
			out.Next = page[q.Size-1]
		}
	}
	for _, p := range page {
		out.Rows = append(out.Rows, r.ServiceRow(p.Service))
	}
	return out
}

// Unlisted reports whether a service has expired from the lists, or has never been in them.
func (r *Registry) Unlisted(k naming.ServiceKey) bool { return !r.index.get(k).states.has(stateListed) }

// indexedPage returns up to size positions of an order in which only flagged and losing services have a rank.
// Those are few, so it sorts them. It fills the page with the others, which the index has in the order of their keys.
func (r *Registry) indexedPage(q *ServiceQuery, in scope, wanted state, size int) (page []Position) {
	after := q.After.Service
	startsAmongRanked := q.After == Position{} || q.After.Rank > 0
	if q.Sort == api.SortFailing && startsAmongRanked {
		first := paging.NewFirst(q.Size+1, Position.compare)
		add := func(e entry) {
			if p := (Position{q.rank(e), e.key()}); p.Rank > 0 && e.states.has(wanted) && q.follows(p) {
				first.Add(p)
			}
		}
		for e := range r.index.scan(r.index.flagged, in, naming.ServiceKey{}) {
			if q.Losing[e.key()] == 0 {
				add(e)
			}
		}
		for k := range q.Losing {
			if e := r.index.get(k); in.contains(k) && e.states.has(stateListed) {
				add(e)
			}
		}
		page, after = first.Sorted(), naming.ServiceKey{}
	}
	tree := r.index.flagged
	if wanted == stateListed {
		tree = r.index.all
	}
	for e := range r.index.scan(tree, in, after) {
		if len(page) >= size {
			break
		}
		if e.states.has(wanted) && q.rank(e) == 0 {
			page = append(page, Position{Service: e.key()})
		}
	}
	return page
}

// follows reports whether a position comes after the previous page.
func (q *ServiceQuery) follows(p Position) bool {
	return q.After == Position{} || q.After.compare(p) < 0
}

// rank returns the [Position.Rank] of a service. api.SortFailing has three tiers: services that can take no traffic,
// those that are losing instances, and those with unhealthy ones.
func (q *ServiceQuery) rank(e entry) int64 {
	switch q.Sort {
	case api.SortFailing:
		outage := e.states.has(stateEmpty) && q.Outages[e.key()]
		if outage || e.states.has(stateNoTraffic) {
			return math.MaxInt64
		}
		if lost := q.Losing[e.key()]; lost > 0 {
			return 1<<62 + int64(lost)
		}
		fallthrough
	case api.SortUnhealthy:
		if e.unhealthy > 0 {
			return int64(e.unhealthy)<<32 - int64(e.instances) // 1 of 1 precedes 1 of 2
		}
	case api.SortInstances:
		return int64(e.instances)
	case api.SortSubscribers:
		return int64(q.Subscribers[e.key()])
	case api.SortChanged:
		return e.changed
	}
	return 0
}

// ServiceRow returns the row of a service, without its subscribers.
func (r *Registry) ServiceRow(k naming.ServiceKey) api.ServiceRow {
	found, _ := r.index.summary(k)
	row := api.ServiceRow{
		ServiceName: api.ServiceNameOf(k), Instances: len(found.Effective), Healthy: found.Healthy,
		Disabled: found.Disabled, InTraffic: new(found.InTraffic), States: []string{},
	}
	if e := r.index.get(k); e.changed != 0 {
		row.Changed = time.Unix(0, e.changed).UTC().Truncate(time.Millisecond)
	}
	for one := range stateCount {
		if found.states().has(one) && stateNames[one] != "" {
			row.States = append(row.States, stateNames[one])
		}
	}
	return row
}

// Groups returns the first groups of a namespace that have a visible service, sorted.
func (r *Registry) Groups(namespace string, limit int, visible naming.Visibility) []string {
	groups := []string{}
	for after, more := (naming.ServiceKey{}), true; more && len(groups) < limit; {
		more = false
		for e := range r.index.scan(r.index.all, scope{namespace: namespace}, after) {
			if visible.Shows(e.key()) {
				more = true
				groups = append(groups, e.in.group)
				after = naming.ServiceKey{Namespace: namespace, Group: e.in.group + "\x00"} // precedes the next group
				break
			}
		}
	}
	return groups
}

// LastChange returns when this node last applied a change of a service.
func (r *Registry) LastChange(svc naming.ServiceKey) time.Time {
	return time.Unix(0, r.index.get(svc).changed)
}
