package checks

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

const (
	writeTimeout = 5 * time.Second
	maxWrites    = 64 // at a time, so that a registration does not wait behind thousands of verdicts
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

func (u use) verdictKey() consistency.RecordKey {
	return consistency.VerdictKey(u.service.Value(), u.instance.Key())
}

// verdictIn returns the verdict of a record; nil if there is none, or if it is about another process.
func (u use) verdictIn(r consistency.Record) *naming.Verdict {
	if v := consistency.ReadVerdict(r.Value); r.Version != 0 && v.Process == u.process() {
		return v
	}
	return nil
}

// verdict returns the verdict of a round, with the nodes that agree with it.
func (r *round) verdict(out outcome) naming.Verdict {
	v := naming.Verdict{Healthy: out.want == healthy, SinceMs: time.Now().UnixMilli()}
	var nodes []string
	for _, o := range append([]Result{r.own}, r.others...) {
		if o.Class.Counts() && (o.Class == Passed) == v.Healthy {
			nodes, v.Reason = append(nodes, o.Node), cmp.Or(v.Reason, naming.Clip(o.Text))
		}
	}
	v.Nodes = strings.Join(nodes, " ")
	return v
}

// write stores a verdict for instances of a target. After an error it stops, and a later round
// decides again. It gives up if no write can start within writeTimeout.
func (c *Checker) write(uses []use, v naming.Verdict) {
	ctx, cancel := context.WithTimeout(c.ctx, writeTimeout)
	defer cancel()
	if !acquire(ctx, c.writeCh) {
		return
	}
	defer func() { <-c.writeCh }()
	for _, u := range uses {
		if err := c.writeOne(u, v); err != nil {
			problem.CheckUnstored.Seen(c.log, problem.Self(), err,
				"service", u.service.Value().String(), "instance", u.instance.Key().Address())
			return
		}
		problem.CheckUnstored.Set(c.log, problem.Self(), nil)
		c.refresh(u.name())
	}
}

// writeOne stores a verdict unless an equal one is stored. It fails if another node has written in
// the meantime, so a delayed write cannot replace a newer verdict.
func (c *Checker) writeOne(u use, v naming.Verdict) error {
	key := u.verdictKey()
	stored := c.store.Record(key)
	previous := u.verdictIn(stored)
	if previous != nil && healthOf(previous) == healthOf(&v) {
		return nil
	}
	v.Process = u.process()
	instance, process := c.find(u.name())
	if instance == nil || process != v.Process || !c.clusterOf(u.name()).Checks(instance.Ephemeral) {
		return nil // the next review removes the use
	}
	value, err := json.Marshal(v)
	if err != nil {
		return err
	}
	visible := previous != nil || !v.Healthy || !u.instance.Healthy && !u.instance.Ephemeral
	if !visible && !u.instance.Ephemeral {
		value = []byte{} // see consistency.ReadVerdict
	}
	ctx, cancel := context.WithTimeout(c.ctx, writeTimeout)
	defer cancel()
	cause := consistency.CauseCheckFailed
	if v.Healthy {
		cause = consistency.CauseCheckPassed
	}
	err = c.store.Update(ctx, consistency.Update{RecordKey: key, Value: value, IfVersion: &stored.Version, Untracked: true, Cause: cause})
	// After an error, only the reply may have been lost.
	if now := c.store.Record(key); err != nil && (now.Version == 0 || !bytes.Equal(now.Value, value)) {
		return err
	}
	c.metrics.verdicts.WithLabelValues(strconv.FormatBool(v.Healthy)).Inc()
	switch {
	case !v.Healthy:
		c.logChange(u.name(), false, cause, "reason", v.Reason, "nodes", v.Nodes)
	case visible:
		c.logChange(u.name(), true, cause, "nodes", v.Nodes)
	}
	return nil
}

func (c *Checker) logChange(i Instance, healthy bool, cause consistency.Cause, details ...any) {
	args := []any{"event", naming.HealthWord(healthy), "service", i.Service.String(), "instance", i.Address(), "cause", cause.String()}
	c.log.Info("health changed", append(args, details...)...)
}

// isObsolete reports whether a verdict is about an instance that is gone (nil) or an earlier process, or is the result
// of checks that are turned off.
func isObsolete(verdict consistency.Record, i *naming.Registration, process string, cluster *naming.Cluster) bool {
	v := consistency.ReadVerdict(verdict.Value)
	return i == nil || v.Process != process || !cluster.Checks(i.Ephemeral) && !v.Operator
}

// deleteObsolete starts to delete the obsolete verdicts of a service.
func (c *Checker) deleteObsolete(s *naming.Service) {
	svc := s.Key
	var obsolete []Instance
	for _, r := range c.store.Records(svc, consistency.CollectionVerdicts) {
		k, err := naming.ParseInstanceKey(r.Name)
		if err != nil || !c.cluster.Probes(k.IP) {
			continue
		}
		if i, process := instanceIn(s, k); isObsolete(r, i, process, s.ClusterOf(k.Cluster)) {
			obsolete = append(obsolete, Instance{svc, k})
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(obsolete) == 0 || c.deleting[svc] {
		return
	}
	c.deleting[svc] = true
	c.wg.Go(func() {
		pause := time.Duration(0)
		if c.deleteAll(obsolete) != nil {
			pause = writeTimeout
		}
		c.after(pause, func() {
			c.mu.Lock()
			delete(c.deleting, svc)
			c.mu.Unlock()
			c.planReview(svc)
		})
	})
}

// deleteAll deletes verdicts, and stops at the first error.
func (c *Checker) deleteAll(instances []Instance) error {
	deletions, ctx := errgroup.WithContext(c.ctx)
	for _, i := range instances {
		if !acquire(ctx, c.writeCh) {
			break
		}
		deletions.Go(func() error {
			defer func() { <-c.writeCh }()
			return c.deleteOne(ctx, i)
		})
	}
	return deletions.Wait()
}

// deleteOne deletes a verdict if it is still obsolete. Since the review, the instance may have been
// registered again, or an operator may have set its health.
func (c *Checker) deleteOne(ctx context.Context, i Instance) error {
	r := c.store.Record(consistency.VerdictKey(i.Service, i.InstanceKey))
	instance, process := c.find(i)
	if r.Version == 0 || !isObsolete(r, instance, process, c.clusterOf(i)) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	v, cause := consistency.ReadVerdict(r.Value), consistency.CauseChecksOff
	if instance == nil || v.Process != process {
		cause = consistency.CauseInstanceGone
	}
	err := c.store.Update(ctx, consistency.Update{RecordKey: r.RecordKey, Delete: true, IfVersion: &r.Version, Untracked: true, Cause: cause})
	if errors.Is(err, consistency.ErrConflict) {
		return nil
	}
	if err == nil && cause == consistency.CauseChecksOff && instance.Healthy != v.Healthy {
		c.logChange(i, instance.Healthy, cause)
	}
	return err
}
