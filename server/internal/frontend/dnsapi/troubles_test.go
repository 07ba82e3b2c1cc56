package dnsapi

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/inspect/overview"
)

func TestUnusedNamespace_IsLoggedOnce(t *testing.T) {
	f := newFixture(t, func(c *Config) { c.Namespaces = []string{"public", "pord", "Dev"} })
	var log strings.Builder
	f.log = slog.New(slog.NewTextHandler(&log, nil))
	f.set(plain("orders"), at("127.0.0.2", 80, 1))
	warned := make(map[overview.UnusedNamespace]bool)

	f.warnOfUnused(f.created, warned)
	require.Contains(t, log.String(), "has Dev, which has had no service; dev differs only in letter case")
	require.NotContains(t, log.String(), "pord", "it may be empty at first")

	for range 2 {
		f.warnOfUnused(f.created.Add(unusedAfter), warned)
	}
	require.Contains(t, log.String(), "has pord, which has had no service since the start")
	require.Equal(t, 2, strings.Count(log.String(), "\n"), log.String())
}
