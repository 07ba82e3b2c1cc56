package confirm

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"rollcall/api"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/agent"
)

// listingAge is how long all waits share one list of a node's clients, which is costly for that node.
const listingAge = time.Second

// listings has the connections of the nodes that do not report their newcomers.
type listings struct {
	mu     sync.Mutex // held while a node is asked
	byNode map[string]listing
}

type listing struct {
	at          time.Time
	connections map[string]Connection // by id; replaced, and never changed
	err         error
}

// AddNewcomers completes the answers of releases before 0.6.0 from their lists of clients, if clients may have moved
// recently. It returns the nodes that have not sent that list.
func AddNewcomers[A any](ctx context.Context, t *Transit, of Audience, answers []fanout.Answer[A], status func(*A) *Status) (failures []fanout.Failure) {
	if !slices.ContainsFunc(answers, func(a fanout.Answer[A]) bool { return len(status(&a.Value).Reconnecting) > 0 }) {
		return nil
	}
	for k, a := range answers {
		s := status(&answers[k].Value)
		if s.ReportsNewcomers {
			continue
		}
		connections, err := t.connectionsAt(ctx, a.Node)
		if err != nil {
			failures = append(failures, fanout.Failure{Node: a.Node, Err: err})
		}
		s.Newcomers = newcomers(maps.Values(connections), of)
	}
	return failures
}

func (t *Transit) connectionsAt(ctx context.Context, node string) (map[string]Connection, error) {
	t.listings.mu.Lock()
	defer t.listings.mu.Unlock()
	last := t.listings.byNode[node]
	if time.Since(last.at) < listingAge {
		return last.connections, last.err
	}
	clients, err := t.node.ClientsAt(ctx, node)
	next := listing{time.Now(), make(map[string]Connection), err}
	for _, c := range clients {
		if c.Transport == api.TransportGRPC && time.Since(c.Since) < agent.FullSyncInterval {
			next.connections[c.Client] = connectionOf(c, last.connections[c.Client].Restored)
		}
	}
	t.listings.byNode[node] = next
	return next.connections, err
}

// connectionOf counts a client as restored from the first list that shows it with a subscription or listener. The list
// does not say whether an SDK that forgets listeners has all of them again.
func connectionOf(c api.Client, restored time.Time) Connection {
	audience, active := Subscribers, c.Subscriptions > 0
	if c.ConfigOnly {
		audience, active = Listeners, c.Listens > 0 && !agent.Of(c.Agent).ForgetsListeners
	}
	if active && restored.IsZero() {
		restored = time.Now()
	}
	return Connection{Audience: audience, IP: c.IP, App: c.App, Agent: c.Agent, Since: c.Since, Restored: restored}
}
