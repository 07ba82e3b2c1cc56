package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// address runs the commands of a scenario. It calls the package as package replica does, but all nodes share one view,
// and it carries out no response.
type address struct {
	t         *testing.T
	all       []Entry // the shared view
	delayed   []Entry // written, but not in the view yet
	clients   map[string]*client
	decisions []string
}

// client is what only the node of an entry knows.
type client struct {
	opened        naming.Stamp
	lastHeartbeat naming.Stamp
}

func (a *address) run(c command) {
	switch c.verb {
	case "reset":
		*a = address{t: a.t}
		return
	case "deliver":
		for _, e := range a.delayed {
			a.apply(e)
		}
		a.delayed = nil
		return
	}
	e := a.entry(c.entry)
	switch c.verb {
	case "register", "deregister", "withdraw":
		a.request(&e, c)
	case "heartbeat":
		a.heartbeat(&e, c.times["at"])
	case "adopt":
		s := a.listedEntry(e.Publisher).Statement
		s.Adopted = true
		a.takeOver(&e, s)
	case "answer":
		e.Heard = c.times["at"]
	case "close":
		e.Statement = e.Disconnected(c.times["at"], c.times["return-by"])
		e.Liveness = Orphan
	case "mark":
		// A node that resumes after its grace period does not hold its entries while anything supersedes them.
		e.Covered = e.Covered || e.Liveness == Ended
		e.Liveness = Liveness(slices.Index(livenessNames(), c.words[0]))
		e.Expired = slices.Contains(c.words, "expired")
	default:
		a.t.Fatalf("unknown command %q", c.verb)
	}
	if slices.Contains(c.words, "delayed") {
		a.delayed = put(a.delayed, e)
		return
	}
	a.apply(e)
}

func (a *address) request(e *Entry, c command) {
	own := a.client(c.entry)
	now := c.times["at"]
	if e.Kind == Heartbeat {
		own.opened = now
	}
	own.opened = cmp.Or(c.times["opened"], own.opened, now)
	previous := e
	// A link withdraws copies in the name of its previous connection, which may have been at another node.
	if c.verb != "register" && e.Kind != Heartbeat {
		previous = cmp.Or(a.listedEntry(e.Publisher), e)
	}
	r := Request{
		Kind: e.Kind, Time: now, Opened: own.opened, Previous: previous.Statement, Registered: !isTombstone(previous),
	}
	if r.Late() {
		a.decide(e, "late request ignored")
		return
	}
	all := a.viewOf(e.Node)
	e.Expired = false
	e.Liveness = Ended
	switch c.verb {
	case "deregister":
		e.Statement = r.Deregister(all)
	case "withdraw":
		e.Statement = r.Withdraw(all)
	default:
		e.Statement = r.Register(all)
		e.Liveness = Attached
		if e.Kind == Heartbeat || !r.Registered {
			a.decide(e, className(Statement{Kind: e.Kind, Since: e.Since}, r.Opened, all))
		}
	}
}

func (a *address) heartbeat(e *Entry, now naming.Stamp) {
	listed := a.listedEntry(e.Publisher)
	require.NotNil(a.t, listed, "the client of a heartbeat must be listed")
	ownsTimer := nameOf(listed) == nameOf(e) && !e.Adopted
	if ownsTimer && !Challenged(listed, a.all) {
		a.client(nameOf(e)).lastHeartbeat = now
		return
	}
	s := listed.Statement
	s.Heard = now
	s.Adopted = false
	a.takeOver(e, s)
}

func (a *address) takeOver(e *Entry, s Statement) {
	a.client(nameOf(e)).opened = s.Since
	s.Ends = max(s.Ends, e.Ends)
	s.Life = Inherit(s, s.Since, a.viewOf(e.Node))
	e.Statement = s
	e.Liveness = Attached
	e.Expired = false
}

// apply puts an entry into the view, and corrects the lives that it may affect.
func (a *address) apply(changed Entry) {
	a.all = put(a.all, changed)
	Resolve(a.all)
	for n := range a.all {
		e := &a.all[n]
		affected := isTombstone(&changed) || changed.Life.Left > e.Life.Left
		if e.Liveness != Attached || !affected {
			continue
		}
		opened := a.client(nameOf(e)).opened
		if life := Inherit(e.Statement, opened, a.all); life != e.Life {
			a.decide(e, "corrected as "+className(e.Statement, opened, a.all))
			e.Life = life
		}
	}
}

func (a *address) decide(e *Entry, text string) {
	a.decisions = append(a.decisions, nameOf(e)+": "+text)
}

// viewOf returns the entries that a node has, which include its own delayed ones.
func (a *address) viewOf(node string) []Entry {
	all := slices.Clone(a.all)
	for _, e := range a.delayed {
		if e.Node == node {
			all = put(all, e)
		}
	}
	return all
}

// entry returns the latest entry with a name such as grpc1@a, or http@a/2 for a later run of the node.
func (a *address) entry(name string) Entry {
	for _, e := range slices.Concat(a.delayed, a.all) {
		if nameOf(&e) == name {
			return e
		}
	}
	publisher, run, _ := strings.Cut(name, "@")
	node, bootText, _ := strings.Cut(run, "/")
	boot, err := strconv.ParseUint(cmp.Or(bootText, "0"), 10, 64)
	require.NoError(a.t, err, name)
	kinds := map[string]Kind{"grpc": Connection, "http": Heartbeat, "link": Copy}
	kind, known := kinds[strings.TrimRight(publisher, "0123456789")]
	require.True(a.t, known, "the kind of %q", name)
	return Entry{Statement: Statement{Kind: kind}, Publisher: publisher, Node: node, Boot: boot, Liveness: Ended}
}

// listedEntry returns nil if no entry of the publisher is listed.
func (a *address) listedEntry(publisher string) *Entry {
	for n := range a.all {
		if e := &a.all[n]; e.Listed && e.Publisher == publisher {
			return e
		}
	}
	return nil
}

func (a *address) client(name string) *client {
	if a.clients == nil {
		a.clients = make(map[string]*client)
	}
	if a.clients[name] == nil {
		a.clients[name] = new(client)
	}
	return a.clients[name]
}

// put replaces the entry with the name of e, or appends e.
func put(all []Entry, e Entry) []Entry {
	n := slices.IndexFunc(all, func(o Entry) bool { return nameOf(&o) == nameOf(&e) })
	if n < 0 {
		return append(all, e)
	}
	all[n] = e
	return all
}

func nameOf(e *Entry) string {
	if e.Boot == 0 {
		return e.Publisher + "@" + e.Node
	}
	return fmt.Sprintf("%s@%s/%d", e.Publisher, e.Node, e.Boot)
}

func isTombstone(e *Entry) bool { return e.Liveness != Attached && e.Liveness != Orphan }

func className(s Statement, opened naming.Stamp, all []Entry) string {
	r := newRegistration(s, opened, all)
	names := []string{
		reconnect: "reconnect", firstSeen: "firstSeen", restart: "restart", overlappingSuccessor: "overlappingSuccessor",
		otherProtocol: "otherProtocol",
	}
	class, _ := r.classify(all)
	return names[class]
}
