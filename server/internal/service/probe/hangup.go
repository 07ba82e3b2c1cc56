package probe

import (
	"crypto/tls"
	"io"
	"net"
	"time"
)

// hangUpTime is the longest wait for a target to close its side of a connection.
const hangUpTime = 200 * time.Millisecond

// hangUp ends the sending side of a connection, and reads until the target ends its own, at most
// until the deadline. Closing with unread data would reset the connection, which targets log as an
// error. It reports whether the unread data was the greeting of a MySQL server.
func hangUp(s net.Conn, deadline time.Time) (mysql bool) {
	if secure, ok := s.(*tls.Conn); ok {
		_ = secure.CloseWrite() // the connection ends in any case
		s = secure.NetConn()
	}
	if soon := time.Now().Add(hangUpTime); soon.Before(deadline) {
		deadline = soon
	}
	half, ok := s.(interface{ CloseWrite() error })
	if !ok || half.CloseWrite() != nil || s.SetDeadline(deadline) != nil {
		return false
	}
	b := buffers.Get().(*buffer)
	defer buffers.Put(b)
	b.Reset(s)
	head, err := b.Peek(mysqlHeader + 1)
	if err != nil {
		return false
	}
	mysql = isMySQLGreeting(head)
	_, _ = io.CopyN(io.Discard, b.Reader, maxAnswer)
	return mysql
}
