package drain

import (
	"context"
	"fmt"
	"maps"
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
func (d *Drainer) callerObstacles(h *api.Holders, targets []Target, visible naming.Visibility) (all []api.Obstacle) {
	note := func(applies bool, text *api.Message, fix string) {
		if applies {
			all = append(all, message.Obstacle(text, fix))
		}
	}
	if count, services := d.listed(targets); count > 0 && len(h.ListingNodes) > 0 {
		note(true, message.New("stop.listed", "count", count, "services", serviceList(only(services, visible))), "they were not drained, or their drain has ended: drain them")
		return all
	}
	var silent, reconnecting []string
	var details [2][]string
	for _, n := range h.UnknownNodes {
		if n.Reason == api.UnknownSilent {
			silent, details[0] = append(silent, n.Node), append(details[0], n.Text)
		} else {
			reconnecting, details[1] = append(reconnecting, n.Node), append(details[1], n.Text)
		}
	}
	note(len(silent) > 0, message.New("stop.silent", "nodes", silent, "detail", strings.Join(details[0], "; ")),
		"start or remove a node that is down: see rollcall node list")
	note(len(reconnecting) > 0, message.New("stop.reconnecting", "nodes", reconnecting, "detail", strings.Join(details[1], "; ")), repeat)
	note(len(h.PushOffNodes) > 0, message.New("stop.push-off", "nodes", h.PushOffNodes),
		"turn it on with rollcall switch set pushEnabled true, and repeat the command")
	note(len(h.ListingNodes) > 0, message.New("stop.listing-nodes", "nodes", h.ListingNodes), repeat)
	return append(all, subscriberObstacles(h, visible)...)
}

// subscriberObstacles groups the pending subscribers by cause.
func subscriberObstacles(h *api.Holders, visible naming.Visibility) (all []api.Obstacle) {
	var disconnected, denied, hidden int
	var links []string
	for _, s := range h.Pending {
		switch {
		case !visible.Shows(s.ServiceKey()):
			hidden++
		case s.Disconnected:
			disconnected++
		case s.Denied:
			denied++
		case s.App == copies.App:
			links = append(links, s.IP)
		}
	}
	note := func(count int, text *api.Message, fix string) {
		if count > 0 {
			all = append(all, message.Obstacle(text, fix))
		}
	}
	note(disconnected, message.New("stop.disconnected", "count", disconnected),
		"check that those clients have stopped or reconnected, because a repeated drain does not count them")
	note(denied, message.New("stop.denied", "count", denied), "give them the permission, or stop them: see rollcall auth report")
	note(len(links), message.New("stop.link", "addresses", slices.Compact(slices.Sorted(slices.Values(links)))),
		"see the output of that link, or wait for its --hold, and repeat the command")
	slow := h.Holding - disconnected - denied - len(links)
	count := message.NonZero(slow)
	if hidden > 0 {
		count = ""
	}
	note(slow, message.New("stop.pending", "count", count), repeat)
	return all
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

// emptiedObstacles describes the services whose callers have no other instance, and adds them to h. Such a caller may
// keep its last list.
func emptiedObstacles(h *api.Holders, w *Wait, visible naming.Visibility) []api.Obstacle {
	if len(w.unserved) == 0 {
		return nil
	}
	services := only(slices.SortedFunc(maps.Keys(w.unserved), naming.ServiceKey.Compare), visible)
	for _, svc := range services {
		h.Unserved = append(h.Unserved, api.ServiceNameOf(svc))
	}
	h.Ignoring = slices.DeleteFunc(h.Ignoring, func(s api.Subscriber) bool { return !slices.Contains(services, s.ServiceKey()) })
	var callers []string
	for _, s := range h.Ignoring {
		callers = append(callers, strings.TrimSpace(fmt.Sprintf("%s %s (%s)", s.App, s.IP, s.Agent)))
	}
	text := message.New("stop.emptied", "services", serviceList(services), "callers", shortList(callers))
	return []api.Obstacle{lasting(text, "start another instance; only a forced drain completes without one")}
}

// addressObstacles describes the other services in which callers use the addresses of a scope, and adds them to h.
func (d *Drainer) addressObstacles(
	ctx context.Context, h *api.Holders, s Scope, visible naming.Visibility,
) (all []api.Obstacle) {
	shown := d.otherUses(ctx, s, h.Complete, visible)
	for _, svc := range shown {
		h.OtherServices = append(h.OtherServices, api.ServiceNameOf(svc))
	}
	if len(shown) > 0 {
		all = append(all, lasting(message.New("stop.other-services", "services", serviceList(shown)),
			"drain it in those too: without a service and a namespace, a drain covers all that you may write"))
	}
	// No answer may show whether a hidden service has an address. A whole host often has the processes of other teams.
	if !visible.ShowsAll() && len(s.Hosts) > 0 {
		all = append(all, lasting(message.New("stop.unreadable"), "ask someone who may read all services"))
	}
	return all
}

// otherUses returns the visible services that have an instance in traffic at an address of a scope, besides its targets.
// With askCallers, an instance also counts while callers may still use it, as just after another drain.
func (d *Drainer) otherUses(
	ctx context.Context, s Scope, askCallers bool, visible naming.Visibility,
) (used []naming.ServiceKey) {
	own, addresses := byService(s.Targets), make(targets)
	for _, t := range s.Targets {
		addresses[Target{IP: naming.CanonicalHost(t.IP), Port: t.Port}] = true
	}
	for _, host := range s.Hosts {
		addresses[Target{IP: naming.CanonicalHost(host)}] = true
	}
	var others []Target
	for _, datum := range d.registry.InstancesWhere("", addresses.match, visible) {
		if i := datum.Instance; !own[datum.Service].match(i) {
			others = append(others, Target{Service: datum.Service, IP: i.IP, Port: i.Port, Cluster: i.Cluster})
		}
	}
	for svc, ts := range byService(others) {
		serves := func(i *naming.Instance) bool { return ts.match(i) && traffic.Receives(i) }
		if slices.ContainsFunc(d.registry.ServiceInfo(svc, naming.Filter{}).Hosts, serves) {
			used = append(used, svc)
		}
	}
	if askCallers && len(used) == 0 {
		used = d.stillCalled(ctx, others)
	}
	slices.SortFunc(used, naming.ServiceKey.Compare)
	return used
}

// stillCalled returns the services of some targets if a caller has not dropped all of those that are out of the lists.
func (d *Drainer) stillCalled(ctx context.Context, targets []Target) []naming.ServiceKey {
	_, listed := d.listed(targets) // as unhealthy, or without a weight
	isListed := setOf(listed)
	targets = slices.DeleteFunc(targets, func(t Target) bool { return isListed[t.Service] })
	if len(targets) == 0 {
		return nil
	}
	h, cache := d.awaitCallers(ctx, new(Wait), targets, Limits{})
	if h.Complete && (cache == nil || cache.Code == api.ObstacleInFlight) {
		return nil
	}
	return slices.Collect(maps.Keys(byService(targets)))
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
	for _, svc := range slices.SortedFunc(slices.Values(services), naming.ServiceKey.Compare) {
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
