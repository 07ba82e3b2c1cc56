//go:build amd64 || arm64

package checks

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"net/netip"
	"os"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// linuxSocket implements [socket]. Linux ends a connection, and keeps its socket, when that is
// connected to an address of the family AF_UNSPEC; see connect(2).
type linuxSocket struct {
	*os.File
	raw    syscall.RawConn
	family uint16
	defers bool // TCP_DEFER_ACCEPT is set

	// The call of connect in progress. Closures would be allocated for each probe.
	address [unix.SizeofSockaddrInet6]byte
	begun   bool
	errno   syscall.Errno
	step    func(fd uintptr) (done bool)

	// The read or write in progress.
	trap  uintptr
	data  []byte
	moved uintptr
	move  func(fd uintptr) (done bool)

	deadline time.Time
}

// newSocket returns a socket, or nil after an error.
func newSocket(ipv4 bool) socket {
	s := &linuxSocket{family: unix.AF_INET6}
	if ipv4 {
		s.family = unix.AF_INET
	}
	fd, err := unix.Socket(int(s.family), unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	s.File, s.step, s.move = os.NewFile(uintptr(fd), "socket"), s.advance, s.transfer
	s.raw, err = s.SyscallConn()
	noDelayErr := unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
	if cmp.Or(err, noDelayErr) != nil {
		_ = s.Close()
		return nil
	}
	return s
}

func (s *linuxSocket) ipv4() bool { return s.family == unix.AF_INET }

func (s *linuxSocket) connect(to netip.AddrPort, deadline time.Time, request bool) error {
	// The layouts are those of sockaddr_in and sockaddr_in6.
	binary.NativeEndian.PutUint16(s.address[0:], s.family)
	binary.BigEndian.PutUint16(s.address[2:], to.Port())
	if ip := to.Addr().As16(); s.ipv4() {
		copy(s.address[4:], ip[12:])
	} else {
		copy(s.address[8:], ip[:])
	}
	if s.SetDeadline(deadline) != nil || request != s.defers && s.deferAck(request) != nil {
		return errors.ErrUnsupported
	}
	err := s.call()
	if !s.begun {
		return errors.ErrUnsupported
	}
	return err
}

func (s *linuxSocket) deferAck(on bool) (err error) {
	value := 0
	if s.defers = on; on {
		value = 1
	}
	closed := s.raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_DEFER_ACCEPT, value) })
	return cmp.Or(closed, err)
}

// CloseWrite ends the sending side.
func (s *linuxSocket) CloseWrite() (err error) {
	closed := s.raw.Control(func(fd uintptr) { err = unix.Shutdown(int(fd), unix.SHUT_WR) })
	return cmp.Or(closed, err)
}

func (s *linuxSocket) disconnect() error {
	ended := false
	err := s.raw.Control(func(fd uintptr) {
		state, err := unix.GetsockoptByte(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO) // its first field
		ended = err == nil && state == unix.BPF_TCP_CLOSE
	})
	if !ended { // the kernel would reset the connection
		return cmp.Or(err, error(unix.EISCONN))
	}
	if err := s.SetDeadline(time.Time{}); err != nil {
		return err
	}
	binary.NativeEndian.PutUint16(s.address[0:], unix.AF_UNSPEC)
	return s.call()
}

// call connects to s.address and waits for the result.
func (s *linuxSocket) call() error {
	s.begun = false
	if err := s.raw.Write(s.step); err != nil || s.errno == 0 {
		return err
	}
	return s.errno
}

// advance begins the handshake or asks for its result: connect does both, and never blocks.
func (s *linuxSocket) advance(fd uintptr) (done bool) {
	for {
		_, _, s.errno = unix.RawSyscall(unix.SYS_CONNECT, fd, uintptr(unsafe.Pointer(&s.address)), uintptr(len(s.address))) //nolint:gosec // package unix has no address for AF_UNSPEC
		if s.errno != unix.EINPROGRESS || s.begun {
			return s.errno != unix.EALREADY && s.errno != unix.EINPROGRESS
		}
		s.begun = true
	}
}

// SetDeadline skips a repeated call, which would move the timer.
func (s *linuxSocket) SetDeadline(t time.Time) error {
	if t.Equal(s.deadline) {
		return nil
	}
	s.deadline = t
	return s.File.SetDeadline(t)
}

func (s *linuxSocket) Read(b []byte) (int, error) {
	runtime.Gosched() // the answer often arrives while other probes run, which saves a failed read
	s.trap, s.data = unix.SYS_RECVFROM, b
	n, err := s.result(s.raw.Read(s.move))
	if n == 0 && err == nil && len(b) > 0 {
		return 0, io.EOF
	}
	return n, err
}

func (s *linuxSocket) Write(b []byte) (written int, err error) {
	for n := 0; written < len(b) && err == nil; written += n {
		s.trap, s.data = unix.SYS_SENDTO, b[written:]
		n, err = s.result(s.raw.Write(s.move))
	}
	return written, err
}

// transfer reads or writes without blocking. The methods of os.File would tell the runtime that the
// call may block, and it would wake other threads.
func (s *linuxSocket) transfer(fd uintptr) (done bool) {
	data := unsafe.Pointer(unsafe.SliceData(s.data)) //nolint:gosec // for the system call
	s.moved, _, s.errno = unix.RawSyscall6(s.trap, fd, uintptr(data), uintptr(len(s.data)), unix.MSG_NOSIGNAL, 0, 0)
	return s.errno != unix.EAGAIN
}

// result returns the outcome of a transfer. err is that of the wait for it.
func (s *linuxSocket) result(err error) (int, error) {
	switch s.data = nil; {
	case err != nil:
		return 0, err
	case s.errno != 0:
		return 0, s.errno
	}
	return int(s.moved), nil
}
