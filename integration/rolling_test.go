package integration

import (
	"fmt"
	"net/http"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
)

// fleetSize is how many clients of each kind the large stories have; ten subscribers
// less. ROLLCALL_TEST_FLEET sets it.
func fleetSize() int {
	if n, err := strconv.Atoi(os.Getenv("ROLLCALL_TEST_FLEET")); err == nil {
		return n
	}
	if fullSize() {
		return 300
	}
	return 90
}

// All nodes are restarted one after the other, as asked, under many clients. Nobody sees
// an instance go, and no call fails at every node.
func TestRolling_Restart(t *testing.T) {
	aloneAtFullSize(t)
	n := fleetSize()
	c := StartCluster(t, 3, WithArgs("--shutdown-timeout", "25s"))
	w := c.startWriters(t)
	f := watchedFleet(t, c, n, n, max(15, n/10))
	for k, node := range c.Nodes {
		began := time.Now()
		took := node.Stop(t)
		require.NoError(t, node.Start())
		t.Logf("n%d: stopped in %v, ready after %v", k+1, took.Round(time.Millisecond), time.Since(began).Round(time.Millisecond))
		f.Complete(t, 30*time.Second, c.Nodes...)
	}
	f.Holds(t, 35*time.Second, c.Nodes...) // longer than the grace
	w.stop()
	c.Check(t, f, w.all...)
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
	if fullSize() {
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
			tokens = append(tokens, node.tokenOf(t, "anna", password))
		}
		for _, node := range c.Nodes {
			for _, token := range tokens {
				eventually(t, secs(30), func() error { return node.admits(token) })
			}
		}
	}
	logIn()
	w, configs := c.startWriters(t), c.startConfigWriters(t)
	f := watchedFleet(t, c, 60, 30, 15)
	for _, program := range programs[1:] {
		for _, node := range c.Nodes {
			node.Stop(t)
			node.program = program
			require.NoError(t, node.Start())
			f.Complete(t, 30*time.Second, c.Nodes...)
			f.Holds(t, 3*time.Second, c.Nodes...)
			logIn()
			for _, one := range w.all {
				one.goesOn(t, 10)
			}
			configs.goOn(t)
			if node == first {
				problemtest.Await(t, first.status(t), api.ProblemMixedVersions)
			}
		}
		problemtest.AwaitEnd(t, first.status(t), api.ProblemMixedVersions)
	}
	w.stop()
	configs.stop()
	c.Check(t, f, w.all...)
	configs.check(t, c.Nodes...)
	f.Unharmed(t)
	require.Error(t, first.admits("no token"))
}

// tokenOf logs a user in.
func (n *Node) tokenOf(t *testing.T, user, password string) string {
	t.Helper()
	var r Response
	eventually(t, secs(30), func() error {
		if r = n.Do(t, http.MethodPost, "/nacos/v1/auth/login", Params{"username": user, "password": password}, WithoutLogin()); r.Status != http.StatusOK {
			return fmt.Errorf("login at %s: %d %s", n.name, r.Status, r.Body)
		}
		return nil
	})
	var login struct{ AccessToken string }
	r.JSON(t, &login)
	return login.AccessToken
}

// admits returns an error unless the token is that of an administrator.
func (n *Node) admits(token string) error {
	r, err := n.TryRaw(http.MethodGet, "/rollcall/v1/users", "", "", WithHeader("Authorization", "Bearer "+token))
	if err == nil && r.Status != http.StatusOK {
		err = fmt.Errorf("%s: %d %s", n.name, r.Status, r.Body)
	}
	return err
}

// A later version with a newer log format replaces the nodes one by one, under writes. It
// must not write what the nodes that are not upgraded yet cannot read.
func TestRolling_UpgradeToANewerFormat(t *testing.T) {
	next := NextBuild(t) // before the parallel tests begin, which would miss their deadlines
	t.Parallel()
	sizes := []int{3}
	if fullSize() {
		sizes = append(sizes, 5)
	}
	for _, size := range sizes {
		t.Run(strconv.Itoa(size)+" nodes", func(t *testing.T) {
			c := StartCluster(t, size)
			w := c.startWriters(t)
			for k, node := range c.Nodes {
				node.Stop(t)
				node.program = next
				require.NoError(t, node.Start())
				if k < size-1 {
					// An upgraded node must lead: the others would refuse what they cannot read.
					for leader := c.await(t); leader.program != next; leader = c.await(t) {
						leader.Stop(t)
						require.NoError(t, leader.Start())
					}
					err := node.createNamespace("trial-early")
					require.ErrorContains(t, err, "503")
					require.ErrorContains(t, err, "upgrade the node first")
				}
				attempt := 0
				eventually(t, secs(30), func() error {
					attempt++ // one of unknown outcome may have succeeded
					return node.createNamespace(fmt.Sprintf("known-%d-%d", k, attempt))
				})
				for _, one := range w.all {
					one.goesOn(t, 10)
				}
			}
			eventually(t, secs(30), func() error { return c.Nodes[0].createNamespace("trial") })
			w.stop()
			c.Check(t, nil, w.all...)
		})
	}
}

func (n *Node) createNamespace(id string) error {
	r, err := n.TryRaw(http.MethodPost, "/nacos/v1/console/namespaces", "customNamespaceId="+id+"&namespaceName=n", "")
	if err == nil && (r.Status != http.StatusOK || string(r.Body) != "true") {
		err = fmt.Errorf("%d %s", r.Status, r.Body)
	}
	return err
}
