package distro

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"rollcall/distro/internal/replica"
	"rollcall/internal/problem"
	"rollcall/internal/system/socket"
)

// Limits of the messages that wait for the core. Further ones are dropped; the sender repeats
// what is not answered.
const (
	inboxLength = 4096
	inboxBytes  = 64 << 20
)

// inbox holds messages of other nodes.
type inbox struct {
	ch      chan inboundMessage
	bytes   *atomic.Int64
	dropped *atomic.Uint64
}

type inboundMessage struct {
	from    string
	payload []byte
}

func newInbox() inbox {
	return inbox{ch: make(chan inboundMessage, inboxLength), bytes: new(atomic.Int64), dropped: new(atomic.Uint64)}
}

// put takes a message; it does not block.
func (i inbox) put(from string, payload []byte) {
	size := int64(len(payload))
	if i.bytes.Add(size) <= inboxBytes {
		select {
		case i.ch <- inboundMessage{from, payload}:
			return
		default:
		}
	}
	i.bytes.Add(-size)
	i.dropped.Add(1)
}

// receive is the goroutine that takes the messages of other nodes.
func (s *Store) receive() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case l := <-s.inbox.ch:
			s.inbox.bytes.Add(-int64(len(l.payload)))
			m, err := replica.Decode(l.payload)
			if err != nil {
				s.metrics.malformed.Inc()
				s.log.Debug("message dropped", "peer", l.from, "err", err)
				continue
			}
			s.do(func(now time.Time) { s.core.Handle(now, l.from, m) })
		}
	}
}

// run is the goroutine that gives the core the time.
func (s *Store) run() {
	ticker := time.NewTicker(replica.Tick)
	defer ticker.Stop()
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-ticker.C:
			if s.cfg.Members != nil { // the core notices a pause by a late tick
				socket.AwaitResume(s.cfg.Members.Self().gossip())
			}
			s.tick()
		}
	}
}

// maxTickBatches limits the batches of work in one tick. The lock is released between them, and the remaining work
// waits for the next tick, so that a mass removal does not starve the requests of clients.
const maxTickBatches = 10

func (s *Store) tick() {
	for range maxTickBatches {
		more := false
		s.do(func(now time.Time) { more = s.core.Tick(now) })
		if !more {
			break
		}
	}
	if s.journal != nil {
		s.journal.wake()
	}
	if s.timeUnsaved() {
		problem.ClockUnsaved.Set(s.log, problem.Self(), s.saveTime())
	}
}

// observe takes a change of membership.
func (s *Store) observe(e Event) {
	if s.state.Load() == closed {
		return
	}
	s.updateOwners()
	var m Member
	s.do(func(now time.Time) {
		var ok bool
		if m, ok = s.cfg.Members.Get(e.Member.Name); !ok { // the present state, if events overtake each other
			m = e.Member
			m.Alive = false
		}
		s.core.Observe(now, nodeOf(m))
		x := s.senders[m.Name]
		switch {
		case m.Alive && x == nil && s.ctx.Err() == nil:
			x = &sender{name: m.Name, wakeCh: make(chan struct{}, 1)}
			x.ctx, x.cancel = context.WithCancel(s.ctx)
			s.senders[m.Name] = x
			s.wg.Go(func() { s.send(x) })
		case !m.Alive && x != nil:
			x.cancel()
			delete(s.senders, m.Name)
		}
	})
	if e.Kind == Joined && s.state.Load() == started {
		s.clients.Joined()
	}
	if e.Kind == Died && s.cfg.Refused != nil {
		select {
		case s.proofCh <- m:
		default:
		}
	}
}

func nodeOf(m Member) replica.Node {
	death := replica.Silent
	if m.Leaving {
		death = replica.Left
	}
	return replica.Node{Origin: replica.Origin{Node: m.Name, Boot: m.Boot}, Alive: m.Alive, Death: death}
}

// sender sends to one living peer.
type sender struct {
	name   string
	wakeCh chan struct{}
	ctx    context.Context
	cancel context.CancelFunc
}

// wake is called by the core, with s.mu held.
func (s *Store) wake(name string) {
	if x := s.senders[name]; x != nil {
		select {
		case x.wakeCh <- struct{}{}:
		default:
		}
	}
}

// send is the goroutine that sends to one peer. A peer that does not read delays no other peer, and its
// messages are not queued.
func (s *Store) send(x *sender) {
	defer problem.ChangesUnsent.EndIf(s.log, func(about problem.Subject) bool { return about.Node == x.name })
	timer := time.NewTimer(0)
	defer timer.Stop()
	for x.ctx.Err() == nil {
		s.mu.Lock()
		message, again := s.core.Next(s.now(), x.name)
		s.mu.Unlock()
		wakeCh := x.wakeCh
		if message != nil {
			err := s.cfg.Members.Send(x.ctx, x.name, message)
			problem.ChangesUnsent.Set(s.log, problem.Peer(x.name), err, "peer", x.name)
			if err == nil {
				continue
			}
			wakeCh, again = nil, replica.Tick // only time helps
		}
		if again > 0 {
			timer.Reset(again)
		} else {
			timer.Stop()
		}
		select {
		case <-timer.C:
		case <-wakeCh:
		case <-x.ctx.Done():
		}
	}
}

// Attempts to prove that a node is dead.
const (
	proofInterval = time.Second
	proofAttempts = 10
)

// prove is the goroutine that connects to the ports of members that died.
func (s *Store) prove() {
	type suspect struct {
		Member
		attempts int
	}
	var suspects []suspect
	timer := time.NewTimer(proofInterval)
	defer timer.Stop()
	for {
		select {
		case <-s.ctx.Done():
			return
		case m := <-s.proofCh:
			suspects = append(suspects, suspect{Member: m})
		case <-timer.C:
		}
		suspects = slices.DeleteFunc(suspects, func(x suspect) bool {
			m, ok := s.cfg.Members.Get(x.Name)
			return !ok || m.Alive || m.Boot != x.Boot || x.attempts >= proofAttempts
		})
		for n := range suspects {
			x := &suspects[n]
			x.attempts++
			ctx, cancel := context.WithTimeout(s.ctx, proofInterval)
			if s.cfg.Refused(ctx, x.Member) {
				x.attempts = proofAttempts
				node := nodeOf(x.Member)
				node.Death = replica.Refused
				s.do(func(now time.Time) { s.core.Observe(now, node) })
			}
			cancel()
		}
		timer.Reset(proofInterval)
	}
}
