//go:build !unix

package grpcapi

import "net"

// whenReady returns the connection unchanged; ready_unix.go saves memory.
func whenReady(t *trackedConn) net.Conn { return t }
