package access

import (
	"io"
	"net"
)

// peekBuffered reads the first byte of a connection, and returns one that reads it again.
func peekBuffered(c net.Conn) (first byte, same net.Conn, err error) {
	b := make([]byte, 1)
	if _, err := io.ReadFull(c, b); err != nil {
		return 0, nil, err
	}
	return b[0], &begunConn{c, b}, nil
}

// begunConn is a connection that gives back the first bytes, which were read already.
type begunConn struct {
	net.Conn
	begun []byte
}

func (c *begunConn) Read(p []byte) (int, error) {
	if len(c.begun) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.begun)
	c.begun = c.begun[n:]
	return n, nil
}

// CloseWrite closes the sending half of the connection, if that has one.
func (c *begunConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}
