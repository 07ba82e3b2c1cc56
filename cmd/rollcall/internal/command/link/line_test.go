package link_test

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

// line is a network path to a node that a test can cut. Its gRPC port is 1000 above its main port, as a link expects.
type line struct {
	address string

	mu   sync.Mutex
	up   context.Context // ends with cut
	down context.CancelFunc
}

func newLine(t *testing.T, to *clitest.Node) *line {
	t.Helper()
	l := new(line)
	l.restore(t)
	for range 100 {
		port := 21000 + rand.IntN(9000)
		web, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			continue
		}
		t.Cleanup(func() { _ = web.Close() })
		if calls, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", port+1000)); err == nil {
			t.Cleanup(func() { _ = calls.Close() })
			l.address = web.Addr().String()
			go l.forward(web, to.HTTPAddr())
			go l.forward(calls, to.GRPCAddr())
			return l
		}
	}
	require.FailNow(t, "no two ports are free")
	return nil
}

func (l *line) restore(t *testing.T) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.up, l.down = context.WithCancel(t.Context())
}

func (l *line) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.down()
}

func (l *line) forward(listener net.Listener, to string) {
	for {
		in, err := listener.Accept()
		if err != nil {
			return
		}
		l.mu.Lock()
		up := l.up
		l.mu.Unlock()
		out, err := new(net.Dialer).DialContext(up, "tcp", to)
		if err != nil {
			_ = in.Close()
			continue
		}
		ctx, end := context.WithCancel(up)
		context.AfterFunc(ctx, func() { _, _ = in.Close(), out.Close() })
		go func() { _, _ = io.Copy(in, out); end() }()
		go func() { _, _ = io.Copy(out, in); end() }()
	}
}
