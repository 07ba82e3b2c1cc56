package client

import (
	"bytes"
	"log/slog"
	"testing"
	"testing/synctest"

	"rollcall/client/internal/work"

	"github.com/stretchr/testify/require"
)

func TestEntry_LogsEachChangeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		e := newEntry(func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&out, nil)) })
		e.cache.notifier.Start(1)
		defer e.cache.notifier.Close()
		logged := func(s *Service) string {
			out.Reset()
			e.push(s, 1)
			synctest.Wait()
			return out.String()
		}
		require.Contains(t, logged(list(1, 1, 2)), `service=g@@s source=server instances=2 added="10.0.0.1:1 10.0.0.1:2" removed="" changed=""`)
		require.Empty(t, logged(list(2, 1, 2)), "an unchanged list")
		next := list(3, 2, 3)
		next.Instances[0].Healthy = false
		require.Contains(t, logged(next), `added=10.0.0.1:3 removed=10.0.0.1:1 changed=10.0.0.1:2`)
		var many []int
		for p := range 5000 {
			many = append(many, 100+p)
		}
		line := logged(list(4, many...))
		require.Contains(t, line, `10.0.0.1:109 and 4990 more"`)
		require.Less(t, len(line), 500)
	})
}

func TestEntry_ComparesNothingBelowInfo(t *testing.T) {
	e := newEntry(func(c *Config) {
		c.Logger = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	})
	e.push(list(1, 1), 1)
	e.cache.notifier.Start(1)
	defer e.cache.notifier.Close()
	doneCh := make(chan struct{})
	e.cache.notifier.Add(&work.Job{Run: func() { close(doneCh) }})
	<-doneCh
	require.Empty(t, e.logged)
}
