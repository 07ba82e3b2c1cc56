package client_test

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/naming"
	"rollcall/server"
)

// This file is a program for the API of the first release: it compiles and passes there, too.

var (
	_ func(*server.Registry) naming.Counts = (*server.Registry).Counts
	_                                      = naming.Connection{ID: "1", Labels: map[string]string{}}
	_                                      = naming.NodeState{Holds: []naming.Holding{{Node: "n1"}}, DifferingBuckets: 1}
	_                                      = naming.PushState{Succeeded: 1, MaxMs: 2}
)

func TestFirstRelease_Client(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	logs, err := os.Create(filepath.Join(dir, "log"))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, logs.Close()) })
	node := clienttest.Start(t, clienttest.WithLogger(slog.New(slog.NewTextHandler(logs, nil))), clienttest.WithConfig(func(c *server.Config) {
		c.CacheTime, c.GraceSilent = 7*time.Second, time.Minute
		c.Push.Quiet, c.Push.Max = 10*time.Millisecond, 50*time.Millisecond
	}))
	text, err := os.ReadFile(logs.Name())
	require.NoError(t, err)
	require.Contains(t, string(text), "node=clienttest")

	cfg := client.DefaultConfig()
	cfg.Servers, cfg.CacheDir, cfg.HealthInterval = []string{node.Addr()}, dir, time.Hour
	cfg.Hold, cfg.FailoverInterval = 0, 10*time.Millisecond
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	orders := naming.ServiceKey{Name: "orders"}
	require.NoError(t, c.Register(t.Context(), orders, naming.NewInstance("127.0.0.1", 1)))
	selects := func(port int) {
		t.Helper()
		require.Eventually(t, func() bool {
			i, err := c.Select(t.Context(), orders, "")
			return err == nil && i.Port == port
		}, 30*time.Second, 5*time.Millisecond)
	}
	selects(1)
	folder := filepath.Join(dir, "naming", "public", "failover")
	require.NoError(t, os.MkdirAll(folder, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "DEFAULT_GROUP%40%40orders"), []byte(`{"name":"orders","groupName":"DEFAULT_GROUP","hosts":[{"ip":"127.0.0.1","port":2}]}`), 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "switch"), []byte("1\n"), 0o644))
	require.NoError(t, os.Rename(filepath.Join(dir, "switch"), filepath.Join(folder, "00-00---000-VIPSRV_FAILOVER_SWITCH-000---00-00")))
	selects(2)

	call := func(method, path string, body []byte) []byte {
		r, err := http.NewRequestWithContext(t.Context(), method, "http://"+node.Addr()+path, bytes.NewReader(body))
		require.NoError(t, err)
		answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
		require.NoError(t, err)
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, answer.StatusCode, "%s", text)
		return text
	}
	var answers struct {
		CacheMillis int
		Nodes       []naming.NodeState
		Snapshot    naming.Backup
		Change      naming.BackupChange
	}
	call(http.MethodPost, "/nacos/v1/ns/service?serviceName=kept", nil)
	for _, answer := range [][]byte{
		call(http.MethodGet, "/nacos/v1/ns/instance/list?serviceName=orders", nil),
		call(http.MethodGet, "/rollcall/v1/nodes", nil),
		call(http.MethodPost, "/rollcall/v1/snapshot?dryRun=true", call(http.MethodGet, "/rollcall/v1/snapshot", nil)),
	} {
		require.NoError(t, json.Unmarshal(answer, &answers))
	}
	require.Equal(t, 7000, answers.CacheMillis)
	require.Equal(t, "clienttest", answers.Nodes[0].Name)
	require.Equal(t, 1, answers.Snapshot.Settings)
	require.Positive(t, answers.Change.Unchanged)
}

func TestFirstRelease_Server(t *testing.T) {
	t.Parallel()
	cfg := server.DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Advertise, cfg.Port = t.TempDir(), "127.0.0.1", "127.0.0.9", 0
	cfg.GossipKey = "AAECAwQFBgcICQoLDA0ODw=="
	node, err := server.New(cfg, "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	require.Equal(t, "127.0.0.9", node.IP())
	require.NoError(t, node.Close())
}
