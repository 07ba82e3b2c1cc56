package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestRollout_IsFollowedAndEndedOnThePage(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "pool: 1")
	client := integration.Connect(t, n.GRPCAddr(), integration.WithClientIP("127.0.0.1"))
	listenToAppYAML(t, client, "pool: 1")
	b := open(t, n, "configuration?id=app.yaml")
	rollOut := func(content string) {
		b.replaceText(content)
		b.click("Review changes")
		b.click("In steps")
		b.check("rollout-review")
		b.click("Roll out")
		b.sees("Rollout, step 1: 1 of 1 addresses", "127.0.0.1 must confirm the change")
	}

	rollOut("pool: 2")
	listenToAppYAML(t, client, "pool: 2")
	b.sees("must stay unharmed", "s left")
	b.check("rollout-running")
	b.click("Stop")
	b.sees("The rollout was withdrawn", "was stopped")
	require.Equal(t, "pool: 1", appYAML(t, n).Content)

	listenToAppYAML(t, client, "pool: 1")
	rollOut("pool: 3")
	b.click("Finish now…")
	b.click("Finish now")
	b.sees("The rollout has finished", "not all verified")
	b.check("rollout-finished")
	require.Equal(t, "pool: 3", appYAML(t, n).Content)
}
