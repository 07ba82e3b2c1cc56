package replica

import (
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/stretchr/testify/require"
)

func TestCore_ADroppedReplicaIsGarbage(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.publish("n3", "before", host(0))
	g.fill("n1", 100, 80)
	g.pass(time.Second)
	c := g.cores["n1"]
	dead := weak.Make(c.logs[g.cores["n3"].own.Origin])
	require.NotNil(t, dead.Value())
	g.start("n3", 33, asIs)
	g.join("n1", "n2", "n3")
	g.publish("n3", "after", host(0))
	g.pass(2 * grace)
	g.publish("n1", "later", host(1))
	g.pass(time.Second)
	require.Len(t, c.logs, 3)

	runtime.GC()
	require.Zero(t, dead.Value(), "something still points to the replica, which holds all its tombstones")
	runtime.KeepAlive(c)
}
