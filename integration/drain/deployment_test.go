//go:build linux && !race

package drain

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

const (
	deploymentMinCalls = 300              // of each caller
	deploymentTimeout  = 20 * time.Minute // of one run of the script
)

// deployedKind is a service with three providers and one caller.
type deployedKind struct {
	client, providerVersion, callerVersion string
	service, target                        string   // the target is the service, or an interface of Dubbo
	killed                                 bool     // ./stop sends SIGKILL; otherwise the provider deregisters
	registeredAs                           string   // the service of its instances; empty: service
	env                                    []string // of all its processes
}

// dubboOnLoopback makes Dubbo register 127.0.0.1. Nodes on loopback check no other address.
const dubboOnLoopback = "JAVA_TOOL_OPTIONS=-Ddubbo.network.interface.ignored=.*"

func deployedKinds() []deployedKind {
	return []deployedKind{
		{client: "spring", providerVersion: "2023.0.3.4", callerVersion: "2023.0.3.4", service: "orders", target: "orders"},
		{
			client: "dubbo", providerVersion: "3.3.6", callerVersion: "3.3.6", service: "billing", target: "shop.Billing",
			killed: true, env: []string{dubboOnLoopback},
		},
		{
			client: "python", providerVersion: "0.1.17", callerVersion: "3.2.0", service: "stock", target: "stock",
			killed: true,
		},
		{client: "go-v2", providerVersion: "2.3.2", callerVersion: "2.3.2", service: "shipping", target: "shipping"},
	}
}

// The script of deployments.md replaces the providers of four services at the same time: first in place, while a
// node restarts, and then at new addresses. No caller repeats a call. Each subtest can run alone.
func TestRuntimes_DeploymentScript(t *testing.T) {
	ParallelWithRuntimes(t)
	c := StartCluster(t, 3)
	c.AwaitLeader(t)
	var calling, draining, restarted, finished sync.WaitGroup
	kinds := deployedKinds()
	calling.Add(len(kinds))
	draining.Add(len(kinds))
	restarted.Add(1)
	for _, kind := range kinds {
		finished.Go(func() { // t.Parallel would run only as many as there are CPUs
			calls, drains := sync.OnceFunc(calling.Done), sync.OnceFunc(draining.Done)
			defer calls() // for a subtest that fails early or does not run
			defer drains()
			t.Run(kind.client, func(t *testing.T) {
				if kind.client == "spring" { // each of its six drains takes 40 s
					OnlyAtFullSize(t)
				}
				d := startDeployment(t, c, kind)
				calls()
				calling.Wait()

				began, old := time.Now(), d.addresses()
				finish := d.runScript(t, old)
				Eventually(t, external.MoveTimeout, func() error { return d.isDrained(t, old[0]) })
				drains()
				finish()
				restarted.Wait()
				d.awaitTraffic(t, old)

				var moves, moved []string
				for _, address := range old {
					moved = append(moved, withFreePort(t, address))
					moves = append(moves, address+"="+moved[len(moved)-1])
				}
				d.runScript(t, moves)()
				d.awaitTraffic(t, moved)
				d.requireCalls(t, began)
			})
		})
	}
	defer finished.Wait()
	defer restarted.Done()
	draining.Wait()
	t.Log(timeOfDay(), "n1 stops") // the commands ask the first node
	c.Nodes[0].Restart(t)
	t.Log(timeOfDay(), "n1 is ready")
}

// deployment has the processes of one kind.
type deployment struct {
	deployedKind
	cluster            *Cluster
	servers            string
	providers, callers *external.CallingFleet
	caller             *external.FleetMember
	running            map[string]*external.FleetMember // the providers by address
}

// startDeployment returns when the caller has reached three providers.
func startDeployment(t *testing.T, c *Cluster, kind deployedKind) *deployment {
	t.Helper()
	d := newDeployment(t, c, kind)
	byPort := make(map[string]*external.FleetMember)
	for range 3 {
		m := d.newProvider()
		d.providers.Start(t, m, d.servers)
		byPort[m.Process.Port] = m
	}
	d.begin(t, byPort)
	return d
}

// newDeployment installs the clients, and starts no process.
func newDeployment(t *testing.T, c *Cluster, kind deployedKind) *deployment {
	t.Helper()
	install := func(version string) *external.CallingFleet {
		env := append(external.InstallClient(t, filepath.Join("clients", kind.client), version),
			"DEFAULTS=1", "NAMESPACE=public", "LOGIN_USER=", "LOGIN_PASSWORD=")
		return &external.CallingFleet{
			T: t, Env: map[string][]string{kind.client: env}, Answered: make(map[external.AnsweredCall]int),
		}
	}
	kind.registeredAs = cmp.Or(kind.registeredAs, kind.service)
	d := &deployment{deployedKind: kind, cluster: c, running: make(map[string]*external.FleetMember)}
	d.servers = strings.TrimPrefix(external.ServersVariable(c.Nodes, (*Node).Addr), "SERVERS=")
	d.providers = install(kind.providerVersion)
	if d.callers = d.providers; kind.callerVersion != kind.providerVersion {
		d.callers = install(kind.callerVersion)
	}
	return d
}

// begin starts the caller, and returns when it has reached the providers, which are given by their registered ports.
func (d *deployment) begin(t *testing.T, byPort map[string]*external.FleetMember) {
	t.Helper()
	c := d.cluster
	for _, m := range byPort {
		m.Process.Await(t, m.Process.Ready)
	}
	AwaitAddresses(t, c.Nodes[0], d.registeredAs, len(byPort))
	for _, h := range List(t, c.Nodes[0], Params{"serviceName": d.registeredAs}).Hosts { // Dubbo chooses its own IP
		port := strconv.Itoa(h.Port)
		d.running[net.JoinHostPort(h.IP, port)] = byPort[port]
	}
	d.awaitInstances(t, d.addresses())
	d.caller = &external.FleetMember{
		Client: d.client, Service: d.service + "-caller", Offers: []string{"shop.Caller"}, Calls: []string{d.target},
		Env: slices.Concat(d.env, []string{"ONLY_CALLS=1"}),
	}
	d.callers.Start(t, d.caller, d.servers)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("output of the caller:\n%s", d.caller.Process.Log.Tail())
		}
	})
	d.awaitTraffic(t, d.addresses())
}

func (d *deployment) addresses() []string { return slices.Sorted(maps.Keys(d.running)) }

func (d *deployment) newProvider() *external.FleetMember {
	return &external.FleetMember{Client: d.client, Service: d.service, Offers: []string{d.target}, Env: d.env}
}

// start returns before the process has registered.
func (d *deployment) start(t *testing.T, address string) {
	t.Helper()
	_, port, err := net.SplitHostPort(address)
	require.NoError(t, err)
	d.running[address] = d.newProvider()
	d.providers.StartAt(t, d.running[address], d.servers, port)
}

// stop returns when the process has exited.
func (d *deployment) stop(t *testing.T, address string) {
	t.Helper()
	p := d.running[address].Process
	if d.killed {
		require.NoError(t, p.Kill())
	} else {
		require.NoError(t, p.Targets.Close())
	}
	p.Await(t, p.Exited)
	delete(d.running, address)
}

// runScript starts the manual's script. finish carries out its requests, and requires that it succeeds.
func (d *deployment) runScript(t *testing.T, args []string) (finish func()) {
	t.Helper()
	serve := d.startScript(t, args)
	return func() { require.NoError(t, serve(d.start, d.stop), "deploy") }
}

// scriptCommand is ./start or ./stop.
type scriptCommand func(t *testing.T, address string)

// startScript starts the manual's script. Its ./start and ./stop print a request, and wait for a line on standard
// input. serve carries out these requests, and returns the result of the script.
func (d *deployment) startScript(t *testing.T, args []string) (serve func(start, stop scriptCommand) error) {
	t.Helper()
	dir := deploymentDir(t)
	ctx, cancel := context.WithTimeout(t.Context(), deploymentTimeout)
	t.Cleanup(cancel)
	cmd := external.Command(ctx, filepath.Join(dir, "deploy"), []string{
		"PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir, "ROLLCALL_SERVER=" + d.servers,
	})
	cmd.Dir, cmd.Args = dir, append(cmd.Args, args...)
	answers, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = cmd.Stdout
	t.Log(timeOfDay(), "deploy", args)
	require.NoError(t, cmd.Start())
	return func(start, stop scriptCommand) error {
		commands := map[string]scriptCommand{"./start": start, "./stop": stop}
		for lines := bufio.NewScanner(out); lines.Scan(); {
			t.Log(timeOfDay(), lines.Text())
			if name, address, _ := strings.Cut(lines.Text(), " "); commands[name] != nil {
				commands[name](t, address)
				_, err := fmt.Fprintln(answers)
				require.NoError(t, err)
			}
		}
		return cmd.Wait()
	}
}

// deploymentDir returns a directory with the manual's script and the commands that it calls.
func deploymentDir(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../docs/use/deployments.md")
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)\n## Deploy with a script\n.*?\n```sh\n(.*?\n)```").FindSubmatch(page)
	require.NotNil(t, block, "the manual has no script")
	program, err := Binary()
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.Symlink(program, filepath.Join(dir, "rollcall")))
	request := []byte("#!/bin/sh\necho \"$0 $1\"\nread -r _\n")
	syscall.ForkLock.RLock() // a file cannot be executed while a forked process has it open for writing
	defer syscall.ForkLock.RUnlock()
	for name, content := range map[string][]byte{"deploy": block[1], "start": request, "stop": request} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o700))
	}
	return dir
}

// inTraffic returns for each registered address of the service whether it is in traffic.
func (d *deployment) inTraffic(t *testing.T, n *Node) map[string]bool {
	t.Helper()
	var listed struct{ Instances []api.Instance }
	require.NoError(t, json.Unmarshal([]byte(n.RequireTool(t, "instance", "list", d.registeredAs, "-o", "json")), &listed))
	states := make(map[string]bool)
	for _, i := range listed.Instances {
		states[i.Address] = i.InTraffic
	}
	return states
}

func (d *deployment) isDrained(t *testing.T, address string) error {
	t.Helper()
	if d.inTraffic(t, d.cluster.Nodes[1])[address] {
		return fmt.Errorf("%s is in traffic", address)
	}
	return nil
}

// awaitInstances waits until each node has these instances in traffic, and no others in any state.
func (d *deployment) awaitInstances(t *testing.T, addresses []string) {
	t.Helper()
	want := make(map[string]bool)
	for _, address := range addresses {
		want[address] = true
	}
	for _, n := range d.cluster.Nodes {
		Eventually(t, external.MoveTimeout, func() error {
			if got := d.inTraffic(t, n); !maps.Equal(got, want) {
				Pause(t, time.Second) // each check starts a process
				return fmt.Errorf("%s has %v, want %v", n.Name, got, want)
			}
			return nil
		})
	}
}

// awaitTraffic is awaitInstances, and then waits until each instance has answered another call.
func (d *deployment) awaitTraffic(t *testing.T, addresses []string) {
	t.Helper()
	d.awaitInstances(t, addresses)
	for _, address := range addresses {
		d.callers.AwaitAnswer(t, d.caller, d.running[address], d.target)
	}
}

// requireCalls waits for the minimum of calls, and requires that none has failed since the caller started.
func (d *deployment) requireCalls(t *testing.T, began time.Time) {
	t.Helper()
	var answered int
	Eventually(t, external.MoveTimeout, func() error {
		more, failures := d.callers.TakeCounts()
		require.Empty(t, failures, "failed calls")
		if answered += more; answered < deploymentMinCalls {
			return fmt.Errorf("only %d calls", answered)
		}
		return nil
	})
	t.Logf("%s: %d calls, none failed; both rounds took %v", d.client, answered, time.Since(began).Round(time.Second))
}

// withFreePort returns a new address on the same host.
func withFreePort(t *testing.T, address string) string {
	t.Helper()
	host, _, err := net.SplitHostPort(address)
	require.NoError(t, err)
	port, err := FreePort()
	require.NoError(t, err)
	return net.JoinHostPort(host, strconv.Itoa(port))
}

func timeOfDay() string { return time.Now().Format("15:04:05.000") }
