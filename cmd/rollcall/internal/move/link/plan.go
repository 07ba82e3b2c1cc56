package link

import (
	"maps"
	"slices"
	"time"

	"rollcall/naming"
)

// Side is one of the two registries of a link.
type Side int

// The sides.
const (
	Here  Side = iota // a Rollcall cluster
	There             // Nacos, or another Rollcall cluster
)

// Other returns the opposite side.
func (s Side) Other() Side { return 1 - s }

// String returns "here" or "there".
func (s Side) String() string { return [2]string{"here", "there"}[s] }

func sides() [2]Side { return [2]Side{Here, There} }

// instances is a list that is sorted by key and has each key once. It is never changed.
type instances []*naming.Instance

func sorted(byKey map[naming.InstanceKey]*naming.Instance) instances {
	return slices.SortedFunc(maps.Values(byKey), func(a, b *naming.Instance) int { return a.Key().Compare(b.Key()) })
}

// find returns the instance with a key, or nil.
func (l instances) find(k naming.InstanceKey) *naming.Instance {
	if n, ok := slices.BinarySearchFunc(l, k, func(i *naming.Instance, k naming.InstanceKey) int { return i.Key().Compare(k) }); ok {
		return l[n]
	}
	return nil
}

func (l instances) where(keep func(*naming.Instance) bool) instances {
	return slices.DeleteFunc(slices.Clone(l), func(i *naming.Instance) bool { return !keep(i) })
}

// without returns the instances that have no equal one in other.
func (l instances) without(other instances) instances {
	return l.where(func(i *naming.Instance) bool {
		o := other.find(i.Key())
		return o == nil || !o.Equal(i)
	})
}

// within returns the instances whose keys other has.
func (l instances) within(other instances) instances {
	return l.where(func(i *naming.Instance) bool { return other.find(i.Key()) != nil })
}

// with returns the instances of both lists. Of two with the same key it has that of other.
func (l instances) with(other instances) instances {
	all := make(map[naming.InstanceKey]*naming.Instance, len(l)+len(other))
	for _, i := range slices.Concat(l, other) {
		all[i.Key()] = i
	}
	return sorted(all)
}

func (l instances) equal(other instances) bool {
	return slices.EqualFunc(l, other, (*naming.Instance).Equal)
}

// copied reports whether an instance gets a copy.
func copied(i *naming.Instance) bool { return i.Ephemeral && i.Enabled && !i.IsCopy() }

func persistent(i *naming.Instance) bool { return !i.Ephemeral }

// rules decide which copies each side gets.
type rules struct {
	nacos  bool // there is a Nacos server, which lists an instance and its copy side by side
	oneWay bool // there gets no copies
	hold   time.Duration
}

// plan is the result of the rules for one service.
type plan struct {
	copies [2]instances // by the side that gets them

	// With a hold: the copies of all addresses, and when those go that are registered at neither side.
	held     instances
	heldTill map[naming.InstanceKey]time.Time
}

// plan returns the copies of a service for its two lists. previous is the last result.
func (r rules) plan(svc naming.ServiceKey, lists [2]instances, previous plan, now time.Time) plan {
	var from [2]instances
	for side, list := range lists {
		from[side] = list.where(copied)
		for n, i := range from[side] {
			from[side][n] = i.With(func(c *naming.Instance) { c.ID = i.InstanceID(svc) + naming.CopySuffix })
		}
	}
	p := plan{copies: [2]instances{Here: from[There], There: from[Here]}}
	switch {
	case r.hold > 0:
		registered := from[Here].with(from[There])
		p.heldTill = make(map[naming.InstanceKey]time.Time)
		for _, i := range previous.held {
			till, gone := previous.heldTill[i.Key()]
			if !gone {
				till = now.Add(r.hold)
			}
			if registered.find(i.Key()) == nil && now.Before(till) {
				p.held, p.heldTill[i.Key()] = append(p.held, i), till
			}
		}
		p.held = p.held.with(registered)
		// For an address at both sides, the copy is the one that a link without a hold makes.
		p.copies = [2]instances{Here: p.held.with(from[There]), There: p.held.with(from[Here])}
	case r.nacos:
		p.copies[There] = from[Here].where(func(i *naming.Instance) bool { return from[There].find(i.Key()) == nil })
	}
	for _, side := range sides() {
		// A service has instances of one kind, so a persistent one refuses copies.
		if side == There && r.oneWay || slices.ContainsFunc(lists[side], persistent) {
			p.copies[side] = nil
		}
	}
	return p
}

// leavesOut reports whether a service has persistent instances, and its lists differ.
func (r rules) leavesOut(lists [2]instances) bool {
	all := slices.Concat(lists[:]...)
	return slices.ContainsFunc(all, persistent) && slices.ContainsFunc(all, func(i *naming.Instance) bool {
		kind, _ := r.difference(lists, i.Key())
		return kind == KindPersistent || kind == KindChanged
	})
}
