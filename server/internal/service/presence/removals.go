package presence

import (
	"log/slog"
	"sync"
	"time"

	"rollcall/consistency"
)

// watch receives the changes of both stores. Every node remembers a lost instance, and the node
// that has removed it logs it.
func (t *Tracker) watch(c consistency.Change) {
	if c.Before == nil || c.After != nil || c.Cause == consistency.CauseRegisteredElsewhere {
		return
	}
	k := keyOf(c.Service, c.Instance)
	if c.Cause.Requested() && c.Cause != consistency.CauseReplaced {
		t.recent.forget(k)
		return
	}
	if c.Source != consistency.SourceLive {
		return
	}
	i := c.Before
	remembered := t.recent.add(k, i)
	if remembered {
		t.timers.At(time.Now().Add(t.cfg.Remember), func(time.Time) { t.recent.remove(k, i) })
	}
	if c.Actor != t.cfg.Node {
		return
	}
	first := t.removals.add(c.Cause, k)
	if first {
		t.timers.At(time.Now().Add(logInterval), func(time.Time) { t.removals.log(t.log) })
	}
}

const (
	logInterval = time.Second // removals of this time are logged together
	maxLogged   = 10          // of one cause that get a line each; of more there is one line with their number
)

// removals are the instances that were removed since the last log lines.
type removals struct {
	mu      sync.Mutex
	byCause map[consistency.Cause]*removed
}

type removed struct {
	count int
	first []instanceKey // at most maxLogged
}

// add notes a removed instance. It reports whether it is the first since log was called.
func (r *removals) add(cause consistency.Cause, k instanceKey) (first bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	first = r.byCause == nil
	if first {
		r.byCause = make(map[consistency.Cause]*removed)
	}
	x := r.byCause[cause]
	if x == nil {
		x = new(removed)
		r.byCause[cause] = x
	}
	x.count++
	if x.count <= maxLogged {
		x.first = append(x.first, k)
	}
	return first
}

func (r *removals) log(log *slog.Logger) {
	r.mu.Lock()
	byCause := r.byCause
	r.byCause = nil
	r.mu.Unlock()
	for cause, x := range byCause {
		if x.count > maxLogged {
			log.Info("instances removed", "count", x.count, "cause", cause,
				"service", x.first[0].service.Value(), "instance", x.first[0].instance.Address())
			continue
		}
		for _, k := range x.first {
			svc := k.service.Value()
			log.Info("instance removed", "namespace", svc.Namespace, "group", svc.Group, "service", svc.Name,
				"instance", k.instance.Address(), "cause", cause)
		}
	}
}
