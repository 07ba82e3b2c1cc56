package replica

import (
	"slices"
	"time"
)

// Times between messages to one peer.
const (
	batchInterval = Tick / 20 // between parts, so that small ones do not cost a message each
	burst         = 20        // parts that may go at once after a quiet time
	resend        = 2 * Tick  // above any round trip; doubled each time
	maxResend     = 50 * Tick
)

// peer is another node, in its present run.
type peer struct {
	name       string
	boot       uint64
	alive      bool
	lostAt     time.Time
	reportedAt time.Time // it was last said that it runs, by itself or by another peer

	// Messages to it.
	number   uint64    // of the last one
	toldAt   time.Time // that one
	position uint64    // how far this node's log has arrived there
	flight   uint64    // number of the message with a part that it has not answered; 0: none
	sentAt   time.Time // that one
	backoff  time.Duration
	paceAt   time.Time // the next part may go
	due      bool      // it is to get a message
	question bool      // that wants an answer
	requests []request // for parts of other logs
	wanted   []request // what it asked for
	stale    []Origin  // dropped origins that it still has

	// Messages from it. A sync round has three steps: compose sends the request and sets asked, compare stores
	// the reply in goals, and finishRound sets synced once the replicas cover all goals.
	seen    uint64    // the highest number
	asked   time.Time // when it was asked what it has; zero: it has answered
	askedIn uint64    // number of that message
	goals   []status  // what it had when it answered
	goalAt  time.Time // when that question was asked; zero: goals were reached
	synced  time.Time // this node has everything that the peer knew then
}

// Next returns the next message for a peer, nil if there is none now. Then again is how long
// until there may be one without a call of Wake; 0: none.
func (c *Core) Next(now time.Time, name string) (message []byte, again time.Duration) {
	c.begin(now)
	p := c.peers[name]
	if p == nil || !p.alive {
		return nil, 0
	}
	send := c.own.length > p.position
	if send {
		if p.flight != 0 {
			again = p.sentAt.Add(p.backoff).Sub(now)
		} else {
			again = p.paceAt.Sub(now)
		}
		send = again <= 0
	}
	if !send && !p.due && len(p.requests)+len(p.wanted) == 0 {
		return nil, again
	}
	return c.compose(p, send), 0
}

// compose makes a message with everything that a peer is to get.
func (c *Core) compose(p *peer, send bool) []byte {
	p.number, p.toldAt = p.number+1, c.now
	m := Message{
		from: c.own.Boot, to: p.boot, number: p.number, echo: p.seen,
		length: c.own.length, floor: c.own.floor, live: c.own.live, digest: c.own.digest, clock: c.clock.read(c.now),
		guessed: c.clock.guessed, question: p.question, overloaded: c.overloaded, requests: p.requests,
	}
	if l := c.logs[Origin{p.name, p.boot}]; l != nil {
		m.position = l.length
	}
	if p.question {
		p.asked, p.askedIn = c.now, p.number
	}
	m.statuses = c.statusesFor(p)
	e := m.encode()
	limit := len(e) + c.cfg.PartSize // the statuses alone may exceed a part
	if send {
		if p.flight == 0 {
			p.backoff = resend
		} else {
			p.backoff = min(2*p.backoff, maxResend)
		}
		p.flight, p.sentAt = p.number, c.now
		p.paceAt = later(p.paceAt, c.now.Add(-burst*batchInterval)).Add(batchInterval)
		e = append(e, c.ownPart(p.position)...)
	}
	for len(p.wanted) > 0 && len(e) < limit {
		r := p.wanted[0]
		p.wanted = p.wanted[1:]
		if l := c.logs[r.Origin]; l != nil && l.complete() && l.length > r.from {
			part, _ := c.encodePart(l, r.from)
			e = append(e, part...)
		}
	}
	p.due, p.question, p.requests, p.stale = false, false, nil, nil
	return e
}

// statusesFor returns what this node has of the logs of third origins.
func (c *Core) statusesFor(p *peer) (statuses []status) {
	offerEnded := p.seen > 0 // not before the first message of the peer
	for _, l := range c.ordered {
		if l == c.own || l.outdated || l.Origin == (Origin{p.name, p.boot}) {
			continue
		}
		if l.ended != 0 && !l.alive {
			statuses = append(statuses, status{Origin: l.Origin, ended: l.ended})
		}
		if l.ended == 0 || offerEnded {
			s := status{Origin: l.Origin, length: l.length, complete: l.complete(), alive: l.alive && l.ended == 0}
			statuses = append(statuses, s)
		}
	}
	for _, o := range p.stale {
		statuses = append(statuses, status{Origin: o, ended: longAgo})
	}
	return statuses
}

// cachedPart is the last part of this node's log that was encoded. Peers that are up to date
// get the same one.
type cachedPart struct {
	from, length uint64
	bytes        []byte
}

func (c *Core) ownPart(from uint64) []byte {
	if c.part.bytes == nil || c.part.from != from || c.part.length != c.own.length {
		bytes, _ := c.encodePart(c.own, from)
		c.part = cachedPart{from, c.own.length, bytes}
	}
	return c.part.bytes
}

// encodePart encodes the entries after a position in a complete log, and returns the position of the last
// one. It does not split a publication, unless that is huge, so that readers see all its instances at once.
func (c *Core) encodePart(l *log, from uint64) ([]byte, uint64) {
	data := writer(min(c.cfg.PartSize, 64+int(l.length-from)*datumSize)) //nolint:gosec // small or cut
	p := part{Origin: l.Origin, from: from, to: l.length, length: l.length, floor: l.floor}
	last := &entry{seq: from}
	l.after(from, func(e *entry) bool {
		// The entries of one publication have the same time.
		maySplit := e.Time != last.Time || len(data.b) >= 16*c.cfg.PartSize
		if len(data.b) >= c.cfg.PartSize && maySplit {
			p.to = last.seq
			return false
		}
		d := e.datum()
		data.datum(&d, last.seq)
		last = e
		return true
	})
	out := writer(len(data.b) + 64)
	out.part(&p, &data.b)
	return out.b, p.to
}

func (e *entry) datum() datum {
	return datum{
		service: e.service.key, publisher: e.publisher, instance: e.instance, Statement: e.Statement,
		seq: e.seq, cause: e.cause, tombstone: e.state.tombstone(),
	}
}

// Handle takes a message of another node.
func (c *Core) Handle(now time.Time, from string, m *Message) {
	c.begin(now)
	defer c.flush()
	p := c.peers[from]
	if p == nil || m.from != p.boot { // of an earlier run, or membership does not know the new one yet
		return
	}
	c.clock.follow(now, m.clock, m.guessed, now.Sub(c.begun))
	if m.overloaded {
		c.noteOverload()
	}
	if m.to == c.own.Boot && m.number > p.seen {
		p.position = m.position
	}
	if m.to == c.own.Boot && m.echo >= p.flight {
		p.flight = 0
	}
	p.seen = max(p.seen, m.number)
	p.reportedAt = now
	p.due = p.due || m.question || len(m.parts) > 0
	p.wanted = append(p.wanted, m.requests...)
	p.wanted = p.wanted[:min(len(p.wanted), maxRequests)]
	for n := range m.parts {
		part := &m.parts[n]
		if l := c.log(part.Origin); l != nil && l != c.own {
			l = c.apply(l, part)
			// A peer sends the rest of its own log by itself, but each part of another log only on request.
			relaysMore := part.to < part.length && part.Node != from
			if relaysMore && l.length == part.to {
				c.fetch(p, l)
			}
		}
	}
	if l := c.log(Origin{from, p.boot}); l != nil {
		c.verify(p, l, m)
	}
	c.compare(p, m)
	c.finishRound(p)
	c.cfg.Wake(p.name)
}

// maxRequests bounds what one peer can ask for at once.
const maxRequests = 64

// verify compares a replica with the origin's description of its log.
func (c *Core) verify(p *peer, l *log, m *Message) {
	l.meet(m.length)
	l.restored = false
	c.revive(l, m.length)
	if l.length != m.length || !l.complete() {
		return
	}
	diverged := l.live != m.live || l.digest != m.digest
	if diverged && c.now.Sub(l.repairedAt) >= c.cfg.Grace {
		c.repairs++
		if next := c.renew(l); next != nil {
			next.repairedAt = c.now
		}
		p.due = true
		return
	}
	l.floor = m.floor
}

// compare looks for logs of which a peer has more.
func (c *Core) compare(p *peer, m *Message) {
	repliesToRound := !p.asked.IsZero() && m.to == c.own.Boot && m.echo >= p.askedIn
	if repliesToRound {
		p.goals = append(p.goals[:0], status{Origin: Origin{p.name, p.boot}, length: m.length, complete: true})
		p.goalAt, p.asked = p.asked, time.Time{}
		p.goals = append(p.goals, m.statuses...)
	}
	for _, s := range m.statuses {
		if s.Origin != c.own.Origin {
			c.compareStatus(p, s)
		}
	}
}

// compareStatus takes what a peer has of a third origin's log.
func (c *Core) compareStatus(p *peer, s status) {
	if o := c.peerOf(s.Origin); o != nil && s.alive {
		o.reportedAt = c.now
	}
	switch {
	case s.ended == longAgo && c.logs[s.Origin] == nil:
		return
	case c.dropped[s.Origin] && !s.alive:
		if s.ended == 0 {
			p.stale = append(p.stale, s.Origin)
		}
		return
	}
	delete(c.dropped, s.Origin) // it runs after all
	l := c.log(s.Origin)
	switch {
	case l == nil:
	case s.ended != 0:
		c.endedAtPeer(l, s.ended)
	case !s.complete:
	case s.length <= l.length:
		if s.alive {
			c.revive(l, s.length)
		}
	case l.behindAt.IsZero() && l.alive:
		l.behindAt = c.now
	case l.alive && c.now.Sub(l.behindAt) < c.missed(): // the origin may still deliver it
	case c.now.Sub(l.askedAt) >= resend:
		c.fetch(p, l)
	}
}

// fetch asks a peer for what it has of a log that its origin does not deliver.
func (c *Core) fetch(p *peer, l *log) {
	l.askedAt = c.now
	p.requests = append(p.requests, request{l.Origin, l.length})
}

// finishRound ends the sync round with a peer if everything has arrived that the peer knew when it was asked.
func (c *Core) finishRound(p *peer) {
	if p.goalAt.IsZero() {
		return
	}
	p.goals = slices.DeleteFunc(p.goals, func(s status) bool {
		l := c.logs[s.Origin]
		if l == nil || l == c.own || s.ended != 0 {
			return true
		}
		if s.complete {
			return l.covers(s.length)
		}
		// The peer may have acted on entries that it cannot pass on yet. Its transfer may also never end.
		return l.length >= s.length || c.now.Sub(p.goalAt) >= pause
	})
	if len(p.goals) > 0 {
		return
	}
	p.synced, p.goalAt = later(p.synced, p.goalAt), time.Time{}
	c.synced = true
	c.load()
	c.remove()
}

// ask starts a sync round with the peers if something waits for one. One round serves everything that
// waits.
func (c *Core) ask() {
	for _, p := range c.alive {
		if !p.synced.Before(c.want) {
			continue
		}
		retryAfter := resend
		if !p.goalAt.IsZero() { // the peer has replied, and the logs that it listed need time to arrive
			retryAfter = missed
		}
		if c.now.Sub(later(p.asked, p.goalAt)) >= retryAfter {
			p.due, p.question = true, true
			c.cfg.Wake(p.name)
		}
	}
}
