//go:build unix

package access

import (
	"errors"
	"io"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// peek waits for the first byte of a connection and leaves it there. So the connection stays what it
// is, and the library of gRPC can use it without a buffer.
func peek(c net.Conn) (first byte, same net.Conn, err error) {
	socket, ok := c.(syscall.Conn)
	if !ok {
		return peekBuffered(c)
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, nil, err
	}
	var b [1]byte
	var n int
	var readErr error
	err = raw.Read(func(fd uintptr) bool {
		for {
			n, _, readErr = unix.Recvfrom(int(fd), b[:], unix.MSG_PEEK)
			if !errors.Is(readErr, unix.EINTR) {
				return !errors.Is(readErr, unix.EAGAIN)
			}
		}
	})
	if err = errors.Join(err, readErr); err == nil && n == 0 {
		err = io.EOF
	}
	return b[0], c, err
}
