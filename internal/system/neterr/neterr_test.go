package neterr

import (
	"io"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIs(t *testing.T) {
	dialed := func(number syscall.Errno) error { return &net.OpError{Err: os.NewSyscallError("connect", number)} }
	refused := []syscall.Errno{syscall.ECONNREFUSED}
	require.True(t, Is(dialed(syscall.ECONNREFUSED), syscall.ECONNRESET, syscall.ECONNREFUSED))
	require.False(t, Is(io.EOF, syscall.ECONNREFUSED))
	require.False(t, Is(nil, syscall.ECONNREFUSED))
	require.True(t, is("windows", dialed(10061), refused))
	require.False(t, is("windows", dialed(10054), refused))
	require.False(t, is("linux", dialed(10061), refused))
}
