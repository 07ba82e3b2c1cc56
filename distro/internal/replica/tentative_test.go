package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

// endsOfAConnection are the ways in which n3 can lose the connection "before".
func endsOfAConnection() map[string]func(*group) {
	return map[string]func(*group){
		"node lost":       func(g *group) { g.die("n3", Left) },
		"connection lost": func(g *group) { g.loseAfter("n3", "before", grace) },
	}
}

func TestTentative_EndsTheInstanceOfALostConnectionWithItsCause(t *testing.T) {
	for name, end := range endsOfAConnection() {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.publish("n3", "before", host(1))
			g.pass(time.Second)
			changes := g.changesOf("n2")
			g.publish("n1", "before") // n1 does not know of the end yet
			end(g)
			g.pass(time.Second)
			g.always(grace, 0, g.names...)
			require.Len(t, *changes, 1)
			require.Equal(t, consistency.CauseClient, (*changes)[0].Cause)
		})
	}
}

func TestTentative_LeavesTheGracePeriodToAConnectionThatWasOpen(t *testing.T) {
	for name, end := range endsOfAConnection() {
		t.Run(name, func(t *testing.T) {
			g := groupOf(t, asIs, "n1", "n2", "n3")
			g.publish("n3", "before", host(1))
			g.pass(time.Second)
			g.publish("n1", "before")
			g.always(time.Second, 1, g.names...)
			g.equal()
			end(g)
			g.always(grace-time.Second, 1, g.names...)
		})
	}
}
