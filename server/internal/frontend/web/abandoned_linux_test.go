package web

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/server/internal/access"
)

// The requests wait in the kernel, as they do during a short pause of the node or a partition.
func TestServer_DropsAChangeThatItsClientHasGivenUp(t *testing.T) {
	serve := func(w http.ResponseWriter, r *http.Request) {
		if a := consistency.ArrivalOf(r.Context()); a.Abandoned && !a.Received.IsZero() {
			w.WriteHeader(http.StatusAccepted)
		}
	}
	want := map[string]int{
		"GET /instance": http.StatusOK, "PUT /instance/beat": http.StatusOK,
		"POST /instance": http.StatusServiceUnavailable, "DELETE /instance": http.StatusAccepted,
	}
	var routes []Route
	for request := range want {
		method, path, _ := strings.Cut(request, " ")
		routes = append(routes, Route{Method: method, Path: path, Permission: access.Publish, Serve: serve})
	}
	s, clients := open(t, wait, routes...), make(map[string]net.Conn)
	for request := range want {
		c, err := new(net.Dialer).DialContext(t.Context(), "tcp", s.listener.Addr().String())
		require.NoError(t, err)
		t.Cleanup(func() { _ = c.Close() })
		_, err = fmt.Fprintf(c, "%s HTTP/1.1\r\nHost: node\r\n\r\n", request)
		require.NoError(t, err)
		require.NoError(t, c.(*net.TCPConn).CloseWrite())
		clients[request] = c
	}
	done := make(chan error)
	go func() { done <- s.Run(t.Context(), time.Now) }()
	t.Cleanup(func() { require.NoError(t, <-done) })
	for request, c := range clients {
		response, err := http.ReadResponse(bufio.NewReader(c), nil)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, want[request], response.StatusCode, request)
	}
}
