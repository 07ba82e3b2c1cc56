package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// pods starts n nodes as docs/operate/kubernetes.yaml does: bound to all addresses, advertising
// the one that they find, and with one name as the only address to join.
func pods(t *testing.T, n int) (*Network, *Cluster) {
	t.Helper()
	network := StartNetwork(t)
	return network, StartCluster(t, n, network.On(), network.Named("rollcall-peers"), WithArgs("--bind", "0.0.0.0"))
}

// Pods that are deleted come back with other addresses and the same volumes.
func TestKubernetes_AllPodsDeletedAtOnce(t *testing.T) {
	Long(t)
	t.Parallel()
	network, c := pods(t, 3)
	w := c.StartWriters(t)
	f := StartFleet(t, c.Nodes)
	FleetServices(f, 60, 30, c.Nodes...)
	f.Complete(t, 20*time.Second, c.Nodes...)
	w.Stop()
	var before []string
	for _, node := range c.Nodes {
		before = append(before, node.Host)
	}
	c.StopAll(t)
	for _, node := range c.Nodes {
		network.Move(t, node)
	}
	began := time.Now()
	c.StartAll(t)
	t.Logf("ready %v after the start", time.Since(began))
	for _, node := range c.Nodes {
		require.False(t, slices.Contains(before, node.Host))
	}
	c.Check(t, f, w.All...)
}

func TestKubernetes_PodsDeletedOneByOne(t *testing.T) {
	Long(t)
	t.Parallel()
	network, c := pods(t, 3)
	w := c.StartWriters(t)
	f := WatchedFleet(t, c, 60, 30, 15)
	for _, node := range c.Nodes {
		node.Stop(t)
		network.Move(t, node)
		require.NoError(t, node.Start())
		f.Complete(t, 20*time.Second, c.Nodes...)
	}
	w.Stop()
	c.Check(t, f, w.All...)
	f.Unharmed(t)
}

// addPods starts the pods of a rendered chart that c lacks, and does not wait for them. The chart
// must have an existing secret.
func addPods(t *testing.T, c *Cluster, network *Network, m manifest) {
	t.Helper()
	set := m["StatefulSet/rollcall"]
	for k := len(c.Nodes); k < int(set.Get("spec.replicas").Int()); k++ {
		root := t.TempDir()
		node, err := NewNode(WithDataDir(root+"/data"), network.On(), network.Named(set.Get("spec.serviceName").String()))
		require.NoError(t, err)
		node.Name = "rollcall-" + strconv.Itoa(k)
		node.Args, node.Env = m.container(t, root, node.Name, node.Host)
		// The harness has flags of its own for both, which would override the variables.
		node.Args = append(node.Args, "--bind", set.Get(containerPath+`env.#(name=="ROLLCALL_BIND").value`).String())
		node.NoSecret = true
		t.Cleanup(func() {
			node.Close()
			if t.Failed() {
				t.Logf("output of %s:\n%s", node.Name, node.LogTail())
			}
		})
		c.Nodes = append(c.Nodes, node)
		require.NoError(t, node.Launch())
	}
}

// The added pods are a majority and cannot reach the first one, which is when they could start a cluster.
func TestKubernetes_ChartScalesWithoutASecondCluster(t *testing.T) {
	Long(t)
	t.Parallel()
	network, c := StartNetwork(t), new(Cluster)
	addPods(t, c, network, renderChart(t, "--set", "secret.existing=mine,replicas=1"))
	c.AwaitVoters(t, "rollcall-0")
	first := c.Nodes[0]
	first.RequireTool(t, "namespace", "create", "before")
	first.Stop(t)

	addPods(t, c, network, renderChart(t, "--set", "secret.existing=mine,replicas=5"))
	require.Eventually(t, func() bool { return len(c.Nodes[4].Alive()) == 4 }, time.Minute, 100*time.Millisecond)
	Always(t, 5*time.Second, func() error {
		if leader := c.Leader(); leader != nil {
			return fmt.Errorf("%s is the leader without the first node", leader.Name)
		}
		return nil
	})
	require.NoError(t, first.Start())
	c.AwaitVoters(t, "rollcall-0", "rollcall-1", "rollcall-2", "rollcall-3", "rollcall-4")

	// The way back of docs/operate/kubernetes.md.
	for _, node := range c.Nodes { // as the kubelet does when the ConfigMap changes
		for _, variable := range node.Env {
			if path, ok := strings.CutPrefix(variable, "ROLLCALL_REPLICAS_FILE="); ok {
				require.NoError(t, os.WriteFile(path, []byte("3"), 0o600))
			}
		}
	}
	c.Nodes[4].Stop(t)
	c.Nodes[3].Stop(t)
	c.AwaitVoters(t, "rollcall-0", "rollcall-1", "rollcall-2")
	require.Contains(t, c.Nodes[2].RequireTool(t, "namespace", "list"), "before")
}

func TestKubernetes_ChartIsReadyWhenTLSIsRequired(t *testing.T) {
	Long(t)
	t.Parallel()
	m, c := renderChart(t, "--set", "secret.existing=mine,settings.tls=require"), new(Cluster)
	addPods(t, c, StartNetwork(t), m)
	container := m["StatefulSet/rollcall"].Get(containerPath + "@this")
	require.NotContains(t, container.Raw, "httpGet")
	path, err := Binary()
	require.NoError(t, err)
	for _, node := range c.Nodes {
		Eventually(t, time.Minute, func() error {
			return RunCommand(slices.Concat([]string{"ip", "netns", "exec", node.Netns, "env", "-i"}, node.Env,
				[]string{path, container.Get("readinessProbe.exec.command.1").String()})...)
		})
	}
}

func TestKubernetes_PreStopHookDrains(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t)
	s := NewService(t)
	Connect(t, n.GRPCAddr()).Register(t, s, Instance("127.0.0.7", 8080)).OK(t)
	RequireHosts(t, n, s, "127.0.0.7:8080")
	hook := parseManifest(t, FileText(t, "deploy/testdata/prestop.yaml"))["Deployment/checkout"].Get(containerPath +
		"lifecycle.preStop.exec.command").Array()
	cmd := exec.CommandContext(t.Context(), hook[0].String(), hook[1].String(), hook[2].String())
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "POD_IP=127.0.0.7", "ROLLCALL_SERVER=" + n.Addr(), "ROLLCALL_TOKEN=" + n.AddApplication(t, "checkout", "writer")}
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Contains(t, string(out), `"complete":true`)
	RequireHosts(t, n, s)
}
