package server

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server"
)

func TestFirstStart_PrintsTheLinkOnlyOnATerminal(t *testing.T) {
	cfg := server.DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Port = t.TempDir(), "127.0.0.1", 0
	n, err := server.New(cfg, "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	require.Eventually(t, func() bool { return n.Ready() == nil }, 20*time.Second, 5*time.Millisecond)
	for streams, want := range map[cli.Terminals]bool{{}: false, {Out: true}: false, {Out: true, Err: true}: true} {
		var printed strings.Builder
		c := new(cobra.Command)
		c.SetErr(&printed)
		announceFirstStart(&cli.Env{Terminals: streams}, c, n)()
		require.Equal(t, want, strings.Contains(printed.String(), n.ConsoleURL()+"#/?login="), streams)
	}
}
