package replica

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

type journalFile struct {
	Journal
	records [][]byte
}

// disks are the journals of a group.
type disks map[string]*journalFile

// save lets a second pass, and brings the journals of the running nodes up to date.
func (d disks) save(g *group) {
	g.pass(time.Second)
	for _, name := range g.names {
		for more := true; more; {
			if d[name] == nil {
				d[name] = new(journalFile)
			}
			var record []byte
			record, _, more = g.cores[name].NextRecord(g.now, &d[name].Journal)
			if d[name].records = append(d[name].records, record); record == nil {
				d[name], more = nil, true
			}
		}
	}
}

// blackout ends all nodes, and starts some of them from their journals.
func (d disks) blackout(g *group, back ...string) {
	g.names = nil
	g.pass(2 * time.Second)
	for _, name := range back {
		require.NoError(g.t, g.start(name, g.cores[name].own.Boot+10, asIs).Restore(g.now, d[name].records))
		delete(d, name)
	}
	g.join(back...)
}

func smallLogs(cfg *Config) { cfg.PartSize, cfg.Memory = 200, 0 }

func TestJournal_ListsStayWholeAfterABlackout_ForTheGracePeriod(t *testing.T) {
	g, d := groupOf(t, smallLogs, "n1", "n2", "n3"), make(disks)
	for k, name := range g.names {
		g.fill(name, 20*k, 20)
	}
	d.save(g)
	for n := range 9 { // more than the log keeps tombstones for
		g.publish("n1", "c"+strconv.Itoa(n))
	}
	d.save(g)
	g.lose("n2", "c20")
	d.save(g)
	for range 2 {
		d.blackout(g, "n1", "n2", "n3")
		g.always(grace-2*time.Second, 50, g.names...)
		d.save(g)
	}
	g.publish("n3", "back", host(10), host(30))
	g.pass(2 * time.Second)
	g.always(time.Minute, 2, g.names...)
	g.equal()
}

func TestJournal_KeepsTheInstancesOfANodeThatStaysAway(t *testing.T) {
	g, d := groupOf(t, asIs, "n1", "n2", "n3"), make(disks)
	g.fill("n3", 0, 5)
	d.save(g)
	d.blackout(g, "n1", "n2")
	g.always(silentGrace-time.Second, 5, g.names...)
	g.pass(2 * time.Second)
	g.always(time.Second, 0, g.names...)
}

func TestJournal_OfANodeThatHadCrashedEarlier_BringsNothingBack(t *testing.T) {
	g, d := groupOf(t, func(cfg *Config) { cfg.PartSize = 200 }, "n1", "n2", "n3"), make(disks)
	g.fill("n1", 0, 5)
	g.fill("n2", 5, 5)
	d.save(g)
	g.die("n1", Refused)
	g.publish("n2", "c5")
	g.pass(2 * grace)
	d.save(g)
	d.blackout(g, "n1", "n2", "n3")
	for !g.cores["n1"].Loaded() {
		g.always(Tick, 4, "n2", "n3")
	}
	g.always(grace/2, 4, g.names...)
}

func TestJournal_ReadersSeeOnlyTheLastState(t *testing.T) {
	g, d := groupOf(t, asIs, "n1"), make(disks)
	g.fill("n1", 0, 2)
	d.save(g)
	g.publish("n1", "c0")
	d.save(g)
	c, changes := g.start("n1", 2, asIs), 0
	c.table.Watch(func(consistency.Change) { changes++ })
	require.NoError(t, c.Restore(g.now, d["n1"].records))
	require.Equal(t, 1, changes)
}

func TestCore_AnOverloadedPeerPostponesRemovals_ForALimitedTime(t *testing.T) {
	for name, c := range map[string]struct {
		lose            func(*group)
		overload, stays time.Duration
	}{
		"connection":          {func(g *group) { g.lose("n1", "c0") }, time.Minute, time.Minute + returnTime},
		"connection, endless": {func(g *group) { g.lose("n1", "c0") }, time.Hour, consistency.LongestPostponement},
		"node":                {func(g *group) { g.die("n1", Refused) }, time.Minute, time.Minute + grace},
		"node, endless":       {func(g *group) { g.die("n1", Refused) }, time.Hour, consistency.LongestPostponement},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.fill("n1", 0, 2)
			until := g.now.Add(2*time.Second + c.overload)
			g.cores["n3"].cfg.Overloaded = func() bool { return g.now.Before(until) }
			g.pass(time.Second)
			g.publish("n1", "c1") // a deregistration does not wait
			g.pass(time.Second)
			c.lose(g)
			g.always(c.stays-2*time.Second, 1, g.names...)
			g.pass(4 * time.Second)
			g.always(time.Second, 0, g.names...)
		})
	}
}

func TestJournal_TheGracePeriodBeginsWithALeader(t *testing.T) {
	g, d := groupOf(t, asIs, "n1"), make(disks)
	g.fill("n1", 0, 1)
	d.save(g)
	d.blackout(g, "n1")
	elected := g.now.Add(20 * time.Second)
	g.cores["n1"].cfg.Contact = func() bool { return g.now.After(elected) }
	g.always(19*time.Second+grace, 1, "n1")
	g.pass(2 * time.Second)
	require.Zero(t, g.shows("n1"))
}

func TestJournal_AnOldRemovalNeedsNoLeader(t *testing.T) {
	g, d := groupOf(t, asIs, "n1", "n2"), make(disks)
	g.fill("n2", 0, 2)
	d.save(g)
	g.die("n1", Refused)
	g.lose("n2", "c0")
	g.pass(2 * grace)
	d.save(g)
	d.blackout(g, "n1")
	g.cores["n1"].cfg.Contact = func() bool { return false }
	g.pass(2 * missed)
	require.NoError(t, g.start("n2", 12, asIs).Restore(g.now, d["n2"].records))
	g.join(g.names...)
	g.pass(time.Second)
	require.Equal(t, 1, g.shows("n1"))
}

func TestCore_ADeregisteredOrphanStaysHidden_WhenItsTombstoneGoesFirst(t *testing.T) {
	g := groupOf(t, func(cfg *Config) {
		cfg.Owns = func(string, func(string) bool) bool { return false }
	}, "n1", "n2", "n3")
	g.publish("n3", "first", host(1))
	g.http("n3", host(2))
	g.pass(time.Second)
	g.die("n3", Silent)
	g.publish("n2", "second", host(1))
	g.publish("n2", "second")
	g.deregister("n2", host(2))
	g.pass(time.Second)
	g.die("n2", Left)
	g.always(2*silentGrace, 0, "n1")
}
