package access_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

func TestAccounts_SuccessMeansThatItHappened(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	dir := t.TempDir()
	for name, text := range map[string]string{"good": "correct horse battery\n", "empty": "", "two": "correct horse battery\nstaple\n"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	for _, step := range []struct {
		line string
		code int
		want string
	}{
		{"instance register orders --ip 127.0.0.1 --port 1", 0, ""},
		{"user add ben --password-file empty", 1, "empty"},
		{"user add ben --password-file two", 1, "line"},
		{"user add ben --password-file good", 0, ""},
		{"user password ben --password-file empty", 1, "empty"},
		{"user add .. --password-file good", 1, "part of a URL"},
		{"user remove ..", 1, "no such user"},
		{"role allow shop rw shop:*:*", 0, ""},
		{"role revoke shop w shop:*:*", 1, "by 'rw shop:*:*'"},
		{"role revoke shop w shop:secret:*", 1, "by 'rw shop:*:*'"},
		{"role allow shop w shop:a:*", 0, ""},
		{"role revoke shop w shop:a:*", 1, "keeps the permission by 'rw shop:*:*'"},
		{"role revoke reader r shop:*:*", 1, "built in"},
		{"role remove admin", 1, "built in"},
		{"role allow admin r shop:*:*", 1, "everything already"},
		{"role allow shop r shop:\x1b:*", 1, "control characters"},
		{"role allow shop r shop:" + strings.Repeat("g", 3000) + ":*", 1, "at most 2048 bytes"},
		{"user revoke ben shop", 1, "does not have the role"},
		{"token add checkout --role shop", 0, ""},
		{"token add checkout --role shop", 0, ""},
		{"user revoke checkout shop", 0, ""},
		{"role allow shop r other:*:*", 0, ""},
		{"role revoke shop rw shop:*:*", 0, ""},
		{"role revoke shop rw shop:*:*", 1, "nothing changed"},
		{"role remove shop", 0, ""},
		{"role remove shop", 1, "no such role"},
		{"user remove ben", 0, ""},
		{"user remove ben", 1, "no such user"},
		{"instance list", 2, "SERVICE is missing"},
		{"instance register orders", 2, "IP:PORT is missing"},
		{"instance register orders --ip 127.0.0.1 --port 1 --ephemeral false", 2, "--flag=false"},
		{"instance register orders --ip 127.0.0.1 --port 1 --weight 20000", 2, "0 to 10000"},
		{"node drain n2", 1, "knows no node [n2]"},
		{"node list --server a;b", 2, "one host"},
	} {
		args := strings.Fields(step.line)
		if n := slices.Index(args, "--password-file"); n >= 0 {
			args[n+1] = filepath.Join(dir, args[n+1])
		}
		r := sh.Run(args...)
		require.Equal(t, step.code, r.Code, "%.80s: %v", step.line, r.Err)
		if step.code != 0 {
			require.ErrorContains(t, r.Err, step.want, "%.80s", step.line)
		}
	}
}

func TestUserAdd_NodeOnlyObserves_AnonymousClientIsNoObstacle(t *testing.T) {
	t.Parallel()
	n := clitest.StartWithoutUsers(t, func(cfg *server.Config) { cfg.Auth = "observe" })
	sh := clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr())
	sh.OK("instance", "register", "orders", "127.0.0.1:1")
	sh.Input("correct horse battery\n").OK("user", "add", "ben", "--password-file", "-")
}
