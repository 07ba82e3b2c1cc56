package deploy

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// startHAProxy runs the configuration of docs/use/dns.md against two nodes, and returns its URL. Retries are
// off, so that they cannot hide a request to a stopped instance.
func startHAProxy(t *testing.T, first, second *Node) string {
	t.Helper()
	root, err := ModuleDir()
	require.NoError(t, err)
	page, err := os.ReadFile(filepath.Join(root, "docs", "use", "dns.md"))
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)```haproxy\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, block)
	port, err := FreePort()
	require.NoError(t, err)
	address, file := fmt.Sprint("127.0.0.1:", port), filepath.Join(t.TempDir(), "haproxy.cfg")
	config := strings.NewReplacer(
		"127.0.0.1:8600", DNSAddr(t, first), "127.0.0.2:8600", DNSAddr(t, second), "127.0.0.1:8000", address, "defaults\n",
		"defaults\n  retries 0\n",
	).Replace(string(block[1]))
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
	var log LogBuffer
	cmd := exec.CommandContext(t.Context(), "haproxy", "-db", "-f", file)
	cmd.Stdout = &log
	cmd.Stderr = &log
	cmd.SysProcAttr = ChildAttr()
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // the end of the test has killed it
		if t.Failed() {
			t.Logf("output of HAProxy:\n%s", log.Tail())
		}
	})
	return "http://" + address
}

func TestDNS_HAProxy_FollowsARollingRestart(t *testing.T) {
	Long(t)
	t.Parallel()
	c := StartCluster(t, 3, WithDNS())
	orders := Service{Group: "DEFAULT_GROUP", Name: "orders"}
	type backend struct {
		*httptest.Server
		conn   *Conn
		served atomic.Int64
	}
	start := func() *backend { // all have the same IP address
		b := &backend{conn: Connect(t, c.Nodes[0].GRPCAddr())}
		b.Server = httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { b.served.Add(1) }))
		t.Cleanup(b.Close)
		b.conn.Register(t, orders, Instance("127.0.0.1", b.Listener.Addr().(*net.TCPAddr).Port)).OK(t)
		return b
	}
	awaitTraffic := func(b *backend) {
		require.Eventually(t, func() bool { return b.served.Load() > 0 }, DNSWait, 10*time.Millisecond)
	}
	backends := []*backend{start(), start(), start()}
	url := startHAProxy(t, c.Nodes[1], c.Nodes[2])
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: DNSWait}
	call := func() error {
		request, err := http.NewRequestWithContext(context.Background(), http.MethodGet, url, nil)
		if err != nil {
			return err
		}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if _, err = io.Copy(io.Discard, response.Body); response.StatusCode != http.StatusOK {
			return fmt.Errorf("status %s", response.Status)
		}
		return err
	}
	Eventually(t, DNSWait, call)

	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	wg.Go(func() {
		calls := 0
		for tick := time.Tick(5 * time.Millisecond); ctx.Err() == nil; <-tick {
			if err := call(); err != nil {
				t.Errorf("request %d: %v", calls, err)
				return
			}
			calls++
		}
		t.Log(calls, "requests, none failed")
	})
	for _, b := range backends {
		awaitTraffic(b)
	}
	restartAll := func(leaveTraffic func(*backend)) {
		for k, b := range backends {
			leaveTraffic(b)
			b.Close()
			b.conn.Close()
			backends[k] = start()
			awaitTraffic(backends[k])
		}
	}
	restartAll(func(b *backend) {
		c.Nodes[0].RequireTool(t, "instance", "drain", "orders", b.Listener.Addr().String(), "--settle", "3s")
	})
	c.Nodes[1].Stop(t) // one of HAProxy's name servers; no drain can be complete without it
	restartAll(func(b *backend) {
		b.conn.Deregister(t, orders, Instance("127.0.0.1", b.Listener.Addr().(*net.TCPAddr).Port)).OK(t)
		Pause(t, 3*time.Second)
	})
}

func TestDNS_HAProxy_StopsCallingTheLastInstance(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t, WithDNS())
	backend := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(backend.Close)
	at := backend.Listener.Addr().(*net.TCPAddr)
	Connect(t, n.GRPCAddr()).Register(t, Service{Group: "DEFAULT_GROUP", Name: "orders"}, Instance("127.0.0.1", at.Port)).OK(t)
	url := startHAProxy(t, n, n)
	require.Eventually(t, func() bool {
		return n.StatusOf(t.Context(), url) == http.StatusOK
	}, DNSWait, 10*time.Millisecond)
	n.RequireTool(t, "instance", "drain", "orders", at.String(), "--settle", "3s")
	require.Equal(t, http.StatusServiceUnavailable, n.StatusOf(t.Context(), url))
}
