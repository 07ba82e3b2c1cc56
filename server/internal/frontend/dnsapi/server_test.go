package dnsapi

import (
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"rollcall/internal/testing/runtest"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/problem/problemtest"
)

func exchange(network, address string) error {
	_, _, err := (&dns.Client{Net: network, Timeout: wait}).Exchange(question("rollcall", dns.TypeSOA), address)
	return err
}

func awaitAnswer(t *testing.T, network string, f *fixture) {
	t.Helper()
	require.Eventually(t, func() bool { return exchange(network, f.Addr()) == nil }, wait, time.Millisecond)
}

// connect returns a connection that the server serves.
func connect(t *testing.T, f *fixture) *dns.Conn {
	t.Helper()
	client := &dns.Client{Net: "tcp", Timeout: wait}
	conn, err := client.Dial(f.Addr())
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	_, _, err = client.ExchangeWithConn(question("rollcall", dns.TypeSOA), conn)
	require.NoError(t, err)
	return conn
}

func TestServer_LimitsConnections(t *testing.T) {
	f := newFixture(t)
	f.slots = make(chan struct{}, 2)
	runtest.Serve(t, f.Run)
	connect(t, f)
	second := connect(t, f)
	require.Error(t, exchange("tcp", f.Addr()))
	awaitAnswer(t, "udp", f)
	require.NoError(t, second.Close())
	awaitAnswer(t, "tcp", f)
}

func TestServer_UntilReady_GivesNoAnswer(t *testing.T) {
	f := newFixture(t)
	f.setReadiness(consistency.ErrNotReady, nil)
	runtest.Serve(t, f.Run)
	for range 2 {
		require.ErrorIs(t, exchange("udp", f.Addr()), syscall.ECONNREFUSED)
		require.Error(t, exchange("tcp", f.Addr()))
		f.setReadiness(nil, consistency.ErrNotReady)
	}
	f.setReadiness(nil, nil)
	require.NoError(t, exchange("tcp", f.Addr()))
	awaitAnswer(t, "udp", f)
}

func TestServer_PortTakenWhileStarting_IsOpenedLater(t *testing.T) {
	f := newFixture(t)
	taken, err := listenUDP(f.tcp)
	require.NoError(t, err)
	runtest.Serve(t, f.Run)
	problemtest.Await(t, f.status, "port-closed")
	require.NoError(t, taken.Close())
	problemtest.AwaitEnd(t, f.status, "port-closed")
	awaitAnswer(t, "udp", f)
}

func TestServer_Close_EndsIdleConnections(t *testing.T) {
	f := newFixture(t)
	stop := runtest.Serve(t, f.Run)
	conn := connect(t, f)
	stop()
	_, err := conn.ReadMsg()
	require.ErrorIs(t, err, io.EOF)
}

func TestListen_ErrorsNameTheRemedy(t *testing.T) {
	taken, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = taken.Close() }()
	for _, address := range []string{taken.LocalAddr().String(), newFixture(t).Addr()} {
		_, err = listen(address)
		require.ErrorContains(t, err, address)
		require.ErrorContains(t, err, "choose another --dns")
	}
	require.ErrorContains(t, withRemedy(&net.OpError{Op: "listen", Err: os.NewSyscallError("bind", syscall.EACCES)}), "CAP_NET_BIND_SERVICE")
}
