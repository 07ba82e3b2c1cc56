//go:build !linux

package socket

import (
	"net"
	"time"
)

// Acked is not known on this system.
func Acked(net.Conn, time.Time) bool { return false }

// AckedAll is not known on this system.
func AckedAll(net.Conn) bool { return false }

// kernelHangUp is not known on this system.
func kernelHangUp(net.Conn) (hungUp bool, idle time.Duration) { return false, 0 }
