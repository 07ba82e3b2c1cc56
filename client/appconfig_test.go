package client_test

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/internal/admin"
	"rollcall/internal/wire"
	"rollcall/naming"
)

func appKey() client.ConfigKey { return client.ConfigKey{Group: naming.DefaultGroup, DataID: "app"} }

// withCopy publishes the content "saved" as appKey, and returns settings with a CacheDir that contains it.
func withCopy(t *testing.T, node *clienttest.Node) client.Config {
	t.Helper()
	cfg := config(t, node)
	cfg.CacheDir = t.TempDir()
	c := dial(t, cfg)
	publish(t, c, appKey(), "saved")
	awaitConfig(t, c, appKey(), "saved")
	require.NoError(t, c.Close())
	return cfg
}

func TestConfig_InvalidInput(t *testing.T) {
	t.Parallel()
	c := dial(t, offline(t, t.TempDir()))
	for want, a := range map[string]client.AppConfig{
		`DataID is ""`:        {Content: "x"},
		`DataID is "../a"`:    {Key: client.ConfigKey{DataID: "../a"}, Content: "x"},
		`DataID is "a\n"`:     {Key: client.ConfigKey{DataID: "a\n"}, Content: "x"},
		`Group is "a b"`:      {Key: client.ConfigKey{Group: "a b", DataID: "a"}, Content: "x"},
		"Content is blank":    {Key: appKey(), Content: " \n"},
		"is not valid UTF-8":  {Key: appKey(), Content: "\xff"},
		`Type is "yml"`:       {Key: appKey(), Content: "x", Type: "yml"},
		"not connected to a ": {Key: appKey(), Content: "x"},
	} {
		require.ErrorContains(t, c.PublishConfig(bounded(t), a), want)
	}
	_, err := c.WatchConfig(bounded(t), appKey(), nil)
	require.ErrorContains(t, err, "fn is nil")
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	_, err = c.WatchConfig(ctx, appKey(), func(client.AppConfig) {})
	require.ErrorIs(t, err, client.ErrNotConnected)

	cfg := client.DefaultConfig()
	cfg.Mode, cfg.Labels = client.ModeHTTP, map[string]string{"zone": "a"}
	require.ErrorContains(t, cfg.Validate(), `Labels has "zone"="a"`)
}

func TestConfig_WatchStartsFromTheCopyAndCatchesUp(t *testing.T) {
	t.Parallel()
	eachMode(t, func(t *testing.T, mode client.Mode) {
		node := clienttest.Start(t)
		cfg := withCopy(t, node)
		writer := dial(t, config(t, node))
		publish(t, writer, appKey(), "newer")
		node.Stop(t)
		cfg.Mode, cfg.ConnectWait = mode, 0
		c := dial(t, cfg)
		v, _ := watchedConfig(t, c, appKey())
		saved := v.take(t)
		require.Equal(t, "saved", saved.Content)
		want := statusRow{Group: naming.DefaultGroup, Name: "app", State: "pending", Source: "cache", MD5: saved.MD5()}
		require.Equal(t, []statusRow{want}, statusOf(t, c).Configurations)
		require.NotContains(t, pageOf(t, c), "saved")
		node.Restart(t)
		v.next(t, "newer")
		publish(t, dial(t, config(t, node)), appKey(), "newest")
		v.next(t, "newest")
	})
}

func TestConfig_ConnectedWatchSkipsAnOutdatedCopy(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := withCopy(t, node)
	publish(t, dial(t, config(t, node)), appKey(), "newer")
	v, _ := watchedConfig(t, dial(t, cfg), appKey())
	v.next(t, "newer")
}

func TestConfig_EmptyClusterLeavesTheCopyOfAWatch(t *testing.T) {
	t.Parallel()
	cfg := withCopy(t, clienttest.Start(t))
	cfg.Servers = []string{clienttest.Start(t).Addr()}
	publisher := dial(t, cfg)
	cfg.CallTimeout = 2 * time.Second // the cluster tells the client to retry
	v, w := watchedConfig(t, dial(t, cfg), appKey())
	v.next(t, "saved")
	require.True(t, w.Current().Cached)
	publish(t, publisher, appKey(), "imported")
	v.next(t, "imported")
}

func TestConfig_FailedQueries(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := withCopy(t, node)
	c := dial(t, cfg)
	// 300 is "starting" in an ErrorResponse, and "missing" only in the answer to a query.
	for code, cached := range map[int]bool{300: true, 500: true, 400: false, 503: false} {
		node.Answer(wire.TypeConfigQuery, 1, code)
		got, err := c.GetConfig(bounded(t), appKey())
		require.NoError(t, err, code)
		require.Equal(t, client.AppConfig{Key: appKey(), Content: "saved", Type: "text", Cached: cached}, got, code)
	}
	node.Answer(wire.TypeConfigQuery, 1, 403)
	_, err := c.GetConfig(bounded(t), appKey())
	require.ErrorContains(t, err, "403")
	node.Answer(wire.TypeConfigListen, 1, 403)
	_, err = c.WatchConfig(bounded(t), appKey(), func(client.AppConfig) {})
	require.ErrorContains(t, err, "403")
}

func TestConfig_DamagedCopyIsNotUsed(t *testing.T) {
	t.Parallel()
	dir := withCopy(t, clienttest.Start(t)).CacheDir
	files, err := filepath.Glob(filepath.Join(dir, "config", "public", "DEFAULT_GROUP%40%40app.*.json"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	c := dial(t, offline(t, dir))
	for text, valid := range map[string]bool{"": false, `{"content":"sav`: false, "[]": false, "\ufeff{\"content\":\"x\"}\r\n": true} {
		require.NoError(t, os.WriteFile(files[0], []byte(text), 0o600))
		_, err := c.GetConfig(bounded(t), appKey())
		require.Equal(t, valid, err == nil, "%q: %v", text, err)
	}
}

// A watch or subscription that started from disk has returned no error, so it must survive a later refusal.
func TestRedo_RefusalAfterAStartFromDiskIsRepeated(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := withCopy(t, node)
	folder := filepath.Join(cfg.CacheDir, "naming", "public")
	require.NoError(t, os.WriteFile(filepath.Join(folder, "DEFAULT_GROUP@@a"), []byte(`{"ip":"127.0.0.1","port":1}`), 0o600))
	node.Stop(t)
	cfg.ConnectWait, cfg.LoadCacheAtStart = 0, true
	c := dial(t, cfg)
	v, _ := watchedConfig(t, c, appKey())
	v.next(t, "saved")
	w := subscribed(t, c, svc("a"), naming.Filter{})
	node.Answer(wire.TypeConfigListen, 1, 403)
	node.Answer(wire.TypeSubscribeService, 1, 403)
	node.Restart(t)
	publish(t, dial(t, config(t, node)), appKey(), "newer")
	v.next(t, "newer")
	w.await()
}

func TestConfig_WatchesEndAtTheLastOfManyChanges(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	writer := dial(t, config(t, node))
	eachMode(t, func(t *testing.T, mode client.Mode) {
		c, key := dial(t, configIn(t, mode, node)), client.ConfigKey{DataID: strconv.Itoa(int(mode))}
		v, _ := watchedConfig(t, c, key)
		closed, w := watchedConfig(t, c, key)
		closed.next(t, "")
		w.Close()
		for n := range 30 {
			publish(t, writer, key, strings.Repeat("x", n+1))
		}
		for last := -1; last < 30; {
			now := len(v.take(t).Content)
			require.Greater(t, now, last)
			last = now
		}
		require.Empty(t, closed)
	})
}

func TestConfig_LabelsSelectAReleaseAndTheWatchConfirmsIt(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := config(t, node)
	cfg.Labels = map[string]string{"zone": "a"}
	c := dial(t, cfg)
	publish(t, c, appKey(), "main")
	v, w := watchedConfig(t, c, appKey())
	v.next(t, "main")
	admin, err := admin.New(node.Addr(), "", "test")
	require.NoError(t, err)
	_, err = admin.SetRelease(bounded(t), svc("app"), api.ConfigReleaseChange{Rule: api.ConfigRule{Labels: "zone=a"}, Content: "gray"})
	require.NoError(t, err)
	v.next(t, "gray")
	listeners := func(current int) func() bool {
		return func() bool {
			got, err := admin.ConfigListeners(bounded(t), api.ConfigListenersQuery{ConfigName: api.ConfigName{DataID: "app"}})
			return err == nil && got.Complete && got.Current == current
		}
	}
	require.Eventually(t, listeners(1), soon, 10*time.Millisecond)
	w.Close()
	require.Eventually(t, listeners(0), soon, 10*time.Millisecond)
}

func TestConfig_CompareAndPublishIsNotRepeatedAfterALostAnswer(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	c := dial(t, config(t, node))
	node.Rewrite(func(typ string, body []byte) (string, []byte) {
		if typ == wire.TypeConfigPublishAnswer {
			node.Drop()
		}
		return typ, body
	})
	err := c.CompareAndPublishConfig(bounded(t), client.AppConfig{Key: appKey(), Content: "1"}, "")
	require.Error(t, err)
	require.NotErrorIs(t, err, client.ErrConfigChanged)
	require.Equal(t, 1, node.Calls(wire.TypeConfigPublish))
}

func TestConfig_OwnPublicationReachesTheCopy(t *testing.T) {
	t.Parallel()
	cfg := withCopy(t, clienttest.Start(t))
	publish(t, dial(t, cfg), appKey(), "newer")
	got, err := dial(t, offline(t, cfg.CacheDir)).GetConfig(bounded(t), appKey())
	require.NoError(t, err)
	require.Equal(t, client.AppConfig{Key: appKey(), Content: "newer", Type: "text", Cached: true}, got)
}

func TestConfig_TooLargeIsARefusal(t *testing.T) {
	t.Parallel()
	c := dial(t, config(t, clienttest.Start(t)))
	var refusal *client.ServerError
	require.ErrorAs(t, c.PublishConfig(bounded(t), client.AppConfig{Key: appKey(), Content: strings.Repeat("x", 11<<20)}), &refusal)
	require.Contains(t, refusal.Message, "too large")
}
