package client

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

func TestTokenFile_IsReadAgain_AndKeepsTheLastToken(t *testing.T) {
	t.Parallel()
	var valid atomic.Value
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != fmt.Sprint("Bearer ", valid.Load()) {
			w.WriteHeader(http.StatusForbidden)
		}
		_, _ = fmt.Fprint(w, "{}")
	}))
	t.Cleanup(web.Close)
	cfg := DefaultConfig()
	cfg.Servers, cfg.Mode, cfg.UDPPushes, cfg.TokenFile = []string{web.URL}, ModeHTTP, false, filepath.Join(t.TempDir(), "token")
	cfg.ConnectWait, cfg.ConnectTimeout, cfg.CallTimeout, cfg.HealthTimeout = time.Minute, time.Minute, time.Minute, time.Minute
	write := func(text string) { require.NoError(t, os.WriteFile(cfg.TokenFile, []byte(text), 0o600)) }
	_, err := New(t.Context(), cfg)
	require.ErrorIs(t, err, os.ErrNotExist)
	write(" \n")
	_, err = New(t.Context(), cfg)
	require.ErrorContains(t, err, "only spaces")
	both := cfg
	both.Token = "a"
	require.ErrorContains(t, both.Validate(), "set only one")

	write("first\n")
	valid.Store("first")
	c, err := New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	cl, err := admin.New(web.URL, "", "test")
	require.NoError(t, err)
	cl, err = cl.WithTokenFile(cfg.TokenFile)
	require.NoError(t, err)
	for _, step := range []struct{ file, valid string }{{"first", "first"}, {"second\r\n", "second"}, {"", "second"}, {"third", "third"}} {
		write(step.file)
		valid.Store(step.valid)
		_, err = hooked{c}.Get(t.Context(), "/any", nil)
		require.NoError(t, err, step)
		_, err = cl.Call(t.Context(), endpoint.GetSession, nil, nil)
		require.NoError(t, err, step)
	}
	_, err = cl.WithToken("other").Call(t.Context(), endpoint.GetSession, nil, nil)
	require.Error(t, err, "a token replaces the file")

	write("fourth") // without a refusal
	require.Eventually(t, func() bool { return c.auth.current() == "fourth" }, time.Minute, 10*time.Millisecond)
}
