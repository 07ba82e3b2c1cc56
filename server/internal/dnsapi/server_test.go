package dnsapi

import (
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"
)

func exchange(network, address string) error {
	_, _, err := (&dns.Client{Net: network, Timeout: wait}).Exchange(question("rollcall", dns.TypeSOA), address)
	return err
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
	require.NoError(t, f.Start())
	connect(t, f)
	second := connect(t, f)
	require.Error(t, exchange("tcp", f.Addr()))
	require.NoError(t, exchange("udp", f.Addr()))
	require.NoError(t, second.Close())
	require.Eventually(t, func() bool { return exchange("tcp", f.Addr()) == nil }, wait, time.Millisecond)
}

func TestServer_Close_EndsIdleConnections(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.Start())
	conn := connect(t, f)
	require.NoError(t, f.Close())
	_, err := conn.ReadMsg()
	require.ErrorIs(t, err, io.EOF)
}

func TestListen_ErrorsNameTheRemedy(t *testing.T) {
	taken, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = taken.Close() }()
	for _, address := range []string{taken.LocalAddr().String(), newFixture(t).Addr()} {
		_, _, err = listen(address)
		require.ErrorContains(t, err, address)
		require.ErrorContains(t, err, "choose another --dns")
	}
	require.ErrorContains(t, withRemedy(&net.OpError{Op: "listen", Err: os.NewSyscallError("bind", syscall.EACCES)}), "CAP_NET_BIND_SERVICE")
}
