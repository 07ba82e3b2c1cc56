package replica

import (
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// This file has what a server does around its core.

// ask sends the questions of the core to their clients.
func (n *simNode) ask() {
	run := n.run
	for _, q := range n.core.Questions() {
		n.at(n.between(200*time.Microsecond, 20*time.Millisecond), func() {
			c := n.open[q.Connection]
			if c == nil || !c.alive {
				return
			}
			c.answersTwice = c.answersTwice || c.conn != q.Connection
			n.do(run, func() {
				n.log("%s hears from %s", n.name, q.Connection)
				n.core.Confirm(n.time(), q)
			})
		})
	}
}

// serveConnection serves a request on a connection. If the client has given it up during a pause of the node, a
// registration is dropped, and a deregistration counts from the start of the pause.
func (n *simNode) serveConnection(c *simClient, p consistency.Publication, opened, sent time.Duration) {
	if len(p.Instances) == 0 {
		p.Gone = []*naming.Registration{keyOnly(c.instance())}
	}
	p.Opened = n.core.Stamp(n.time(), n.now-opened)
	backlog := sent < n.resumed && n.resumed-n.pausedAt > pause // a server knows its pause, but not when a request was sent
	if backlog && n.open[p.Publisher] == nil {
		if len(p.Instances) > 0 {
			return
		}
		p.Stamp = n.core.Stamp(n.time(), n.now-n.pausedAt)
	}
	n.write(p)
}

// serveHTTP serves a request of an HTTP client, which is forwarded to its owner. If that is paused, the node serves
// the request itself, and the owner finds it later.
func (n *simNode) serveHTTP(c *simClient, p consistency.Publication) {
	key := beatOf{c.svc, p.Publisher}
	p.Stamp = n.core.Stamp(n.time(), 0)
	if len(p.Instances) == 0 {
		p.Gone = []*naming.Registration{keyOnly(c.instance())}
	}
	serve := func(at *simNode) {
		at.beats[key] = n.now
		at.write(p)
	}
	owner := n.forward(key)
	if owner == nil {
		if o := n.named(ownerOf(n.core, key.publisher)); o.paused && n.linked(n, o) {
			o.do(o.run, func() { serve(o) })
		}
		owner = n
	}
	c.apart, c.said = n.parted() || n.now-c.said < time.Second, n.now
	serve(owner)
	if len(p.Instances) == 0 {
		owner.acknowledge(c, c.life())
	}
}

func (n *simNode) lose(svc naming.ServiceKey, publisher string, stay time.Duration, cause consistency.Cause) {
	n.core.Lose(n.time(), svc, publisher, consistency.Loss{Cause: cause, Stay: stay, ReturnWithin: stay})
}

func (n *simNode) configure(cfg *Config) {
	cfg.Ahead = n.offset
	if n.forgetful() {
		cfg.Memory = 0
	}
}

// restore loads the node's file.
func (n *simNode) restore() {
	if n.now-n.savedAt >= MaxJournalAge {
		return
	}
	if err := n.core.Restore(n.time(), n.disk); err != nil {
		n.fail("%s cannot read its file: %v", n.name, err)
	}
}

// save continues the node's file.
func (n *simNode) save() {
	for more := true; more; {
		var record []byte
		var changed bool
		record, changed, more = n.core.NextRecord(n.time(), n.journal)
		switch {
		case record == nil:
			n.disk, n.journal, more = nil, new(Journal), true
		case changed:
			n.disk = append(n.disk, record)
		}
	}
	n.savedAt = n.now
	if !slices.ContainsFunc(n.core.ordered, func(l *log) bool { return !l.complete() }) {
		n.saved, n.unsaved = append(n.saved, n.unsaved...), nil
	}
}

// hasEnded reports whether the grace period of a log is over.
func hasEnded(l *log) bool { return l.ended != 0 }
