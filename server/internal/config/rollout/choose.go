package rollout

import (
	"bytes"
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// quarter divides the addresses for the second step.
const quarter = 4

// audience is the listeners of one application to one configuration.
type audience struct {
	config int
	app    string
}

// candidate is an address with listeners.
type candidate struct {
	address   string
	audiences []audience
	registers bool
	shared    bool // several hosts report it, as when each has the same address on a Docker bridge
	fit       bool // a rollout can reach it alone, and it can prove something
}

// candidates returns the addresses with listeners of the main contents. Their order is that of a hash, so that a step
// is not one subnet.
func (w *watch) candidates(ctx context.Context) (all []candidate, _ census) {
	c := w.runner.count(ctx, &w.nodes, question{Keys: w.keys})
	fresh := w.runner.newWatch(w.keys, w.release) // an instance is judged by its state when it is chosen
	fresh.lookUp(ctx, slices.Collect(maps.Keys(c.listeners)))
	ranks := make(map[string][]byte)
	for address, listeners := range c.listeners {
		e := fresh.evidenceAt(&c, address, c.at)
		instances := fresh.instances[address]
		next := candidate{address: address, registers: len(instances) > 0}
		next.shared = len(listeners) > 1 && spanHosts(instances)
		isAlone := isSelectable(address) && !next.shared && !e.has(func(l listener) bool { return l.Foreign })
		next.fit = isAlone && e.isFit(false)
		for _, l := range listeners {
			a := audience{l.Config, l.App}
			if a.app == "" && next.registers { // most applications report no name
				a.app = instances[0].Service.String()
			}
			if !l.Foreign && !slices.Contains(next.audiences, a) {
				next.audiences = append(next.audiences, a)
			}
		}
		if len(next.audiences) > 0 {
			all = append(all, next)
			rank := sha256.Sum256([]byte(w.keys[0].String() + " " + address))
			ranks[address] = rank[:]
		}
	}
	slices.SortFunc(all, func(a, b candidate) int { return bytes.Compare(ranks[a.address], ranks[b.address]) })
	return all, c
}

// spanHosts reports whether some instances of one service have different IP addresses.
func spanHosts(instances []instance) bool {
	hosts := make(map[naming.ServiceKey]string)
	for _, i := range instances {
		if host, seen := hosts[i.Service]; seen && !naming.SameHost(host, i.IP) {
			return true
		}
		hosts[i.Service] = i.IP
	}
	return false
}

// choose adds the recipients that the step needs: one of each audience, and in the second step a quarter of all. It
// returns false if an audience has only excused recipients, or if there is no other recipient at all.
func (x *rollout) choose(all []candidate, now time.Time) (complete bool) {
	excused := make(map[string]bool) // has all recipients
	counting := 0
	size := 0
	for _, r := range x.Recipients {
		excused[r.Address] = r.Excused
		size += len(r.Address) + 1
		if !r.Excused {
			counting++
		}
	}
	covered := make(map[audience]bool)
	cover := func(c candidate) {
		for _, a := range c.audiences {
			covered[a] = true
		}
	}
	add := func(c candidate) {
		if _, has := excused[c.address]; has || !c.fit || size+len(c.address) > appconfig.MaxAddresses {
			return
		}
		x.Recipients = append(x.Recipients, recipient{Address: c.address, Step: x.Step, Since: now, Registers: c.registers})
		excused[c.address] = false
		size += len(c.address) + 1
		counting++
		cover(c)
	}

	for _, c := range all {
		if isExcused, has := excused[c.address]; has && !isExcused {
			cover(c)
		}
	}
	for _, c := range all {
		if slices.ContainsFunc(c.audiences, func(a audience) bool { return !covered[a] }) {
			add(c)
		}
	}
	for _, c := range all {
		if x.Step > 1 && counting*quarter < len(all) {
			add(c)
		}
	}

	x.Addresses = max(len(all), len(x.Recipients))
	skipped := make(map[string]bool)
	complete = counting > 0
	for _, c := range all {
		for _, a := range c.audiences {
			if !covered[a] {
				skipped[a.app] = true
				complete = complete && !excused[c.address]
			}
		}
	}
	x.Skipped = len(skipped)
	return complete
}
