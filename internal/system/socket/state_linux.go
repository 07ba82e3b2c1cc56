package socket

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Acked reports whether the host of a client has acknowledged data since a time. Then the host
// runs, even if the client's process does not.
func Acked(c net.Conn, since time.Time) bool {
	info := tcpInfo(c)
	return info != nil && time.Duration(info.Last_ack_recv)*time.Millisecond <= time.Since(since)+kernelClockError
}

// AckedAll reports whether the host of a client has acknowledged all data that was written to the socket.
func AckedAll(c net.Conn) bool {
	info := tcpInfo(c)
	return info != nil && info.Unacked == 0 && info.Notsent_bytes == 0
}

func kernelHangUp(c net.Conn) (hungUp bool, idle time.Duration) {
	info := tcpInfo(c)
	if info == nil {
		return false, 0
	}
	return info.State != unix.BPF_TCP_ESTABLISHED, time.Duration(info.Last_data_recv) * time.Millisecond
}

// tcpInfo returns the state of a TCP connection in the kernel, or nil.
func tcpInfo(c net.Conn) (info *unix.TCPInfo) {
	socket, ok := c.(syscall.Conn)
	if !ok {
		return nil
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return nil
	}
	var infoErr error
	err = raw.Control(func(fd uintptr) { info, infoErr = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO) })
	if err != nil || infoErr != nil {
		return nil
	}
	return info
}
