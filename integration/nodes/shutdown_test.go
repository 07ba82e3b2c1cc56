package nodes

import (
	"io"
	"net"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/internal/system/socket"
)

// A rolling restart stops a node as soon as the previous one is ready.
func TestShutdown_MovesClientsToAPeerThatHasJustBecomeReady(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 2)
		for _, n := range slices.Repeat(c.Nodes, 3) {
			client := Connect(t, n.GRPCAddr())
			n.Restart(t)
			require.Equal(t, "ConnectResetRequest", client.NextExceptDetection(t, time.Minute).Type)
		}
	})
}

// Each of these clients uses up the time of one step of the shutdown.
func TestShutdown_SlowClientsLeaveTimeForTheLaterSteps(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartCluster(t, 3).Nodes[0]
		s := NewService(t)
		consolePort, err := FreePort()
		require.NoError(t, err)
		console := net.JoinHostPort(n.Host, strconv.Itoa(consolePort))
		n.Args = append(n.Args, "--console", console)
		n.Restart(t)
		for port := range 100 {
			Connect(t, n.GRPCAddr(), Silent()).Register(t, s, Instance("127.0.0.1", 1+port)).OK(t)
		}
		for _, address := range []string{n.Addr(), console} {
			upload, err := socket.Dial(t.Context(), "tcp", address)
			require.NoError(t, err)
			t.Cleanup(func() { _ = upload.Close() })
			_, err = io.WriteString(upload, "POST /nacos/v1/cs/configs HTTP/1.1\r\nHost: "+address+
				"\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 100\r\n\r\ndataId=")
			require.NoError(t, err)
		}
		silent, err := socket.Dial(t.Context(), "tcp", n.GRPCAddr())
		require.NoError(t, err)
		defer func() { _ = silent.Close() }()
		Connect(t, n.GRPCAddr()) // by now, the node has accepted the silent one

		require.Less(t, n.Stop(t), 9*time.Second)
		require.Contains(t, n.Logs(), "connections with running requests were closed")
	})
}

// Otherwise the SDK connects twice after the restart, and loses what it has registered on the first connection.
func TestShutdown_JavaClientWithoutAnotherServerCompletesItsMove(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n, java := StartCluster(t, 3).Nodes[0], WithLibrary("grpc-java-netty/1.64.2")
		old := Connect(t, n.GRPCAddr(), java)
		n.Signal(t, syscall.SIGTERM)
		require.Equal(t, "ConnectResetRequest", old.NextExceptDetection(t, time.Minute).Type)
		_, err := TryConnect(n.GRPCAddr(), java)
		require.Error(t, err, "it must try the other servers first")

		var next *Conn
		Eventually(t, 10*time.Second, func() error {
			next, err = TryConnect(n.GRPCAddr(), java)
			return err
		})
		defer next.Close()
		_, err = TryConnect(n.GRPCAddr(), WithLibrary("grpc-python-asyncio/1.66.1"))
		require.Error(t, err)
		old.Call(t, "HealthCheckRequest", Fields{}).OK(t)
		old.Close()

		next.AwaitEnd(t, time.Minute)
		require.Empty(t, next.Messages, "it is not asked to move again")
	})
}
