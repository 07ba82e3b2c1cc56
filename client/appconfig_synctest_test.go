package client

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// configFake is a server with one configuration. The mutex of fakeConn guards the content.
type configFake struct {
	monitoredFake
	content string
}

// listen takes a second to deliver its answer.
func (c *configFake) listen(ctx context.Context, _ naming.ServiceKey, md5 string) (bool, error) {
	now, err := c.config(ctx, naming.ServiceKey{})
	time.Sleep(time.Second)
	return now.MD5() != md5, err
}

func (c *configFake) config(context.Context, naming.ServiceKey) (AppConfig, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return AppConfig{Content: c.content}, c.err
}

func (c *configFake) publishNow(content string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.content = content
}

// watchedFake returns a watch of a configuration with the content "1".
func watchedFake(t *testing.T, r *redoService) (*ConfigWatch, *configFake) {
	t.Helper()
	c := &Client{cfg: r.cfg, log: r.log, notifier: r.cache.notifier, redo: r}
	conn := &configFake{content: "1"}
	conn.shared = c.newConnState(t.Context(), 1, server{})
	r.connected(conn)
	w, err := c.WatchConfig(t.Context(), ConfigKey{DataID: "app"}, func(AppConfig) {})
	require.NoError(t, err)
	require.Equal(t, "1", w.Current().Content)
	return w, conn
}

func TestConfigWatch_NoticeDuringACallIsNotLost(t *testing.T) {
	inBubble(t, func(t *testing.T, r *redoService) {
		w, conn := watchedFake(t, r)
		r.configChanged(w.item.key.svc)
		synctest.Wait() // the answer "unchanged" is in transit
		conn.publishNow("2")
		r.configChanged(w.item.key.svc)
		time.Sleep(fullSync / 2)
		require.Equal(t, "2", w.Current().Content)
	})
}

func TestConfigWatch_LostPermissionShowsAtTheNextComparison(t *testing.T) {
	inBubble(t, func(t *testing.T, r *redoService) {
		w, conn := watchedFake(t, r)
		w.client.auth = newAuth(w.client)
		conn.set(&ServerError{Code: codeForbidden}, false)
		conn.publishNow("2")
		time.Sleep(fullSync + time.Second)
		row := w.client.rows(kindConfig)[0]
		require.Equal(t, "pending", row.State)
		require.Contains(t, row.LastError, "403")
		require.Equal(t, "1", w.Current().Content)

		conn.set(nil, false)
		time.Sleep(fullSync / 2)
		require.Equal(t, "2", w.Current().Content)
	})
}
