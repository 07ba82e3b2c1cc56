package access_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

// The first steps of an operator: the data directory is the login, then come users and applications.
func TestUser_FirstSteps(t *testing.T) {
	t.Parallel()
	n := clitest.StartWithoutUsers(t)
	sh := clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr())
	operator := func(args ...string) string { return sh.OK(append(args, "--data-dir", n.DataDir)...) }

	require.ErrorContains(t, sh.Run("user", "list").Err, "--data-dir")
	sh.OK("instance", "register", "orders", "--ip", "127.0.0.1", "--port", "80",
		"--metadata", "preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000")

	secret := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(secret, []byte("correct horse battery\n"), 0o600))
	r := sh.Run("user", "add", "anna", "--role", "admin", "--password-file", secret, "--data-dir", n.DataDir)
	require.ErrorContains(t, r.Err, "clients without credentials use this server")
	require.Contains(t, operator("user", "add", "anna", "--role", "admin", "--password-file", secret, "--force"), "created anna")
	require.Contains(t, operator("user", "list"), "ROLE_ADMIN")
	require.ErrorContains(t, sh.Run("instance", "list", "orders").Err, "rollcall login")

	operator("role", "allow", "shop", "rw", "public:*:naming/orders")
	token := strings.TrimSpace(operator("token", "add", "checkout", "--role", "shop"))
	sh = sh.With("ROLLCALL_TOKEN", token)
	out := sh.OK("whoami")
	require.Regexp(t, `(?s)user: +checkout\n.*ROLLCALL_TOKEN.*roles: +shop\n.*rw public:\*:naming/orders`, out)
	out = sh.OK("instance", "list", "orders")
	require.Contains(t, out, "127.0.0.1:80")
	require.ErrorContains(t, sh.Run("instance", "list", "payments").Err, "no role of this user allows")
	sh = sh.With("ROLLCALL_TOKEN", "")

	out = sh.OK("login", "anna", "--password-file", secret)
	require.Contains(t, out, "logged in at")
	require.Regexp(t, `(?s)user: +anna\n.*logins.json`, operator("whoami"))
	require.Regexp(t, `(?s)user created +anna .*role created +shop .*token created`, operator("audit", "--since", "1d"))
	require.Equal(t, 2, strings.Count(operator("audit", "--kind", "user", "--limit", "1"), "\n"))
	require.ErrorContains(t, sh.Run("audit", "--since", "soon").Err, "an age such as 15m")
	out = sh.OK("auth", "report")
	require.Contains(t, out, "no permission")
	out = sh.OK("token", "list")
	require.Contains(t, out, "checkout")
	require.NotContains(t, out, token)
	sh.OK("auth", "rotate", "--now")
	require.ErrorContains(t, sh.Run("token", "list").Err, "belongs to another cluster")
}
