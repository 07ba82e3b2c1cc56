package presence

import (
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// Disconnect describes the end of a gRPC connection.
type Disconnect struct {
	Moved    bool // the node expects the client elsewhere, for example because it has asked it to move
	ByClient bool // the client has closed it
	// NoticedWithin is how long the client's SDK can take to open a new connection, if a proxy has closed this one.
	NoticedWithin time.Duration
}

// untilExit is longer than any shutdown.
const untilExit = 24 * time.Hour

// ConnectionLost says that the connection of a publisher closed. Its instances stay listed for
// a grace period, so that subscribers notice nothing when its client reconnects, here or at
// another node.
func (t *Tracker) ConnectionLost(publisher string, services []naming.ServiceKey, d Disconnect) {
	loss := consistency.Loss{Cause: consistency.CauseConnectionClosed, Stay: t.cfg.Grace}
	switch {
	case t.drain.Stopping(): // the peers give the instances the grace period of a stopped node
		loss.Stay = untilExit
	case d.Moved || t.drain.Draining():
		loss.Stay = t.cfg.MoveGrace
	}
	if d.ByClient {
		loss.ReturnWithin = max(loss.Stay, d.NoticedWithin, time.Nanosecond)
	}
	for _, svc := range services {
		t.store.Lose(svc, publisher, loss)
	}
}
