package checks

import (
	"cmp"
	"hash/maphash"
	"iter"
	"slices"
	"strings"
	"time"
	"unique"

	"github.com/google/btree"

	"rollcall/internal/system/compactmap"
	"rollcall/naming"
	"rollcall/server/internal/service/probe"
)

// firstProbe is the time from a registration to its first probe: many register while they start.
const firstProbe = 2 * time.Second

// host is the state that the targets of one address share.
type host struct {
	next    instant // the next probe of most targets
	free    instant // the next slot for a target that is not known
	alarmAt instant // see alarmLocked
	// startFree is the next slot for a starting target. Only probes that do not pass move it, so any number of working
	// processes can start at once.
	startFree instant
}

// target is an endpoint that this node probes. Small fields are adjacent to save memory.
type target struct {
	ip       string
	host     *host
	settings unique.Handle[probe.Settings]
	uses     []use // empty after its removal
	judge    judge

	// The last probe.
	reason  unique.Handle[string] // of this node, also while a helper probes
	at      instant
	tookMs  int32
	class   Class
	event   event
	refusal probe.Refusal

	port     uint16
	position int32 // in its queue, starting at 1; 0 while it is being probed
	urgent   bool  // selects the queue
	known    bool  // it has passed a probe
	served   bool  // it has passed a probe with these settings since this node took it over
	reserved bool  // it waits for its slot; see host.free
	again    bool  // another probe follows the running one at once
	starting bool  // its uses are; see starting.go. Such a target has no verdict.
	asking   bool  // peers are probing a starting target
}

func (t *target) endpoint() probe.Endpoint {
	return probe.Endpoint{Host: t.ip, Port: t.port, Settings: t.settings}
}

// index has targets in the order of their addresses. A map of hosts, each with a slice of its
// targets, takes twice the memory if most hosts have one target.
type index struct{ *btree.BTreeG[*target] }

func newIndex() index {
	seed := maphash.MakeSeed()
	return index{btree.NewG(32, func(a, b *target) bool {
		if order := cmp.Or(strings.Compare(a.ip, b.ip), cmp.Compare(a.port, b.port)); order != 0 {
			return order < 0
		}
		if a.starting != b.starting {
			return b.starting
		}
		return maphash.Comparable(seed, a.settings) < maphash.Comparable(seed, b.settings) // handles have no order
	})}
}

// at returns the target at an endpoint. It adds a missing one.
func (x index) at(e probe.Endpoint) *target {
	return x.add(&target{ip: e.Host, port: e.Port, settings: e.Settings})
}

// add adds a target, unless there is an equal one. It returns the one in the index.
func (x index) add(t *target) *target {
	if found, ok := x.Get(t); ok {
		return found
	}
	for o := range x.siblings(t) {
		t.host = o.host
		break
	}
	if t.host == nil {
		t.host = new(host)
	}
	x.ReplaceOrInsert(t)
	return t
}

// siblings iterates over the other targets of a target's host.
func (x index) siblings(t *target) iter.Seq[*target] {
	return func(yield func(*target) bool) {
		more := true
		step := func(o *target) bool {
			if more && o != t && o.ip == t.ip {
				more = yield(o)
			}
			return more && o.ip == t.ip
		}
		x.DescendLessOrEqual(t, step)
		x.AscendGreaterOrEqual(t, step)
	}
}

// lost reports whether a denial is of something that the target had before.
func (t *target) lost(d probe.Denial, r rules) bool {
	return d == probe.DeniedName && (t.judge.reached || r.strict) || d == probe.DeniedService && (t.served || r.strict)
}

// summarize tells the judge the verdicts of all uses.
func (t *target) summarize() {
	var seen [mixed]bool
	for _, u := range t.uses {
		seen[u.shown] = true
	}
	switch {
	case seen[unhealthy] && (seen[healthy] || seen[unknown]):
		t.judge.shown = mixed
	case seen[unhealthy]:
		t.judge.shown = unhealthy
	case seen[healthy]:
		t.judge.shown, t.known = healthy, true
	default:
		t.judge.shown = unknown
	}
	t.judge.reached = t.judge.reached || t.judge.shown != unknown
}

// contradicting returns the uses that need a new verdict to show a health.
func (t *target) contradicting(want health) (uses []use) {
	for _, u := range t.uses {
		if want != unknown && u.shown != want {
			uses = append(uses, u)
		}
	}
	return uses
}

// use is an instance at an endpoint.
type use struct {
	service    unique.Handle[naming.ServiceKey]
	instance   *naming.Registration
	began      naming.Stamp // of the life of an ephemeral instance
	registered uint32       // changes with naming.Verdict.RegisteredMs
	shown      health
}

func (u use) name() Instance { return Instance{u.service.Value(), u.instance.Key()} }

func (u use) process() string { return naming.Life{Born: u.began}.Process(u.instance) }

// same reports whether two uses are of the same instance.
func (u use) same(o use) bool { return u.service == o.service && u.instance.Key() == o.instance.Key() }

// useOf returns the use of an instance that the target has.
func (t *target) useOf(service unique.Handle[naming.ServiceKey], i *naming.Registration) use {
	return t.uses[slices.IndexFunc(t.uses, use{service: service, instance: i}.same)]
}

// check is an instance of a service with its target.
type check struct {
	instance *naming.Registration
	target   *target
}

// assign gives a target to each instance of a service that this node probes, and to no other.
func (c *Checker) assign(s *naming.Service) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now, service := present(), unique.Make(s.Key)
	old := make(map[naming.InstanceKey]check, len(c.services[s.Key]))
	for _, x := range c.services[s.Key] {
		old[x.instance.Key()] = x
	}
	current, clusters := make([]check, 0, len(old)), make(map[string]unique.Handle[probe.Settings])
	for n, i := range s.Instances {
		k, cluster := i.Key(), s.ClusterOf(i.Cluster)
		if !cluster.Checks(i.Ephemeral) || i.Starting || !c.cluster.Probes(i.IP) {
			continue
		}
		u := c.withVerdictLocked(use{service: service, instance: i, began: s.LifeAt(n).Began()})
		if x, known := old[k]; known && x.target.useOf(service, i).process() != u.process() { // its results end with it
			c.leaveLocked(x.target, u)
			delete(old, k)
		}
		if _, ok := clusters[i.Cluster]; !ok {
			clusters[i.Cluster] = probe.SettingsOf(c.vault.Decrypt(s.Key, i.Cluster, cluster.Checker))
		}
		t, e := old[k].target, probe.Endpoint{Host: probe.HostOf(i.IP), Port: checkedPort(i, cluster), Settings: clusters[i.Cluster]}
		if t == nil || t.endpoint() != e {
			t = c.targets.at(e)
		}
		c.joinLocked(t, u, old[k].target, now)
		if current = append(current, check{i, t}); t == old[k].target {
			delete(old, k)
		}
	}
	for _, x := range old {
		c.leaveLocked(x.target, use{service: service, instance: x.instance})
	}
	if c.services[s.Key] = slices.Clone(current); len(current) == 0 { // the copy has no spare capacity
		compactmap.Delete(&c.services, s.Key)
	}
}

// refresh updates an instance from its stored verdict. It returns false if this node does not probe it.
func (c *Checker) refresh(i Instance) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := c.services[i.Service]
	n, found := slices.BinarySearchFunc(all, i.InstanceKey, func(x check, k naming.InstanceKey) int { return x.instance.Key().Compare(k) })
	if found {
		t := all[n].target
		c.joinLocked(t, c.withVerdictLocked(t.useOf(unique.Make(i.Service), all[n].instance)), t, present())
	}
	return found
}

// withVerdictLocked returns a use with its stored verdict. The lock keeps an older verdict from
// replacing a newer one in the target.
func (c *Checker) withVerdictLocked(u use) use {
	u.registered, u.shown = 0, unknown
	if v := u.verdictIn(c.store.Record(u.verdictKey())); v != nil {
		u.registered, u.shown = uint32(v.RegisteredMs), healthOf(v)
	}
	return u
}

// joinLocked adds an instance to a target, or updates it. before is its previous target, or nil.
func (c *Checker) joinLocked(t *target, u use, before *target, now instant) {
	defer c.byState.update(t, t.countedState())
	if len(t.uses) == 0 {
		delay, spread := firstProbe, time.Second
		if u.shown != unknown { // after a restart or a takeover
			delay, spread = 0, max(t.settings.Value().Interval, c.shortestLocked())
		}
		c.enqueueLocked(t, now.add(delay+time.Duration(maphash.Comparable(c.seed, t.endpoint())%uint64(spread))), false)
	}
	changed := before != nil && before != t
	if n := slices.IndexFunc(t.uses, u.same); n < 0 {
		t.uses = append(t.uses, u)
	} else {
		changed = u.registered != 0 && u.registered != t.uses[n].registered
		t.uses[n] = u
	}
	t.summarize()
	if changed {
		t.judge.eager = true
		c.hurryLocked(t, now)
	}
}

// leaveLocked removes an instance from a target, and the target with its last instance.
func (c *Checker) leaveLocked(t *target, u use) {
	defer c.byState.update(t, t.countedState())
	if t.uses = slices.DeleteFunc(t.uses, u.same); len(t.uses) > 0 {
		t.summarize()
		return
	}
	c.schedule.remove(t)
	c.troubled.update(t)
	if c.targets.Delete(t); c.targets.Len() == 0 {
		c.schedule.endIdle(1)
	}
}
