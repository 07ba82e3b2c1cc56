//go:build !linux

package grpcapi

import (
	"net"
	"time"
)

// acked is not known on this system.
func acked(net.Conn, time.Time) bool { return false }

// ackedAll is not known on this system.
func ackedAll(net.Conn) bool { return false }

// hungUp is not known on this system.
func hungUp(net.Conn) bool { return false }
