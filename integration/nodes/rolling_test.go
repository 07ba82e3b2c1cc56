package nodes

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

// All nodes are restarted one after the other, as asked, under many clients. Nobody sees
// an instance go, and no call fails at every node.
func TestRolling_Restart(t *testing.T) {
	AloneAtFullSize(t)
	n := FleetSize()
	c := StartCluster(t, 3, WithArgs("--shutdown-timeout", "25s"))
	w := c.StartWriters(t)
	f := WatchedFleet(t, c, n, n, max(15, n/10))
	for k, node := range c.Nodes {
		began := time.Now()
		took := node.Stop(t)
		require.NoError(t, node.Start())
		t.Logf("n%d: stopped in %v, ready after %v", k+1, took.Round(time.Millisecond), time.Since(began).Round(time.Millisecond))
		f.Complete(t, 30*time.Second, c.Nodes...)
	}
	f.Holds(t, 35*time.Second, c.Nodes...) // longer than the grace
	w.Stop()
	c.Check(t, f, w.All...)
	f.Unharmed(t)
	f.RetriedOnce(t)
}

// The nodes of the last release are replaced one after the other by those of the present build, and then return, with
// the same data and under writes of instances and configurations. Logins of either build are valid on both.
func TestRolling_Upgrade(t *testing.T) {
	previous := PreviousBuild(t) // before the parallel tests begin, which would miss their deadlines
	t.Parallel()
	programs := []string{previous, "", previous}
	t.Run("with a secret", func(t *testing.T) { upgrade(t, programs) })
	if FullSize() {
		t.Run("without a secret", func(t *testing.T) { upgrade(t, programs, WithoutSecret()) })
	}
}

// upgrade starts a cluster of the first program, and rolls out each further one. The empty one is the present build.
func upgrade(t *testing.T, programs []string, options ...Option) {
	t.Helper()
	c := StartCluster(t, 3, append(options, WithProgram(programs[0]), WithArgs("--anonymous", "write"))...) // the fleet has no login
	first := c.Nodes[0]
	password := first.AddUser(t, "anna", "ROLE_ADMIN")
	tokens := []string{first.AddApplication(t, "deploy", "ROLE_ADMIN")}
	logIn := func() {
		for _, node := range c.Nodes {
			tokens = append(tokens, tokenOf(t, node, "anna", password))
		}
		for _, node := range c.Nodes {
			for _, token := range tokens {
				Eventually(t, Secs(30), func() error { return admits(node, token) })
			}
		}
	}
	logIn()
	w := c.StartWriters(t)
	configs := startConfigWriters(t, c)
	f := WatchedFleet(t, c, 60, 30, 15)
	for _, program := range programs[1:] {
		for _, node := range c.Nodes {
			node.Stop(t)
			node.Program = program
			require.NoError(t, node.Start())
			f.Complete(t, 30*time.Second, c.Nodes...)
			f.Holds(t, 3*time.Second, c.Nodes...)
			logIn()
			for _, one := range w.All {
				one.GoesOn(t, 10)
			}
			configs.goOn(t)
			if node == first {
				problemtest.Await(t, first.Status(t), api.ProblemMixedVersions)
			}
		}
		problemtest.AwaitEnd(t, first.Status(t), api.ProblemMixedVersions)
	}
	w.Stop()
	configs.stop()
	c.Check(t, f, w.All...)
	configs.check(t, c.Nodes...)
	f.Unharmed(t)
	require.Error(t, admits(first, "no token"))
}

// tokenOf logs a user in.
func tokenOf(t *testing.T, n *Node, user, password string) string {
	t.Helper()
	var r Response
	Eventually(t, Secs(30), func() error {
		if r = n.Do(t, http.MethodPost, "/nacos/v1/auth/login", Params{"username": user, "password": password}, WithoutLogin()); r.Status != http.StatusOK {
			return fmt.Errorf("login at %s: %d %s", n.Name, r.Status, r.Body)
		}
		return nil
	})
	var login struct{ AccessToken string }
	r.JSON(t, &login)
	return login.AccessToken
}

// admits returns an error unless the token is that of an administrator.
func admits(n *Node, token string) error {
	r, err := n.TryRaw(http.MethodGet, "/rollcall/v1/users", "", "", WithHeader("Authorization", "Bearer "+token))
	if err == nil && r.Status != http.StatusOK {
		err = fmt.Errorf("%s: %d %s", n.Name, r.Status, r.Body)
	}
	return err
}

// A later version with a newer log format replaces the nodes one by one, under writes. It
// must not write what the nodes that are not upgraded yet cannot read.
func TestRolling_UpgradeToANewerFormat(t *testing.T) {
	next := NextBuild(t) // before the parallel tests begin, which would miss their deadlines
	t.Parallel()
	sizes := []int{3}
	if FullSize() {
		sizes = append(sizes, 5)
	}
	for _, size := range sizes {
		t.Run(strconv.Itoa(size)+" nodes", func(t *testing.T) {
			c := StartCluster(t, size)
			w := c.StartWriters(t)
			for k, node := range c.Nodes {
				node.Stop(t)
				node.Program = next
				require.NoError(t, node.Start())
				if k < size-1 {
					// An upgraded node must lead: the others would refuse what they cannot read.
					for leader := c.AwaitLeader(t); leader.Program != next; leader = c.AwaitLeader(t) {
						leader.Stop(t)
						require.NoError(t, leader.Start())
					}
					err := node.CreateNamespace("trial-early")
					require.ErrorContains(t, err, "503")
					require.ErrorContains(t, err, "upgrade the node first")
				}
				attempt := 0
				Eventually(t, Secs(30), func() error {
					attempt++ // one of unknown outcome may have succeeded
					return node.CreateNamespace(fmt.Sprintf("known-%d-%d", k, attempt))
				})
				for _, one := range w.All {
					one.GoesOn(t, 10)
				}
			}
			Eventually(t, Secs(30), func() error { return c.Nodes[0].CreateNamespace("trial") })
			w.Stop()
			c.Check(t, nil, w.All...)
		})
	}
}
