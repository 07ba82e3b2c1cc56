//go:build linux && !race

package drain

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"sync/atomic"
)

// front is the registered port of a provider in any protocol. It answers health checks itself, because a Dubbo
// port cannot, and passes all other connections on.
type front struct {
	backend string
	broken  bool         // it answers everything with 500
	calls   atomic.Int64 // connections with a request that is no check
}

// serve accepts connections until ctx ends.
func (f *front) serve(ctx context.Context, listener net.Listener) {
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
		go f.handle(ctx, conn)
	}
}

func (f *front) handle(ctx context.Context, conn net.Conn) {
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	const check = "GET /health"
	request := bufio.NewReader(conn)
	beginning, err := request.Peek(len(check))
	if err != nil {
		return
	}
	isCheck := bytes.Equal(beginning, []byte(check))
	if !isCheck {
		f.calls.Add(1)
	}
	backend, err := new(net.Dialer).DialContext(ctx, "tcp", f.backend)
	if err != nil {
		return
	}
	defer func() { _ = backend.Close() }()
	switch {
	case f.broken:
		_, _ = io.WriteString(conn, "HTTP/1.1 500 Broken\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
	case isCheck:
		_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
	default:
		go func() {
			_, _ = io.Copy(backend, request)
			_ = backend.Close()
		}()
		_, _ = io.Copy(conn, backend)
	}
}
