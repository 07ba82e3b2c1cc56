package lifecycle

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// at returns the stamp of a second.
func at(second int) naming.Stamp {
	return naming.Stamp(1 << 50).Add(time.Duration(second) * time.Second)
}

// registered returns the entry of a publisher that has registered once, at a node with its name.
func registered(kind Kind, name string, second int) Entry {
	s := Request{Kind: kind, Time: at(second), Opened: at(second)}.Register(nil)
	if kind == Heartbeat {
		return Entry{Statement: s, Publisher: "address", Node: name}
	}
	return Entry{Statement: s, Publisher: name, Node: name}
}

func (e Entry) heardAt(second int) Entry { e.Heard = at(second); return e }

func (e Entry) being(s Liveness) Entry { e.Liveness = s; return e }

func (e Entry) with(change func(*Entry)) Entry { change(&e); return e }

func (e Entry) deregisteredAt(second int) Entry {
	e.Statement = Request{Kind: e.Kind, Time: at(second), Previous: e.Statement, Registered: true}.Deregister(nil)
	return e.being(Ended)
}

func listedNodes(all []Entry) (nodes []string) {
	Resolve(all)
	for _, e := range all {
		if e.Listed {
			nodes = append(nodes, e.Node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

func TestResolve(t *testing.T) {
	t.Parallel()
	first, second := registered(Connection, "a", 1), registered(Connection, "b", 5)
	http, adopted := registered(Heartbeat, "a", 1), registered(Heartbeat, "b", 1).with(func(e *Entry) { e.Adopted = true })
	expired := registered(Heartbeat, "c", 1).with(func(e *Entry) {
		e.Liveness = Ended
		e.Expired = true
	})
	for name, c := range map[string]struct {
		all    []Entry
		listed []string
	}{
		"two publishers":             {[]Entry{first, second}, []string{"a", "b"}},
		"a move":                     {[]Entry{first.being(Orphan), second}, []string{"b"}},
		"a move, then a crash":       {[]Entry{first.being(Orphan), second.being(Ended)}, nil},
		"an unconfirmed crash":       {[]Entry{first.being(Orphan), second.being(Unconfirmed)}, []string{"a"}},
		"a second process crashes":   {[]Entry{first, second.being(Ended)}, []string{"a"}},
		"a node resumes":             {[]Entry{first.with(func(e *Entry) { e.Covered = true }), second.being(Ended)}, nil},
		"a deregistration":           {[]Entry{first, second.deregisteredAt(9)}, nil},
		"heard since":                {[]Entry{first.heardAt(6).being(Orphan), second.deregisteredAt(9)}, []string{"a"}},
		"a predecessor deregisters":  {[]Entry{first.deregisteredAt(9), second.being(Orphan)}, []string{"b"}},
		"a copy":                     {[]Entry{first.being(Orphan), registered(Copy, "b", 5)}, []string{"a", "b"}},
		"a copy is withdrawn":        {[]Entry{first, registered(Copy, "b", 5).deregisteredAt(9)}, []string{"a"}},
		"HTTP, a later heartbeat":    {[]Entry{http.heardAt(9), registered(Heartbeat, "b", 1).deregisteredAt(5)}, nil},
		"HTTP, a successor":          {[]Entry{http.deregisteredAt(3), registered(Heartbeat, "b", 5)}, []string{"b"}},
		"HTTP, newer but not held":   {[]Entry{http, registered(Heartbeat, "b", 5).being(Orphan)}, []string{"b"}},
		"HTTP, adopted":              {[]Entry{http.being(Orphan), adopted}, []string{"b"}},
		"HTTP, adopted by mistake":   {[]Entry{http, adopted}, []string{"a"}},
		"HTTP, expired elsewhere":    {[]Entry{http.being(Orphan), adopted, expired}, nil},
		"HTTP, held despite that":    {[]Entry{http, expired}, []string{"a"}},
		"HTTP and gRPC deregistered": {[]Entry{http, second.deregisteredAt(9)}, []string{"a"}},
	} {
		require.Equal(t, c.listed, listedNodes(slices.Clone(c.all)), name)
		slices.Reverse(c.all)
		require.Equal(t, c.listed, listedNodes(c.all), "%s, in reverse order", name)
	}
}

func TestRespond(t *testing.T) {
	t.Parallel()
	own, later := registered(Connection, "a", 1), registered(Connection, "b", 5)
	http, moved := registered(Heartbeat, "a", 1), registered(Heartbeat, "b", 1).heardAt(5)
	for name, c := range map[string]struct {
		own, other    Entry
		lastHeartbeat int
		want          Response
	}{
		"a later connection":        {own: own, other: later, want: Ask},
		"answered since":            {own: own.heardAt(6), other: later, want: Keep},
		"an earlier connection":     {own: later, other: own.heardAt(6), want: Keep},
		"lost, and moved":           {own: own.being(Orphan), other: later, want: Withdraw},
		"lost, beside another":      {own: own.heardAt(6).being(Orphan), other: later, want: Keep},
		"heartbeats go elsewhere":   {own: http, other: moved, lastHeartbeat: 4, want: Withdraw},
		"heartbeats have come back": {own: http, other: moved, lastHeartbeat: 6, want: Refresh},
		"deregistered elsewhere":    {own: http, other: moved.deregisteredAt(7), lastHeartbeat: 9, want: Withdraw},
	} {
		all := []Entry{c.own, c.other}
		Resolve(all)
		require.Equal(t, c.want, Respond(&all[0], at(c.lastHeartbeat), all), name)
	}
}

// The shortcut for addresses with many publishers must not change the result of the rules.
func TestResolve_CoversAsIfAllPairsWereCompared(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		all := make([]Entry, 1+random.IntN(6))
		for n := range all {
			second := random.IntN(8)
			e := registered(Kind(random.IntN(3)), strconv.Itoa(n), second).heardAt(second + random.IntN(4))
			all[n] = e.being(Liveness(random.IntN(3) * random.IntN(3)))
			if random.IntN(4) == 0 {
				all[n] = e.deregisteredAt(second + 4)
			}
		}
		before := slices.Clone(all)
		Resolve(all)
		for n := range before {
			e := &before[n]
			want := e.listable() && anyOf(before, func(o *Entry) bool { return covers(o, e) })
			require.Equal(t, want, all[n].Covered, "entry %d of %+v", n, before)
		}
	}
}

// A node has two entries of one connection while it fetches a log again.
func TestResolve_AnUnconfirmedRemovalOfTheSameConnectionCoversNothing(t *testing.T) {
	all := []Entry{
		{Statement: Statement{Time: 20, Heard: 20, Since: 20, Ends: 10}, Publisher: "c", Liveness: Orphan},
		{Statement: Statement{Time: 30, Heard: 30, Since: 20, Ends: 10}, Publisher: "c", Liveness: Unconfirmed},
	}
	Resolve(all)
	require.True(t, all[0].Listed)
}
