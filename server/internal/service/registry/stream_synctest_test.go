package registry

import (
	"context"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/server/internal/service/presence"
)

// interruptedContext runs a function once, when the store asks whether it may still write.
type interruptedContext struct {
	context.Context
	interrupt func()
}

func (c interruptedContext) Err() error {
	c.interrupt()
	return nil
}

func TestDeregister_TwoOfOneBatchAtOnce_BothGo(t *testing.T) {
	f, a := newFixture(t), service("a")
	require.NoError(t, f.RegisterBatch(t.Context(), a, "conn", []*naming.Registration{
		host("10.0.0.1"), host("10.0.0.2"), host("10.0.0.3"),
	}))
	ctx := interruptedContext{t.Context(), sync.OnceFunc(func() {
		require.NoError(t, f.Deregister(t.Context(), a, "conn", host("10.0.0.2").Key()))
	})}
	require.NoError(t, f.Deregister(ctx, a, "conn", host("10.0.0.1").Key()))
	require.Equal(t, []string{"10.0.0.3"}, f.hosts(a))
}

// The instance of the last run is lost with its node after 30 s. Another instance of the service
// goes before that, in the same tick, or afterwards.
func TestOverride_OfAnInstanceLostWithItsNode_OutlivesOtherRemovals(t *testing.T) {
	for _, closed := range []time.Duration{29 * time.Second, 29500 * ms, 30 * time.Second, 40 * time.Second} {
		t.Run(closed.String(), func(t *testing.T) {
			file, a := filepath.Join(t.TempDir(), "instances"), service("a")
			bubble(t, func(t *testing.T, f *fixture) {
				require.NoError(t, f.Register(t.Context(), a, "conn", host("10.0.0.1")))
				f.override(t, a, "10.0.0.1", 5)
				require.NoError(t, f.ephemeral.Close())
				next := f.reopen(t, func(c *config) { c.ephemeral.File, c.ephemeral.Boot = file, 2 })
				next.begin(t)
				require.NoError(t, next.Register(t.Context(), a, "other", host("10.0.0.2")))
				next.override(t, a, "10.0.0.2", 6)
				pass(closed)
				next.ConnectionLost("other", []naming.ServiceKey{a}, presence.Disconnect{})
				pass(time.Hour)
				require.NoError(t, next.RegisterBatch(t.Context(), a, "again", []*naming.Registration{
					host("10.0.0.1"), host("10.0.0.2"),
				}))
				require.Equal(t, map[string]float64{"10.0.0.1": 5, "10.0.0.2": 1}, next.overridden(a))
			}, func(c *config) { c.ephemeral.File = file })
		})
	}
}
