package integration

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/system/socket"
)

// Each of these clients uses up the time of one step of the shutdown.
func TestShutdown_SlowClientsLeaveTimeForTheLaterSteps(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n, s := StartCluster(t, 3).Nodes[0], newService(t)
		for port := range 100 {
			Connect(t, n.GRPCAddr(), Silent()).Register(t, s, Instance("127.0.0.1", 1+port)).OK(t)
		}
		upload, err := socket.Dial(t.Context(), "tcp", n.Addr())
		require.NoError(t, err)
		defer func() { _ = upload.Close() }()
		_, err = io.WriteString(upload, "POST /nacos/v1/cs/configs HTTP/1.1\r\nHost: "+n.Addr()+
			"\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 100\r\n\r\ndataId=")
		require.NoError(t, err)

		require.Less(t, n.Stop(t), 9*time.Second)
		require.Contains(t, n.Logs(), "connections with running requests were closed")
	})
}
