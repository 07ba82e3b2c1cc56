package instances

import (
	"context"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

// longestHeartbeatTimeout is the longest one of a client that relies on heartbeats. Scripts set a longer one to send none.
const longestHeartbeatTimeout = time.Minute

// answerTime allows for a client that cannot be asked, and whose next request counts only after a second.
const answerTime = 2 * fanout.Timeout

// Runs reports whether the process of an instance has shown since a time that it is alive: by an answer on its connection,
// or by a heartbeat, and to its health check. An instance that has none of those counts as running.
func (d *Directory) Runs(ctx context.Context, svc naming.ServiceKey, i api.Instance, since time.Time) bool {
	list := []api.Instance{i}
	checked := i.Health.Check != "" && i.Health.Check != naming.CheckNone
	if checked && !passes(d.Probe(ctx, svc, list).Items) {
		return false
	}
	if !i.Ephemeral {
		return true
	}
	for _, p := range d.publications(svc, Key(&i)) {
		if p.Publisher != Key(&i).Address() {
			if _, err := d.answers.Ask(ctx, answerTime, p.Version.Node, p.Publisher); err == nil {
				return true
			}
		} else if p.Instance.BeatTimeout() > longestHeartbeatTimeout {
			return true
		}
	}
	d.Complete(ctx, svc, list)
	return list[0].LastHeartbeat.After(since)
}

// passes reports whether a node has reached an instance, or no node can check it.
func passes(probes []api.Probe) bool {
	passed := func(p api.Probe) bool { return p.Result == "passed" || p.Result == "degraded" }
	failed := func(p api.Probe) bool { return p.Result == "failed" || p.Result == "no-answer" }
	return slices.ContainsFunc(probes, passed) || !slices.ContainsFunc(probes, failed)
}

// awaitAnswer returns when the client of a connection to this node has answered a request.
func (d *Directory) awaitAnswer(ctx context.Context, connection string) (struct{}, error) {
	answered, done := context.WithCancel(ctx)
	defer done()
	d.clients.Ask(connection, done)
	<-answered.Done()
	return struct{}{}, ctx.Err()
}
