package external

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// runtimeSteps are the steps of each client under clients, in order. A client may report a
// step as unsupported.
func runtimeSteps(client string) []string {
	switch client {
	case "prometheus":
		return []string{"register", "discover", "push", "deregister", "recover", "close"}
	case "dubbo":
		return []string{"register", "call", "recover"}
	case "spring":
		return []string{"configure", "register", "call", "push", "deregister", "recover", "close"}
	}
	return []string{"register", "list", "subscribe", "push", "deregister", "batch", "persistent", "recover", "close"}
}

// RuntimeTime limits the run of a client.
const RuntimeTime = 5 * time.Minute

// ServersVariable returns the environment variable with the addresses of nodes.
func ServersVariable(nodes []*integration.Node, address func(*integration.Node) string) string {
	var servers []string
	for _, node := range nodes {
		servers = append(servers, address(node))
	}
	return "SERVERS=" + strings.Join(servers, ",")
}

// RunSteps runs an installed client: as a user against one node, or as an application with a
// token against three. env returns its environment, including SERVERS.
func RunSteps(
	t *testing.T, folder, mode string, env func([]*integration.Node) []string, options ...integration.Option,
) {
	t.Helper()
	var nodes []*integration.Node
	var login, want string
	if mode == "one" {
		nodes = []*integration.Node{integration.StartNode(t, options...)}
		login, want = nodes[0].AddUser(t, "runtime", "writer"), "restart"
	} else {
		nodes = integration.StartCluster(t, 3, options...).Nodes
		login, want = nodes[0].AddApplication(t, "runtime", "writer"), "kill"
	}
	for _, node := range nodes { // the Rust SDK repeats a failed login only after 30 s
		node.AwaitStatus(t, 200, integration.Params{"username": "runtime", "password": login})
	}
	fault := func() {
		integration.KillWithoutJournal(t, nodes[0])
		if want == "restart" {
			require.NoError(t, nodes[0].Start())
		}
	}
	service := "runtime-" + filepath.Base(folder)
	nodes[0].Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{
		"dataId": service + ".yaml", "group": "DEFAULT_GROUP", "content": "greeting: hello\n", "type": "yaml",
	})
	Converse(t, folder, append(env(nodes), "SERVICE="+service, "MODE="+mode, "LOGIN_USER=runtime",
		"LOGIN_PASSWORD="+login), want, fault)
}

// Command returns a command whose process group is killed when ctx ends.
func Command(ctx context.Context, path string, env []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, path)
	cmd.Env = env
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}

// Converse runs a client, and makes the fault that the client asks for.
func Converse(t *testing.T, folder string, env []string, want string, fault func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), RuntimeTime)
	defer cancel()
	cmd := Command(ctx, filepath.Join(folder, "run"), env)
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }) // remaining child processes
	var done []string
	var asked, ended bool
	for lines := bufio.NewScanner(out); lines.Scan(); {
		word, rest, _ := strings.Cut(lines.Text(), " ")
		name, detail, _ := strings.Cut(rest, " ")
		switch word {
		case "step":
			done = append(done, name)
			t.Logf("%-12s %s ms", name, detail)
		case "skip":
			done = append(done, name)
			t.Logf("%-12s not there: %s", name, detail)
		case "ask":
			require.Equal(t, want, name)
			asked = true
			fault()
			_, err := io.WriteString(in, "done\n")
			require.NoError(t, err, "%s", complaints.Bytes())
		case "end":
			ended = true
		default:
			require.Fail(t, "a line that is none", "%q", lines.Text())
		}
	}
	require.NoError(t, cmd.Wait(), "%s", Tail(complaints.String()))
	require.True(t, asked && ended, "%s", Tail(complaints.String()))
	require.Equal(t, runtimeSteps(filepath.Base(folder)), done)
}

// Tail returns the last lines of a text.
func Tail(s string) string {
	const most = 8 << 10
	return fmt.Sprintf("...%s", s[max(0, len(s)-most):])
}
