//go:build linux && !race

package integration

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// migration runs docs/start/migration/services.sh for the namespace shop of two nodes.
type migration struct {
	t        *testing.T
	from, to *Node
}

func newMigration(t *testing.T) migration {
	t.Helper()
	long(t)
	t.Parallel()
	return migration{t, StartNode(t), StartNode(t)}
}

func (m migration) run(code int, command string, n *Node, file string) (stdout, stderr string) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "../docs/start/migration/services.sh", command, "http://"+n.Addr()+"/nacos", "shop")
	var out, errOut strings.Builder
	cmd.Env = append(os.Environ(), "API=v1", "TOKEN="+n.OperatorToken())
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(file), &out, &errOut
	err := cmd.Run()
	require.Equal(m.t, code, cmd.ProcessState.ExitCode(), "%v\n%s%s", err, &out, &errOut)
	return out.String(), errOut.String()
}

func (m migration) export(n *Node) string {
	m.t.Helper()
	file, _ := m.run(0, "export", n, "")
	return file
}

// write sends a request about the service db.
func (m migration) write(n *Node, method, path string, p Params) {
	m.t.Helper()
	requireOK(m.t, n.Do(m.t, method, "/nacos/v1/ns/"+path, Params{
		"namespaceId": "shop", "serviceName": "db", "clusterName": "DEFAULT", "ip": "127.0.0.1", "port": "1",
		"ephemeral": "false", "checkPort": "80", "useInstancePort4Check": "true",
	}.With(p)))
}

func TestMigration_ReplacesTheValuesOfTheTarget(t *testing.T) {
	m := newMigration(t)
	for _, n := range []*Node{m.from, m.to} {
		m.write(n, "POST", "instance", Params{"port": "2"})
		m.write(n, "PUT", "cluster", Params{"clusterName": "east", "healthChecker": `{"type":"NONE"}`})
		m.write(n, "POST", "instance", Params{"clusterName": "east", "metadata": `{"a":"1"}`})
	}
	m.write(m.from, "POST", "instance", Params{"port": "2", "weight": "3"})
	m.write(m.to, "PUT", "instance", Params{"clusterName": "east", "weight": "7", "enabled": "false", "metadata": `{"a":"2","b":"3"}`})
	m.write(m.to, "PUT", "health/instance", Params{"clusterName": "east", "healthy": "false"})
	m.write(m.to, "PUT", "cluster", Params{"healthChecker": `{"type":"NONE"}`, "metadata": `{"c":"4"}`})
	file := m.export(m.from)

	_, reason := m.run(1, "verify", m.to, file)
	require.Contains(t, reason, "instance 127.0.0.1:1 in east, weight: 1 in the file, 7 at the server")
	m.run(0, "import", m.to, file)
	require.Equal(t, file, m.export(m.to))
	require.NotContains(t, m.to.RequireTool(t, "instance", "list", "db", "-n", "shop", "--state", "overridden"), "127.0.0.1:2")
}

func TestMigration_ResetsAServiceThatHasOnlyEphemeralInstances(t *testing.T) {
	m := newMigration(t)
	m.write(m.from, "POST", "instance", Params{"ephemeral": "true"})
	file, counts := m.run(0, "export", m.from, "")
	require.Contains(t, counts, "exported services: 1, persistent instances: 0")
	m.run(0, "import", m.to, file)

	m.write(m.to, "POST", "instance", Params{"ephemeral": "true"})
	m.write(m.to, "PUT", "service", Params{
		"protectThreshold": "0.5", "metadata": `{"a":"1"}`,
		"selector": `{"type":"label","expression":"CONSUMER.label.a = PROVIDER.label.a"}`,
	})
	m.run(0, "import", m.to, file)
	require.Equal(t, file, m.export(m.to))
}

func TestMigration_FailsForWhatItDidNotCopy(t *testing.T) {
	m := newMigration(t)
	_, reason := m.run(1, "export", m.from, "")
	require.Contains(t, reason, "has no service")

	m.write(m.from, "POST", "instance", nil)
	file := m.export(m.from)
	for _, bad := range []string{"", "[]", file[:len(file)/2], strings.TrimSuffix(file, "]\n")} {
		_, reason = m.run(1, "import", m.to, bad)
		require.Contains(t, reason, "empty, cut or")
	}
	out, reason := m.run(1, "import", m.to, strings.Replace(file, `"weight": 1`, `"weight": 20000`, 1))
	require.NotContains(t, out, "copied")
	require.Contains(t, reason, "weight")
	m.to.Kill(t)
	m.run(1, "import", m.to, file)
}

func TestMigration_Secrets(t *testing.T) {
	m := newMigration(t)
	m.write(m.from, "POST", "instance", nil)
	m.write(m.from, "PUT", "cluster", Params{"healthChecker": `{"type":"HTTP","path":"/a?token=s3","headers":"X-Key:s3|A:(b"}`})
	file := m.export(m.from)
	_, reason := m.run(1, "import", m.to, file)
	require.Contains(t, reason, "write the real values")
	m.run(1, "export", m.to, "")

	file = strings.ReplaceAll(file, "******", "s3")
	m.run(0, "import", m.to, file)
	m.run(0, "verify", m.to, file)
	_, reason = m.run(1, "verify", m.to, strings.Replace(file, "A:(b", "A:c", 1))
	require.Contains(t, reason, "headers")
	require.NotContains(t, reason, "s3")
}
