//go:build linux && !race

package sdk

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// installProgram installs the client in clients/CLIENT at a version, and returns the command of one of its programs.
func installProgram(t *testing.T, client, version, program string) external.ConfigProgram {
	t.Helper()
	dir, err := filepath.Abs(filepath.Join("clients", client))
	require.NoError(t, err)
	return external.ConfigProgram{Path: filepath.Join(dir, program), Env: external.InstallClient(t, dir, version)}
}

// aiLogin creates an application with the rule of docs/use/mcp.md for some servers and agents. It returns the
// environment of a client.
func aiLogin(t *testing.T, c *Cluster, application, action string, names ...string) []string {
	t.Helper()
	first := c.Nodes[0]
	for _, name := range names {
		first.RequireTool(t, "role", "allow", application, action, "public:*:ai/"+name)
	}
	password := first.AddApplication(t, application, application)
	for _, n := range c.Nodes {
		Eventually(t, Secs(30), func() error {
			login := Params{"username": application, "password": password}
			if a := n.Do(t, "POST", "/nacos/v1/auth/login", login, WithoutLogin()); a.Status != 200 {
				return fmt.Errorf("login of %s: %s", application, a.Body)
			}
			return nil
		})
	}
	return []string{"LOGIN_USER=" + application, "LOGIN_PASSWORD=" + password}
}

// aiSubject is an MCP server or an agent, as the programs ai name and print it.
type aiSubject struct{ kind, name, path string }

func (s aiSubject) command(verb string, arguments ...string) string {
	return strings.Join(append([]string{verb, s.kind, s.name}, arguments...), " ")
}

func (s aiSubject) summary(version string, ports ...string) string {
	var urls []string
	for _, port := range ports {
		urls = append(urls, "http://127.0.0.1:"+port+s.path)
	}
	return fmt.Sprintf("%s [forecast-%[1]s] [%s]", version, strings.Join(urls, ", "))
}

// aiStory has a provider with one SDK, and a caller with each SDK. All may use only their server and their agent.
type aiStory struct {
	subjects []aiSubject
	callers  []*external.ConfigProcess
}

// do gives a process the same command for the server and for the agent. Each must succeed at the first attempt.
func (s aiStory) do(t *testing.T, p *external.ConfigProcess, verb string, arguments ...string) {
	t.Helper()
	for _, subject := range s.subjects {
		command := subject.command(verb, arguments...)
		require.Equal(t, "ok", p.Result(t, command), command)
	}
}

// awaitQueries waits until the queries of all callers for a version have these endpoints.
func (s aiStory) awaitQueries(t *testing.T, version string, ports ...string) {
	t.Helper()
	for _, caller := range s.callers {
		for _, subject := range s.subjects {
			caller.Do(t, subject.command("get", version), subject.summary(version, ports...))
		}
	}
}

// awaitListeners waits until the listeners of all callers have been called with this version and these endpoints.
func (s aiStory) awaitListeners(t *testing.T, version string, ports ...string) {
	t.Helper()
	for _, caller := range s.callers {
		missing := make(map[string]bool)
		for _, subject := range s.subjects {
			missing[subject.kind+" "+subject.summary(version, ports...)] = true
		}
		for len(missing) > 0 {
			event := external.NextLine(t, caller.Changes)
			t.Log("listener:", event)
			delete(missing, event)
		}
	}
}

func TestRuntimes_AIServersAndAgents(t *testing.T) {
	ParallelWithRuntimes(t)
	java := installNacos3(t)
	java.Path = filepath.Join(filepath.Dir(java.Path), "ai")
	sdks := map[string]external.ConfigProgram{"java": java, "python": installProgram(t, "python", "3.2.0", "ai")}
	for name, provider := range sdks {
		t.Run(name, func(t *testing.T) {
			c := StartCluster(t, 3, WithArgs("--anonymous", "none"))
			owner := aiLogin(t, c, "provider", "rw", "weather", "planner")
			reader := aiLogin(t, c, "caller", "r", "weather", "planner")
			s := aiStory{subjects: []aiSubject{{"mcp", "weather", "/mcp"}, {"agent", "planner", "/a2a"}}}
			for _, sdk := range sdks {
				s.callers = append(s.callers, sdk.Start(t, c, t.TempDir(), reader...))
			}

			// Each version has its own process, as in a deployment.
			old := provider.Start(t, c, t.TempDir(), owner...)
			for _, subject := range s.subjects {
				require.Regexp(t, "^error 404 ", old.Result(t, subject.command("get")))
				require.Regexp(t, "^error 403 ", old.Result(t, "release "+subject.kind+" other 1.0.0"))
				require.Regexp(t, "^error 403 ", s.callers[0].Result(t, subject.command("release", "1.0.0")))
			}
			s.do(t, old, "release", "1.0.0")
			s.do(t, old, "register", "1.0.0", "8001")
			s.awaitQueries(t, "1.0.0", "8001")
			for _, caller := range s.callers {
				s.do(t, caller, "subscribe")
			}
			s.awaitListeners(t, "1.0.0", "8001")

			current := provider.Start(t, c, t.TempDir(), owner...)
			s.do(t, current, "release", "2.0.0")
			s.do(t, current, "release", "2.0.0") // as after a restart
			s.do(t, current, "register", "2.0.0", "8002")
			s.awaitListeners(t, "2.0.0", "8002")
			s.awaitQueries(t, "1.0.0", "8001")

			// Every client loses its node at least once, and must register its endpoints again.
			for _, n := range c.Nodes {
				KillWithoutJournal(t, n)
				require.NoError(t, n.Start())
				c.AwaitLeader(t)
			}
			s.awaitQueries(t, "1.0.0", "8001")
			s.awaitQueries(t, "2.0.0", "8002")

			replica := java.Start(t, c, t.TempDir(), owner...)
			s.do(t, replica, "register", "2.0.0", "8003")
			s.awaitListeners(t, "2.0.0", "8002", "8003")
			s.do(t, replica, "deregister", "2.0.0", "8003")
			s.awaitQueries(t, "2.0.0", "8002")

			// An endpoint ends with its process. That takes the grace period, which the old endpoints have outlived.
			s.do(t, replica, "register", "2.0.0", "8004")
			current.Kill()
			s.awaitListeners(t, "2.0.0", "8004")
			s.awaitQueries(t, "1.0.0", "8001")
			require.NotContains(t, StatusReportOf(t, c.Nodes[0], 0).Codes(), "api-unserved")
		})
	}
}

// freePorts returns ports on which nothing listens.
func freePorts(t *testing.T, count int) (ports []string) {
	t.Helper()
	for range count {
		port, err := FreePort()
		require.NoError(t, err)
		ports = append(ports, fmt.Sprint(port))
	}
	return ports
}

// awaitReplicas waits until every node has these endpoints for a version of weather, and each of them serves HTTP.
func awaitReplicas(t *testing.T, c *Cluster, version string, ports ...string) {
	t.Helper()
	want := slices.Sorted(slices.Values(ports))
	for _, n := range c.Nodes {
		Eventually(t, Secs(120), func() error {
			server, err := readServer(t, n, "weather", version)
			if err != nil {
				return err
			}
			var got []string
			for _, endpoint := range server.BackendEndpoints {
				got = append(got, fmt.Sprint(endpoint.Port))
			}
			slices.Sort(got)
			if !slices.Equal(got, want) {
				return fmt.Errorf("the endpoints have the ports %v, not %v", got, want)
			}
			return nil
		})
	}
	for _, port := range ports {
		Eventually(t, Secs(60), func() error {
			if status := c.Nodes[0].StatusOf(t.Context(), "http://127.0.0.1:"+port+"/"); status != 404 {
				return fmt.Errorf("the replica at port %s has the status %d", port, status)
			}
			return nil
		})
	}
}

// The wrapper makes one attempt to release its server. If that fails, it runs without being registered.
func TestRuntimes_AITwentyReplicasOfTheWrapper(t *testing.T) {
	ParallelWithRuntimes(t)
	wrapper := installProgram(t, "mcp-wrapper", "1.1.0", "run")
	c := StartCluster(t, 3, WithArgs("--anonymous", "none"))
	owner := aiLogin(t, c, "weather", "rw", "weather")
	reader := aiLogin(t, c, "assistant", "r", "weather")
	ports := freePorts(t, 21)
	wrapper.Start(t, c, t.TempDir(), append(owner, "PORTS="+strings.Join(ports[:20], ","))...)
	awaitReplicas(t, c, "1.0.0", ports[:20]...)
	require.Equal(t, []string{"weather 1.0.0"}, listedServers(t, c.Nodes[0]))

	// A later replica registers only if the stored description equals its own.
	wrapper.Start(t, c, t.TempDir(), append(owner, "PORTS="+ports[20])...)
	awaitReplicas(t, c, "1.0.0", ports...)

	t.Run("agentscope calls a tool", func(t *testing.T) {
		client := installProgram(t, "agentscope", "1.0.0", "run").Start(t, c, t.TempDir(), reader...)
		require.Equal(t, "sunny in Oslo", client.Result(t, "weather forecast Oslo"))
	})
	t.Run("the router lists and updates", func(t *testing.T) {
		program := installProgram(t, "mcp-router", "0.2.2", "run")
		router := program.Start(t, c, t.TempDir(), reader...)
		url := `http://127\.0\.0\.1:(` + strings.Join(ports, "|") + `)/mcp$`
		require.Regexp(t, `^weather 1\.0\.0 \[forecast\] `+url, router.Result(t, "list"))
		require.Equal(t, "False", router.Result(t, "update weather 1.0.0 warnings"), "it may only read")
		require.Equal(t, "True", program.Start(t, c, t.TempDir(), owner...).Result(t, "update weather 1.0.0 warnings"))
		require.Regexp(t, `^weather 1\.0\.0 \[warnings\] `+url, router.Result(t, "list"))
	})
}

// Spring AI Alibaba creates a server through the admin API, and adds a version with an update.
func TestRuntimes_AISpring(t *testing.T) {
	ParallelWithRuntimes(t)
	spring := installProgram(t, "spring-ai", "1.1.2.2", "run")
	c := StartCluster(t, 3, WithArgs("--anonymous", "none"))
	owner := aiLogin(t, c, "weather", "rw", "weather")
	ports := freePorts(t, 3)
	start := func(version, port string) {
		spring.Start(t, c, t.TempDir(), append(owner, "RELEASE="+version, "PORT="+port)...)
	}
	start("1.0.0", ports[0])
	awaitReplicas(t, c, "1.0.0", ports[0])
	start("1.0.0", ports[1])
	start("2.0.0", ports[2])
	awaitReplicas(t, c, "1.0.0", ports[:2]...)
	awaitReplicas(t, c, "2.0.0", ports[2])
	latest, err := readServer(t, c.Nodes[0], "weather", "")
	require.NoError(t, err)
	require.Equal(t, "2.0.0", latest.Version)
	require.Equal(t, []named{{"forecast"}}, latest.ToolSpec.Tools)
}
