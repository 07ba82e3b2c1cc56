package instances

import (
	"context"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/service/checks"
)

// longestHeartbeatTimeout is the longest one of a client that relies on heartbeats. Scripts set a longer one to send none.
const longestHeartbeatTimeout = api.MaxSignOfLife

// answerTime allows for a client that cannot be asked, and whose next request counts only after a second.
const answerTime = 2 * fanout.Timeout

// Runs reports whether the process of an instance has shown since a time that it is alive: by an answer on its connection,
// or by a heartbeat. An instance that has neither counts as running.
func (d *Directory) Runs(ctx context.Context, svc naming.ServiceKey, i api.Instance, since time.Time) bool {
	list := []api.Instance{i}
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

// Examine has the nodes probe an instance now.
func (d *Directory) Examine(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) checks.Finding {
	return d.checker.Examine(ctx, checks.Instance{Service: svc, InstanceKey: k})
}

// Sighting is the state of an address at this node.
type Sighting struct {
	Instance  *naming.Registration // with its override and verdict; nil: it is not registered
	Process   string               // see [naming.Life.Process]
	Publisher string               // of an ephemeral instance
	Withheld  bool                 // an operator has taken it out of traffic; also if it is not registered
	Failure   *naming.Verdict      // nil unless it fails its check
}

// See returns the state of an address. Its cost hardly grows with the service.
func (d *Directory) See(svc naming.ServiceKey, k naming.InstanceKey) Sighting {
	s, _ := d.router.ServiceAt(svc, k)
	seen := Sighting{Instance: s.Find(k), Withheld: withholds(s.Overrides[k])}
	if v := s.Verdicts[k]; v != nil && !v.Healthy && seen.Instance != nil && !seen.Instance.Healthy {
		seen.Failure = v
	}
	if seen.Instance == nil || !seen.Instance.Ephemeral {
		return seen
	}
	all := d.publications(svc, k)
	if len(all) == 0 { // it has just gone
		return Sighting{Withheld: seen.Withheld}
	}
	seen.Process = all[0].Life.Process(all[0].Instance)
	seen.Publisher = all[0].Publisher
	return seen
}

// withholds reports whether an override, which may be nil, keeps calls from its instance.
func withholds(o *naming.Override) bool {
	if o == nil {
		return false
	}
	disables := o.Enabled != nil && !*o.Enabled
	hasNoWeight := o.Weight != nil && *o.Weight == 0
	return disables || hasNoWeight
}

// awaitAnswer returns when the client of a connection to this node has answered a request.
func (d *Directory) awaitAnswer(ctx context.Context, connection string) (struct{}, error) {
	answered, done := context.WithCancel(ctx)
	defer done()
	d.clients.Ask(connection, done)
	<-answered.Done()
	return struct{}{}, ctx.Err()
}
