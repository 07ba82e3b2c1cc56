package command_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/command"
)

// eachCommand visits the whole tree, so that a new command is tested without an entry anywhere.
func eachCommand(c *cobra.Command, visit func(c *cobra.Command, path []string)) {
	visit(c, strings.Fields(c.CommandPath())[1:])
	for _, sub := range c.Commands() {
		eachCommand(sub, visit)
	}
}

// placeholders returns the arguments of a usage line; the first of them are required.
func placeholders(c *cobra.Command) (names []string, required int) {
	for _, word := range strings.Fields(c.Use)[1:] {
		if word[0] == '-' {
			break
		}
		if word[0] != '[' {
			required++
		}
		names = append(names, strings.Trim(word, "[]"))
	}
	return names, required
}

func TestHelp_ListsTheFlagsOfTheCommandFirst(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	for _, name := range []string{"status", "instance drain"} {
		own, global, _ := strings.Cut(sh.Expect(name+" --help", 0, ""), "\nGlobal Flags:\n")
		require.Contains(t, own, "  --wait duration")
		require.NotContains(t, own, "  --server")
		require.Regexp(t, `(?m)^ +--server string .*\)$`, global)
	}
}

func TestCommandTree_MistakesExitWith2(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	t.Parallel()
	sh := clitest.New(t)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Error("called", r.URL) }))
	defer server.Close()
	sh = sh.With("ROLLCALL_SERVER", server.URL)
	eachCommand(newRoot(t), func(c *cobra.Command, path []string) {
		refused := func(want string, args ...[]string) {
			code, message := exitOf(sh, slices.Concat(args...)...)
			require.Equal(t, 2, code, "%q: %s", args, message)
			require.Contains(t, message, want, args)
		}
		refused("did you mean --help", path, []string{"--hlep"})
		if c.HasParent() && c.Parent().Name() == "checks" { // a single word is the name of a service
			refused("did you mean "+c.Name(), []string{"checks", c.Name() + "q", "x"})
		} else if c.IsAvailableCommand() && c.HasParent() {
			name, parent := c.Name(), path[:len(path)-1]
			mistyped := []string{name[:1] + "q" + name[1:]}
			refused("did you mean "+name, parent, mistyped)
			refused("did you mean "+name, parent, mistyped, []string{"x", "--force"})
			refused("did you mean "+name, []string{"help"}, parent, mistyped)
		}
		if c.HasSubCommands() && c.Name() != "checks" && c.Name() != "status" && c.Name() != "ca" {
			refused("needs a command", path)
			return
		}
		names, required := placeholders(c)
		for n := range required {
			refused("usage: "+c.UseLine(), path, slices.Repeat([]string{"1"}, n))
			refused("usage: "+c.UseLine(), path, slices.Repeat([]string{"1"}, n), slices.Repeat([]string{""}, required-n))
		}
		if !slices.Contains(names, "FILE...") { // no number of files is too many
			refused("", path, slices.Repeat([]string{"1"}, len(names)+1))
		}
	})
}

// nothingThere returns a command line in which every argument names something that does not exist.
func nothingThere(t *testing.T, c *cobra.Command, path []string, nacos string) []string {
	t.Helper()
	values := map[string]string{
		"FILE": filepath.Join(t.TempDir(), "no", "such"), "NACOS": nacos, "ACTION": "r", "RESOURCE": "nosuch:*:*", "NUMBER": "1", "POSITION": "1", "N": "1",
		"IP:PORT": "127.0.0.1:1", "IP:PORT...": "127.0.0.1:1", "MODE": "warn",
	}
	names, _ := placeholders(c)
	for _, name := range names {
		value, ok := values[name]
		if !ok {
			value = "nosuch"
		}
		path = append(path, value)
	}
	password := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(password, []byte("correct horse battery\n"), 0o600))
	for flag, value := range map[string]string{"password-file": password, "username": "nosuch", "name": "nosuch", "metadata": "k=v"} {
		if c.Flags().Lookup(flag) != nil {
			path = append(path, "--"+flag, value)
		}
	}
	if c.Flags().Lookup("subject") != nil {
		path = append(path, "--provider", "nosuch", "--subject", "nosuch")
	}
	if c.CommandPath() == "rollcall checks set" {
		path = append(path, "--type", "mysql") // which has a password
	}
	if c.Name() == "apply" {
		path = append(path, "--name", "*") // which selects files before any request
	}
	if c.Name() == "mute" {
		path = append(path, "--for", "1h")
	}
	if c.Name() == "migrate" {
		path = append(path, "--from", nacos)
	}
	if strings.Contains(c.UsageString(), "--yes ") {
		path = append(path, "--yes")
	}
	return path
}

func TestCommandTree_UnknownTargetsExitWith1(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	nacos := httptest.NewServer(http.NotFoundHandler())
	defer nacos.Close()
	const other = -1 // the command creates its target, or waits for it
	exceptions := map[string]int{
		"instance register": other, "user add": other, "role allow": other, "token add": other, "watch": other,
		"checks":        0, // a service without checked instances is an empty list
		"namespace add": other,

		"appconfig gray set": 2, // it needs a rule

		"appconfig syntax": 0, // its argument is a value, and names no target
		"bench":            2, "help": 2, "context add": 2, "init": 2, "prepare-node": 2,
	}
	eachCommand(newRoot(t), func(c *cobra.Command, path []string) {
		want, special := exceptions[strings.Join(path, " ")]
		if names, _ := placeholders(c); len(names) == 0 || want == other {
			return
		}
		if !special {
			want = 1
		}
		args := nothingThere(t, c, path, nacos.URL)
		code, message := exitOf(sh, args...)
		require.Equal(t, want, code, "%q: %s", args, message)
	})
}

func TestCommandTree_RefusalsExitWith1AndShowTheReason(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"code":30000,"message":"server error","data":"the disk is full\n\u001b[2J"}`, http.StatusServiceUnavailable)
	}))
	defer server.Close()
	sh = sh.With("ROLLCALL_SERVER", server.URL)
	eachCommand(newRoot(t), func(c *cobra.Command, path []string) {
		names, _ := placeholders(c)
		if c.HasParent() && c.Parent().Name() == "hook" { // it waits until the nodes work again
			return
		}
		if c.HasSubCommands() || c.Flag("server") == nil || !strings.Contains(c.UsageString(), "ROLLCALL_TOKEN") || slices.Contains(names, "FILE") || slices.Contains([]string{"watch", "bench", "logout"}, path[0]) {
			return
		}
		args := nothingThere(t, c, path, server.URL)
		if c.Name() == "apply" { // it reads its files before it calls
			args[len(path)] = t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(args[len(path)], "a"), []byte("1"), 0o600))
		}
		code, message := exitOf(sh, args...)
		require.Equal(t, 1, code, "%q: %s", args, message)
		require.Contains(t, message, `the disk is full\n\u001b[2J`, args)
	})
}

func newRoot(t *testing.T) *cobra.Command {
	t.Helper()
	env := clitest.New(t).Env
	env.Out, env.Err = io.Discard, io.Discard
	return command.New(&env)
}

// exitOf runs a command line and returns its exit code and its error message.
func exitOf(sh clitest.Shell, args ...string) (code int, message string) {
	r := sh.Input("text\n").Run(args...)
	if r.Err != nil {
		message = r.Err.Error()
	}
	return r.Code, message
}
