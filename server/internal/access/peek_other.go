//go:build !unix

package access

import "net"

func peek(c net.Conn) (first byte, same net.Conn, err error) { return peekBuffered(c) }
