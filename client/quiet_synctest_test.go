package client

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// monitoredFake is a fakeConn that a connector can monitor.
type monitoredFake struct {
	fakeConn
	shared *connState
}

func (c *monitoredFake) state() *connState          { return c.shared }
func (*monitoredFake) health(context.Context) error { return nil }

// monitored returns a client that monitors a fake connection until the end of the test.
func monitored(t *testing.T, r *redoService) (*Client, *monitoredFake) {
	t.Helper()
	c := &Client{cfg: r.cfg, log: r.log, cache: r.cache, notifier: r.cache.notifier, redo: r}
	c.auth, c.connector = newAuth(c), newConnector(c, nil)
	conn := &monitoredFake{shared: c.newConnState(t.Context(), 1, server{})}
	r.connected(conn)
	r.cache.notifier.Start(1)
	c.connector.wg.Go(func() { c.connector.monitor(conn) })
	t.Cleanup(c.connector.close)
	t.Cleanup(r.cache.notifier.Close)
	return c, conn
}

func TestQuietList_IsAskedForOncePerMinute(t *testing.T) {
	inBubble(t, func(t *testing.T, r *redoService) {
		c, conn := monitored(t, r)
		var callbacks atomic.Int32
		_, err := c.Subscribe(t.Context(), key("quiet"), naming.Filter{}, func(Change) { callbacks.Add(1) })
		require.NoError(t, err)
		busy, err := r.acquire(t.Context(), redoKey{kindSubscription, key("busy")})
		require.NoError(t, err)
		conn.took()
		for minute := range int64(3) {
			time.Sleep(59 * time.Second)
			require.Empty(t, conn.took())
			busy.entry.push(list(minute+2, 1), 1)
			time.Sleep(time.Second)
			require.Equal(t, []string{"subscribe quiet"}, conn.took())
		}
		require.EqualValues(t, 1, callbacks.Load(), "the answers had no change")
	})
}

func TestQuietLists_ShareTheRedoWorkers(t *testing.T) {
	inBubble(t, func(t *testing.T, r *redoService) {
		_, conn := monitored(t, r)
		for n := range 1000 {
			_, err := r.acquire(t.Context(), redoKey{kindSubscription, key(fmt.Sprint(n))})
			require.NoError(t, err)
		}
		conn.took()
		conn.set(nil, true)
		time.Sleep(time.Minute)
		require.Len(t, conn.took(), r.cfg.Calls)
	})
}
