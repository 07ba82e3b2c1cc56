package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestCore_AStartingNodeBringsNoExpiredHTTPClientBack(t *testing.T) {
	ownsAll := func(c *Config) { c.StoppedGrace, c.Owns = 3*grace, func(string) bool { return true } }
	for _, starting := range []string{"n1", "n3"} {
		t.Run(starting, func(t *testing.T) {
			g := groupOf(t, ownsAll, "n1", "n2")
			g.http("n1", host(1))
			g.pass(time.Second)
			g.die("n1", Left)
			g.pass(grace)
			g.cores["n2"].Lose(g.now, serviceKey("s"), host(1).Key().Address(), 0, consistency.CauseHeartbeatExpired)
			g.pass(time.Second)
			require.Zero(t, g.shows("n2"))

			g.start(starting, 3, ownsAll)
			g.join("n2", starting)
			g.always(2*grace, 0, "n2", starting)
		})
	}
}

func TestCore_AClientThatMayHaveBeenAtADeadNode_DelaysNoLaterRemoval(t *testing.T) {
	g := groupOf(t, asIs, "n1", "n2", "n3")
	g.fill("n1", 1, 2)
	g.pass(time.Second)
	g.lose("n1", "c1")
	g.pass(Tick)
	g.die("n3", Left)
	g.pass(missed)
	g.lose("n1", "c2")
	g.pass(time.Second)
	require.Equal(t, []*naming.Instance{host(1)}, g.instances("n1"))
	g.always(grace-missed-time.Second, 1, "n1", "n2")
	g.pass(3 * time.Second)
	g.always(time.Second, 0, "n1", "n2")
}
