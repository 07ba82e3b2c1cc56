package bench

import (
	"context"
	"slices"
)

// Scenario is one kind of load.
type Scenario struct {
	Name string
	Does string

	limit   bool // a bare server can answer the same calls
	unpaced bool // does not support a rate
	run     func(ctx context.Context, cfg Config) (*Result, error)
}

// Scenarios returns all scenarios in the order of the help text.
func Scenarios() []Scenario {
	calls := func(name, does string, make preparation) Scenario {
		return Scenario{Name: name, Does: does, limit: true, run: inTurns(make)}
	}
	return []Scenario{
		calls("register", "gRPC registrations that change the instance", registerLoad(true)),
		calls("reregister", "gRPC registrations that change nothing", registerLoad(false)),
		calls("churn", "gRPC registrations and deregistrations alternately", churnLoad),
		calls("query", "gRPC queries of a service", queryLoad),
		calls("subscribe", "gRPC subscriptions and unsubscriptions alternately", subscribeLoad),
		calls("http-register", "HTTP registrations", httpRegisterLoad("true")),
		calls("persistent", "HTTP registrations of persistent instances", httpRegisterLoad("false")),
		calls("grpc-persistent", "gRPC registrations of persistent instances", persistentLoad),
		calls("list", "HTTP queries of a service", listLoad),
		calls("beat", "HTTP heartbeats", beatLoad),
		{Name: "mixed", Does: "all scenarios above except the persistent ones, at once; use it with --rate", run: inTurns(mixedLoad)},
		{Name: "fanout", Does: "repeated changes of one service with many subscribers", limit: true, unpaced: true, run: oneByOne(fanout)},
		{Name: "rollout", Does: "replace the --instances of a service one by one, --rate (20) per second, and measure how late --subscribers know", run: oneByOne(rollout)},
		{Name: "propagation", Does: "time from a registration at the first server to a subscriber of the last one, one at a time or at a --rate", run: func(ctx context.Context, cfg Config) (*Result, error) {
			if cfg.Rate > 0 {
				return measureCalls(ctx, cfg, changesLoad)
			}
			return oneByOne(propagation)(ctx, cfg)
		}},
		{
			Name: scenarioFill, unpaced: true, run: oneByOne(fill),
			Does: "register --instances of Dubbo, ten per service, and --subscribers, and measure the idle usage of --pid",
		},
		calls("config-publish", "gRPC publications of 4 KB of YAML, a configuration for each connection", publishLoad),
		calls("config-read", "gRPC reads of 20 such configurations", readLoad),
		{Name: "config-notify", Does: "changes of one configuration, until all --subscribers have read it", run: inTurns(notifyLoad)},
		{Name: "config-start", Does: "--connections clients start at once: each reads 20 configurations and listens to them; ignores --duration", unpaced: true, run: oneByOne(startClients)},
	}
}

func find(name string) *Scenario {
	all := Scenarios()
	at := slices.IndexFunc(all, func(s Scenario) bool { return s.Name == name })
	if at < 0 {
		return nil
	}
	return &all[at]
}
