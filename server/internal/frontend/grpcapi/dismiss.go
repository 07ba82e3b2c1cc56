package grpcapi

import (
	"time"

	"rollcall/server/internal/config/watch"
)

// dismissTimeout is how long a client may take to react to the notices of dismissLocked.
const dismissTimeout = time.Second

// dismissal is the preparation of a client's listeners for a move.
type dismissal struct {
	leaveLocked func() // sends the client away; nil after that
	done        chan struct{}
}

func (d *dismissal) pending() bool { return d != nil && d.leaveLocked != nil }

// dismissLocked calls leaveLocked as soon as the client can leave without losing a listener.
//
// At its next node, an SDK listens only to the configurations that it does not take for current. So it is first
// notified of all of them, and its listen requests are refused. It leaves when one request has listed them all, which
// proves that it has finished with the previous response.
func (c *conn) dismissLocked(leaveLocked func()) {
	c.noteMoveLocked()
	switch {
	case c.dismissal.pending():
		c.dismissal.leaveLocked = leaveLocked
	case !c.sdkLocked().NeedsDismissal:
		leaveLocked()
	case c.configs != nil && !c.configs.Dismiss(nil):
		d := &dismissal{leaveLocked: leaveLocked, done: make(chan struct{})}
		c.dismissal = d
		time.AfterFunc(dismissTimeout, func() { c.finishDismissal(d) })
		if c.sdkLocked().ErasesNotices {
			c.repeatDismissal(d, c.configs)
		}
	default: // it has no listener, and must not get one here
		c.dismissal = new(dismissal)
		leaveLocked()
	}
}

// repeatDismissal repeats the notices until the client leaves. It erases those that arrive while it handles the
// response to an earlier listen request, and then has nothing to ask.
func (c *conn) repeatDismissal(d *dismissal, w *watch.Watcher) {
	time.AfterFunc(dismissTimeout/5, func() {
		select {
		case <-d.done:
		default:
			w.Dismiss(nil)
			c.repeatDismissal(d, w)
		}
	})
}

func (c *conn) closeForMoveLocked() { c.evictLocked(reasonMove) }

// continueDismissal handles a listen request of a client that is leaving, and reports whether it must be refused.
// After a success, the SDK would take the listed configurations for current at its next node. A client that ignores
// the request to move is served again after Config.MoveTime.
func (c *conn) continueDismissal(named []watch.Known) (refuse bool) {
	c.mu.Lock()
	d, w := c.dismissal, c.configs
	pending, dismissed := d.pending(), d != nil && c.movingLocked()
	closing := c.reason != "" || c.server.closing.Load()
	c.mu.Unlock()
	if pending && w.Dismiss(named) {
		c.finishDismissal(d)
	}
	return pending || dismissed || closing
}

func (c *conn) finishDismissal(d *dismissal) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d.pending() {
		d.leaveLocked()
		d.leaveLocked = nil
		close(d.done)
	}
}

// dismissListeners dismisses the clients that would forget their listeners, and waits for at most dismissTimeout.
func (s *Server) dismissListeners() {
	var pending []*dismissal
	for _, c := range s.all() {
		c.mu.Lock()
		if c.presentLocked() && c.configs != nil && c.sdkLocked().NeedsDismissal {
			c.dismissLocked(c.closeForMoveLocked)
		}
		if c.dismissal.pending() {
			pending = append(pending, c.dismissal)
		}
		c.mu.Unlock()
	}
	for _, d := range pending {
		<-d.done
	}
}
