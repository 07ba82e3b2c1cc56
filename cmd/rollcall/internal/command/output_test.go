package command_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestOutput_FormatsAndColor(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	name := sh.Run("node", "list", "--jq", ".[].name").Out
	require.Equal(t, name, sh.Run("node", "list", "-o", "name").Out)
	require.Equal(t, "true\n", sh.Run("node", "compare", "--jq", ".agree").Out)
	require.Contains(t, sh.Run("node", "get", "-o", "yaml").Out, "\nrole: leader\n")
	require.ErrorContains(t, sh.Run("node", "list", "--jq", ".name").Err, "-o json shows its input")
	for _, mistake := range [][]string{{"-o", "xml"}, {"--jq", ".["}, {"--jq", ".", "-o", "name"}} {
		require.Equal(t, 2, sh.Run(append([]string{"node", "list"}, mistake...)...).Code, mistake)
	}

	plain := sh.Run("node", "list").Out
	require.NotContains(t, plain, "\x1b")
	require.Less(t, strings.Index(plain, "\n"), 100)
	require.Contains(t, sh.OnTerminal().Run("node", "list").Out, "\x1b[32mready\x1b[0m")
	require.NotContains(t, sh.OnTerminal().Run("node", "list", "-o", "json").Out, "\x1b")
	sh = sh.With("NO_COLOR", "1")
	require.Equal(t, plain, sh.OnTerminal().Run("node", "list").Out)

	if testing.Short() {
		t.Skip("a completion has 250 ms, which is too little with the race detector")
	}
	require.Equal(t, name+":4\n", sh.Run("__complete", "node", "drain", "").Out)
	require.Equal(t, "wide\n:4\n", sh.Run("__complete", "node", "list", "-o", "w").Out)
	sh.OK("instance", "register", "orders", "--ip", "127.0.0.1", "--port", "1")
	require.Equal(t, "orders\n:4\n", sh.Run("__complete", "instance", "list", "or").Out)
	for _, server := range []string{clitest.StoppedServer(), clitest.SilentServer(t) + "," + clitest.StoppedServer()} {
		s := sh.Run("__complete", "instance", "list", "--server", server, "or")
		require.Equal(t, ":4\n", s.Out)
		require.NotContains(t, s.Notes, "answer")
	}
}
