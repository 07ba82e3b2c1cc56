package explain

import (
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
)

// admits reports whether the filter of a subscription passes a cluster.
func admits(s api.Subscriber, cluster string) bool {
	probe := &naming.Service{Instances: []*naming.Registration{{Cluster: cluster, Enabled: true}}}
	return len(naming.Filter{Clusters: s.Clusters}.View(probe).Hosts) > 0
}

func clusterFilter(f *facts) outcome {
	if f.client == "" || len(f.subscribers) == 0 {
		return skipped()
	}
	var filters []*api.Message
	for _, s := range f.subscribers {
		if admits(s, f.cluster) {
			return ok(message.New("filter.passes", "client", f.client, "cluster", f.cluster))
		}
		filters = append(filters, message.New("filter.clusters", "clusters", s.Clusters))
	}
	return stop(api.Finding{Reason: api.ReasonClusterFilter, Node: f.subscribers[0].Node, Actor: f.subscribers[0].Client},
		message.New("state.not-listed", "client", f.client), message.New("filter.excludes", "cluster", f.cluster, "filters", filters))
}

func subscriber(f *facts) outcome {
	if f.client == "" {
		return allSubscribers(f)
	}
	relevant := slices.DeleteFunc(slices.Clone(f.subscribers), func(s api.Subscriber) bool { return f.cluster != "" && !admits(s, f.cluster) })
	late := slices.IndexFunc(relevant, func(s api.Subscriber) bool { return !s.Current })
	state := message.New("state.outdated", "client", f.client)
	switch {
	case len(relevant) == 0 && len(f.pollers) > 0:
		return polling(f, f.pollers[0], state)
	case len(f.subscribers) == 0 && len(f.missing) > 0:
		return note(api.ReasonNodesMissing, message.New("subscriber.unknown", "client", f.client))
	case len(f.subscribers) == 0:
		return stop(api.Finding{Reason: api.ReasonNotSubscribed},
			message.New("state.not-sent", "client", f.client), message.New("subscriber.none"))
	case len(relevant) == 0:
		return skipped()
	case !f.switches.PushEnabled:
		return stop(api.Finding{Reason: api.ReasonPushOff}, state, message.New("subscriber.push-off"))
	case late < 0:
		return ok(message.New("subscriber.current", "client", f.client, "node", relevant[0].Node))
	}
	s := relevant[late]
	behind := time.Duration(s.BehindMs) * time.Millisecond
	why := api.Finding{Reason: api.ReasonPushPending, Time: f.now.Add(-behind).UTC(), Node: s.Node, Actor: s.Client}
	text := message.New("subscriber.pending", "duration", behind, "refused", message.NonZero(s.Refusals))
	switch {
	case s.Denied:
		why.Reason, text = string(api.EventPushDenied), message.New("subscriber.denied")
	case s.Refusals > 0:
		why.Reason = string(api.EventPushFailed)
	}
	return stop(why, state, text)
}

// polling stops if the instance has changed since the last query of a client without pushes.
func polling(f *facts, p api.Poller, state *api.Message) outcome {
	text := message.New("subscriber.polling", "agent", p.Agent, "polled", p.LastPoll, "expires", p.NextPoll)
	if len(f.events) > 0 && f.events[0].Time.After(p.LastPoll) || f.instance != nil && f.instance.Registered.After(p.LastPoll) {
		return stop(api.Finding{Reason: api.ReasonPolling, Node: p.Node}, state, text)
	}
	return note(api.ReasonPolling, text)
}

func allSubscribers(f *facts) outcome {
	current, denied := f.deliveries()
	text := message.New("subscriber.counts", "current", current, "total", len(f.subscribers), "denied", message.NonZero(denied))
	switch {
	case len(f.subscribers) == 0:
		return skipped()
	case !f.switches.PushEnabled:
		return note(api.ReasonPushOff, message.New("subscriber.push-off"))
	case denied > 0:
		return note(string(api.EventPushDenied), text)
	case current < len(f.subscribers):
		return note(api.ReasonPushPending, text)
	}
	return ok(text)
}

func nodes(f *facts) outcome {
	byView := make(map[string][]string)
	names := slices.Sorted(maps.Keys(f.views))
	for _, node := range names {
		byView[f.views[node]] = append(byView[f.views[node]], node)
	}
	switch {
	case len(byView) > 1:
		var views []*api.Message
		for values, holders := range byView {
			view := message.New("nodes.view", "values", values, "nodes", holders)
			if values == "" {
				view = message.New("nodes.not-registered", "nodes", holders)
			}
			views = append(views, view)
		}
		slices.SortFunc(views, func(a, b *api.Message) int { return strings.Compare(message.Text(a), message.Text(b)) })
		return stop(api.Finding{Reason: api.ReasonNodesDisagree},
			message.New("state.differs"), message.New("nodes.disagree", "views", views, "missing", f.missing))
	case f.instance != nil && slices.Contains(f.missing, f.instance.Node):
		return note(api.ReasonNodesMissing, message.New("nodes.missing", "missing", f.missing, "node", f.instance.Node))
	case len(f.missing) > 0:
		return note(api.ReasonNodesMissing, message.New("nodes.missing", "missing", f.missing, "node", ""))
	case len(names) > 1:
		return ok(message.New("nodes.agree", "nodes", names))
	}
	return outcome{result: api.ResultOK}
}
