package access

import (
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestRestartedNode_WithoutLeader_ServesOnlyDiscoveryAndTheOperator(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		first, late := c.Nodes[0], c.Nodes[2]
		kept, removed := first.AddApplication(t, "shop", "writer"), first.AddApplication(t, "leaver", "ROLE_ADMIN")
		as := func(token, method, path string, params Params) Response {
			return late.Do(t, method, path, params, WithHeader("Authorization", "Bearer "+token))
		}
		const configs = "/nacos/v1/cs/configs"
		config := Params{"dataId": "db.yaml", "group": "DEFAULT_GROUP", "content": "password: old"}
		require.Eventually(t, func() bool { return as(kept, "POST", configs, config).Body == "true" }, time.Minute, time.Second)

		late.Stop(t)
		first.RequireTool(t, "user", "remove", "leaver", "--yes") // a node that has shut down is not waited for
		added := first.AddApplication(t, "newcomer", "writer")
		c.Nodes[0].Kill(t)
		c.Nodes[1].Kill(t)
		late.Restart(t)

		for _, token := range []string{kept, removed, added, ""} {
			for _, path := range []string{configs, "/rollcall/v1/users", "/rollcall/v1/proposals", "/rollcall/v1/audit"} {
				require.Equal(t, http.StatusServiceUnavailable, as(token, "GET", path, config).Status, path)
			}
		}
		login := late.Do(t, "POST", "/nacos/v1/auth/login", Params{"username": "leaver", "password": removed})
		require.Equal(t, http.StatusServiceUnavailable, login.Status)
		require.Equal(t, "password: old", as(late.OperatorToken(), "GET", configs, config).Body)

		instance := Params{"serviceName": "orders", "ip": "127.0.0.7", "port": "80"}
		require.Equal(t, "ok", as(kept, "POST", "/nacos/v1/ns/instance", instance).Body)
		require.Eventually(t, func() bool {
			return as(kept, "GET", "/nacos/v1/ns/instance/list", instance).Status == http.StatusOK
		}, 2*time.Minute, time.Second)
		require.Equal(t, http.StatusServiceUnavailable, as(added, "POST", "/nacos/v1/ns/instance", instance).Status, "it may be valid")

		c.Nodes[0].Restart(t)
		require.Eventually(t, func() bool { return as(added, "GET", configs, config).Status == http.StatusOK }, time.Minute, time.Second)
		require.Equal(t, http.StatusForbidden, as(removed, "GET", configs, config).Status)
	})
}

func TestRemovalOfAccess_NamesTheNodeThatLacksIt_AndARepeatWaitsAgain(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		require.Eventually(t, func() bool { return c.Leader() != nil }, time.Minute, time.Second)
		leader, paused := c.Leader(), c.Nodes[0]
		if paused == leader {
			paused = c.Nodes[1]
		}
		leader.RequireTool(t, "role", "allow", "shop", "r", "public:*:*")
		leader.AddApplication(t, "shop", "shop")
		leader.AddApplication(t, "other", "reader")
		token := leader.RequireTool(t, "token", "list", "-o", "name")[:12]
		removals := [][]string{
			{"token", "remove", token, "--yes"},
			{"user", "disable", "other"},
			{"user", "logout", "other"},
			{"user", "revoke", "other", "reader"},
			{"role", "revoke", "shop", "r", "public:*:*"},
			{"role", "remove", "shop", "--yes"},
			{"user", "remove", "shop", "--yes"},
		}

		session := consoleSession(t, leader)
		paused.Pause(t)
		for range 2 {
			for _, command := range removals {
				_, stderr, code := leader.Tool(t, command...)
				require.Equal(t, 1, code, command)
				require.Contains(t, stderr, "the removal is stored, but has not reached "+c.Name(paused)+",", command)
			}
		}
		logout := leader.Do(t, "DELETE", "/rollcall/v1/session", nil, WithoutLogin(), session)
		require.Equal(t, http.StatusServiceUnavailable, logout.Status)
		require.Contains(t, logout.Body, "the logout is stored, but has not reached "+c.Name(paused))
		paused.Resume(t)
		require.Eventually(t, func() bool { return len(leader.Alive()) == 3 && paused.Ready() }, time.Minute, time.Second)
		for _, command := range removals {
			paused.RequireTool(t, command...)
		}
		_, stderr, code := leader.Tool(t, "user", "remove", "shop", "--yes")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "there is no such user")
	})
}

// consoleSession logs a new user in, and returns the option that sends its cookie.
func consoleSession(t *testing.T, n *Node) HTTPOption {
	t.Helper()
	secret := n.AddApplication(t, "anna", "reader")
	login := n.Raw(t, "POST", "/rollcall/v1/session", "", `{"user":"anna","password":"`+secret+`"}`,
		WithHeader("Content-Type", "application/json"), WithoutLogin())
	cookie, err := http.ParseSetCookie(login.Header.Get("Set-Cookie"))
	require.NoError(t, err)
	return WithHeader("Cookie", cookie.Name+"="+cookie.Value)
}

func TestRestore_ThatReplacesUsers_NamesTheNodeThatLacksIt(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c, other := StartCluster(t, 3), StartCluster(t, 1).Nodes[0]
		file := filepath.Join(t.TempDir(), "other.snapshot")
		other.RequireTool(t, "snapshot", "save", file)
		require.Eventually(t, func() bool { return c.Leader() != nil }, time.Minute, time.Second)
		leader, paused := c.Leader(), c.Nodes[0]
		if paused == leader {
			paused = c.Nodes[1]
		}
		leader.AddApplication(t, "shop", "reader")
		paused.Pause(t)
		for range 2 {
			_, stderr, code := leader.Tool(t, "snapshot", "restore", file, "--yes", "--without-sealed")
			require.Equal(t, 1, code)
			require.Contains(t, stderr, "the snapshot is restored, but has not reached "+c.Name(paused)+",")
		}
		paused.Resume(t)
	})
}

func TestLogout_WithoutQuorum_SaysSoAndKeepsTheCookie(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		n := c.Nodes[0]
		session := consoleSession(t, n)
		c.Nodes[1].Kill(t)
		c.Nodes[2].Kill(t)

		logout := n.Do(t, "DELETE", "/rollcall/v1/session", nil, WithoutLogin(), session)
		require.Equal(t, http.StatusServiceUnavailable, logout.Status)
		require.Contains(t, logout.Body, "the session has not ended")
		require.Empty(t, logout.Header.Get("Set-Cookie"))
	})
}
