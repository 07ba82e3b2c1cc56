package explain

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
)

func at(minute int) time.Time { return time.Date(2030, 1, 2, 10, minute, 0, 0, time.UTC) }

// sound returns the facts of a healthy instance that the client has in its list.
func sound() *facts {
	return &facts{
		serviceFacts: &serviceFacts{
			service: naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: "orders"},
			kind:    naming.KindEphemeral, switches: naming.DefaultSwitches(), protection: protection{healthy: 3, total: 3},
			client: "web", subscribers: []api.Subscriber{{Caller: api.Caller{Client: "web", Node: "n3"}, Current: true}},
		},
		now: at(30), address: "a:80", cluster: "east", views: map[string]string{"n1": "healthy", "n2": "healthy"},
		instance: &api.Instance{
			Cluster: "east", Ephemeral: true, InTraffic: true, Node: "n2", Registered: at(1),
			InstanceValues: api.InstanceValues{Enabled: true, Weight: 1}, Health: api.Health{Healthy: true, Text: "fine"},
		},
	}
}

func removed(e api.Event) func(*facts) {
	return func(f *facts) {
		e.Time, e.Node = at(5), "n2"
		f.instance, f.events = nil, []api.Event{e, {Kind: api.EventRegistered}, {Kind: api.EventReplaced}}
	}
}

func noHeartbeat(f *facts) {
	f.instance.Health = api.Health{Cause: api.HealthNoHeartbeat, Text: "no heartbeat for 18s", Since: at(5)}
}

func checked(state string, h api.Health) func(*facts) {
	return func(f *facts) {
		f.instance.Ephemeral, f.instance.Node, f.instance.Health = false, "", h
		f.check = &api.CheckState{State: state, Node: "n1", Reason: "refused"}
	}
}

func TestExplain_FirstStopIsTheAnswer(t *testing.T) {
	passing := api.Health{Healthy: true, Text: "TCP check passed"}
	for name, c := range map[string]struct {
		change               func(*facts)
		step, reason, ending string // ending: the summary after the address
	}{
		"nothing": {func(*facts) {}, "", "in-traffic", "is healthy and in traffic for web"},
		"expired": {
			removed(api.Event{Kind: api.EventExpired, Cause: "heartbeat expired", Actor: "n2", LastHeartbeat: at(4)}),
			"registered", "expired", "was removed: heartbeat expired, last heartbeat at 10:04:00 UTC (10:05:00 UTC, by node n2)",
		},
		"closed connection": {
			removed(api.Event{Kind: api.EventConnectionLost, Cause: "connection closed", Actor: "n1"}),
			"registered", "connection-lost",
			"was removed: connection closed, and its client did not return (10:05:00 UTC, by node n1)",
		},
		"deregistered by an operator": {
			removed(api.Event{Kind: api.EventDeregistered, Cause: "operator request", Actor: "ops@h"}),
			"registered", "deregistered", "was removed: an operator deregistered it (10:05:00 UTC, on n2, by ops@h)",
		},
		"dead node": {
			removed(api.Event{Kind: api.EventOrphanRemoved, Cause: "node lost", Text: "n1 stopped", Actor: "n2"}),
			"registered", "orphan-removed", "was removed: node lost, n1 stopped (10:05:00 UTC, by node n2)",
		},
		"absent with an override": {
			func(f *facts) { f.instance, f.stored = nil, &naming.Override{Weight: new(0.0), By: "ops"} },
			"registered", "never-registered", "is not registered: no node has an event of it; an override is stored and applies if it registers: weight=0, by ops",
		},
		"older removal is not the cause": {
			removed(api.Event{Kind: api.EventRegistered}),
			"registered", "removed", "is not registered: no node has the event of its removal; the last event was registered at 10:05:00 UTC",
		},
		"never registered": {
			func(f *facts) {
				f.instance, f.hint, f.eventsSince = nil, message.Plain("the nearest is a:81"), at(0).AddDate(0, 0, -1)
			},
			"registered", "never-registered", "is not registered: no node has an event of it since 2030-01-01 10:00:00 UTC; the nearest is a:81",
		},
		"hidden by the other kind": {
			func(f *facts) {
				f.instance.Ephemeral, f.instance.InTraffic, f.publications = false, false, []publication{{usable: true}}
			},
			"kind", "wrong-kind", "is out of traffic: a persistent instance hides the ephemeral registration of the same address",
		},
		"hidden by another publisher": {
			func(f *facts) {
				f.instance.Connection, f.instance.OtherPublishers, f.instance.Enabled, f.instance.InTraffic = "c2", []string{"c1"}, false, false
				f.publications = []publication{{other: true, usable: true}, {}}
			},
			"publisher", "other-publisher", "is out of traffic: the newer registration of c2 hides that of c1 (10:01:00 UTC, on n2, by c2)",
		},
		"cluster filter, before health": {
			func(f *facts) { noHeartbeat(f); f.subscribers[0].Clusters = "west, north" },
			"cluster", "cluster-filter", "is not listed for web: it is in cluster east, and the client subscribes only to west, north (on n3, by web)",
		},
		"drained, before health": {
			func(f *facts) {
				noHeartbeat(f)
				f.instance.Override = &api.Override{Drain: &api.InstanceDrain{Since: at(3), Until: at(50), By: "ops", Reason: "deploy"}}
				f.events = []api.Event{{Kind: api.EventDrained, Node: "n1"}}
			},
			"enabled", "drained", "is out of traffic: drained: deploy, until 10:50:00 UTC (10:03:00 UTC, on n1, by ops)",
		},
		"disabled by an operator, changed by another": {
			func(f *facts) {
				f.instance.Enabled, f.instance.Override = false, &api.Override{Enabled: new(false), By: "ben", Time: at(9)}
				f.events = []api.Event{{Kind: api.EventChanged, New: "weight=5", Actor: "ben"}, {Kind: api.EventChanged, New: "enabled=false", Actor: "ann", Node: "n1", Time: at(3)}}
			},
			"enabled", "disabled", "is out of traffic: an operator set enabled=false (10:03:00 UTC, on n1, by ann)",
		},
		"disabled by its client": {
			func(f *facts) { f.instance.Enabled, f.instance.Connection = false, "c1" },
			"enabled", "disabled", "is out of traffic: its client registered it with enabled=false (10:01:00 UTC, on n2, by c1)",
		},
		"weight 0": {
			func(f *facts) {
				f.instance.Weight, f.instance.Override = 0, &api.Override{Weight: new(0.0), By: "ops", Time: at(3), Expires: at(40)}
			},
			"weight", "no-weight", "is out of traffic: an operator set weight=0 until 10:40:00 UTC (10:03:00 UTC, by ops)",
		},
		"no heartbeat": {noHeartbeat, "health", "unhealthy", "is listed as unhealthy for web: no heartbeat for 18s (10:05:00 UTC, by node n2)"},
		"failed check": {
			checked(api.CheckDown, api.Health{Cause: api.HealthCheckFailed, Text: "TCP check failed", Since: at(5), Nodes: []string{"n1", "n3"}}),
			"health", "unhealthy", "is listed as unhealthy for web: TCP check failed (10:05:00 UTC, by nodes n1 and n3)",
		},
		"check failed on all nodes": {
			func(f *facts) {
				checked(api.CheckDown, api.Health{Cause: api.HealthCheckFailed, Text: "TCP check failed", Since: at(5), Nodes: []string{"n3", "n1", "n2"}})(f)
				f.events = []api.Event{{Kind: api.EventUnhealthy, Actor: "n3"}}
			},
			"health", "unhealthy", "is listed as unhealthy for web: TCP check failed (10:05:00 UTC, by nodes n1, n2 and n3)",
		},
		"registered as unhealthy": {
			func(f *facts) {
				f.instance.Health, f.instance.LastHeartbeat = api.Health{Text: "registered as unhealthy"}, at(4)
			},
			"health", "unhealthy", "is listed as unhealthy for web: registered as unhealthy, last heartbeat at 10:04:00 UTC (on n2)",
		},
		"set unhealthy by hand": {
			func(f *facts) {
				checked("", api.Health{Cause: api.HealthOperator, Text: "set unhealthy", Check: naming.CheckNone, Since: at(5)})(f)
				f.events = []api.Event{{Kind: api.EventUnhealthy, Node: "n1", Actor: "ops"}}
			},
			"health", "unhealthy", "is listed as unhealthy for web: set unhealthy; only an operator changes its health (10:05:00 UTC, on n1, by ops)",
		},
		"checks off": {
			func(f *facts) { f.switches.HealthCheckEnabled = false },
			"", "in-traffic", "is healthy and in traffic for web; fine; the switch healthCheckEnabled is off, so its health does not change",
		},
		"frozen check": {
			checked(api.CheckFrozen, passing),
			"", "in-traffic", "is healthy and in traffic for web; TCP check passed; n1 cannot confirm a failure and may be partitioned, so the health stays the same",
		},
		"protection": {
			func(f *facts) {
				noHeartbeat(f)
				f.protection = protection{true, 1, 3, new(0.5), []api.Event{{Kind: api.EventProtected, Time: at(7), Node: "n1"}, {Kind: api.EventServiceChanged, Actor: "ops"}}}
			},
			"protection", "protected",
			"is listed as healthy for web although it is not: no heartbeat for 18s, but protection is active with 1 of 3 healthy, threshold 0.5 (10:07:00 UTC, on n1, by ops)",
		},
		"not subscribed": {
			func(f *facts) { f.subscribers = nil },
			"subscriber", "not-subscribed", "is not sent to web: that client has no subscription to the service, and has not queried it lately",
		},
		"subscription may be on a silent node": {
			func(f *facts) { f.subscribers, f.missing = nil, []string{"n3"} },
			"", "in-traffic", "is healthy and in traffic for web; web has no subscription on the nodes that answered",
		},
		"push in progress": {
			func(f *facts) { f.subscribers[0].Current, f.subscribers[0].BehindMs = false, 60_000 },
			"subscriber", "push-pending", "may be outdated in the list of web: the client has not acknowledged a push for 1m0s (10:29:00 UTC, on n3, by web)",
		},
		"push refused": {
			func(f *facts) {
				f.subscribers[0].Current, f.subscribers[0].BehindMs, f.subscribers[0].Refusals = false, 60_000, 2
			},
			"subscriber", "push-failed", "may be outdated in the list of web: the client has not acknowledged a push for 1m0s, and has refused 2 (10:29:00 UTC, on n3, by web)",
		},
		"pushes off": {func(f *facts) { f.switches.PushEnabled = false }, "subscriber", "push-off", "may be outdated in the list of web: " +
			"the switch pushEnabled is off, so subscribers learn of changes only when they poll"},
		"agent without pushes": {
			func(f *facts) {
				f.subscribers, f.pollers = nil, []api.Poller{{Caller: api.Caller{Agent: "curl", Node: "n1"}, LastPoll: at(0), NextPoll: at(31)}}
			},
			"subscriber", "polling", `may be outdated in the list of web: the client gets no pushes, because its agent "curl" is too old for UDP or sent no udpPort; ` +
				"it polled at 10:00:00 UTC, and its list expires at 10:31:00 UTC (on n1)",
		},
		"nodes disagree": {
			func(f *facts) { f.views["n3"] = "" }, "nodes", "nodes-disagree", "differs between the nodes: healthy on n1, n2; not registered on n3",
		},
		"its node is silent": {
			func(f *facts) { f.missing = []string{"n2"} },
			"", "in-traffic", "is healthy and in traffic for web; no answer from n2; if its node n2 is dead, it stays listed for the grace period",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := sound()
			c.change(f)
			if f.instance != nil {
				f.health = message.Plain(f.instance.Health.Text)
			}
			e := explain(f)
			require.Equal(t, e.Summary, message.TextAt(e.SummaryMessage, f.now))
			require.Equal(t, "orders a:80 "+c.ending, e.Summary)
			require.Equal(t, c.reason, e.Reason)
			require.Len(t, e.Steps, 10)
			first := api.Step{Finding: e.Finding}
			for _, s := range e.Steps {
				require.Equal(t, s.Text, message.TextAt(s.TextMessage.Decode(), f.now))
				if s.Result == api.ResultStop || s.Result == api.ResultNote {
					require.NotNil(t, s.TextMessage.Decode(), s.Step)
				}
				if s.Result == api.ResultStop && first.Step == "" {
					first = s
				}
			}
			require.Equal(t, c.step, first.Step)
			require.Equal(t, first.Finding, e.Finding)
		})
	}
}
