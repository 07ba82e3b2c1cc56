package checks

import (
	"context"
	"encoding/json"
	"net/netip"
	"slices"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

const noticeBurst = 20

// round is the probes that nodes make of a target at the same time.
type round struct {
	target  *target
	use     use // names the target to peers and in the log
	rules   rules
	plan    plan
	began   instant
	routine bool // the last probe has passed

	own      Result // of the helper if this node did not probe
	others   []Result
	standing standing
}

func (c *Checker) beginLocked(t *target, due instant) round {
	r := round{target: t, use: t.uses[0], rules: c.rules(t), began: present(), routine: t.class == Passed}
	r.plan = t.judge.plan(r.began, r.rules)
	// Read before the probe: a later contact can follow the end of a failure of this node's network.
	r.standing.contact = t.judge.bad > 0 && c.contactedLocked(t.host.ip, t.judge.badAt)
	c.metrics.late.Observe(r.began.sub(due).Seconds())
	return r
}

// run makes the probes of a round, stores a new verdict, and plans the next round.
func (c *Checker) run(r *round) {
	switch t := r.target; {
	case r.plan.all:
		nodes, quorum := c.cluster.Others()
		results := c.ask(t, r.use, append([]string{c.cfg.Node}, nodes...))
		r.own, r.others, r.standing.minority = results[0], results[1:], !quorum
	case r.plan.own:
		r.own = c.probe(c.ctx, t.endpoint(), r.routine)
	default:
		r.own = c.ask(t, r.use, []string{r.plan.helper})[0]
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	out := c.judgeLocked(r)
	var uses []use // with another verdict
	for _, u := range r.target.uses {
		if out.want != unknown && u.shown != out.want {
			uses = append(uses, u)
		}
	}
	if len(uses) > 0 {
		c.mu.Unlock()
		c.write(r.target, uses, r.verdict(out))
		c.mu.Lock()
	}
	c.rescheduleLocked(r, out.next)
}

// judgeLocked gives the results of a round to the judge, and records them for operators.
func (c *Checker) judgeLocked(r *round) outcome {
	t, now, restarted := r.target, present(), instantOf(c.timers.Restarted())
	c.metrics.seconds.Observe(now.sub(r.began).Seconds())
	if restarted > t.at {
		t.judge.restart()
	}
	if restarted > r.began || len(t.uses) == 0 || !c.running {
		return outcome{next: r.rules.interval}
	}
	switch class := r.own.Class; {
	case class == NoAnswer && r.routine:
		c.alarmLocked(t.host, r.began)
	case class != NoAnswer && class.counts() && r.plan.own:
		c.noteContactLocked(t.host.ip, now)
	}
	r.standing.calm = now.sub(restarted) < r.rules.interval
	out := t.judge.take(now, r.rules, r.plan, r.own, r.others, r.standing)
	if out.event != t.event && out.event != noEvent && c.notices.Allow() {
		c.log.Warn("a health check does not count as usual", "why", events[out.event].why, "event", "check-"+events[out.event].state,
			"service", r.use.service.Value().String(), "instance", r.use.instance.Key().Address(), "result", r.own.Text, "helper", t.judge.helper)
	}
	t.known = t.known || r.own.Class == Passed
	t.event, t.class, t.reason, t.tookMs, t.at = out.event, r.own.Class, r.own.Text, int32(now.sub(r.began).Milliseconds()), now
	return out
}

// ask has nodes probe a target at the same time, and returns their results in the same order.
func (c *Checker) ask(t *target, u use, nodes []string) []Result {
	// When many targets fail, a probe may have to wait for one probe of each other node.
	ctx, cancel := context.WithTimeout(c.ctx, time.Second+time.Duration(len(nodes))*t.settings.Value().Timeout)
	defer cancel()
	results := make([]Result, len(nodes))
	var wg sync.WaitGroup
	for n, node := range nodes {
		wg.Go(func() {
			if node == c.cfg.Node {
				results[n] = c.probe(ctx, t.endpoint(), false)
			} else {
				results[n] = c.cluster.Probe(ctx, node, u.service.Value(), u.instance.Key())
			}
			results[n].Node = node
		})
	}
	wg.Wait()
	return results
}

// probe probes an endpoint once. ctx limits only the wait for its turn.
func (c *Checker) probe(ctx context.Context, e endpoint, routine bool) Result {
	select {
	case c.flightCh <- struct{}{}:
	case <-ctx.Done():
		return Result{Text: "this node has too many probes in progress"}
	}
	r := c.prober.probe(e, routine)
	<-c.flightCh
	r.Node = c.cfg.Node
	c.metrics.count(e.settings.Value().Type, r.Class)
	return r
}

// Probe probes an instance for another node.
func (c *Checker) Probe(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) Result {
	// Reading the whole service would sort all its instances for each probe.
	published, cluster := c.store.Published(svc, k.Address()), naming.DefaultClusterSettings()
	if r := c.store.Record(consistency.RecordKey{Collection: consistency.CollectionClusters, Service: svc, Name: k.Cluster}); r.Version != 0 {
		if cluster = new(naming.Cluster); json.Unmarshal(r.Value, cluster) != nil {
			return Result{Text: "this node cannot read the settings"}
		}
	}
	n := slices.IndexFunc(published, func(i *naming.Instance) bool { return i.Key() == k })
	if n < 0 || cluster.Checker.Type == naming.CheckNone {
		return Result{Text: "this node does not know the instance"}
	}
	return c.probe(ctx, endpoint{k.IP, checkedPort(published[n], cluster), settingsOf(cluster.Checker)}, false)
}

// contact is an answer of a host to this node.
type contact struct {
	ip string
	at instant
}

func (c *Checker) noteContactLocked(ip string, now instant) {
	if c.contacts[0].ip != ip {
		c.contacts[1] = c.contacts[0]
	}
	c.contacts[0] = contact{ip, now}
}

// contactedLocked reports whether a machine other than ip has sent this node anything since then.
func (c *Checker) contactedLocked(ip string, since instant) bool {
	return c.remote().After(since.time()) || slices.ContainsFunc(c.contacts[:], func(h contact) bool {
		address, err := netip.ParseAddr(h.ip)
		return h.ip != ip && h.at > since && (err != nil || !address.IsLoopback())
	})
}
