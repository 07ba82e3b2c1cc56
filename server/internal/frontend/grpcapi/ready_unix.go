//go:build unix

package grpcapi

import (
	"errors"
	"io"
	"net"
	"syscall"

	"google.golang.org/grpc/mem"
)

// whenReady lets the library wait for data without a buffer, which saves 32 KB for each
// idle connection. The library does this itself only for connection types that it knows.
func whenReady(t *trackedConn) net.Conn {
	tcp, ok := t.Conn.(*net.TCPConn)
	if !ok {
		return t
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return t // closed: the first read returns the error
	}
	c := &readyConn{trackedConn: t, raw: raw}
	c.attempt = c.tryRead
	return c
}

// readyConn gets the buffer for a read when data has arrived. Only one read may run at a
// time.
type readyConn struct {
	*trackedConn
	raw     syscall.RawConn
	attempt func(fd uintptr) bool // tryRead; a method value for each read would allocate

	// Arguments and results of the current read.
	size int
	pool mem.BufferPool
	buf  *[]byte
	n    int
	err  error
}

// ReadOnReady blocks until data arrives, then reads into a buffer of size bytes from the
// pool. It returns no buffer with an error. The library calls this method if it exists.
func (c *readyConn) ReadOnReady(size int, pool mem.BufferPool) (*[]byte, int, error) {
	c.size, c.pool = size, pool
	err := c.raw.Read(c.attempt)
	buf, n := c.buf, c.n
	if err == nil {
		err = c.err
	}
	c.conn.noteFailure(err)
	if err == nil && n == 0 {
		err = io.EOF
	}
	if err == nil {
		err = c.conn.countReceived((*buf)[:n])
	}
	c.pool, c.buf, c.n, c.err = nil, nil, 0, nil
	if err != nil { // n is -1
		if buf != nil {
			pool.Put(buf)
		}
		return nil, 0, err
	}
	return buf, n, nil
}

// tryRead reads once. It returns false if no data has arrived.
func (c *readyConn) tryRead(fd uintptr) bool {
	c.buf = c.pool.Get(c.size)
	for {
		c.n, c.err = syscall.Read(int(fd), *c.buf)
		switch {
		case errors.Is(c.err, syscall.EINTR):
			continue
		case errors.Is(c.err, syscall.EAGAIN):
			c.pool.Put(c.buf)
			c.buf, c.n, c.err = nil, 0, nil
			return false
		}
		return true
	}
}
