package main

import (
	"bytes"
	"context"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server"
)

func TestDataDir_WithoutAnother_IsThatOfThePackage(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Chdir(t.TempDir())
	n, dataDir, _ := startGuarded(t)
	require.NoError(t, os.WriteFile("package.yaml", []byte("data-dir: "+dataDir+"\n"), 0o600))
	users := func(args ...string) (string, error) {
		var out bytes.Buffer
		root := newRoot()
		root.SetOut(&out)
		root.SetArgs(append([]string{"user", "list"}, args...))
		err := execute(context.WithValue(t.Context(), packageConfigKey{}, "package.yaml"), root)
		return out.String(), err
	}

	out, err := users()
	require.NoError(t, err)
	require.Contains(t, out, "anna")

	_, err = users("--server", n.HTTPAddr(), "--data-dir", t.TempDir())
	require.ErrorContains(t, err, "rollcall login")
	require.NoError(t, os.Mkdir(server.DefaultConfig().DataDir, 0o700))
	_, err = users("--server", n.HTTPAddr())
	require.ErrorContains(t, err, "rollcall login")
	require.NotContains(t, err.Error(), "sudo")
}

func TestNotifySystemd_SendsReady(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	t.Setenv("NOTIFY_SOCKET", path)
	require.Error(t, notifySystemd(t.Context()))

	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "unixgram", path)
	require.NoError(t, err)
	defer func() { require.NoError(t, socket.Close()) }()
	require.NoError(t, notifySystemd(t.Context()))
	message := make([]byte, 64)
	size, _, err := socket.ReadFrom(message)
	require.NoError(t, err)
	require.Equal(t, "READY=1", string(message[:size]))
}
