package command

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/naming"
)

// The command deregisters an instance of either kind, or fails and says why.
func TestInstance_Deregister(t *testing.T) {
	address := clienttest.Start(t).Addr()
	cfg := client.DefaultConfig()
	cfg.Servers = []string{address}
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.Register(t.Context(), naming.ServiceKey{Name: "connected"}, naming.NewInstance("127.0.0.1", 80)))
	tool := func(command, service string, more ...string) (string, error) {
		return run(t, append([]string{"instance", command, service, "--ip", "127.0.0.1", "--port", "80", "--server", address}, more...)...)
	}
	for _, kind := range []string{"true", "false"} {
		_, err = tool("register", kind, "--ephemeral="+kind)
		require.NoError(t, err)
		out, err := tool("deregister", kind)
		require.NoError(t, err)
		require.Contains(t, out, "deregistered 127.0.0.1:80 from DEFAULT_GROUP@@"+kind)
		_, err = tool("deregister", kind)
		require.ErrorContains(t, err, "has no instance 127.0.0.1:80")
	}
	_, err = tool("deregister", "connected")
	require.NoError(t, err)
}
