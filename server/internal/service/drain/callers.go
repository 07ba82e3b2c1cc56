package drain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/protocol/applied"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/request/agent"
)

// callerGroup stands for the callers that use the same part of a service. Each group needs an instance.
type callerGroup struct {
	Service  naming.ServiceKey
	Clusters string // comma-separated; empty: all
	// Selection is the part that a renderer takes from the whole list; nil for other callers.
	Selection *applied.Selection `json:",omitempty"`
	// Lost identifies a renderer that has left, whose program still has its file; 0 for connected callers.
	Lost confirm.Identity `json:",omitempty"`
	// KeepLast are the first of its callers whose SDK ignores an empty list.
	KeepLast []api.Caller `json:",omitempty"`
}

// includes returns the test whether the group uses an instance.
func (g callerGroup) includes() func(*naming.Registration) bool {
	if g.Selection != nil {
		includes, err := selection.OfProgram(*g.Selection)
		if err != nil { // no renderer reports what it cannot parse itself
			return func(*naming.Registration) bool { return false }
		}
		return includes
	}
	named := make(map[string]bool)
	for name := range strings.SplitSeq(g.Clusters, ",") {
		named[strings.TrimSpace(name)] = true
	}
	return func(i *naming.Registration) bool { return g.Clusters == "" || named[i.Cluster] }
}

// distinct joins the groups of several nodes. Those that use a part of their service come first, because their
// instances serve the others too.
func distinct(groups []callerGroup) (joined []callerGroup) {
	selectionOf := func(g callerGroup) applied.Selection { return *cmp.Or(g.Selection, new(applied.Selection)) }
	compare := func(a, b callerGroup) int {
		return cmp.Or(a.Service.Compare(b.Service), selectionOf(b).Compare(selectionOf(a)),
			strings.Compare(b.Clusters, a.Clusters), cmp.Compare(a.Lost, b.Lost))
	}
	for _, g := range slices.SortedStableFunc(slices.Values(groups), compare) {
		last := len(joined) - 1
		if last >= 0 && compare(joined[last], g) == 0 {
			joined[last].KeepLast = appendHolders(joined[last].KeepLast, g.KeepLast...)
		} else {
			joined = append(joined, g)
		}
	}
	return joined
}

// callerGroups returns the groups of a service at this node.
func (wr *Waiter) callerGroups(
	svc naming.ServiceKey, publishers []naming.Published, subscriptions []push.Progress, polls []push.Poll,
) (groups []callerGroup) {
	own := make(map[string]bool) // frameworks subscribe to the service of their application, and do not call it
	for _, p := range publishers {
		own[p.Client] = true
	}
	add := func(s push.Subscription, transport string) {
		g := callerGroup{Service: svc, Clusters: strings.TrimSpace(s.Clusters)}
		if agent.Of(s.Agent).IgnoresEmptyList {
			g.KeepLast = []api.Caller{callers.CallerOf(wr.node, s.Client, transport)}
		}
		groups = append(groups, g)
	}
	for _, p := range subscriptions {
		if !own[p.ID] {
			add(p.Subscription, p.Transport)
		}
		for _, s := range p.Selections {
			groups = append(groups, selectingGroup(svc, s))
		}
	}
	for _, p := range polls {
		add(p.Subscription, p.Transport)
	}
	return distinct(groups)
}

func selectingGroup(svc naming.ServiceKey, s applied.Selection) callerGroup {
	if isWhole := s.Equal(applied.Selection{}); isWhole {
		return callerGroup{Service: svc}
	}
	return callerGroup{Service: svc, Selection: &s}
}

// lostGroups returns the selections of the renderers that have left this node.
func lostGroups(departed []push.Departed) (groups []callerGroup) {
	for _, d := range departed {
		for _, s := range d.Selections {
			g := selectingGroup(d.Service, s)
			g.Lost = confirm.Identify(d.Self)
			groups = append(groups, g)
		}
	}
	return groups
}

// withoutReturned leaves out the groups of lost renderers that are back at any node, or are no longer awaited.
func withoutReturned(groups []callerGroup, o confirm.Outcome[api.Subscriber]) []callerGroup {
	isAwaited := make(map[confirm.Identity]bool)
	for _, r := range slices.Concat(o.Lost, o.Away) {
		isAwaited[r.Self] = true
	}
	return slices.DeleteFunc(groups, func(g callerGroup) bool { return g.Lost != 0 && !isAwaited[g.Lost] })
}

// withoutLookups leaves out the scripts at the hosts of a service that have read its list only once. That is how a
// deployment checks its registration.
func withoutLookups(polls []push.Poll, publishers []naming.Published) []push.Poll {
	hosts := make(map[string]bool)
	for _, p := range publishers {
		hosts[naming.CanonicalHost(p.Instance.IP)] = true
	}
	return slices.DeleteFunc(polls, func(p push.Poll) bool {
		return hosts[naming.CanonicalHost(p.IP)] && !agent.IsSDK(p.Agent) && p.At.Sub(p.First) < time.Second
	})
}
