package probe

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestProbe_TCPCompletesTheHandshakeOfMySQL(t *testing.T) {
	const denied = "\x09\x00\x00\x02" + "\xff\x15\x04#28000" // error 1045
	logins := make(chan string, 1)
	address := serving(t, func(c *net.TCPConn) {
		greetWithoutTLS(c)
		login := make([]byte, 1024)
		n, _ := c.Read(login)
		_, _ = io.WriteString(c, denied)
		logins <- string(login[:n])
	})
	probe := probing(t)
	login := func() string {
		require.Equal(t, Result{Class: Passed}, probe(address, naming.Checker{Type: naming.CheckTCP}, time.Minute))
		return <-logins
	}
	// On a busy machine the first greeting can be late.
	require.Eventually(t, func() bool { return login() != "" }, time.Minute, time.Millisecond)
	for range 5 {
		require.Contains(t, login(), "rollcall-tcp-check\x00\x00", "a user without a password")
	}
}

func TestProbe_TCPFollowsTheServerAtAnAddress(t *testing.T) {
	var isMySQL atomic.Bool
	received := make(chan int, 1)
	address := serving(t, func(c *net.TCPConn) {
		if isMySQL.Load() {
			greetWithoutTLS(c)
		} else {
			_, _ = io.WriteString(c, "220 ready\r\n")
		}
		n, _ := c.Read(make([]byte, 1024))
		received <- n
	})
	probe := probing(t)
	sends := func() bool {
		r := probe(address, naming.Checker{Type: naming.CheckTCP}, time.Minute)
		require.Equal(t, Result{Class: Passed}, r)
		return <-received > 0
	}
	require.False(t, sends())
	isMySQL.Store(true)
	require.Eventually(t, sends, time.Minute, time.Millisecond)
	isMySQL.Store(false)
	require.False(t, sends(), "only MySQL gets a login")
}
