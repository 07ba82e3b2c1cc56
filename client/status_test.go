package client_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/naming"
)

// statusPage is the JSON of the status page.
type statusPage struct {
	Namespace, Server string
	Connection        struct {
		State, ID, LastError string
		Since                time.Time
	}
	Failover                              bool
	Registrations, Subscriptions, Watches []statusRow
	Configurations                        []statusRow
}

type statusRow struct {
	Group, Name, State, LastError, Source, MD5 string
	AgeSeconds                                 *int64
	Services                                   []string
	Instances                                  []struct {
		IP     string
		Weight any
	}
}

func askPage(t *testing.T, c *client.Client, method, target, accept string) *httptest.ResponseRecorder {
	t.Helper()
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), method, target, nil)
	r.Header.Set("Accept", accept)
	c.Handler().ServeHTTP(w, r)
	return w
}

func pageOf(t *testing.T, c *client.Client) string {
	t.Helper()
	page := askPage(t, c, http.MethodGet, "/", "text/html,*/*").Body.String()
	require.Contains(t, page, "</html>")
	return page
}

func statusOf(t *testing.T, c *client.Client) (s statusPage) {
	t.Helper()
	require.NoError(t, json.Unmarshal(askPage(t, c, http.MethodGet, "/?format=json", "").Body.Bytes(), &s))
	return s
}

// logBook records the log lines of a client.
type logBook struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func recordLog(cfg *client.Config) *logBook {
	b := new(logBook)
	cfg.Logger = slog.New(slog.NewTextHandler(b, nil))
	return b
}

func (b *logBook) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBook) count(part string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Count(b.text.String(), part)
}

func (b *logBook) await(t *testing.T, part string) {
	t.Helper()
	require.Eventually(t, func() bool { return b.count(part) > 0 }, soon, time.Millisecond, "no log line with %s", part)
}

func TestHandler_MethodsFormatsAndPaths(t *testing.T) {
	t.Parallel()
	c := dial(t, offline(t, t.TempDir()))
	for _, r := range []struct{ method, target, accept, want string }{
		{http.MethodGet, "/debug/registry/", "*/*", "text/html; charset=utf-8"},
		{http.MethodHead, "/", "", "text/html; charset=utf-8"},
		{http.MethodGet, "/a/b", "application/json, */*", "application/json"},
		{http.MethodGet, "/a?format=json", "text/html", "application/json"},
	} {
		w := askPage(t, c, r.method, r.target, r.accept)
		require.Equal(t, http.StatusOK, w.Code, r)
		require.Equal(t, r.want, w.Header().Get("Content-Type"), r)
	}
	w := askPage(t, c, http.MethodPost, "/", "")
	require.Equal(t, http.StatusMethodNotAllowed, w.Code)
	require.Equal(t, "GET, HEAD", w.Header().Get("Allow"))
	require.NoError(t, c.Close())
	require.Equal(t, "DOWN", statusOf(t, c).Connection.State)
}

func TestHandler_WithoutAServer(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	folder := filepath.Join(dir, "naming", "public")
	require.NoError(t, os.MkdirAll(filepath.Join(folder, "failover"), 0o755))
	for name, text := range map[string]string{
		"DEFAULT_GROUP@@a": fmt.Sprintf(`{"lastRefTime":%d,"hosts":[{"ip":"10.0.0.1","port":1,"weight":"NaN","metadata":{"k":"<script>"}}]}`,
			time.Now().Add(-time.Hour).UnixMilli()),
		"failover/DEFAULT_GROUP@@b": `{"ip":"10.0.0.2","port":2}`,
		"failover/" + switchFile:    "1",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644))
	}
	c := dial(t, offline(t, dir))
	subscribed(t, c, svc("b"), naming.Filter{})
	subscribed(t, c, svc("a"), naming.Filter{})
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	require.ErrorIs(t, c.Register(ctx, svc("own"), host(1)), client.ErrNotConnected)
	require.Eventually(t, func() bool { return statusOf(t, c).Connection.LastError != "" }, soon, time.Millisecond)

	s := statusOf(t, c)
	require.Equal(t, "DOWN", s.Connection.State)
	require.Contains(t, s.Connection.LastError, "connect to 127.0.0.1:1")
	require.True(t, s.Failover)
	require.Equal(t, "pending", s.Registrations[0].State)
	cached, manual := s.Subscriptions[0], s.Subscriptions[1]
	require.Equal(t, "cache", cached.Source)
	require.GreaterOrEqual(t, *cached.AgeSeconds, int64(3600))
	require.Equal(t, "NaN", cached.Instances[0].Weight)
	require.Equal(t, "failover", manual.Source)
	require.Nil(t, manual.AgeSeconds, "the file has no time")
	page := pageOf(t, c)
	require.Contains(t, page, "&lt;script&gt;")
	require.NotContains(t, page, "<script")
	require.Regexp(t, `· 3\d\d\d s old`, page)
}

func TestHandler_HidesCredentialsThatAServerQuotes(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _ = r.ParseForm(); strings.HasSuffix(r.URL.Path, "/metrics") {
			_, _ = w.Write([]byte(`{"status":"UP"}`))
			return
		}
		http.Error(w, fmt.Sprint("quoted ", r.Header.Get("Authorization"), r.Form.Get("password"), r.Form.Encode()), http.StatusServiceUnavailable)
	}))
	t.Cleanup(server.Close)
	for _, login := range [][3]string{{"ops", "s3cret&word", ""}, {"", "", "s3cret-token"}} {
		cfg := config(t)
		cfg.Servers, cfg.Mode = []string{server.URL}, client.ModeHTTP
		cfg.Username, cfg.Password, cfg.Token = login[0], login[1], login[2]
		c := dial(t, cfg)
		go func() { _, _ = c.SubscribeChan(t.Context(), svc("s"), naming.Filter{}) }()
		require.Eventually(t, func() bool {
			rows := statusOf(t, c).Subscriptions
			return len(rows) == 1 && rows[0].State == "pending" && strings.Contains(rows[0].LastError, "quoted")
		}, soon, time.Millisecond)
		both := pageOf(t, c) + askPage(t, c, http.MethodGet, "/", "application/json").Body.String()
		require.Contains(t, both, "***")
		require.NotContains(t, both, "s3cret")
	}
}
