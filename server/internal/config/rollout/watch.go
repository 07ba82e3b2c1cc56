package rollout

import (
	"context"
	"slices"
	"sync"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/service/checks"
)

// watch is what the leader remembers about the recipients of a gray release. One goroutine at a time uses it.
type watch struct {
	runner  *Runner
	keys    []naming.ServiceKey
	release string

	nodes     confirm.Nodes
	instances map[string][]instance // by address; it has an entry for each address that was looked up
	filled    bool                  // no excused recipient of a rollout lacks a substitute

	// A person's release lists no recipients, so the watch collects them for one revision of the configuration.
	found    []recipient
	revision appconfig.Revision
}

// instance is an instance of a recipient, as it was first seen.
type instance struct {
	checks.Instance
	process string
	worked  bool
}

func (r *Runner) newWatch(keys []naming.ServiceKey, release string) *watch {
	return &watch{runner: r, keys: keys, release: release, instances: make(map[string][]instance)}
}

// lookUp finds the instances of the addresses that the watch does not know yet.
func (w *watch) lookUp(ctx context.Context, addresses []string) {
	addresses = slices.DeleteFunc(slices.Clone(addresses), func(address string) bool {
		_, known := w.instances[address]
		return known
	})
	if len(addresses) == 0 {
		return
	}
	found, complete := w.runner.from.Matcher.InstancesAt(ctx, w.keys, addresses)
	for _, address := range addresses {
		var list []instance
		for _, i := range found[address] {
			seen := w.runner.from.Instances.See(i.Service, i.Key)
			// Some applications register an instance that is never meant to get calls.
			if seen.Instance == nil || (!traffic.Allowed(seen.Instance) && !seen.Withheld) {
				continue
			}
			worked := traffic.Receives(seen.Instance)
			list = append(list, instance{checks.Instance{Service: i.Service, InstanceKey: i.Key}, seen.Process, worked})
		}
		// An address without instances is looked up again, because its process may not have registered yet.
		if len(list) > 0 && complete {
			w.instances[address] = list
		}
	}
}

// evidenceAt returns what is known of an address that has had the content since a time.
func (w *watch) evidenceAt(c *census, address string, since time.Time) *evidence {
	e := &evidence{
		now: c.at, listeners: c.listeners[address], uncertain: len(c.unknown) > 0, disturbed: w.nodes.MovedBy.After(since),
	}
	for _, i := range w.instances[address] {
		e.instances = append(e.instances, w.follow(i, since))
	}
	return e
}

func (w *watch) follow(i instance, since time.Time) instanceEvidence {
	e := instanceEvidence{address: i.text()}
	now := w.runner.from.Instances.See(i.Service, i.InstanceKey)
	switch {
	case now.Withheld:
		e.state = drained
	case now.Failure != nil && (i.worked || now.Failure.SinceMs >= since.UnixMilli()):
		e.state = failing
		e.reason = now.Failure.Reason
	case !i.worked:
		e.state = failingBefore
	case now.Instance == nil, now.Process != i.process, !now.Instance.Healthy:
		e.state = vanished
	case !traffic.Allowed(now.Instance):
		e.state = disabled
	}
	return e
}

func (i instance) text() string { return selection.Address{IP: i.IP, Port: i.Port}.String() }

// sight is the result of one look at the recipients of a release.
type sight struct {
	harm      *api.Message // nil: none is harmed
	addresses map[condition][]string
	changed   bool // a recipient was excused, or counts again
}

// judge assesses some recipients, and updates whether they are excused.
func (w *watch) judge(ctx context.Context, c *census, all []recipient) sight {
	w.lookUp(ctx, addressesOf(all))
	s := sight{addresses: make(map[condition][]string)}
	for n := range all {
		r := &all[n]
		e := w.evidenceAt(c, r.Address, r.Since)
		if r.Excused && !e.uncertain && e.isFit(r.Registers) {
			r.Excused = false
			r.Since = c.at
			s.changed = true
		}
		state := excused
		var harm *api.Message
		if !r.Excused {
			state, harm = e.assess(*r)
		}
		if state == excused {
			s.changed = s.changed || !r.Excused
			r.Excused = true
			delete(w.instances, r.Address) // its next process is judged anew
		}
		if s.harm == nil {
			s.harm = harm
		}
		s.addresses[state] = append(s.addresses[state], r.Address)
	}
	return s
}

// examine probes the instances at some addresses now, because a check may be rare. It returns the number of addresses
// with a passed check, and the evidence of a failed one.
func (w *watch) examine(ctx context.Context, addresses []string) (checked int, harm *api.Message) {
	var mu sync.Mutex
	_ = forEach(ctx, addresses, func(address string) error { // none returns an error
		passes, failure := w.examineAt(ctx, address)
		mu.Lock()
		defer mu.Unlock()
		if passes {
			checked++
		}
		if failure != nil {
			harm = failure
		}
		return nil
	})
	return checked, harm
}

func (w *watch) examineAt(ctx context.Context, address string) (passes bool, harm *api.Message) {
	for _, i := range w.instances[address] {
		switch found := w.runner.from.Instances.Examine(ctx, i.Service, i.InstanceKey); found.Kind {
		case checks.FoundFailing:
			return false, message.New("harm.failing", "address", i.text(), "detail", found.Text)
		case checks.FoundPassing:
			passes = true
		case checks.FoundNothing, checks.FoundUnchecked:
		}
	}
	return passes, nil
}
