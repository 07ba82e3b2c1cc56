package drain

import (
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// maxNamed is the number of services or callers that the text of an obstacle lists.
const maxNamed = 5

const repeat = "repeat the command to wait again"

// callerObstacles describes why callers may still get, or still have, one of the targets.
func (d *Drainer) callerObstacles(r *round, s Scope, visible naming.Visibility) []api.Obstacle {
	if count, services := d.listed(s.Targets); count > 0 && len(r.ListingNodes) > 0 {
		text := message.New("stop.listed", "count", count, "services", serviceList(only(services, visible)))
		return []api.Obstacle{message.Obstacle(text, "they were not drained, or their drain has ended: drain them")}
	}
	all := silentObstacle(r)
	if nodes, detail := unknownNodes(r, api.UnknownReconnecting); len(nodes) > 0 {
		all = append(all, message.Obstacle(message.New("stop.reconnecting", "nodes", nodes, "detail", detail), repeat))
	}
	if len(r.PushOffNodes) > 0 {
		all = append(all, message.Obstacle(message.New("stop.push-off", "nodes", r.PushOffNodes),
			"turn it on with rollcall switch set pushEnabled true, and repeat the command"))
	}
	if len(r.ListingNodes) > 0 {
		all = append(all, message.Obstacle(message.New("stop.listing-nodes", "nodes", r.ListingNodes), repeat))
	}
	return slices.Concat(all, pendingObstacles(r.outcome.Pending, visible), lostObstacle(r, s.Forced, visible))
}

// silentObstacle describes the nodes that have not answered, if there are any.
func silentObstacle(r *round) []api.Obstacle {
	nodes, detail := unknownNodes(r, api.UnknownSilent)
	if len(nodes) == 0 {
		return nil
	}
	const fix = "start or remove a node that is down, or finish the upgrade of an older one: see rollcall node list"
	return []api.Obstacle{message.Obstacle(message.New("stop.silent", "nodes", nodes, "detail", detail), fix)}
}

// unknownNodes returns the nodes whose clients are unknown for a reason.
func unknownNodes(r *round, reason string) (nodes []string, detail string) {
	var details []string
	for _, n := range r.UnknownNodes {
		if n.Reason == reason {
			nodes = append(nodes, n.Node)
			details = append(details, n.Text)
		}
	}
	return nodes, strings.Join(details, "; ")
}

// pendingObstacles groups the connected subscribers that have not confirmed by cause.
func pendingObstacles(pending []receipt, visible naming.Visibility) (all []api.Obstacle) {
	var denied, failing, slow, hidden int
	var links []string
	for _, r := range pending {
		switch s := r.Row; {
		case s == nil || !visible.Shows(s.ServiceKey()):
			hidden++
		case s.Denied:
			denied++
		case s.Failing:
			failing++
		case s.App == copies.App:
			links = append(links, s.IP)
		default:
			slow++
		}
	}
	if denied > 0 {
		all = append(all, message.Obstacle(message.New("stop.denied", "count", denied),
			"give them the permission, or stop them: see rollcall auth report"))
	}
	if failing > 0 {
		all = append(all, message.Obstacle(message.New("stop.failing", "count", failing),
			"find the cause in the output of rollcall render on their hosts, and repeat the command"))
	}
	if len(links) > 0 {
		slices.Sort(links)
		all = append(all, message.Obstacle(message.New("stop.link", "addresses", slices.Compact(links)),
			"see the output of that link, or wait for its --hold, and repeat the command"))
	}
	switch {
	case hidden > 0:
		all = append(all, message.Obstacle(message.New("stop.pending", "count", ""), repeat))
	case slow > 0:
		all = append(all, message.Obstacle(message.New("stop.pending", "count", slow), repeat))
	}
	return all
}

// lostObstacle describes the subscribers that have left with a target, if there are any. It has no addresses, because a
// caller who may read a service need not be allowed to identify its clients.
func lostObstacle(r *round, forced bool, visible naming.Visibility) []api.Obstacle {
	lost := r.outcome.Lost
	if len(lost) == 0 {
		return nil
	}
	count := message.NonZero(len(lost))
	if slices.ContainsFunc(lost, func(l receipt) bool { return l.Row != nil && !visible.Shows(l.Row.ServiceKey()) }) {
		count = ""
	}
	text := message.New("stop.disconnected", "count", count, "duration", roundUp(r.outcome.LostFor()))
	o := message.Obstacle(text, "repeat the command to wait for them, or add --force if they no longer call")
	o.Accepted = forced
	return []api.Obstacle{o}
}

// listed returns how many of the targets this node gives to clients, and in which services.
func (d *Drainer) listed(targets []Target) (count int, services []naming.ServiceKey) {
	for svc, ts := range byService(targets) {
		before := count
		for _, i := range d.registry.ServiceInfo(svc, naming.Filter{}).Hosts {
			if ts.match(i) {
				count++
			}
		}
		if count > before {
			services = append(services, svc)
		}
	}
	return count, services
}

// harmObstacles describes what the drain of a scope has made worse for the callers. It also adds the services without
// an instance in traffic to h, whatever has emptied them.
func (d *Drainer) harmObstacles(
	h *api.Holders, groups []callerGroup, s Scope, visible naming.Visibility,
) (all []api.Obstacle) {
	services := byService(s.Targets)
	splits := make(map[naming.ServiceKey]*trafficSplit)
	harmed := make(map[harm][]naming.ServiceKey)
	for _, g := range distinct(groups) {
		if splits[g.Service] == nil {
			splits[g.Service] = d.split(g.Service, services[g.Service], true)
		}
		before, after := splits[g.Service].count(g.includes())
		done := splits[g.Service].harmOf(g, before, after)
		harmed[done] = append(harmed[done], g.Service)
		concerned := g.Clusters == "" || done == emptied
		if concerned && visible.Shows(g.Service) {
			d.addUnserved(h, g)
		}
	}
	if len(harmed[emptied]) > 0 {
		names := serviceList(only(harmed[emptied], visible))
		text := message.New("stop.emptied", "services", names, "callers", callerList(h.Ignoring))
		all = append(all, lasting(text, "start another instance, or add --force"))
	}
	if len(harmed[protected]) > 0 {
		text := message.New("stop.protected", "services", serviceList(only(harmed[protected], visible)))
		all = append(all, lasting(text, "drain the failing instances too, or add --force"))
	}
	for n := range all {
		all[n].Accepted = s.Forced
	}
	return all
}

// addUnserved adds a group of callers to h if it has no instance in traffic.
func (d *Drainer) addUnserved(h *api.Holders, g callerGroup) {
	listed := d.registry.ServiceInfo(g.Service, naming.Filter{Clusters: g.Clusters}).Hosts
	if slices.ContainsFunc(listed, traffic.Receives) {
		return
	}
	name := api.ServiceNameOf(g.Service)
	if !slices.Contains(h.Unserved, name) {
		h.Unserved = append(h.Unserved, name)
	}
	if len(listed) > 0 {
		return
	}
	for _, c := range g.KeepLast {
		h.Ignoring = appendHolders(h.Ignoring, api.Subscriber{Caller: c, ServiceName: name})
	}
}

func callerList(callers []api.Subscriber) string {
	var names []string
	for _, s := range callers {
		names = append(names, strings.TrimSpace(fmt.Sprintf("%s %s (%s)", s.App, s.IP, s.Agent)))
	}
	return shortList(names)
}

func lasting(text *api.Message, fix string) api.Obstacle {
	o := message.Obstacle(text, fix)
	o.Lasting = true
	return o
}

// only returns the visible ones of some services.
func only(services []naming.ServiceKey, visible naming.Visibility) []naming.ServiceKey {
	return slices.DeleteFunc(slices.Clone(services), func(svc naming.ServiceKey) bool { return !visible.Shows(svc) })
}

// serviceList names the first of some services, with their groups and namespaces unless those are the default ones.
func serviceList(services []naming.ServiceKey) string {
	var names []string
	for _, svc := range slices.Compact(slices.SortedFunc(slices.Values(services), naming.ServiceKey.Compare)) {
		names = append(names, hint.ServiceText(svc))
	}
	return shortList(names)
}

func shortList(names []string) string {
	if len(names) > maxNamed {
		names = append(names[:maxNamed:maxNamed], "…")
	}
	return strings.Join(names, ", ")
}
