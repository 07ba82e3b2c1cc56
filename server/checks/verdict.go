package checks

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"rollcall/consistency"
	"rollcall/naming"
)

const (
	writeTimeout = 5 * time.Second
	maxDeletions = 256 // of one review at a time
)

// healthOf returns the health that checks have stored.
func healthOf(v *naming.Verdict) health {
	switch {
	case v.Operator:
		return unknown
	case v.Healthy:
		return healthy
	}
	return unhealthy
}

// verdict returns the verdict of a round, with the nodes that agree with it.
func (r *round) verdict(out outcome) naming.Verdict {
	v := naming.Verdict{Healthy: out.want == healthy, SinceMs: time.Now().UnixMilli()}
	var nodes []string
	for _, o := range append([]Result{r.own}, r.others...) {
		if o.Class.counts() && (o.Class == Passed) == v.Healthy {
			nodes, v.Reason = append(nodes, o.Node), cmp.Or(v.Reason, naming.Clip(o.Text))
		}
	}
	v.Nodes = strings.Join(nodes, " ")
	return v
}

// write stores a verdict for instances of a target. After an error it stops, and a later round
// decides again.
func (c *Checker) write(t *target, uses []use, v naming.Verdict) {
	ctx, cancel := context.WithTimeout(c.ctx, writeTimeout)
	defer cancel()
	for _, u := range uses {
		if err := c.writeOne(ctx, u, v); err != nil {
			c.log.Debug("verdict is not stored yet", "service", u.service.Value().String(), "instance", u.instance.Key().Address(), "err", err)
			return
		}
		c.mu.Lock()
		if n := slices.IndexFunc(t.uses, u.same); n >= 0 {
			t.uses[n].shown = healthOf(&v)
			t.summarize()
		}
		c.mu.Unlock()
	}
}

// writeOne stores a verdict unless an equal one is stored. It fails if another node has written in
// the meantime, so a delayed write cannot replace a newer verdict.
func (c *Checker) writeOne(ctx context.Context, u use, v naming.Verdict) error {
	key := consistency.VerdictKey(u.service.Value(), u.instance.Key())
	stored, want := c.store.Record(key), healthOf(&v)
	if old := new(naming.Verdict); json.Unmarshal(stored.Value, old) == nil && healthOf(old) == want {
		return nil
	}
	value, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if err := c.store.Update(ctx, consistency.Update{RecordKey: key, Value: value, IfVersion: &stored.Version}); err != nil {
		return err
	}
	c.metrics.verdicts.WithLabelValues(strconv.FormatBool(v.Healthy)).Inc()
	if stored.Version != 0 || !v.Healthy || !u.instance.Healthy {
		c.log.Info("health changed", "event", want.String(), "service", key.Service.String(), "instance", u.instance.Key().Address(), "reason", v.Reason, "nodes", v.Nodes)
	}
	return nil
}

// forget deletes the verdicts of instances that are gone or no longer checked.
func (c *Checker) forget(svc naming.ServiceKey, verdicts []consistency.Record) {
	ctx, cancel := context.WithTimeout(c.ctx, writeTimeout)
	defer cancel()
	var deletions errgroup.Group
	deletions.SetLimit(maxDeletions)
	for _, r := range verdicts {
		if r.Version != 0 && c.store.Record(r.RecordKey).Version == r.Version {
			deletions.Go(func() error {
				return c.store.Update(ctx, consistency.Update{RecordKey: r.RecordKey, Delete: true, IfVersion: &r.Version})
			})
		}
	}
	if deletions.Wait() != nil {
		c.timers.At(time.Now().Add(writeTimeout), func(time.Time) { c.plan(svc) })
	}
}
