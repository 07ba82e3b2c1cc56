package command

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/server"
)

// The first steps of an operator: the data folder is the login, then come users and applications.
func TestUser_FirstSteps(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	cfg := server.DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Port = t.TempDir(), "127.0.0.1", 0
	n, err := server.New(cfg, "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	require.Eventually(t, func() bool { return n.Ready() == nil }, 20*time.Second, 5*time.Millisecond)
	tool := func(args ...string) (string, error) { return run(t, append(args, "--server", n.HTTPAddr())...) }
	operator := func(args ...string) string {
		out, err := tool(append(args, "--data-dir", cfg.DataDir)...)
		require.NoError(t, err, args)
		return out
	}

	_, err = tool("user", "list")
	require.ErrorContains(t, err, "--data-dir")
	_, err = tool("instance", "register", "orders", "--ip", "10.0.0.1", "--port", "80")
	require.NoError(t, err)

	secret := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(secret, []byte("correct horse battery\n"), 0o600))
	_, err = tool("user", "add", "anna", "--role", "admin", "--password-file", secret, "--data-dir", cfg.DataDir)
	require.ErrorContains(t, err, "clients without a login use this server")
	require.Contains(t, operator("user", "add", "anna", "--role", "admin", "--password-file", secret, "--force"), "created anna")
	require.Contains(t, operator("user", "list"), "ROLE_ADMIN")
	_, err = tool("instance", "list", "orders")
	require.ErrorContains(t, err, "rollcall login")

	operator("role", "allow", "shop", "rw", "public:*:naming/orders")
	token := strings.TrimSpace(operator("token", "add", "checkout", "--role", "shop"))
	t.Setenv("ROLLCALL_TOKEN", token)
	out, err := tool("whoami")
	require.NoError(t, err)
	require.Regexp(t, `(?s)user: +checkout\n.*ROLLCALL_TOKEN.*roles: +shop\n.*rw public:\*:naming/orders`, out)
	out, err = tool("instance", "list", "orders")
	require.NoError(t, err)
	require.Contains(t, out, "10.0.0.1:80")
	_, err = tool("instance", "list", "payments")
	require.ErrorContains(t, err, "no role of this user allows")
	t.Setenv("ROLLCALL_TOKEN", "")

	out, err = tool("login", "anna", "--password-file", secret)
	require.NoError(t, err)
	require.Contains(t, out, "logged in at")
	require.Regexp(t, `(?s)user: +anna\n.*logins.json`, operator("whoami"))
	require.Regexp(t, `(?s)user created +anna .*role created +shop .*token created`, operator("audit", "--since", "1d"))
	require.Equal(t, 2, strings.Count(operator("audit", "--kind", "user", "--limit", "1"), "\n"))
	_, err = tool("audit", "--since", "soon")
	require.ErrorContains(t, err, "an age such as 15m")
	out, err = tool("auth", "report")
	require.NoError(t, err)
	require.Contains(t, out, "no permission")
	out, err = tool("token", "list")
	require.NoError(t, err)
	require.Contains(t, out, "checkout")
	require.NotContains(t, out, token)
	_, err = tool("auth", "rotate", "--now")
	require.NoError(t, err)
	_, err = tool("token", "list")
	require.ErrorContains(t, err, "Invalid signature")
}
