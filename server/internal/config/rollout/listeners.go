package rollout

import (
	"context"
	"net/netip"
	"time"

	"rollcall/api"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/gray"
	listening "rollcall/server/internal/config/watch"
	"rollcall/server/internal/request/agent"
)

const (
	betaName = gray.BetaName
	// askTimeout allows for a node that first waits for the leader.
	askTimeout = 2 * fanout.Timeout
	// firstListenTime is how long an application that starts can be connected before it listens. The Go SDK of Nacos
	// sends its first listeners after 5 s.
	firstListenTime = 6 * time.Second
)

// question asks a node for the listeners of some configurations.
type question struct {
	Keys    []naming.ServiceKey
	Release string // empty: all present listeners; otherwise those of this gray release, also if they have left
}

type answer struct {
	confirm.Status
	Behind    bool // the node may lack the newest change
	Listeners []listener
}

// listener is one listener of one configuration. It has ages and no times, because the clocks of nodes may differ.
type listener struct {
	Config  int    `json:"k,omitempty"` // position in the question
	Address string `json:"a"`
	App     string `json:"n,omitempty"`
	Current bool   `json:"c,omitempty"`
	Denied  bool   `json:"d,omitempty"` // it may not read the content
	Polls   bool   `json:"p,omitempty"`
	// Foreign is set if a rollout must not reach it: it is on another gray release, or copies contents to another site.
	Foreign bool          `json:"f,omitempty"`
	Refuses time.Duration `json:"r,omitempty"` // for how long its renderer has been failing

	Left    time.Duration `json:"l,omitempty"` // how long ago; 0: it listens
	Moved   bool          `json:"m,omitempty"` // its node has caused that
	Overdue bool          `json:"o,omitempty"` // its SDK would have listened again by now
}

func (r *Runner) localListeners(ctx context.Context, q question) (a answer, _ error) {
	asking, cancel := context.WithTimeout(ctx, fanout.Timeout)
	defer cancel()
	a.Behind = r.from.Records.WaitConsistent(asking) != nil
	a.Status = r.from.Transit.Status(confirm.Listeners, q.Keys...)
	for n, k := range q.Keys {
		_, err := r.from.Configs.Listeners(k, func(l *listening.Listener) {
			described := describe(n, l)
			isPresent := q.Release == "" && described.Left == 0
			isRecipient := q.Release != "" && l.Rule().Name() == q.Release
			if isPresent || isRecipient {
				a.Listeners = append(a.Listeners, described)
			}
		})
		if err != nil {
			return a, err
		}
	}
	return a, nil
}

func describe(config int, l *listening.Listener) listener {
	release := l.Rule().Name()
	out := listener{
		Config: config, Address: naming.CanonicalHost(l.Address), App: agent.AppName(l.App),
		Current: l.Current(), Denied: l.Denied, Polls: l.Polls,
		Foreign: (release != "" && release != betaName) || l.App == copies.App,
	}
	if !l.FailingSince.IsZero() {
		out.Refuses = max(time.Since(l.FailingSince), 1)
	}
	if l.Absence != nil && !l.BetweenPolls() {
		out.Left = max(time.Since(l.Absence.Left), 1)
		out.Moved = l.Absence.Moved
		out.Overdue = out.Left > agent.Of(l.Agent).ListensWithin
	}
	return out
}

// census has the listeners of all nodes.
type census struct {
	at        time.Time
	listeners map[string][]listener // by address
	unknown   []api.UnknownNode     // whose clients may be missing
	failures  []fanout.Failure
	starting  time.Duration // until all present connections have had their firstListenTime
}

// count asks all nodes once. nodes remembers their events.
func (r *Runner) count(ctx context.Context, nodes *confirm.Nodes, q question) census {
	c := census{at: time.Now(), listeners: make(map[string][]listener)}
	var answers []fanout.Answer[answer]
	answers, c.failures = r.listeners.Gather(ctx, askTimeout, q)
	statuses := make(map[string]confirm.Status)
	for _, a := range answers {
		statuses[a.Node] = a.Value.Status
	}
	c.unknown = nodes.Observe(c.at, statuses, c.failures).Unknown
	for _, a := range answers {
		if a.Value.Behind {
			text := "node " + a.Node + " has no contact with the leader"
			c.unknown = append(c.unknown, api.UnknownNode{Node: a.Node, Reason: api.UnknownSilent, Text: text})
		}
		for _, n := range a.Value.Newcomers {
			c.starting = max(c.starting, firstListenTime-n.Age)
		}
		for _, l := range a.Value.Listeners {
			// A client leaves a node that has paused or was partitioned, without being asked to.
			leftWithNode := l.Left > 0 && c.at.Add(-l.Left).Before(nodes.Returns[a.Node].By)
			l.Moved = l.Moved || leftWithNode
			c.listeners[l.Address] = append(c.listeners[l.Address], l)
		}
	}
	return c
}

// isSelectable reports whether a rule can name an address, which a client reports itself.
func isSelectable(address string) bool {
	ip, err := netip.ParseAddr(address)
	return err == nil && ip.Zone() == ""
}
