//go:build unix

package grpcapi

import (
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// countedPool counts the buffers in use.
type countedPool struct{ out int }

func (p *countedPool) Get(n int) *[]byte {
	p.out++
	b := make([]byte, n)
	return &b
}

func (p *countedPool) Put(*[]byte) { p.out-- }

// pair returns both ends of a TCP connection, the server's end wrapped for the library.
func pair(t *testing.T) (*readyConn, net.Conn) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	client, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	raw, err := l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _ = raw.Close() })
	c, ok := whenReady(&trackedConn{Conn: raw, conn: &conn{server: new(Server)}}).(*readyConn)
	require.True(t, ok)
	return c, client
}

func TestReadyConn_ReadsWhatComes(t *testing.T) {
	c, client := pair(t)
	pool := new(countedPool)
	_, err := client.Write([]byte("hello"))
	require.NoError(t, err)
	b, n, err := c.ReadOnReady(3, pool)
	require.NoError(t, err)
	require.Equal(t, "hel", string((*b)[:n]))
	require.Equal(t, 1, pool.out)
	b, n, err = c.ReadOnReady(100, pool)
	require.NoError(t, err)
	require.Equal(t, "lo", string((*b)[:n]))
	require.NoError(t, client.Close())
	b, n, err = c.ReadOnReady(100, pool)
	require.ErrorIs(t, err, io.EOF)
	require.Nil(t, b)
	require.Zero(t, n)
	require.Equal(t, 2, pool.out, "what was handed over")
}

func TestReadyConn_HoldsNothingWhileItWaits(t *testing.T) {
	c, _ := pair(t)
	pool := new(countedPool)
	require.NoError(t, c.SetReadDeadline(time.Now().Add(50*time.Millisecond)))
	b, _, err := c.ReadOnReady(100, pool)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	require.Nil(t, b)
	require.Zero(t, pool.out)
}

func TestReadyConn_ClosedWhileItWaits(t *testing.T) {
	c, _ := pair(t)
	pool := new(countedPool)
	errCh := make(chan error)
	go func() {
		_, _, err := c.ReadOnReady(100, pool)
		errCh <- err
	}()
	require.NoError(t, c.Conn.Close())
	require.ErrorIs(t, <-errCh, net.ErrClosed)
	require.Zero(t, pool.out)
	_, _, err := c.ReadOnReady(100, pool)
	require.ErrorIs(t, err, net.ErrClosed)
}

func TestReadyConn_ResetByTheClient(t *testing.T) {
	c, client := pair(t)
	pool := new(countedPool)
	require.NoError(t, client.(*net.TCPConn).SetLinger(0))
	require.NoError(t, client.Close())
	_, n, err := c.ReadOnReady(100, pool)
	require.ErrorIs(t, err, syscall.ECONNRESET)
	require.Zero(t, n)
	require.Zero(t, pool.out)
}

func TestReadyConn_OnlyForTCP(t *testing.T) {
	server, client := net.Pipe()
	defer func() { require.NoError(t, server.Close()); require.NoError(t, client.Close()) }()
	tracked := &trackedConn{Conn: server}
	require.Same(t, tracked, whenReady(tracked))
}

// ReadOnReady implements an internal interface of grpc-go, which an upgrade can change without an
// error from the compiler. Each idle connection would then hold a read buffer.
func TestReadyConn_LibraryWaitsWithoutABuffer(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	serve(t, Config{IP: "127.0.0.1", Idle: time.Hour, Detect: time.Hour, SetupWait: time.Hour, Workers: 1}, l)
	client, err := grpc.NewClient(l.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	client.Connect()

	var reader string // the stack of the library's goroutine that waits for the next frame
	require.Eventually(t, func() bool {
		stacks := make([]byte, 1<<20)
		for reader = range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
			if strings.Contains(reader, "[IO wait") && strings.Contains(reader, "grpc.(*Server).serveStreams") {
				return true
			}
		}
		return false
	}, time.Minute, 10*time.Millisecond, "no goroutine of the library waits for the connection")
	require.Contains(t, reader, "(*readyConn).ReadOnReady", "grpc-go no longer calls the method: see its package internal/transport/readyreader")
}
