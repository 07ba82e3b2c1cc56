package replica

import (
	"maps"
	"slices"

	"rollcall/consistency"
	"rollcall/naming"
)

// This file has the health checks of new processes, and judges the rules of "Starting" in package lifecycle.

// checked reports whether all services of this seed have a check.
func (s *sim) checked() bool { return s.seed%7 == 0 || s.seed%7 == 5 }

// failsCheck reports whether every process at an address fails its check.
func (s *sim) failsCheck(ip string) bool { return s.checked() && s.processes[ip][0].id%5 == 3 }

// probeStarts probes the instances that the core has announced, until they are no longer starting here.
func (n *simNode) probeStarts() {
	for _, k := range slices.SortedFunc(maps.Keys(n.starting), consistency.Key.Compare) {
		i, life := n.core.Starting(k.Service, k.Instance)
		switch {
		case i == nil:
			delete(n.starting, k)
		case n.living(i.IP).alive && !n.failsCheck(i.IP):
			n.core.Admit(n.time(), k.Service, k.Instance, life.Began(), consistency.CauseCheckPassed)
		}
	}
}

// judgeStart takes a listed instance at any time.
func (n *simNode) judgeStart(i *naming.Registration) {
	if n.failsCheck(i.IP) && !i.Starting {
		n.traceRow(n.byAddr[i.IP])
		n.fail("%s has admitted %s, which has never passed its check", n.name, i.IP)
	}
}

// stillStarting reports whether a listed instance is starting although it passes its check.
func (s *sim) stillStarting(i *naming.Registration) bool { return i.Starting && !s.failsCheck(i.IP) }
