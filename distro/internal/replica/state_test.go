package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// restart ends the process of a node and starts it again with what it has saved.
func (g *group) restart(name string, boot uint64) {
	g.t.Helper()
	saved := g.cores[name].save()
	g.stop(name)
	g.pass(time.Second)
	require.NoError(g.t, g.start(name, boot, asIs).Load(g.time(name), saved))
}

func TestCore_ARestartedNodeShowsWhatItHasSaved(t *testing.T) {
	for name, others := range map[string][]string{"standalone": nil, "cluster": {"n2", "n3"}} {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, func(cfg *Config) { cfg.PartSize = 500 }, append([]string{"n1"}, others...)...)
			g.fill("n1", 0, 50)
			for n := range 10 {
				g.http("n1", host(100+n))
			}
			g.publish("n1", "c0")
			g.pass(time.Second)
			g.restart("n1", 11)
			require.Equal(t, 59, g.shows("n1"))
			g.join(g.names...)
			for n := 1; n < 30; n++ { // most clients come back
				g.publish("n1", "again"+host(n).IP, host(n))
			}
			for range 5 { // and half of the HTTP clients
				for n := range 5 {
					require.True(t, g.heartbeat("n1", host(100+n)))
				}
				g.always(5*time.Second, 59, g.names...)
			}
			g.always(grace-26*time.Second, 59, g.names...)
			g.pass(2 * time.Second)
			for _, name := range g.names {
				require.Equal(t, 29+10, g.shows(name), name)
			}
			for n := 5; n < 10; n++ {
				at := slices.IndexFunc(g.names, func(name string) bool { return g.keeps(name, host(100+n)) })
				require.NotEqual(t, -1, at)
				owner := g.names[at]
				require.Equal(t, others == nil, owner == "n1", "a node adopts from its own earlier run only if it is alone")
				require.Contains(t, g.adopted[owner], host(100+n).Key().Address(), "its timer has to start")
				g.expire(owner, host(100+n))
			}
			g.pass(time.Second)
			g.always(5*time.Minute, 29+5, g.names...)
			g.equal()
		})
	}
}

// A node that crashes twice in a short time still has the clients of its first run.
func TestCore_ANodeThatRestartsTwiceKeepsWhatItHasSaved(t *testing.T) {
	g := groupOf(t, asIs, "n1")
	g.fill("n1", 0, 10)
	g.http("n1", host(100))
	g.pass(time.Second)
	g.restart("n1", 2)
	g.fill("n1", 10, 1)
	g.pass(5 * time.Second)
	g.restart("n1", 3)
	g.always(grace-time.Second, 12, "n1")
	g.pass(2 * time.Second)
	require.Equal(t, 1, g.shows("n1"))
}

func TestCore_LoadingDoesNotWaitForEver(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2")
	g.fill("n1", 0, 5)
	g.fill("n2", 5, 5)
	n3 := g.start("n3", 3, asIs)
	g.drop = cut("n1", "n3")
	g.join(g.names...)
	g.pass(grace - time.Second)
	require.False(t, n3.Loaded())
	g.pass(2 * time.Second)
	require.True(t, n3.Loaded())
	require.Equal(t, 10, g.shows("n3"))
}

func TestCore_LoadRefusesWhatItCannotRead(t *testing.T) {
	g := groupOf(t, asIs, "n1")
	g.fill("n1", 0, 10)
	saved := g.cores["n1"].save()
	for name, b := range map[string][]byte{"empty": {}, "other format": {99, 1}, "cut off": saved[:len(saved)-1]} {
		c := g.start("n1", 2, asIs)
		require.Error(t, c.Load(g.now, b), name)
		require.Zero(t, g.shows("n1"), name)
	}
}

// A node was down for so long that the others have forgotten its earlier run, and what its
// clients have done since.
func TestCore_WhatANodeHasSavedMayBeOld(t *testing.T) {
	g := groupOf(t, func(cfg *Config) { cfg.Memory = 0 }, "n1", "n2", "n3")
	g.fill("n1", 0, 10)
	for n := range 30 {
		g.http("n1", host(100+n))
	}
	g.pass(time.Second)
	saved := g.cores["n1"].save()
	g.die("n1", Refused)
	for n := range 20 {
		g.deregister("n2", host(100+n))
	}
	g.pass(10 * time.Minute)
	require.Equal(t, 10, g.shows("n2"))
	n1 := g.start("n1", 2, asIs)
	require.NoError(t, n1.Load(g.now, saved))
	g.join(g.names...)
	for !n1.Loaded() {
		g.always(10*time.Millisecond, 10, "n2", "n3")
	}
	g.always(time.Minute, 10, "n2", "n3")
	require.Equal(t, 10, g.shows("n1"))
	g.equal()
}

// save returns this node's log, and those of its earlier runs, for Load after a restart. It has the format
// of release 0.5.0.
func (c *Core) save() []byte {
	out := []byte{messageVersion}
	for _, l := range c.ordered {
		for from := uint64(0); l.Node == c.own.Node && from < l.length; {
			part, to := c.encodePart(l, from)
			out, from = append(out, part...), to
		}
	}
	return out
}

func TestCore_ANodeThatStartsAloneSyncsWithThePeersThatAppear(t *testing.T) {
	g := groupOf(t, asIs, "n2", "n3")
	g.fill("n3", 0, 5)
	n1 := g.start("n1", 11, asIs)
	g.pass(time.Second)
	require.True(t, n1.Loaded())
	require.True(t, n1.SyncWithPeers())

	g.drop = isolate("n1")
	g.join(g.names...)
	g.pass(time.Second)
	require.False(t, n1.SyncWithPeers())
	g.drop = nil
	for begin := g.now; !n1.SyncWithPeers(); g.pass(10 * time.Millisecond) {
		require.Less(t, g.now.Sub(begin), grace)
	}
	require.Equal(t, 5, g.shows("n1"))
}
