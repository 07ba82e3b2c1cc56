package simulation

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/system/socket"
)

// Serve starts an HTTP server for the rest of a test, which may be simulated or not. It returns the URL.
func Serve(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	listener, err := socket.Listen(ClientHost + ":0")
	require.NoError(t, err)
	s := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}}
	s.Start()
	t.Cleanup(s.Close)
	return s.URL
}
