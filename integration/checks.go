package integration

import (
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// RegisterHosts registers persistent instances on different hosts, which are all this machine.
func RegisterHosts(tb testing.TB, s Service, port, count int, nodes ...*Node) {
	tb.Helper()
	RegisterRange(tb, s, port, 0, count, nodes...)
}

// RegisterRange registers the hosts from number first up to end, exclusive.
func RegisterRange(tb testing.TB, s Service, port, first, end int, nodes ...*Node) {
	tb.Helper()
	var (
		wg     sync.WaitGroup
		next   atomic.Int64
		failed atomic.Pointer[string]
	)
	next.Store(int64(first))
	for range 32 { // a node with 256 files accepts 64 connections of one address
		wg.Go(func() {
			for k := int(next.Add(1)) - 1; k < end; k = int(next.Add(1)) - 1 {
				query := Persistent(s.At(fmt.Sprintf("127.%d.%d.%d", 1+k/40000, k/200%200, 1+k%200), port)).Encode()
				if r, err := nodes[k%len(nodes)].TryRaw(http.MethodPost, "/nacos/v1/ns/instance", query, ""); err != nil || r.Status != http.StatusOK {
					text := fmt.Sprint(err, r.Status, r.Body)
					failed.Store(&text)
				}
			}
		})
	}
	wg.Wait()
	if text := failed.Load(); text != nil {
		require.Fail(tb, "a registration failed", *text)
	}
}

// CheckWith sets the type of a service's checks.
func CheckWith(tb testing.TB, n *Node, s Service, kind string) {
	tb.Helper()
	ConfigureChecks(tb, n, s, `{"type":"`+kind+`"}`)
}

// ConfigureChecks sets all their settings, as JSON.
func ConfigureChecks(tb testing.TB, n *Node, s Service, checker string) {
	tb.Helper()
	r, err := n.TryRaw(http.MethodPut, "/nacos/v1/ns/cluster", s.Params().With(Params{
		"clusterName": "DEFAULT", "checkPort": "80", "useInstancePort4Check": "true", "healthChecker": checker,
	}).Encode(), "")
	require.NoError(tb, err)
	require.Equal(tb, http.StatusOK, r.Status, r.Body)
}

// OpenPort is the port of an application, which counts its connections.
type OpenPort struct {
	net.Listener
	Number   int
	Accepted atomic.Int64
}

// ListenAsApplication opens a free port until the test ends.
func ListenAsApplication(tb testing.TB, ip string) *OpenPort {
	tb.Helper()
	l, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", net.JoinHostPort(ip, "0"))
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = l.Close() })
	p := &OpenPort{Listener: l, Number: l.Addr().(*net.TCPAddr).Port}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			p.Accepted.Add(1)
			_ = conn.Close()
		}
	}()
	return p
}
