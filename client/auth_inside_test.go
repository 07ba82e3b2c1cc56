package client

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/protocol/clienthook"
)

func TestAuth_ConcurrentCallsAndSharingClients_LogInOnce(t *testing.T) {
	t.Parallel()
	var logins, oldestValid atomic.Int32
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/login"):
			_, _ = fmt.Fprintf(w, `{"accessToken":"%d"}`, logins.Add(1))
		case r.Header.Get("Authorization") < fmt.Sprint("Bearer ", oldestValid.Load()):
			w.WriteHeader(http.StatusForbidden)
		default:
			_, _ = fmt.Fprint(w, "{}")
		}
	}))
	t.Cleanup(web.Close)
	cfg := DefaultConfig()
	cfg.Servers, cfg.Mode, cfg.UDPPushes, cfg.Username, cfg.Password = []string{web.URL}, ModeHTTP, false, "app", "secret"
	cfg.ConnectWait, cfg.ConnectTimeout, cfg.CallTimeout, cfg.HealthTimeout = time.Minute, time.Minute, time.Minute, time.Minute
	var hooks [3]clienthook.Hooks
	var shared *auth
	for n := range hooks {
		hooks[n].TokenOf = hooks[0].Client
		c, err := New(clienthook.With(t.Context(), &hooks[n]), cfg)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, c.Close()) })
		shared = c.auth
	}
	require.EqualValues(t, 1, logins.Load())

	shared.mu.Lock()
	shared.lastLogin = shared.lastLogin.Add(-loginInterval)
	shared.mu.Unlock()
	oldestValid.Store(2)
	errs := make([]error, 12)
	var wg sync.WaitGroup
	for n := range errs {
		wg.Go(func() { _, errs[n] = hooks[n%len(hooks)].Client.Get(t.Context(), "/any", nil) })
	}
	wg.Wait()
	require.Equal(t, make([]error, len(errs)), errs)
	require.EqualValues(t, 2, logins.Load())
}
