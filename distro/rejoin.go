package distro

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"rollcall/consistency/peernet"
	"rollcall/internal/problem"
)

const (
	parallelJoins   = 4           // concurrent attempts of a round
	confirmInterval = time.Second // between rounds until the other nodes accept this node's name
	aliasInterval   = time.Minute // between attempts at an address that no member advertises
	logInterval     = time.Minute // between log lines about the same conflict or address
	conflictPings   = 3
)

// conflict is a name that two nodes use.
type conflict struct {
	name         string
	owner, other string // gossip addresses of the accepted node and of the other one
	boot         uint64 // of the other one
}

// conflictError means that another node uses this node's name, and that the other nodes
// accept that one.
type conflictError struct {
	Name         string
	Mine, Theirs string // gossip addresses
	Answers      bool   // the other one is alive; otherwise its death may not be detected yet
}

// Error returns a message with both addresses.
func (e *conflictError) Error() string {
	if e.Answers {
		return fmt.Sprintf("the node name %s is taken: this node is at %s, another living node is at %s; give one of them another name", e.Name, e.Mine, e.Theirs)
	}
	return fmt.Sprintf("the node name %s is taken: this node is at %s, the other nodes know it at %s; they accept this node after they have detected the death of the other one", e.Name, e.Mine, e.Theirs)
}

// evidence is the information from other nodes about this node's own name.
type evidence struct {
	claim     *conflict // another node uses the name
	confirmed bool      // a node lists the name with this node's address
	selfJoin  bool      // this node has joined itself at another address, so confirmed is not valid
}

// recordConflict stores a conflict for the rejoin loop and for the log. The library calls
// it under its lock.
func (m *Members) recordConflict(c conflict) {
	m.metrics.conflicts.Inc()
	m.mu.Lock()
	defer m.mu.Unlock()
	if c.name == m.self.Name {
		m.evidence.claim = &c
	}
	if len(m.conflicts) < 64 {
		m.conflicts[c.name+" "+c.other] = c
	}
	m.wake()
}

// recordView stores the address that another node has for this node's name.
func (m *Members) recordView(theirs conflict) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if theirs.other == m.self.gossip() {
		m.evidence.confirmed = true
	} else {
		m.evidence.claim = &theirs
	}
}

// recordSelfJoin records that this node has exchanged its state with itself.
func (m *Members) recordSelfJoin() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.evidence.selfJoin = true
}

// takeEvidence returns the evidence since the last call.
func (m *Members) takeEvidence() evidence {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.evidence
	m.evidence = evidence{}
	return e
}

// logConflicts logs the new conflicts, each at most once per logInterval. Most pass within seconds, when a
// node has returned at another address. One that recurs becomes a condition.
func (m *Members) logConflicts(logged map[string]time.Time) {
	m.mu.Lock()
	conflicts, confirmed, self := m.conflicts, m.confirmed, m.self
	m.conflicts = make(map[string]conflict)
	m.mu.Unlock()
	for key, c := range conflicts {
		attrs := []any{"peer", c.name, "address", c.owner, "other", c.other}
		problem.DuplicateName.Seen(m.log, problem.Subject{Name: c.name, Source: c.owner + " " + c.other}, nil, attrs...)
		if time.Since(logged[key]) < logInterval {
			continue
		}
		if len(logged) >= 1024 {
			clear(logged)
		}
		logged[key] = time.Now()
		log := m.log.With(attrs...)
		switch {
		case c.name != self.Name:
			problem.Passing(log, "two nodes have one name: the first keeps it while it is alive")
		case confirmed || c.boot > self.Boot:
			problem.PassingError(log, "another node has this node's name: give one of them another name")
		default:
			problem.Passing(log, "this node's name is known at another address")
		}
	}
}

// rejoin periodically tries to reach the nodes that are not alive. The library never does,
// so without rejoin a partition would not heal.
func (m *Members) rejoin() {
	a := attempts{next: make(map[string]time.Time), logged: make(map[string]time.Time), file: peerFile{path: m.cfg.PeerFile}}
	if err := a.file.read(); err != nil {
		problem.Passing(m.log, "only the configured addresses are used to join", "err", err)
	}
	for first := true; ; first = false {
		m.forget()
		if len(a.next)+len(a.logged) > 4096 {
			clear(a.next)
			clear(a.logged)
		}
		wait := m.round(&a)
		problem.PeersUnsaved.Set(m.log, problem.Self(), a.file.write(m.known()))
		m.reportDuplicateIDs()
		if first {
			close(m.joinedCh)
		}
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-m.ctx.Done():
			timer.Stop()
			return
		}
	}
}

// attempts is the state of the rejoin loop.
type attempts struct {
	next   map[string]time.Time // earliest time of the next attempt, by address
	logged map[string]time.Time // time of the last log line, by address
	failed map[string]bool      // the addresses that have failed in the present round
	file   peerFile
}

// known returns the addresses of the other nodes, without those that have left.
func (m *Members) known() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []string
	for _, o := range m.others {
		if o.Alive || !o.Leaving {
			all = append(all, o.gossip())
		}
	}
	return all
}

// round tries to join each target once. It returns the time until the next round.
func (m *Members) round(a *attempts) time.Duration {
	before := m.takeEvidence()
	m.mu.Lock()
	list, unconfirmed := m.list, !m.confirmed || m.refused != nil || before.claim != nil
	m.mu.Unlock()
	a.failed = make(map[string]bool)
	targets, configured := m.targets(a, unconfirmed)
	answered := 0
	var stray error
	refusals := make(map[string]error)
	var mu sync.Mutex
	var wg sync.WaitGroup
	slots := make(chan struct{}, parallelJoins)
	for _, addr := range targets {
		slots <- struct{}{}
		wg.Go(func() {
			err := m.enter(addr, configured[addr])
			if err == nil {
				_, err = list.Join([]string{addr})
			}
			<-slots
			m.metrics.rejoined(err)
			mu.Lock()
			defer mu.Unlock()
			refusal, refused := errors.AsType[*peernet.RefusedError](err)
			switch {
			case err == nil:
				answered++
				a.next[addr] = time.Now().Add(aliasInterval)
			case refused && !configured[addr]:
				m.forgetAddress(addr)
			default:
				if refused {
					stray = fmt.Errorf("the node at %s is not in the cluster of this node: %w; %s", addr, err, joinAdvice(refusal))
				} else if refusalKind(err) != nil {
					stray = err
				}
				switch {
				case !configured[addr]:
					m.logFailure(a, addr, err)
				case refusalKind(err) != nil:
					refusals[addr] = err
				default:
					m.reportUnanswered(a, addr, err)
				}
			}
		})
	}
	wg.Wait()
	m.reportRefusals(refusals)
	problem.JoinUnanswered.EndIf(m.log, func(about problem.Subject) bool { return !a.failed[about.Name] })
	m.mu.Lock()
	m.stray = stray
	m.mu.Unlock()
	return m.evaluate(m.takeEvidence(), answered)
}

// joinAdvice returns what an operator can do about a refusal.
func joinAdvice(refusal *peernet.RefusedError) string {
	if refusal.Cluster == "" { // the names differ, or the other node is new: no data is in the way
		return "both nodes need the same --cluster, and a new node needs a member of the cluster in --join"
	}
	return "to join its cluster, start this node with an empty data directory; " +
		"if this node has the current data, stop the other one instead"
}

// enter connects to the address before this node joins there. If the address is configured
// and this node belongs to no cluster yet, it becomes a member of the cluster that it finds.
func (m *Members) enter(addr string, configured bool) error {
	if m.streams == nil {
		return nil
	}
	_, err := m.streams.session(addr, m.cfg.DialTimeout)
	refused, ok := errors.AsType[*peernet.RefusedError](err)
	if ok && configured && refused.Cluster != "" && m.cfg.Network.Cluster() == "" {
		return m.cfg.Network.Join(refused.Cluster)
	}
	if configured && errors.Is(err, peernet.ErrSecret) {
		return cmp.Or(m.clientPort(addr), err)
	}
	return err
}

// forgetAddress removes the dead members with an address that another node has now.
func (m *Members) forgetAddress(addr string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.others, func(_ string, o *member) bool { return !o.Alive && !o.queued && o.gossip() == addr })
}

// targets returns the addresses to join: those of Join and of dead members, without those
// of living members. If all is set, it includes the living members. configured has those of
// Join.
func (m *Members) targets(a *attempts, all bool) (found []string, configured map[string]bool) {
	m.mu.Lock()
	skip := make(map[string]bool)
	add := func(addr string) {
		if !skip[addr] {
			skip[addr] = true
			found = append(found, addr)
		}
	}
	skip[m.self.gossip()] = true
	peers := 0
	for _, o := range m.others {
		switch {
		case o.Alive && all:
			add(o.gossip())
			peers++
		case o.Alive:
			skip[o.gossip()] = true
			peers++
		}
	}
	for _, o := range m.others {
		// A member that has left joins by itself when it starts again.
		if !o.Alive && !o.Leaving {
			add(o.gossip())
		}
	}
	m.mu.Unlock()

	configured = make(map[string]bool)
	var stored []string
	ctx, cancel := context.WithTimeout(m.ctx, m.cfg.DialTimeout)
	defer cancel()
	for _, seed := range m.cfg.Join {
		host, port, err := net.SplitHostPort(seed)
		if err != nil {
			continue
		}
		if validIP(host) {
			configured[seed] = true
			continue
		}
		addrs, err := m.lookup(ctx, host)
		if err != nil {
			m.reportUnanswered(a, seed, err)
			continue
		}
		for _, ip := range addrs {
			configured[net.JoinHostPort(ip.String(), port)] = true
		}
	}
	if peers == 0 {
		stored = a.file.loaded
	}
	for _, addr := range slices.Concat(slices.Sorted(maps.Keys(configured)), stored) {
		// If an address answers but no member advertises it, it belongs to this node, or to
		// another one behind address translation. Try it rarely, unless this node is alone.
		if peers == 0 || time.Now().After(a.next[addr]) {
			add(addr)
		}
	}
	return found, configured
}

// reportUnanswered reports a configured address that could not be joined. It is a condition only until this node
// belongs to a cluster: a healthy cluster can have the addresses of nodes that were replaced.
func (m *Members) reportUnanswered(a *attempts, addr string, err error) {
	if m.cfg.Network != nil && m.cfg.Network.Cluster() == "" {
		a.failed[addr] = true
		problem.JoinUnanswered.Set(m.log, problem.Named(addr), err, "address", addr)
	}
	m.logFailure(a, addr, err)
}

// logFailure logs why an address could not be joined, at most once per logInterval.
func (m *Members) logFailure(a *attempts, addr string, err error) {
	if time.Since(a.logged[addr]) < logInterval {
		m.log.Debug("join failed", "address", addr, "err", err)
		return
	}
	a.logged[addr] = time.Now()
	for _, offline := range []string{"refused", "timeout", "deadline exceeded", "unreachable", "no route", "lookup", "no such host"} {
		if strings.Contains(err.Error(), offline) {
			m.log.Info("no node answers at an address to join", "address", addr, "err", err)
			return
		}
	}
	problem.Passing(m.log, "a node refused this one", "address", addr, "err", err)
}

// evaluate decides from the evidence of a round whether the other nodes accept this node's
// name. It returns the time until the next round.
func (m *Members) evaluate(found evidence, answered int) time.Duration {
	m.mu.Lock()
	confirmedBefore, self := m.confirmed, m.self
	m.mu.Unlock()
	confirmedNow := found.confirmed && !found.selfJoin
	alone := len(m.Alive()) == 1
	var refused *conflictError
	switch {
	case found.claim == nil && !confirmedNow && !alone,
		found.claim != nil && confirmedBefore && answered == 0:
		return m.pause() // there is no new information
	case found.claim == nil, confirmedBefore && confirmedNow:
		// The other nodes accept this node and refuse the other one, or there are no other
		// nodes.
	default:
		refused = &conflictError{Name: self.Name, Mine: self.gossip(), Theirs: found.claim.other}
		// If two nodes start at the same time, the older one keeps the name. The address breaks a tie.
		otherIsOlder := cmp.Or(cmp.Compare(found.claim.boot, self.Boot), cmp.Compare(refused.Theirs, refused.Mine)) < 0
		if confirmedBefore || otherIsOlder {
			refused.Answers = m.answers(found.claim)
		}
	}
	m.mu.Lock()
	m.refused = refused
	m.confirmed = confirmedBefore
	if refused == nil && !confirmedBefore {
		m.confirmed = confirmedNow || len(m.cfg.Join) == 0 // without addresses to join there is nobody to ask
	}
	m.mu.Unlock()
	return m.pause()
}

// pause returns the time until the next round. It is shorter until the other nodes accept
// this node.
func (m *Members) pause() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	awaitsConfirmation := !m.confirmed && len(m.Alive()) > 1
	if m.refused != nil || awaitsConfirmation {
		return min(confirmInterval, m.cfg.RejoinInterval)
	}
	return m.cfg.RejoinInterval
}

// answers returns whether the other node of a conflict is alive. After a change of the
// address, the other node is the previous run of this one, and does not answer.
func (m *Members) answers(c *conflict) bool {
	to, err := net.ResolveUDPAddr("udp", c.other)
	if err != nil {
		return false
	}
	m.mu.Lock()
	list := m.list
	m.mu.Unlock()
	for range conflictPings {
		if _, err := list.Ping(c.name, to); err == nil {
			return true
		}
	}
	return false
}
