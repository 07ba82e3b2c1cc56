package link

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
)

func TestSpellings_NeedAMajorityOfEqualLists(t *testing.T) {
	t.Parallel()
	known := make(spellings)
	known.learn(map[uint64]uint64{1: 10, 2: 20, 3: 30, 4: 0}, []copies.Coverage{
		{From: 1, Current: map[uint64]uint64{1: 10, 2: 20, 3: 0}},
		{From: 2, Current: map[uint64]uint64{1: 10}}, // one service is registered at two sites
		{From: 2, Current: map[uint64]uint64{2: 21}},
		{From: 3, Current: map[uint64]uint64{4: 0}},
	})
	require.Equal(t, spellings{1: true}, known)
}

func TestYield_LinkThatLostTheOriginToo_CoversNothing(t *testing.T) {
	t.Parallel()
	s, now := new(service), time.Now()
	s.sides[There] = serviceSide{listing: listOutdated, outdatedAt: now}
	require.False(t, s.yield(There, now.Add(-time.Second)))
}

func TestResume_ReplacesTheBatchesBeforeItReconnects(t *testing.T) {
	t.Parallel()
	here, there := clienttest.Start(t), clienttest.Start(t)
	cfg, appCfg := DefaultConfig(), client.DefaultConfig()
	cfg.Interval, appCfg.Servers = 100*time.Millisecond, []string{there.Addr()}
	cfg.Sides[Here].Servers, cfg.Sides[There].Servers = []string{here.Addr()}, appCfg.Servers
	app, err := client.New(t.Context(), appCfg)
	require.NoError(t, err)
	defer func() { _ = app.Close() }()
	require.NoError(t, app.Register(t.Context(), naming.ServiceKey{Name: "orders"}, naming.NewInstance("127.0.0.1", 1)))
	require.NoError(t, open(t.Context(), cfg, false, func(ctx context.Context, l *link) error {
		s := l.services()[0]
		await := func(locked func() bool) {
			require.Eventually(t, func() bool {
				s.mu.Lock()
				defer s.mu.Unlock()
				return locked()
			}, 2*time.Minute, 10*time.Millisecond)
		}
		await(func() bool { return len(s.sides[Here].sent) == 1 })
		l.supervisedAt.Store(new(time.Now().Add(-time.Minute)))
		here.Drop()
		there.Drop()
		for _, c := range []*connection{s.shard.writers[Here], s.shard.readers[There]} {
			await(func() bool { return errors.Is(c.hooks.Outdated(), errPaused) })
		}
		l.resume(ctx)
		await(func() bool { return len(s.sides[Here].wanted) == 0 })
		l.supervisedAt.Store(nil)
		await(func() bool { return len(s.sides[Here].wanted) == 1 })
		return nil
	}))
}
