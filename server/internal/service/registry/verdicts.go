package registry

import (
	"context"
	"strconv"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// verdictDelay is the shortest time between two pushes of a service for verdicts of health checks.
const verdictDelay = 500 * time.Millisecond

// recentVerdicts has the services with a push for a verdict within verdictDelay.
type recentVerdicts struct {
	mu   sync.Mutex
	more map[naming.ServiceKey]bool // true: further verdicts wait
}

// notifyVerdict reports the first verdict of a service to the push engine at once, and merges
// those that follow. A dead host causes one verdict for each of its instances.
func (r *Registry) notifyVerdict(svc naming.ServiceKey) {
	v := &r.verdicts
	v.mu.Lock()
	_, recent := v.more[svc]
	v.more[svc] = recent
	v.mu.Unlock()
	if recent {
		return
	}
	r.engine.Notify(svc)
	r.timers.At(time.Now().Add(verdictDelay), func(time.Time) {
		v.mu.Lock()
		more := v.more[svc]
		delete(v.more, svc)
		v.mu.Unlock()
		if more {
			r.notifyVerdict(svc)
		}
	})
}

// probeAgain has instances probed at once that were found unhealthy and are registered again. They stay
// unhealthy until then: some jobs register everything every minute, dead or alive.
func (r *Registry) probeAgain(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, instances []*naming.Registration,
) {
	for _, i := range instances {
		record := r.router.Record(consistency.VerdictKey(svc, i.Key()))
		if v := consistency.ReadVerdict(record.Value); v.Healthy || v.Operator {
			continue
		}
		set := []consistency.Field{{Path: []string{"registered"}, Value: strconv.AppendInt(nil, r.cluster.TimeMs(), 10)}}
		u := consistency.Update{RecordKey: record.RecordKey, Set: set, IfVersion: &record.Version, Cause: consistency.CauseRegistered}
		if err := tx.Update(ctx, u); err != nil {
			r.log.Debug("probe a registered instance", "instance", i.Key().Address(), "err", err)
		}
	}
}

// dropVerdicts deletes the verdicts of deregistered instances, so that an immediate registration
// does not inherit them. It leaves those of passed checks, and those that it cannot delete, to
// package checks: most deregistrations then need only one write.
func (r *Registry) dropVerdicts(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, gone []*naming.Registration,
) {
	for _, i := range gone {
		record := r.router.Record(consistency.VerdictKey(svc, i.Key()))
		if v := consistency.ReadVerdict(record.Value); v.Healthy && !v.Operator {
			continue
		}
		if err := tx.Update(ctx, consistency.Update{
			RecordKey: record.RecordKey, Delete: true, IfVersion: &record.Version, Cause: consistency.CauseInstanceGone,
		}); err != nil {
			r.log.Debug("check result is not deleted yet", "service", svc.String(), "instance", i.Key().Address(), "err", err)
		}
	}
}
