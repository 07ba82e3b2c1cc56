package clienttest

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
	"rollcall/internal/system/neterr"
	"rollcall/internal/testing/nodetest"
	"rollcall/naming"
	"rollcall/server"
)

// Node is a node in the process of a test. Its methods are safe for concurrent use. Those with
// a t fail the test on an error.
type Node struct {
	cfg  server.Config
	port int
	tls  *tls.Config
	gate *gateway
	web  *http.Server
	wg   sync.WaitGroup

	mu   sync.Mutex
	node *server.Node // nil: stopped
}

// Option configures a node.
type Option func(*Node)

// WithTLS requires TLS for gRPC. HTTP remains plain text.
func WithTLS(cfg *tls.Config) Option {
	return func(n *Node) {
		n.tls = cfg.Clone()
		n.tls.NextProtos = []string{"h2"}
	}
}

// readyTimeout bounds the start of a node.
const readyTimeout = 20 * time.Second

// portTries is the number of attempts to find free ports.
const portTries = 100

// grpcOffset is the difference between the gRPC port and the main port (grpc.md 1.3).
const grpcOffset = 1000

// Start starts a node, which stops at the end of the test. It blocks until the node is ready.
func Start(t testing.TB, options ...Option) *Node {
	t.Helper()
	n := &Node{cfg: server.DefaultConfig()}
	n.cfg.Grace = n.cfg.Linger // so that tests wait less for the removal of lost clients
	n.cfg.Auth = "observe"     // clients need no user
	if with, ok := t.(nodetest.WithLinger); ok {
		n.cfg.Linger = with.Linger
	}
	for _, o := range options {
		o(n)
	}
	n.cfg.Node, n.cfg.Bind, n.cfg.Port, n.cfg.DataDir = "clienttest", "127.0.0.1", 0, t.TempDir()
	web, calls, err := listenPair()
	require.NoError(t, err)
	n.port = web.Addr().(*net.TCPAddr).Port
	n.gate = newGateway(n)
	n.gate.tls = n.tls
	n.web = &http.Server{Handler: n.forward(), ReadHeaderTimeout: readyTimeout, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)}
	t.Cleanup(func() { n.Close(t) })
	n.wg.Go(func() { _ = n.web.Serve(n.gate.listen(web)) })
	n.wg.Go(func() { _ = n.gate.server.Serve(calls) })
	n.Restart(t)
	return n
}

// listenPair listens on a main port and its gRPC port.
func listenPair() (web, calls net.Listener, err error) {
	for range portTries {
		port := 21000 + rand.IntN(9000)
		ctx, config := context.Background(), net.ListenConfig{}
		if web, err = config.Listen(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port))); err != nil {
			continue
		}
		if calls, err = config.Listen(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port+grpcOffset))); err == nil {
			return web, calls, nil
		}
		_ = web.Close()
	}
	return nil, nil, fmt.Errorf("find two free ports: %w", err)
}

// Addr returns the node's address for client.Config.Servers. Restart does not change it.
func (n *Node) Addr() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(n.port)) }

// Port returns the main port, on 127.0.0.1.
func (n *Node) Port() int { return n.port }

// backend returns the gRPC address of the node behind the gateway, empty while the node is
// stopped.
func (n *Node) backend() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.node == nil {
		return ""
	}
	return n.node.GRPCAddr()
}

// forward forwards HTTP requests to the node.
func (n *Node) forward() http.Handler {
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			host := "127.0.0.1:0" // refused
			n.mu.Lock()
			if n.node != nil {
				host = n.node.HTTPAddr()
			}
			n.mu.Unlock()
			r.SetURL(&url.URL{Scheme: "http", Host: host})
		},
		Transport: &http.Transport{DisableKeepAlives: true},
		ErrorLog:  slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug),
	}
}

// Close stops the node and closes all connections. Further calls do nothing.
func (n *Node) Close(t testing.TB) {
	t.Helper()
	n.gate.freeze(false)
	n.Stop(t)
	n.gate.close()
	_ = n.web.Close()
	n.wg.Wait()
}

// Stop closes all connections and stops the node, like the kill of its process. Connections to
// its address fail until Restart.
func (n *Node) Stop(t testing.TB) {
	t.Helper()
	n.mu.Lock()
	node := n.node
	n.node = nil
	n.mu.Unlock()
	n.gate.drop()
	if node != nil {
		require.NoError(t, node.Close())
	}
}

// Restart stops the node if it runs, and starts it with its persistent data. It blocks until
// the node is ready.
func (n *Node) Restart(t testing.TB) {
	t.Helper()
	n.Stop(t)
	node, err := server.New(n.cfg, "clienttest", problem.NewReporter(nil))
	for tries := 1; err != nil && tries < portTries && neterr.Is(err, syscall.EADDRINUSE); tries++ {
		node, err = server.New(n.cfg, "clienttest", problem.NewReporter(nil)) // a port may be free for TCP only
	}
	require.NoError(t, err)
	if err := node.Start(); err != nil {
		require.NoError(t, node.Close())
		require.NoError(t, err)
	}
	require.Eventually(t, func() bool { return node.Ready() == nil }, readyTimeout, 5*time.Millisecond)
	n.mu.Lock()
	n.node = node
	n.mu.Unlock()
}

// Drop closes all connections of clients, which can reconnect at once.
func (n *Node) Drop() { n.gate.drop() }

// Freeze stops all traffic until Thaw, but keeps connections open, like a paused process or a
// network partition.
func (n *Node) Freeze() { n.gate.freeze(true) }

// Thaw ends Freeze.
func (n *Node) Thaw() { n.gate.freeze(false) }

// DelayPushes delays each push over gRPC; 0 ends the delay for later pushes.
func (n *Node) DelayPushes(d time.Duration) { n.gate.delay.Store(int64(d)) }

// Move asks all clients that are connected over gRPC to reconnect to another node, or to any
// other one if to is nil.
func (n *Node) Move(to *Node) {
	port := ""
	if to != nil {
		port = strconv.Itoa(to.port)
	}
	n.gate.move(port)
}

// Answer answers the next count calls of a type over gRPC with an error code, such as 301 for
// an unknown connection, and does not forward them to the node. An empty type means any type.
// It replaces an earlier Answer for the type; count 0 ends it.
func (n *Node) Answer(typ string, count, code int) { n.gate.answer(typ, count, code) }

// Rewrite replaces the messages of the node over gRPC, answers and pushes. The function gets
// the type and the JSON of each message, and returns those to send. It must be safe for
// concurrent use. nil ends the replacement.
func (n *Node) Rewrite(rewrite func(typ string, body []byte) (string, []byte)) {
	if rewrite == nil {
		n.gate.rewrite.Store(nil)
		return
	}
	n.gate.rewrite.Store(&rewrite)
}

// Calls returns the number of calls of a type over gRPC.
func (n *Node) Calls(typ string) int { return n.gate.count(typ) }

// Connections returns the number of client connections over gRPC.
func (n *Node) Connections() int { return n.gate.connections() }

// Hide disables a registered instance, which removes it from the lists of clients.
func (n *Node) Hide(t testing.TB, svc naming.ServiceKey, i naming.InstanceKey) {
	t.Helper()
	n.enable(t, svc, i, false)
}

// Show enables the instance again.
func (n *Node) Show(t testing.TB, svc naming.ServiceKey, i naming.InstanceKey) {
	t.Helper()
	n.enable(t, svc, i, true)
}

func (n *Node) enable(t testing.TB, svc naming.ServiceKey, i naming.InstanceKey, on bool) {
	t.Helper()
	form := url.Values{
		"namespaceId": {svc.Namespace}, "groupName": {svc.Group}, "serviceName": {svc.Name},
		"ip": {i.IP}, "port": {strconv.Itoa(i.Port)}, "clusterName": {i.Cluster}, "enabled": {strconv.FormatBool(on)},
	}
	n.mu.Lock()
	node := n.node
	n.mu.Unlock()
	require.NotNil(t, node, "the node is stopped")
	ctx, cancel := context.WithTimeout(context.Background(), readyTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPatch, "http://"+node.HTTPAddr()+"/nacos/v1/ns/instance", strings.NewReader(form.Encode()))
	require.NoError(t, err)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	transport := &http.Transport{DisableKeepAlives: true}
	answer, err := transport.RoundTrip(r)
	require.NoError(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, answer.StatusCode, "%s", text)
}
