package rollout

import (
	"context"
	"fmt"
	"maps"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/recipients"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/instances"
)

const (
	// roundInterval is the pause between two looks at the recipients.
	roundInterval = 500 * time.Millisecond
	// idleInterval is how soon a node that has nothing to judge notices that it leads.
	idleInterval = 2 * time.Second
	// patience is the time that a step may take beyond its own. A person's gray release is judged for as long.
	patience = 10 * time.Minute
	// retention is the time for which a rollout that has ended can be read.
	retention   = 24 * time.Hour
	concurrency = 16
)

// Instances are the registered instances; see [instances.Directory].
type Instances interface {
	See(svc naming.ServiceKey, k naming.InstanceKey) instances.Sighting
	Examine(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) checks.Finding
}

// Sources are the parts of a node that rollouts use.
type Sources struct {
	Records   appconfig.Records
	Configs   *appconfig.Store
	Transit   *confirm.Transit
	Matcher   *recipients.Matcher
	Instances Instances
	Leads     func() bool
}

// Runner begins, advances and ends rollouts. Safe for concurrent use.
type Runner struct {
	from      Sources
	log       *problem.Reporter
	listeners fanout.Question[question, answer]
	rounds    fanout.Question[naming.ServiceKey, struct{}]
	wakeCh    chan struct{} // of capacity 1
	roundCh   chan promotion
	stored    records

	watches map[string]*watch // by the ID of a rollout, or by a version; only Run uses them
}

// promotion waits for the next round, which probes the recipients of its configuration. The zero value is none.
type promotion struct {
	key    naming.ServiceKey
	doneCh chan struct{}
}

// New returns a runner that is not started. Register Changed with the records before they start.
func New(from Sources, nodes *fanout.Nodes, log *problem.Reporter) *Runner {
	r := &Runner{
		from: from, log: log.With("component", "rollouts"), wakeCh: make(chan struct{}, 1),
		roundCh: make(chan promotion), watches: make(map[string]*watch),
	}
	r.listeners = fanout.Register(nodes, "rollout.listeners", r.localListeners)
	r.rounds = fanout.Register(nodes, "rollout.round", r.localRound)
	r.log.Table.Watch(r.report)
	return r
}

// Changed is the listener of the persistent store.
func (r *Runner) Changed(c consistency.ServiceChanged) {
	if c.Collection != Collection {
		return
	}
	select {
	case r.wakeCh <- struct{}{}:
	default:
	}
}

// Run makes rounds while this node leads, until ctx ends.
func (r *Runner) Run(ctx context.Context) {
	var waiting promotion
	for {
		pause := idleInterval
		if !r.from.Leads() {
			clear(r.watches)
		} else if r.round(ctx, waiting.key) {
			pause = roundInterval
		}
		if waiting.doneCh != nil {
			close(waiting.doneCh)
			waiting = promotion{}
		}
		select {
		case waiting = <-r.roundCh:
		case <-r.wakeCh:
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// AwaitRound has the leader look at all recipients now, and store what it finds. A promotion calls it, because a
// recipient may have crashed or failed since the last round. Without an answer, the stored evidence decides.
func (r *Runner) AwaitRound(ctx context.Context, promoted naming.ServiceKey) {
	r.rounds.AskAll(ctx, 2*askTimeout, promoted) // a round may be in progress
}

func (r *Runner) localRound(ctx context.Context, promoted naming.ServiceKey) (struct{}, error) {
	doneCh := make(chan struct{})
	select {
	case r.roundCh <- promotion{promoted, doneCh}:
	case <-ctx.Done():
	}
	select {
	case <-doneCh:
	case <-ctx.Done():
	}
	return struct{}{}, ctx.Err()
}

// round looks once at each rollout and at each recent gray release. It reports whether there is one. It also probes
// the recipients of the gray releases of one configuration.
func (r *Runner) round(ctx context.Context, probed naming.ServiceKey) (busy bool) {
	previous := maps.Clone(r.watches)
	clear(r.watches)
	work, _ := panics.NewGroup(ctx, concurrency)
	start := func(id string, keys []naming.ServiceKey, release string, step func(*watch) error) {
		w := previous[id]
		if w == nil {
			w = r.newWatch(keys, release)
		}
		r.watches[id] = w
		work.Go(func() error {
			r.note(step(w))
			return nil
		})
	}
	for _, x := range r.stored.all(r.from.Records) {
		switch {
		case !x.isOver():
			start(x.id, x.keys(), betaName, func(w *watch) error { return r.advance(ctx, x.clone(), w) })
		case time.Since(x.Ended) > retention:
			r.note(r.delete(ctx, x))
		}
	}
	for k, v := range r.recentReleases(ctx) {
		id := fmt.Sprint(k, " ", v.Number, " ", v.ModifiedMs)
		judge := func(w *watch) error { return r.judgeRelease(ctx, k, v, w, k == probed) }
		start(id, []naming.ServiceKey{k}, v.Rule.Name(), judge)
	}
	_ = work.Wait() // none returns an error
	r.note(r.from.Configs.DropObsoleteHarm(ctx))
	return len(r.watches) > 0
}

// note logs an error that the next round repairs. Other parts report a cluster that accepts no writes.
func (r *Runner) note(err error) {
	if err != nil {
		r.log.Debug("a round of a rollout has failed", "err", err)
	}
}

// Read returns a rollout.
func (r *Runner) Read(ctx context.Context, id string) (api.Rollout, error) {
	x := r.load(id)
	if x == nil { // it may have begun at another node just now
		if err := r.from.Records.WaitConsistent(ctx); err != nil {
			return api.Rollout{}, err
		}
		x = r.load(id)
	}
	if x == nil {
		return api.Rollout{}, &api.Error{
			Code: api.CodeNotFound, Field: "id", Text: fmt.Sprintf("there is no rollout %q", naming.Clip(id)),
			Hint: "a rollout is deleted a day after its end; rollcall appconfig history --all shows its versions",
		}
	}
	return x.describe(), nil
}

// forEach calls fn for all items, concurrently, and returns the first error.
func forEach[T any](ctx context.Context, items []T, fn func(T) error) error {
	calls, _ := panics.NewGroup(ctx, concurrency)
	for _, item := range items {
		calls.Go(func() error { return fn(item) })
	}
	return calls.Wait()
}
