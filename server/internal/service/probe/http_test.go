package probe

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestProbe_HTTPResponses(t *testing.T) {
	const ok = "HTTP/1.1 200 OK\r\n"
	passed, invalid := Result{Class: Passed}, Result{Class: Degraded, Text: "no valid HTTP response"}
	truncated := Result{Class: Degraded, Text: "EOF"}
	for name, c := range map[string]struct {
		response string
		want     Result
	}{
		"bare line feeds":      {"HTTP/1.1 200\n\n", passed},
		"HTTP/1.0":             {"HTTP/1.0 503 Busy\r\n\r\nlater", Result{Class: Degraded, Text: "HTTP status 503"}},
		"informational":        {"HTTP/1.1 100 Continue\r\n\r\n" + ok + "\r\n", passed},
		"long header":          {ok + "Cookie: " + strings.Repeat("x", maxAnswer/2) + "\r\n\r\n", passed},
		"negative length":      {ok + "Content-Length: -2\r\n\r\n", passed},
		"two lengths":          {ok + "Content-Length: 2\r\nContent-Length: 3\r\n\r\nok\n", passed},
		"header without colon": {ok + "all is well\r\n\r\n", passed},
		"unknown encoding":     {ok + "Transfer-Encoding: identity\r\n\r\nok", passed},
		"short version":        {"HTTP/1 200 OK\r\n\r\n", passed},
		"invalid header, 404":  {"HTTP/1.1 404 No\r\nsecret\r\n\r\n", Result{Class: Failed, Text: "HTTP status 404"}},
		"nothing":              {"", truncated},
		"truncated value":      {ok + "Server: x", truncated},
		"truncated name":       {ok + "Serv", truncated},
		"other protocol":       {"RTSP/1.0 200 OK\r\n\r\n", invalid},
		"long status":          {"HTTP/1.1 2000 OK\r\n\r\n", invalid},
		"low status":           {"HTTP/1.1 099 OK\r\n\r\n", invalid},
	} {
		t.Run(name, func(t *testing.T) {
			address := serving(t, func(conn *net.TCPConn) {
				skipRequest(conn)
				_, _ = io.WriteString(conn, c.response)
			})
			require.Equal(t, c.want, probed(t, address, naming.Checker{Type: naming.CheckHTTP}))
		})
	}
}

func TestProbe_HTTPReadsABoundedPartOfEndlessResponses(t *testing.T) {
	const ok = "HTTP/1.1 200 OK\r\n"
	for name, c := range map[string]struct {
		head, repeated string
		want           Class
	}{
		"body":          {ok + "\r\n", "x", Passed},
		"huge length":   {ok + "Content-Length: 1000000000000\r\n\r\n", "x", Passed},
		"chunks":        {ok + "Transfer-Encoding: chunked\r\n\r\n", "1\r\nx\r\n", Passed},
		"header":        {ok + "Cookie: ", "x", Degraded},
		"headers":       {ok, "A: b\r\n", Degraded},
		"informational": {"", "HTTP/1.1 100 Continue\r\n\r\n", Degraded},
	} {
		t.Run(name, func(t *testing.T) {
			address := serving(t, func(conn *net.TCPConn) {
				more := strings.Repeat(c.repeated, 4096)
				for _, err := io.WriteString(conn, c.head); err == nil; {
					_, err = io.WriteString(conn, more)
				}
			})
			r := probing(t)(address, naming.Checker{Type: naming.CheckHTTP}, time.Minute)
			require.Equal(t, c.want, r.Class, r.Text)
			require.NotContains(t, r.Text, "in time")
		})
	}
}

func TestProbe_HTTPSReusesAConnectionOnlyAfterACompleteResponse(t *testing.T) {
	const ok, chunked = "HTTP/1.1 200 OK\r\n", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
	for name, c := range map[string]struct {
		response    string
		connections int64 // for three probes
	}{
		"length":         {ok + "content-length: 2\r\n\r\nok", 1},
		"chunks":         {chunked + "2\r\nok\r\n1\r\n!\r\n0\r\n\r\n", 1},
		"trailer":        {chunked + "0\r\nA: b\r\n\r\n", 1},
		"close":          {ok + "Connection: close\r\nContent-Length: 0\r\n\r\n", 3},
		"surplus bytes":  {ok + "Content-Length: 2\r\n\r\nok\n", 3},
		"invalid header": {ok + "Content-Length: none\r\n\r\n", 3},
		"long body":      {ok + "Content-Length: 1048577\r\n\r\n" + strings.Repeat("x", maxBody+1), 3},
	} {
		t.Run(name, func(t *testing.T) {
			var connections atomic.Int64
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				conn, _, err := http.NewResponseController(w).Hijack()
				if err != nil {
					return
				}
				defer func() { _ = conn.Close() }()
				connections.Add(1)
				for requests := bufio.NewReader(conn); err == nil; _, err = http.ReadRequest(requests) {
					_, _ = io.WriteString(conn, c.response)
				}
			}))
			defer server.Close()
			require.Equal(t, Result{Class: Passed}, probed(t, server.Listener.Addr().String(), naming.Checker{Type: naming.CheckHTTP, TLS: true}))
			require.Equal(t, c.connections, connections.Load())
		})
	}
}
