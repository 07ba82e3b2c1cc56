package command_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestInput_FlagsReadValuesAsSettingsDo(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	sh, _ := clitest.Start(t)
	for _, c := range [][2]string{
		{"instance register a --ip 127.0.0.1 --port 042397 --ephemeral=yes", "127.0.0.1:42397"},
		{`instance register b --ip 127.0.0.1 --port 1 --metadata {"k":"\ud83d\ude00\\ud800"}`, "127.0.0.1:1"},
		{"instance list a -o JSON", `"port": 42397`},
		{"secret new --file ~/sec", ""},
		{"secret fingerprint ~/sec", ""},
		{"appconfig set a.txt ~/sec --tags a --tags b", ""},
		{"appconfig list -o json", `"a,b"`},
		{"appconfig export ~/dir", ""},
		{"appconfig check --type properties ~/sec ~/sec", ""},
		{"instance register c 127.0.0.1:2 --metadata k=a\uff0cz", ""},
		{"instance list c --selector k=a\uff0cz", "127.0.0.1"},
		{"events c --since 1W", "127.0.0.1:2"},
	} {
		sh.Expect(c[0], 0, c[1])
	}
	require.FileExists(t, filepath.Join(home, "sec"))
	require.DirExists(t, filepath.Join(home, "dir"))
	sh = sh.With("ROLLCALL_CA", "~/sec")
	sh.Expect("service list", 1, filepath.Join(home, "sec"))
	out := sh.OK("instance", "register", "--help")
	require.NotRegexp(t, `default (\[\]|false|0|"")?\)`, out)
}

func TestInput_RefusalsNameTheRule(t *testing.T) {
	t.Chdir(t.TempDir())
	sh, _ := clitest.Start(t)
	require.NoError(t, os.WriteFile("wrong.yaml", []byte("auth: foo"), 0o600))
	const register = "instance register a --ip 127.0.0.1 --port 1 "
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{register + "--port 010", 2, "8 or 10"},
		{register + "--ephemeral=ture", 2, "true or false"},
		{register + "--weight 0,5", 2, "must be a number"},
		{register + "--metadata k=\xff", 2, "not UTF-8"},
		{register + `--metadata {"k":"\ud800"}`, 2, "half a character"},
		{"instance list a --selector k!=a\uff0cz", 2, "full-width"},
		{"instance list a --selector !k\uff0cz", 2, "full-width"},
		{"instance list a --selector a=1\uff0cb=2", 2, "full-width"},
		{"instance drain", 2, "IP[:PORT]... is missing"},
		{"node drain --wait=1", 2, "needs its unit"},
		{"events --since 1700000000", 2, "must be an age"},
		{"instance list \xff", 2, "not UTF-8"},
		{"config validate --node \xff", 2, "not UTF-8"},
		{"config validate --auth foo", 2, "enforce, observe-clients or observe"},
		{"config validate --config wrong.yaml --idle 1s", 1, "enforce, observe-clients or observe"},
		{"config validate --beat-interval 500us", 2, "at least 1ms"},
		{"config validate --cache-time 500us", 2, "at least 1ms"},
		{"config validate --advertise :: --insecure-peers --join n1.invalid:1", 2, "other nodes reach"},
		{"snapshot inspect \xff", 1, "no such file"},
		{"snapshot inspect wrong.yaml", 1, "no snapshot"},
		{"snapshot save nodir/b", 1, "the directory nodir does not exist"},
	} {
		code, message := exitOf(sh, strings.Fields(c.line)...)
		require.Equal(t, c.code, code, "%q: %s", c.line, message)
		require.Contains(t, message, c.want)
	}
	code, message := exitOf(sh, "role", "allow", "team", "r", " shop:*:*")
	require.Equal(t, 2, code, message)
	require.Contains(t, message, `write "shop:*:*"`)
}

func TestInput_WordsInAnyCase(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.OK("role", "allow", "Team", "RW", "Shop:*:*")
	require.Contains(t, clitest.JSON[[]api.Role](sh, "role list"), api.Role{
		Name: "Team", Rules: []api.Rule{{Resource: "Shop:*:*", Action: "rw"}}, UnknownNamespaces: []api.UnknownNamespace{{ID: "Shop"}},
	})
}
