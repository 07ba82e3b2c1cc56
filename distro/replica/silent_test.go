package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCore_SilentGraceReplacesTheMultipleOfGrace(t *testing.T) {
	const stays = 2 * grace
	g := groupOf(t, func(c *Config) { c.SilentGrace = stays }, "n1", "n2", "n3")
	g.fill("n3", 0, 4)
	g.pass(time.Second)
	g.die("n3", Silent)
	g.always(stays, 4, "n1", "n2")
	g.pass(time.Second)
	require.Zero(t, g.shows("n1"))
}
