package diagnose_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

// lasting registers an ephemeral instance that needs no heartbeat during a test.
const lasting = " --metadata preserved.heart.beat.timeout=3600000,preserved.ip.delete.timeout=3600000"

func TestEvents_ListAndFollow(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.Expect("instance register orders [::1]:80"+lasting, 0, "")
	events := func(args ...string) (string, error) {
		r := sh.Run(append([]string{"events"}, args...)...)
		return r.Out, r.Err
	}
	for _, args := range [][]string{{}, {"orders"}, {"[::1]:80"}, {"orders", "::1"}, {"--since", "1d", "--kind", "registered"}} {
		out, err := events(args...)
		require.NoError(t, err)
		require.Regexp(t, `registered +orders +\[::1\]:80`, out)
	}
	for want, args := range map[string][]string{
		"did you mean orders": {"order"}, `kind is "gone"`: {"--kind", "gone"}, `since is "15"`: {"--since", "15"},
		"must be ip or ip:port": {"127.0.0.1:99999"}, "leave out --until": {"-w", "--until", "1m"},
	} {
		_, err := events(args...)
		require.ErrorContains(t, err, want)
	}

	var all []*clitest.Process
	for _, flag := range []string{"--watch", "-w"} {
		p := sh.Start("events", "orders", flag, "--jq", ".kind")
		clitest.Eventually(t, func() bool { return p.Out() == "registered\n" }, flag)
		all = append(all, p)
	}
	table := sh.Start("events", "orders", "--watch")
	clitest.Eventually(t, func() bool { return strings.Contains(table.Out(), "registered") })
	sh.OK("instance", "deregister", "orders", "[::1]:80")
	for _, p := range all {
		clitest.Eventually(t, func() bool { return strings.Count(p.Out(), "\n") > 1 })
		require.Equal(t, "registered\nderegistered\n", p.Stop().Out)
	}
	clitest.Eventually(t, func() bool { return strings.Contains(table.Out(), "deregistered") })
	require.Regexp(t, `^TIME +KIND .*\n.* registered .*\n.* deregistered .*\n$`, table.Stop().Out)
}
