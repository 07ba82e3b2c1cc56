package presence

import (
	"rollcall/consistency"
	"rollcall/naming"
)

// ConnectionLost says that the connection of a publisher closed. Its instances stay listed for
// a grace period, so that subscribers notice nothing when its client reconnects, here or at
// another node. moved says that this node had asked the client to move.
func (t *Tracker) ConnectionLost(publisher string, services []naming.ServiceKey, moved bool) {
	if t.drain.Stopping() { // the node closes the connections itself
		return
	}
	grace := t.cfg.Grace
	if moved || t.drain.Draining() {
		grace = t.cfg.MoveGrace
	}
	for _, svc := range services {
		t.store.Lose(svc, publisher, grace, consistency.CauseConnectionClosed)
	}
}
