package replica

import (
	"slices"

	"rollcall/consistency"
)

// supersede ends the registrations of lost connections at an address whose client has registered in another registry
// since. They would otherwise show again if that client deregisters within their grace period. It has no effect
// without an attached copy, so that it never shortens a list.
func (c *Core) supersede(a address, said uint64) {
	all := slices.Clone(c.at(a))
	if !slices.ContainsFunc(all, func(e *entry) bool { return e.attached() && e.instance.IsCopy() }) {
		return
	}
	for _, e := range all {
		switch {
		case !e.state.showable() || e.http || e.instance.IsCopy():
		case e.log != c.own: // its connection may be open, and then the deregistration is retracted
			tombstone := c.enter(c.own, a, e.publisher, keyOnly(e.instance))
			tombstone.claims = &[]uint64{hashText(0, e.publisher)} // also if a copy hides it
			c.write(tombstone, a, tombstone.instance, said, removed, consistency.CauseClient)
		case !e.attached():
			c.withdraw(e, consistency.CauseRegisteredElsewhere)
		}
	}
}

// reinstate undoes supersede for the registrations that are still attached when a link withdraws its copy. Their node
// has not answered, and their own copies may be all that hides the client in the other registry.
func (c *Core) reinstate(a address) {
	for _, e := range slices.Clone(c.at(a)) {
		if !e.attached() || e.http || e.instance.IsCopy() {
			continue
		}
		if tombstone := c.find(c.own, a, e.publisher); tombstone != nil && tombstone.deregisters(e) {
			c.retract(tombstone, a)
		}
	}
}
