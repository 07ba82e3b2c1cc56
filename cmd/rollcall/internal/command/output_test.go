package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
)

func TestOutput_FormatsAndColor(t *testing.T) {
	t.Setenv("ROLLCALL_SERVER", startServer(t))
	t.Setenv("NO_COLOR", "")
	t.Setenv("TERM", "xterm")
	name := piped(t, "node", "list", "--jq", ".[].name").out
	require.Equal(t, name, piped(t, "node", "list", "-o", "name").out)
	require.Equal(t, "true\n", piped(t, "node", "compare", "--jq", ".agree").out)
	require.Contains(t, piped(t, "node", "state", "-o", "yaml").out, "\nrole: leader\n")
	require.ErrorContains(t, piped(t, "node", "list", "--jq", ".name").err, "-o json shows its input")
	for _, mistake := range [][]string{{"-o", "xml"}, {"--jq", ".["}, {"--jq", ".", "-o", "name"}} {
		require.Equal(t, 2, cli.ExitCode(piped(t, append([]string{"node", "list"}, mistake...)...).err), mistake)
	}

	plain, terminal := piped(t, "node", "list").out, cli.Terminals{true, true, true}
	require.NotContains(t, plain, "\x1b")
	require.Less(t, strings.Index(plain, "\n"), 100)
	require.Contains(t, typed(t, terminal, "", "node", "list").out, "\x1b[32mready\x1b[0m")
	require.NotContains(t, typed(t, terminal, "", "node", "list", "-o", "json").out, "\x1b")
	t.Setenv("NO_COLOR", "1")
	require.Equal(t, plain, typed(t, terminal, "", "node", "list").out)

	require.Equal(t, name+":4\n", piped(t, "__complete", "node", "drain", "").out)
	require.Equal(t, "wide\n:4\n", piped(t, "__complete", "node", "list", "-o", "w").out)
	require.NoError(t, piped(t, "instance", "register", "orders", "--ip", "127.0.0.1", "--port", "1").err)
	require.Equal(t, "orders\n:4\n", piped(t, "__complete", "instance", "list", "or").out)
	for _, server := range []string{stoppedServer(), silentServer(t) + "," + stoppedServer()} {
		s := piped(t, "__complete", "instance", "list", "--server", server, "or")
		require.Equal(t, ":4\n", s.out)
		require.NotContains(t, s.errs, "answer")
	}
}
