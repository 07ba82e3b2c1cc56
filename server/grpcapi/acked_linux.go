package grpcapi

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// kernelClockError covers the resolution of the times in TCP_INFO: ticks of up to 10 ms, which can
// be late on a virtual machine.
const kernelClockError = 100 * time.Millisecond

// acked reports whether the host of a client has acknowledged data since a time. Then the host
// runs, even if the client's process does not.
func acked(c net.Conn, since time.Time) bool {
	socket, ok := c.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return false
	}
	var info *unix.TCPInfo
	var infoErr error
	err = raw.Control(func(fd uintptr) { info, infoErr = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO) })
	return err == nil && infoErr == nil && time.Duration(info.Last_ack_recv)*time.Millisecond <= time.Since(since)+kernelClockError
}
