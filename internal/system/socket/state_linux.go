package socket

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// kernelClockError covers the resolution of the times in TCP_INFO: ticks of up to 10 ms, which can
// be late on a virtual machine.
const kernelClockError = 100 * time.Millisecond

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

// HungUp reports whether a connection was closed by its client, even if its data has not been read yet.
func HungUp(c net.Conn) bool {
	info := tcpInfo(c)
	return info != nil && info.State != unix.BPF_TCP_ESTABLISHED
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
