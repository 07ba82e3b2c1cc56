package confirm

import (
	"cmp"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/cluster/fanout"
)

// visit is a receipt of a scenario. Its times are milliseconds; it has not left if to is 0.
type visit struct {
	node     string
	from, to int
	state    State
	heard    int // 0: until it left
	stays    int // after it has left; 0: the grace period
	kind     Identity
	self     Identity
	closed   bool
	roams    bool
}

// The wait of a scenario begins after a minute.
const waitBeginsMs = 60_000

// waitingFor returns the beginnings of the visits that are pending or lost. The clock of n2 is ahead by a duration.
func waitingFor(visits []visit, ahead time.Duration) (begins []int) {
	zero := time.Now().Add(-waitBeginsMs * time.Millisecond)
	clocks := map[string]time.Duration{"n1": 0, "n2": ahead, "n3": 0}
	receipts := make(map[string][]Receipt[int])
	for _, v := range visits {
		at := func(ms int) Moment { return MomentOf(zero.Add(clocks[v.node] + time.Duration(ms)*time.Millisecond)) }
		r := Receipt[int]{Kind: v.kind, Self: v.self, Roams: v.roams, State: v.state, Joined: at(v.from), Row: &v.from}
		if v.to != 0 {
			r.Heard = at(cmp.Or(v.heard, v.to))
			r.Left = at(v.to)
			r.Until = at(v.to + cmp.Or(v.stays, 180_000))
			r.Closed = v.closed
		}
		receipts[v.node] = append(receipts[v.node], r)
	}
	statuses := make(map[string]Status)
	for node, offset := range clocks {
		statuses[node] = Status{Now: MomentOf(time.Now().Add(offset))}
	}
	outcome := new(Roster[int]).Update(new(Nodes).Observe(time.Now(), statuses, nil), receipts)
	for _, r := range slices.Concat(outcome.Pending, outcome.Lost) {
		begins = append(begins, *r.Row)
	}
	slices.Sort(begins)
	return begins
}

func TestUpdate_EachArrivalStandsForOneDeparture(t *testing.T) {
	lost := visit{node: "n1", from: 1, to: 10_000}
	has := func(node string, from, to int) visit { return visit{node: node, from: from, to: to, state: Confirmed} }
	for name, c := range map[string]struct {
		visits []visit
		want   []int
	}{
		"not back":                 {[]visit{lost}, []int{1}},
		"given up":                 {[]visit{{node: "n1", from: 1, to: 10_000, stays: 5000}}, nil},
		"has left with the change": {[]visit{has("n1", 1, 10_000)}, nil},
		"back at another node":     {[]visit{lost, has("n2", 10_001, 0)}, nil},
		"back without the change":  {[]visit{lost, {node: "n2", from: 10_001}}, []int{10_001}},
		"back a moment too early":  {[]visit{lost, has("n2", 9500, 0)}, nil},
		"back twice":               {[]visit{lost, {node: "n2", from: 10_001, to: 10_002}, has("n3", 10_003, 0)}, nil},
		"back, and then ended": {
			[]visit{lost, {node: "n2", from: 11_000, to: 12_000, stays: 5000, closed: true}}, nil,
		},
		"another client arrives": {[]visit{lost, {node: "n1", from: 10_001, state: Confirmed, kind: 2}}, []int{1}},
		"an older twin":          {[]visit{lost, has("n2", 5000, 0)}, []int{1}},
		"twins that arrived together": {
			[]visit{{node: "n1", from: 1, to: 100}, {node: "n2", from: 2, to: 101}, has("n3", 105, 0)}, []int{1},
		},
		"both twins are back": {
			[]visit{lost, {node: "n2", from: 2, to: 10_001}, has("n3", 10_005, 0), has("n3", 10_006, 0)}, nil,
		},
		"a confirmed twin that left at once takes the arrival": {
			[]visit{has("n1", 0, 10_000), lost, has("n2", 11_000, 0)}, []int{1},
		},
		"a twin that has ended long ago takes no arrival": {
			[]visit{lost, {node: "n2", from: 2, to: 11_000, stays: 5000, state: Confirmed}, has("n3", 30_000, 0)}, nil,
		},
		"moved before its node noticed": {
			[]visit{{node: "n1", from: 1, heard: 10_000, to: 30_000}, has("n2", 18_000, 0)}, nil,
		},
		"a twin polls on beside a frozen poll": {[]visit{
			{node: "n1", from: 1, heard: 1, to: 10_000},
			{node: "n1", from: 10_001, heard: 10_001, to: 40_000},
			{node: "n2", from: 5000, heard: 5000, to: 35_000, state: Confirmed},
			has("n2", 35_001, 0),
		}, []int{10_001}},
	} {
		for _, ahead := range []time.Duration{0, time.Hour, -time.Hour} {
			synctest.Test(t, func(t *testing.T) {
				require.Equal(t, c.want, waitingFor(c.visits, ahead), "%s, with a clock that is %v ahead", name, ahead)
			})
		}
	}
}

func TestUpdate_AnIdentityLinksTheStaysOfOneClient(t *testing.T) {
	frozen := visit{node: "n1", from: 1, to: 10_000, self: 7}
	stopped := visit{node: "n1", from: 1, to: 10_000, self: 7, closed: true}
	other := visit{node: "n2", from: 20_000, self: 8, state: Confirmed}
	udp := visit{node: "n2", from: 5, self: 7, roams: true, state: Confirmed}
	for name, c := range map[string]struct {
		visits []visit
		want   []int
	}{
		"half-open connection": {
			[]visit{{node: "n1", from: 1, self: 7}, {node: "n2", from: 9, self: 7, state: Confirmed}}, nil,
		},
		"only the newest one counts": {
			[]visit{{node: "n1", from: 1, self: 7, state: Confirmed}, {node: "n2", from: 9, self: 7}}, []int{9},
		},
		"a twin replaces no lost one": {[]visit{frozen, other}, []int{1}},
		"a restart replaces":          {[]visit{stopped, other}, nil},
		"a twin that only reconnects": {[]visit{stopped, {node: "n3", from: 2, to: 9000, self: 8}, other}, []int{1}},
		"UDP confirms at each node":   {[]visit{{node: "n1", from: 1, self: 7, roams: true}, udp}, []int{1}},
		"UDP has expired at one node": {[]visit{{node: "n1", from: 9, to: 10_000, self: 7, roams: true}, udp}, nil},
		"UDP has expired at all nodes": {[]visit{
			{node: "n1", from: 1, to: 8000, self: 7, roams: true}, {node: "n2", from: 5, to: 9000, self: 7, roams: true},
		}, []int{5}},
	} {
		synctest.Test(t, func(t *testing.T) { require.Equal(t, c.want, waitingFor(c.visits, 0), name) })
	}
}

func TestUpdate_AnArrivingClientIsPendingOnlyIfItMayHaveTheOldState(t *testing.T) {
	const later = waitBeginsMs + 1
	arriving := visit{node: "n2", from: later, state: Arriving}
	for name, c := range map[string]struct {
		visits []visit
		want   []int
	}{
		"new":                    {[]visit{arriving}, nil},
		"before the wait":        {[]visit{{node: "n2", from: 1, state: Arriving}}, []int{1}},
		"after a pending stay":   {[]visit{{node: "n1", from: 1, to: 10_000}, arriving}, []int{later}},
		"after a confirmed stay": {[]visit{{node: "n1", from: 1, to: 10_000, state: Confirmed}, arriving}, nil},
		"and has then left again": {
			[]visit{{node: "n1", from: 1, to: 2}, {node: "n2", from: 3, to: 4, state: Arriving}}, []int{3},
		},
	} {
		synctest.Test(t, func(t *testing.T) { require.Equal(t, c.want, waitingFor(c.visits, 0), name) })
	}
}

func TestUpdate_AClientThatItsNodeForgetsIsLostForTheGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var nodes Nodes
		var roster Roster[int]
		answer := func(run uint64, receipts ...Receipt[int]) Outcome[int] {
			status := Status{Run: run, Now: MomentOf(time.Now()), Grace: time.Minute}
			round := nodes.Observe(time.Now(), map[string]Status{"n1": status}, nil)
			return roster.Update(round, map[string][]Receipt[int]{"n1": receipts})
		}
		require.Len(t, answer(1, Receipt[int]{Joined: 1}).Pending, 1)
		silent := nodes.Observe(time.Now(), nil, []fanout.Failure{{Node: "n1", Err: errors.New("refused")}})
		require.Len(t, roster.Update(silent, nil).Pending, 1)
		outcome := answer(2)
		require.Equal(t, time.Minute, outcome.LostFor())
		synctest.Sleep(time.Minute)
		require.Zero(t, answer(2))
		require.Empty(t, roster.Forgotten)
	})
}
