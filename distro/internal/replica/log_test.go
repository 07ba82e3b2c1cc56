package replica

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// The places of a log are compared with a plain list of the newest changes.
func TestLog_RandomChanges(t *testing.T) {
	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 1))
		l := &log{Origin: Origin{}}
		all := make([]*entry, 100<<(2*(seed%4)))
		for n := range all {
			all[n] = &entry{log: l, state: removed}
		}
		seq := uint64(0)
		expect := func(from uint64) {
			var want, have []slot
			for _, e := range all {
				if e.seq > from {
					want = append(want, slot{e.seq, e})
				}
			}
			slices.SortFunc(want, func(a, b slot) int { return int(a.seq) - int(b.seq) })
			l.after(from, func(e *entry) bool {
				have = append(have, slot{e.seq, e})
				return true
			})
			require.Len(t, have, len(want), "seed %d", seed)
			for n := range want {
				require.Equal(t, want[n].seq, have[n].seq, "seed %d", seed)
				require.Same(t, want[n].e, have[n].e, "seed %d", seed)
			}
		}
		for step := range 60_000 {
			n := random.IntN(len(all))
			if random.IntN(2) == 0 { // some change more often
				n /= 10
			}
			seq += 1 + random.Uint64N(3)
			l.put(all[n], address{hash: uint64(n)}, seq, []state{live, removed}[random.IntN(2)])
			if step%6000 == 0 {
				expect(0)
				expect(random.Uint64N(seq + 1))
				expect(seq)
			}
		}
		live, digest := uint64(0), uint64(0)
		for n, e := range all {
			if e.seq != 0 && e.state == 0 {
				live++
				digest ^= number(address{hash: uint64(n)}, e.seq)
			}
		}
		require.Equal(t, live, l.live)
		require.Equal(t, digest, l.digest)
	}
}

// Parts of a log that changes meanwhile arrive in any order, and more than once. Its origin
// forgets tombstones without regard to the receiver.
func TestLog_PartsInAnyOrder(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 2))
		now := time.UnixMilli(simStart)
		start := func(name string) *Core {
			cfg := DefaultConfig()
			cfg.Origin, cfg.Memory, cfg.PartSize = Origin{name, 1}, 10*Tick, 300
			return New(cfg, consistency.NewDataStore(), now)
		}
		from, to := start("n1"), start("n2")
		tick := func() {
			now = now.Add(Tick)
			from.Tick(now)
			to.Tick(now)
		}
		replica := func() *log { return to.log(from.own.Origin) }
		send := func(after uint64) part {
			b, _ := from.encodePart(from.own, after)
			return reader(b).readPart()
		}
		var late []part
		for range 200 {
			n := random.IntN(20)
			p := consistency.Publication{Service: serviceKey("s"), Publisher: "c" + strconv.Itoa(n)}
			if random.IntN(3) > 0 {
				i := host(n)
				i.Weight = float64(random.IntN(100))
				p.Instances = append(p.Instances, i)
			}
			from.Publish(now, p)
			for _, after := range []uint64{replica().length, replica().length, random.Uint64N(from.own.length + 1)} {
				if after <= from.own.length && random.IntN(4) == 0 {
					late = append(late, send(after))
				}
			}
			for len(late) > 0 && random.IntN(2) == 0 {
				k := random.IntN(len(late))
				to.apply(replica(), &late[k])
				if random.IntN(3) > 0 {
					late = slices.Delete(late, k, k+1)
				}
			}
			tick()
		}
		from.cfg.Memory = time.Hour // its floor stays where it is
		for range 100 {
			if replica().length < from.own.length || !replica().complete() {
				p := send(replica().length)
				to.apply(replica(), &p)
			}
		}
		replica().floor = from.own.floor
		for range 5 { // the outdated replica goes
			tick()
		}
		a, b := from.own, replica()
		require.Equal(t, []any{a.length, a.floor, a.live, a.digest}, []any{b.length, b.floor, b.live, b.digest}, "seed %d", seed)
		require.Len(t, to.entries, len(from.entries), "seed %d", seed)
		want, _ := from.table.Service(serviceKey("s"))
		have, _ := to.table.Service(serviceKey("s"))
		require.Equal(t, want.Instances, have.Instances, "seed %d", seed)
	}
}

// A node was partitioned for so long that tombstones are forgotten which it has not got.
func TestCore_ATransferFromTheStart(t *testing.T) {
	g := groupOf(t, func(cfg *Config) { cfg.Memory, cfg.PartSize = 0, 500 }, "n1", "n2", "n3")
	g.fill("n1", 0, 40)
	g.pass(time.Second)
	g.drop = isolate("n2")
	for _, o := range []string{"n1", "n3"} {
		g.observe("n2", o, false, Silent)
		g.observe(o, "n2", false, Silent)
	}
	for n := range 40 {
		publisher := "c" + strconv.Itoa(n)
		switch n % 4 {
		case 0:
			g.publish("n1", publisher)
		case 1:
			changed := host(n)
			changed.Weight = 7
			g.publish("n1", publisher, changed)
		case 2:
			g.publish("n3", "moved"+publisher, host(n))
			g.lose("n1", publisher)
		}
	}
	g.pass(5 * time.Second)
	g.drop = func(from, to string, m *Message) bool { // the log of n3 arrives late
		return from == "n3" && to == "n2" && len(m.parts) > 0 && g.now.UnixMilli()/5000%2 == 0
	}
	changed := 0
	gone := make(map[int]bool)
	g.cores["n2"].table.Listen(func(consistency.ServiceChanged) {
		changed++
		for n := range 40 {
			gone[n] = gone[n] || !slices.ContainsFunc(g.instances("n2"), func(i *naming.Registration) bool {
				return i.Key() == host(n).Key()
			})
		}
	})
	g.join(g.names...)
	g.pass(20 * time.Second)
	g.drop = nil
	g.pass(5 * time.Second)
	g.equal()
	require.Equal(t, 30, g.shows("n2"))
	for n, gone := range gone {
		require.Equal(t, n%4 == 0, gone, "instance %d", n)
	}
	require.Less(t, changed, 20)
	require.Zero(t, g.cores["n2"].State(g.now).Repairs)
}

// Rule 3: a replica that differs, because of a program fault, is fetched again.
func TestCore_ADifferenceIsRepaired(t *testing.T) {
	for name, damage := range map[string]func(c *Core, l *log){
		"entry missing": func(c *Core, l *log) {
			c.lose(c.find(l, c.service(serviceKey("s")).at(host(7).Key()), "c7"))
		},
		"entry that never was": func(c *Core, l *log) {
			a := c.service(serviceKey("s")).at(host(9999).Key())
			e := c.enter(l, a, "ghost", host(9999))
			c.change(e, a, func() { l.put(e, a, 1, live) })
		},
		"entry with old content": func(c *Core, l *log) {
			a := c.service(serviceKey("s")).at(host(8).Key())
			e := c.find(l, a, "c8")
			c.change(e, a, func() {
				e.instance = e.instance.With(func(i *naming.Registration) { i.Weight = 9 })
				l.put(e, a, 1, live)
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.fill("n1", 0, 300)
			g.fill("n1", 0, 300) // again, so that the first places are void
			g.pass(time.Second)
			n2 := g.cores["n2"]
			n2.begin(g.now)
			damage(n2, n2.logs[Origin{"n1", 1}])
			n2.flush()
			require.NotEqual(t, g.instances("n1"), g.instances("n2"))
			g.pass(3 * time.Second)
			g.equal()
			require.EqualValues(t, 1, n2.State(g.now).Repairs)
		})
	}
}

func TestCore_ALastingDifferenceIsFetchedOncePerGracePeriod(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.fill("n1", 0, 3)
	g.pass(time.Second)
	g.cores["n1"].own.digest++
	n2 := g.cores["n2"]
	g.pass(n2.cfg.Grace * 3 / 2)
	require.EqualValues(t, 2, n2.State(g.now).Repairs)
	require.Equal(t, 3, g.shows("n2"))
}

func TestCore_AForgottenTombstoneTakesNoMemory(t *testing.T) {
	const count = 1000
	g := groupOf(t, func(cfg *Config) { cfg.Memory = 0 }, "n1", "n2")
	g.fill("n1", 0, count)
	g.pass(time.Second)
	for n := range count {
		g.publish("n1", "c"+strconv.Itoa(n))
	}
	g.pass(20 * time.Second)
	for name, c := range g.cores {
		l := c.logs[Origin{"n1", 1}]
		require.Empty(t, c.entries, name)
		require.Empty(t, l.tombstones, name)
		require.Empty(t, l.pages, name)
	}
}

// A tombstone that a transfer from the start does not confirm is forgotten. It does not
// become an instance again that waits for its removal.
func TestCore_AForgottenTombstoneStaysRemoved(t *testing.T) {
	g := groupOf(t, func(cfg *Config) { cfg.Memory = 0 }, "n1", "n2", "n3")
	g.fill("n1", 0, 5)
	g.pass(time.Second)
	g.publish("n1", "c0")
	g.pass(20 * time.Millisecond)
	require.Equal(t, 4, g.shows("n2"))
	g.drop = isolate("n2")
	g.observe("n1", "n2", false, Silent)
	g.publish("n1", "c1")
	g.pass(time.Second)
	g.fill("n1", 5, 1)
	g.publish("n2", "other", host(0))
	g.drop = cut("n3", "n2") // so that n2 cannot finish a sync round
	g.join(g.names...)
	g.pass(time.Second)
	require.Equal(t, 6, g.shows("n2"), "c1 waits for a sync round")
	g.publish("n2", "other")
	g.always(10*time.Second, 5, "n2")
	g.drop = nil
	g.pass(5 * time.Second)
	require.Equal(t, 4, g.shows("n2"))
	g.equal()
}

func TestCore_ATransferThatAPeerFinishesSkipsNothing(t *testing.T) {
	g := groupOf(t, func(cfg *Config) { cfg.PartSize = 500 }, "n1", "n2", "n3")
	g.publish("n1", "moves to the end", host(100))
	g.pass(time.Second)
	g.drop = isolate("n3")
	g.publish("n1", "moves to the end")
	g.fill("n1", 0, 40)
	g.pass(time.Second)
	origin := g.cores["n1"].own.Origin
	g.drop = func(from, to string, _ *Message) bool { // n3 gets one part from n1
		return from == "n2" || to == "n2" || g.cores["n3"].logs[origin].length > 1
	}
	g.publish("n1", "moves to the end", host(100))
	g.pass(2 * time.Second)
	require.False(t, g.cores["n3"].logs[origin].complete())
	g.drop = nil
	g.die("n1", Refused)
	g.pass(5 * time.Second)
	require.Empty(t, g.cores["n3"].table.AtAddress(serviceKey("s"), host(100).IP, host(100).Port))
	require.Equal(t, g.cores["n2"].logs[origin].digest, g.cores["n3"].logs[origin].digest)
}
