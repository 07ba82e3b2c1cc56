package checks

import (
	"rollcall/naming"
	"rollcall/server/internal/service/probe"
)

// troubled has the targets whose results do not count as usual.
type troubled map[*target]struct{}

// update is called after a probe of a target, and after its removal.
func (set *troubled) update(t *target) {
	if t.event == noEvent || len(t.uses) == 0 {
		delete(*set, t)
		return
	}
	if *set == nil {
		*set = make(troubled)
	}
	(*set)[t] = struct{}{}
}

// Trouble counts the instances of a service whose checks are in one state.
type Trouble struct {
	Service   naming.ServiceKey
	State     string // one of api.CheckStates
	Instances int
	// Refusal is why the node does not probe their addresses; zero: it does.
	Refusal probe.Refusal
}

// Troubles returns the checks of this node whose results do not count as usual, unsorted. Its cost
// follows their number.
func (c *Checker) Troubles() []Trouble {
	c.mu.Lock()
	defer c.mu.Unlock()
	counts := make(map[Trouble]int)
	for t := range c.troubled {
		for _, u := range t.uses {
			counts[Trouble{Service: u.service.Value(), State: t.state(), Refusal: t.refusal}]++
		}
	}
	out := make([]Trouble, 0, len(counts))
	for trouble, n := range counts {
		trouble.Instances = n
		out = append(out, trouble)
	}
	return out
}
