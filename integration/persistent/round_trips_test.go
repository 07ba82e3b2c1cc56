package persistent

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/internal/testing/simulation"
)

const roundTrip = 100 * time.Millisecond

// followerOf returns a node that does not lead.
func followerOf(c *Cluster) *Node {
	return c.Nodes[(slices.Index(c.Nodes, c.Leader())+1)%len(c.Nodes)]
}

// requireSimulation skips a test that counts in simulated time.
func requireSimulation(t *testing.T) {
	t.Helper()
	if !simulation.Active() {
		t.Skip("SKIP: only simulated time is exact")
	}
}

type persistentWrite struct {
	line   string // see perform
	writes int    // and consistent reads, one after the other
	asks   int    // round trips in which it asks the other nodes
}

func persistentWrites() []persistentWrite {
	const instance = "/nacos/v1/ns/instance?serviceName=db&ephemeral=false&ip=127.0.0.9&port="
	return []persistentWrite{
		{"POST " + V1Configs + "?group=DEFAULT_GROUP&dataId=a&content=1", 1, 0},
		{"POST " + V1Configs + "?group=DEFAULT_GROUP&dataId=a&content=2", 1, 0},
		{"POST " + V1Configs + "?group=DEFAULT_GROUP&dataId=a&content=3&tag=blue", 1, 0},
		{"appconfig gray set a FILE --tag green", 1, 0},
		{"appconfig gray stop a tag_blue", 1, 0},
		{"appconfig gray promote a tag_green --force", 1, 0}, // otherwise the nodes first look at the recipients
		{"appconfig rollback a", 2, 0},                       // it first reads the history
		{"appconfig set a FILE", 1, 0},
		{"appconfig syntax warn", 1, 0},
		{"DELETE " + V1Configs + "?group=DEFAULT_GROUP&dataId=a", 1, 0},

		{"POST " + instance + "1", 1, 0},
		{"POST " + instance + "2", 1, 0},
		{"PUT " + V1Service + "?serviceName=db&protectThreshold=0.5", 2, 0},
		{"PUT " + V1Service + "?serviceName=db&protectThreshold=0.2", 1, 0},
		{"service set db --metadata team=shop", 1, 0},
		{"checks set db --type none", 1, 0},
		{"PUT " + instance + "1&weight=5", 1, 0},
		{"PUT " + V1Health + "?serviceName=db&ip=127.0.0.9&port=1&healthy=false", 1, 0},
		{"instance set db 127.0.0.9:2 --weight 3", 1, 0},
		{"instance drain db 127.0.0.9:2 --force --wait=0", 1, 1},
		{"instance undrain db 127.0.0.9:2", 1, 0},
		{"POST " + instance + "3", 1, 0},
		{"DELETE " + instance + "3", 1, 0},
		{"POST " + instance + "4", 1, 0},
		{"instance deregister db 127.0.0.9:4", 1, 0},
		{"POST " + V1Service + "?serviceName=empty", 1, 0},
		{"service remove empty --yes", 2, 0}, // it first reads the service

		{"namespace add shop", 1, 0},
		{"namespace set shop --name Shop", 1, 0},
		{"namespace remove shop --yes", 1, 0},
		{"switch set check false", 1, 1},
		{"role allow team r public:*:*", 2, 0}, // it first reads the role
		{"user grant app team", 1, 0},
		{"POST /rollcall/v1/secrets?username=app", 1, 0},
		{"user revoke app team", 1, 2},
		{"role revoke team r public:*:*", 2, 2}, // it first reads the role
		{"user disable app", 1, 2},
		{"user enable app", 1, 0},
	}
}

// perform runs a command, or sends a request such as "POST /path?query", as the operator.
func perform(t *testing.T, n *Node, line string) (output string, ok bool) {
	t.Helper()
	words := strings.Fields(line)
	if !strings.HasPrefix(words[1], "/") {
		stdout, stderr, code := n.Tool(t, words...)
		return stdout + stderr, code == 0
	}
	path, query, _ := strings.Cut(words[1], "?")
	r, err := n.TryRaw(words[0], path, query, "", WithHeader("Authorization", "Bearer "+n.OperatorToken()))
	return r.Body, err == nil && r.Status == http.StatusOK
}

func requirePerformed(t *testing.T, n *Node, line string) string {
	t.Helper()
	output, ok := perform(t, n, line)
	require.True(t, ok, "%s: %s", line, output)
	return output
}

// A consistent read sometimes takes up to one round trip more. In rare runs, that reaches the bound.
func TestWrites_TakeOneRoundTripAtTheLeaderAndTwoAtAFollower(t *testing.T) {
	Long(t)
	t.Parallel()
	for name, perWrite := range map[string]int{"leader": 1, "follower": 2} {
		t.Run(name, func(t *testing.T) {
			Simulate(t, func(t *testing.T) {
				requireSimulation(t)
				c := StartCluster(t, 3)
				at := map[string]*Node{"leader": c.Leader(), "follower": followerOf(c)}[name]
				file := filepath.Join(t.TempDir(), "content")
				require.NoError(t, os.WriteFile(file, []byte("from a file"), 0o600))
				at.RequireTool(t, "appconfig", "set", "makes-the-key", file)
				at.RequireTool(t, "switch", "set", "check", "false") // verdicts are writes, too
				at.AddApplication(t, "app", "reader")
				simulation.Current().Delay(roundTrip)
				Pause(t, time.Minute) // after a start, the first persistent instance waits for returning clients

				for _, w := range persistentWrites() {
					began := time.Now()
					requirePerformed(t, at, strings.ReplaceAll(w.line, "FILE", file))
					require.LessOrEqual(t, int(time.Since(began)/roundTrip), w.writes*perWrite+w.asks, w.line)
				}
			})
		})
	}
}

func TestWrites_DoNotWaitForTheRoundTripOfAnother(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		requireSimulation(t)
		leader := StartCluster(t, 3).Leader()
		untilWritten(t, leader, "makes-the-key")
		simulation.Current().Delay(roundTrip)
		var writers sync.WaitGroup
		took := make([]time.Duration, 20)
		for n := range took {
			writers.Go(func() {
				began := time.Now()
				if _, ok := perform(t, leader, "POST "+V1Configs+"?group=g&content=1&dataId="+strconv.Itoa(n)); ok {
					took[n] = time.Since(began)
				}
			})
			Pause(t, roundTrip/7)
		}
		writers.Wait()
		require.NotContains(t, took, time.Duration(0), "a write has failed")
		require.Less(t, slices.Max(took), roundTrip*5/4)
	})
}

// The follower still reaches the leader, but has not received the last change when a request arrives.
func TestWrites_AtAFollowerThatIsBehind_DependOnWhatWasAcknowledged(t *testing.T) {
	t.Parallel()
	const (
		publish  = "POST " + V1Configs + "?group=DEFAULT_GROUP&dataId=a&content="
		instance = V1Instance + "?serviceName=db&ephemeral=false&ip=127.0.0.9&port=2"
		stored   = "web 127.0.0.9:1"
		restore  = "POST /rollcall/v1/appconfig/restore?group=DEFAULT_GROUP&dataId=a&version=1"
	)
	for name, c := range map[string]struct {
		missed, request string // at the leader, and then at the follower
		succeeds        bool
		check, shows    string // at the leader afterwards, and a part of its output
	}{
		"approval is on":         {"namespace set public --approvers ROLE_ADMIN", publish + "third", false, "appconfig get a", "second"},
		"the content differs":    {publish + "third", publish + "second", true, "appconfig get a", "second"},
		"a version is new":       {publish + "third", restore, true, "appconfig get a", "second"},
		"it is removed":          {"appconfig remove a --yes", "appconfig remove a --yes", false, "appconfig history a", "removed"},
		"an instance is new":     {"POST " + instance, "PUT " + instance + "&weight=7", true, "instance list db -o json", `"weight": 7`},
		"an instance is removed": {"instance deregister " + stored, "DELETE /rollcall/v1/instance?serviceName=web&ip=127.0.0.9&port=1", false, "instance list web", ":2"},
		"its metadata differs": {
			"instance register " + stored + " --ephemeral=false --metadata v=new", "DELETE /rollcall/v1/instances?service=web&selector=v=old", true,
			"instance list web", "127.0.0.9:1",
		},
		"an override differs": {
			"instance set api 127.0.0.9:1 --metadata v=new", "DELETE /rollcall/v1/instances?service=api&selector=v=old", true,
			"instance list api", "127.0.0.9:1",
		},
		"an application is new": {"token add shop --role reader", "token add shop --role reader", true, "token list", "shop"},
		"a service is in use":   {"POST " + instance, "service remove db --yes", false, "service get db", "team=shop"},
		"a role is new":         {"role allow team r public:*:*", "POST /rollcall/v1/users?username=ann&roles=team", true, "user list", "team"},
		"a role of Nacos is new": {
			"POST /nacos/v1/auth/roles?username=app&role=team", "POST /nacos/v1/auth/permissions?role=team&resource=public:*:*&action=r", true, "role list", "team",
		},
		"a user is new":        {"POST /rollcall/v1/users?username=ann", "POST /nacos/v1/auth/roles?username=ann&role=team", true, "user list", "team"},
		"a user is disabled":   {"user disable app", "POST /rollcall/v1/secrets?username=app", false, "user list", "app"},
		"a namespace has data": {publish + "1&tenant=shop", "namespace remove shop --yes", false, "namespace list", "Shop"},
	} {
		t.Run(name, func(t *testing.T) {
			Simulate(t, func(t *testing.T) {
				requireSimulation(t)
				cluster := StartCluster(t, 3)
				leader, behind := cluster.Leader(), followerOf(cluster)
				Pause(t, time.Minute)
				for _, line := range []string{
					publish + "first", publish + "second", "service set db --create --metadata team=shop", "namespace add shop --name Shop",
					"switch set check false", "instance register " + stored + " --ephemeral=false --metadata v=old",
					"instance register web 127.0.0.9:2 --ephemeral=false --metadata v=old",
					"instance register api 127.0.0.9:1 --metadata v=old", "instance register api 127.0.0.9:2 --metadata v=old",
				} {
					requirePerformed(t, behind, line)
				}
				behind.AddApplication(t, "app", "reader")

				simulation.Current().Block(leader.Host, net.JoinHostPort(behind.Host, strconv.Itoa(behind.Port-1000)))
				var missed sync.WaitGroup
				missed.Go(func() { perform(t, leader, c.missed) }) // a removal of access waits for all nodes
				Pause(t, 50*time.Millisecond)
				time.AfterFunc(100*time.Millisecond, simulation.Current().Heal)
				output, ok := perform(t, behind, c.request)
				missed.Wait()
				require.Equal(t, c.succeeds, ok, output)
				require.Contains(t, requirePerformed(t, leader, c.check), c.shows)
			})
		})
	}
}
