package client_test

import (
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"rollcall/client"
	"rollcall/client/clienttest"
)

func TestConfigSuite_Rollcall(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	eachMode(t, func(t *testing.T, mode client.Mode) { configSuite(t, node.Addr(), mode) })
}

func TestConfigSuite_Nacos(t *testing.T) {
	t.Parallel()
	address := os.Getenv(nacosEnv)
	if address == "" {
		t.Skipf("NOT RUN against Nacos: set %s to the host:port of a Nacos server without logins", nacosEnv)
	}
	eachMode(t, func(t *testing.T, mode client.Mode) { configSuite(t, address, mode) })
}

// versions receives the calls of a watch.
type versions chan client.AppConfig

func watchedConfig(t *testing.T, c *client.Client, key client.ConfigKey) (versions, *client.ConfigWatch) {
	t.Helper()
	v := make(versions, 1000)
	w, err := c.WatchConfig(bounded(t), key, func(a client.AppConfig) { v <- a })
	require.NoError(t, err)
	t.Cleanup(w.Close)
	return v, w
}

func (v versions) take(t *testing.T) (a client.AppConfig) {
	t.Helper()
	select {
	case a = <-v:
	case <-time.After(soon):
		require.FailNow(t, "the watch was not called")
	}
	return a
}

// next requires that the next call has this content.
func (v versions) next(t *testing.T, content string) {
	t.Helper()
	require.Equal(t, content, v.take(t).Content)
}

func publish(t *testing.T, c *client.Client, key client.ConfigKey, content string) {
	t.Helper()
	require.NoError(t, c.PublishConfig(bounded(t), client.AppConfig{Key: key, Content: content}))
}

// awaitConfig waits until a read returns a content, because Nacos reads its own writes late.
func awaitConfig(t *testing.T, c *client.Client, key client.ConfigKey, content string) (got client.AppConfig) {
	t.Helper()
	require.Eventually(t, func() bool {
		var err error
		got, err = c.GetConfig(bounded(t), key)
		return got.Content == content && (err == nil || errors.Is(err, client.ErrNoConfig))
	}, soon, 10*time.Millisecond)
	return got
}

// configSuite tests configurations with any server.
func configSuite(t *testing.T, address string, mode client.Mode) {
	t.Helper()
	newClient := func(t *testing.T, change func(*client.Config)) *client.Client {
		t.Helper()
		cfg := configOf(t, address)
		if cfg.Mode = mode; change != nil {
			change(&cfg)
		}
		return dial(t, cfg)
	}
	newKey := func() client.ConfigKey { return client.ConfigKey{Group: "rollcall-suite", DataID: rand.Text()} }

	for _, namespace := range []string{"public", "rollcall-suite"} {
		t.Run("life in "+namespace, func(t *testing.T) {
			in := func(cfg *client.Config) { cfg.Namespace = namespace }
			writer, reader, key := newClient(t, in), newClient(t, in), newKey()
			_, err := reader.GetConfig(bounded(t), key)
			require.ErrorIs(t, err, client.ErrNoConfig)
			v, w := watchedConfig(t, reader, key)
			v.next(t, "")
			first := client.AppConfig{Key: key, Type: "yaml", Content: "text: \"é 日本 a+b&c=%20\"\r\n"}
			require.NoError(t, writer.PublishConfig(bounded(t), first))
			require.Equal(t, first, v.take(t))
			require.Equal(t, first, w.Current())
			require.Equal(t, first, awaitConfig(t, writer, key, first.Content))
			publish(t, writer, key, "second")
			v.next(t, "second")
			require.NoError(t, writer.RemoveConfig(bounded(t), key))
			v.next(t, "")
			require.NoError(t, writer.RemoveConfig(bounded(t), key))
		})
	}

	t.Run("compare and set", func(t *testing.T) {
		c, key := newClient(t, nil), newKey()
		zero := client.AppConfig{Key: key, Content: "0"}
		if mode == client.ModeHTTP {
			require.ErrorIs(t, c.CompareAndPublishConfig(bounded(t), zero, ""), client.ErrUnsupported)
			return
		}
		require.NoError(t, c.CompareAndPublishConfig(bounded(t), zero, ""))
		require.ErrorIs(t, c.CompareAndPublishConfig(bounded(t), client.AppConfig{Key: key, Content: "x"}, ""), client.ErrConfigChanged)
		awaitConfig(t, c, key, "0")
		var writers errgroup.Group
		for range 4 {
			writers.Go(func() error {
				for {
					old, err := c.GetConfig(bounded(t), key)
					if err != nil {
						return err
					}
					n, _ := strconv.Atoi(strings.Fields(old.Content)[0])
					next := client.AppConfig{Key: key, Content: strconv.Itoa(n+1) + " " + rand.Text()}
					if err := c.CompareAndPublishConfig(bounded(t), next, old.MD5()); !errors.Is(err, client.ErrConfigChanged) {
						return err
					}
				}
			})
		}
		require.NoError(t, writers.Wait())
		require.Eventually(t, func() bool {
			got, _ := c.GetConfig(bounded(t), key)
			return strings.HasPrefix(got.Content, "4 ")
		}, soon, 10*time.Millisecond)
		require.NoError(t, c.RemoveConfig(bounded(t), key))
	})

	t.Run("gray release by tag", func(t *testing.T) {
		plain, key := newClient(t, nil), newKey()
		blue := newClient(t, func(cfg *client.Config) { cfg.Labels = map[string]string{"Vipserver-Tag": "blue"} })
		publish(t, plain, key, "main")
		awaitConfig(t, blue, key, "main")
		v, _ := watchedConfig(t, blue, key)
		v.next(t, "main")
		form := url.Values{"dataId": {key.DataID}, "group": {key.Group}, "tag": {"blue"}, "content": {"gray"}}
		r, err := http.NewRequestWithContext(bounded(t), http.MethodPost, "http://"+address+"/nacos/v1/cs/configs?"+form.Encode(), nil)
		require.NoError(t, err)
		answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		require.Equal(t, http.StatusOK, answer.StatusCode)
		v.next(t, "gray")
		awaitConfig(t, plain, key, "main")
		require.NoError(t, plain.RemoveConfig(bounded(t), key))
	})

	t.Run("start without a server", func(t *testing.T) {
		dir, read, watched, removed := t.TempDir(), newKey(), newKey(), newKey()
		read.DataID += strings.Repeat("x", 255-len(read.DataID)) // Nacos stores 256, but cannot read it
		c := newClient(t, func(cfg *client.Config) { cfg.CacheDir = dir })
		for _, key := range []client.ConfigKey{read, removed} {
			publish(t, c, key, "read")
			awaitConfig(t, c, key, "read")
		}
		require.NoError(t, c.RemoveConfig(bounded(t), removed))
		v, _ := watchedConfig(t, c, watched)
		v.next(t, "")
		publish(t, c, watched, "watched")
		v.next(t, "watched")
		require.NoError(t, c.Close())

		c = dial(t, offline(t, dir))
		got, err := c.GetConfig(bounded(t), read)
		require.NoError(t, err)
		require.Equal(t, client.AppConfig{Key: read, Content: "read", Type: "text", Cached: true}, got)
		_, err = c.GetConfig(bounded(t), removed)
		require.ErrorIs(t, err, client.ErrNotConnected)
		v, _ = watchedConfig(t, c, watched)
		require.Equal(t, client.AppConfig{Key: watched, Content: "watched", Type: "text", Cached: true}, v.take(t))
	})
}
