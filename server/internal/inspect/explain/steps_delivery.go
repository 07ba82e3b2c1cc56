package explain

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

// admits reports whether the filter of a subscription passes a cluster.
func admits(s api.Subscriber, cluster string) bool {
	probe := &naming.Service{Instances: []*naming.Instance{{Cluster: cluster, Enabled: true}}}
	return len(naming.Filter{Clusters: s.Clusters}.View(probe).Hosts) > 0
}

func clusterFilter(f *facts) outcome {
	if f.client == "" || len(f.subscribers) == 0 {
		return skipped()
	}
	var filters []string
	for _, s := range f.subscribers {
		if admits(s, f.cluster) {
			return ok("%s subscribes to cluster %s", f.client, f.cluster)
		}
		filters = append(filters, s.Clusters)
	}
	return stop(api.Finding{Reason: api.ReasonClusterFilter, Node: f.subscribers[0].Node, Actor: f.subscribers[0].Client}, "is not listed"+f.forClient(),
		"it is in cluster "+f.cluster+", and the client subscribes only to "+strings.Join(filters, " and "))
}

const (
	pushesOff  = "the switch pushEnabled is off, so subscribers learn of changes only when they poll"
	deniedText = "the client may not read the service, so its node withholds the list: see rollcall auth report"
)

func subscriber(f *facts) outcome {
	if f.client == "" {
		return allSubscribers(f)
	}
	relevant := slices.DeleteFunc(slices.Clone(f.subscribers), func(s api.Subscriber) bool { return f.cluster != "" && !admits(s, f.cluster) })
	late := slices.IndexFunc(relevant, func(s api.Subscriber) bool { return !s.Current })
	headline := "may be outdated in the list of " + f.client
	switch {
	case len(relevant) == 0 && len(f.pollers) > 0:
		return polling(f, f.pollers[0], headline)
	case len(f.subscribers) == 0 && len(f.missing) > 0:
		return note(api.ReasonNodesMissing, f.client+" has no subscription on the nodes that answered")
	case len(f.subscribers) == 0:
		return stop(api.Finding{Reason: api.ReasonNotSubscribed}, "is not sent to "+f.client,
			"that client has no subscription to the service, and has not queried it lately")
	case len(relevant) == 0:
		return skipped()
	case !f.switches.PushEnabled:
		return stop(api.Finding{Reason: api.ReasonPushOff}, headline, pushesOff)
	case late < 0:
		return ok("%s on %s has acknowledged the newest list", f.client, relevant[0].Node)
	}
	s := relevant[late]
	behind := time.Duration(s.BehindMs) * time.Millisecond
	why := api.Finding{Reason: api.ReasonPushPending, Time: f.now.Add(-behind).UTC(), Node: s.Node, Actor: s.Client}
	text := "the client has not acknowledged a push for " + behind.String()
	switch {
	case s.Denied:
		why.Reason, text = string(api.EventPushDenied), deniedText
	case s.Refusals > 0:
		why.Reason, text = string(api.EventPushFailed), fmt.Sprintf("%s, and has refused %d", text, s.Refusals)
	}
	return stop(why, headline, text)
}

// polling stops if the instance has changed since the last query of a client without pushes.
func polling(f *facts, p api.Poller, headline string) outcome {
	text := fmt.Sprintf("the client gets no pushes, because its agent %q is too old for UDP or sent no udpPort; it polled at %s, and its list expires at %s",
		p.Agent, f.clock(p.LastPoll), f.clock(p.NextPoll))
	if len(f.events) > 0 && f.events[0].Time.After(p.LastPoll) || f.instance != nil && f.instance.Registered.After(p.LastPoll) {
		return stop(api.Finding{Reason: api.ReasonPolling, Node: p.Node}, headline, text)
	}
	return note(api.ReasonPolling, text)
}

func allSubscribers(f *facts) outcome {
	current, denied := 0, 0
	for _, s := range f.subscribers {
		switch {
		case s.Current:
			current++
		case s.Denied:
			denied++
		}
	}
	text := fmt.Sprintf("%d of %d subscribers have the newest list", current, len(f.subscribers))
	switch {
	case len(f.subscribers) == 0:
		return skipped()
	case !f.switches.PushEnabled:
		return note(api.ReasonPushOff, pushesOff)
	case denied > 0:
		return note(string(api.EventPushDenied), fmt.Sprintf("%s; %d may not read the service: see rollcall auth report", text, denied))
	case current < len(f.subscribers):
		return note(api.ReasonPushPending, text)
	}
	return ok("%s", text)
}

func nodes(f *facts) outcome {
	byView := make(map[string][]string)
	names := slices.Sorted(maps.Keys(f.views))
	for _, node := range names {
		byView[f.views[node]] = append(byView[f.views[node]], node)
	}
	silent := "no answer from " + strings.Join(f.missing, ", ")
	switch {
	case len(byView) > 1:
		var sides []string
		for view, holders := range byView {
			sides = append(sides, view+" on "+strings.Join(holders, ", "))
		}
		slices.Sort(sides)
		if len(f.missing) > 0 {
			sides = append(sides, silent)
		}
		return stop(api.Finding{Reason: api.ReasonNodesDisagree}, "differs between the nodes", strings.Join(sides, "; "))
	case f.instance != nil && slices.Contains(f.missing, f.instance.Node):
		return note(api.ReasonNodesMissing, silent+"; if its node "+f.instance.Node+" is dead, it stays listed for the grace period")
	case len(f.missing) > 0:
		return note(api.ReasonNodesMissing, silent)
	case len(names) > 1:
		return ok("%s agree", strings.Join(names, ", "))
	}
	return outcome{result: api.ResultOK}
}
