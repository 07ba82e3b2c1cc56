package persistent

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// failingNodes returns the output of `node list` for a cluster that cannot do its job.
func failingNodes(t *testing.T, n *Node) string {
	t.Helper()
	out, stderr, code := n.Tool(t, "node", "list")
	require.Equal(t, 1, code, out+stderr)
	require.Regexp(t, `\nfailing: .*\n$`, out)
	return out
}

// loginAs returns the header of a new login.
func loginAs(t *testing.T, n *Node, user, password string) HTTPOption {
	t.Helper()
	r := n.Do(t, http.MethodPost, "/nacos/v1/auth/login", Params{"username": user, "password": password}, WithoutLogin())
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	var login struct{ AccessToken string }
	r.JSON(t, &login)
	return WithHeader("Authorization", "Bearer "+login.AccessToken)
}

// requireTrusted requires that an authority has signed the certificate of a node.
func requireTrusted(t *testing.T, n *Node, authority string) {
	t.Helper()
	roots := x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM([]byte(authority)))
	conn, err := (&tls.Dialer{Config: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}).DialContext(t.Context(), "tcp", n.Addr())
	require.NoError(t, err)
	require.NoError(t, conn.Close())
}

func TestBackup_AllDisksAreLost(t *testing.T) {
	t.Parallel()
	const password = "correct horse battery"
	kept := t.TempDir()
	secret := NewSecret(t)
	path, oldSecret := filepath.Join(kept, "backup-1"), filepath.Join(kept, "old-secret")
	require.NoError(t, os.WriteFile(oldSecret, []byte("# of the lost cluster\n"+secret+"\n"), 0o600))
	lost := StartCluster(t, 3, WithSecret(secret))
	first := lost.Nodes[0]
	Register(t, first, Persistent(Service{Name: "db"}.At("127.1.0.1", 80)))
	PublishConfig(t, first, "app.yaml", "a: 1")
	PublishConfig(t, first, "app.yaml", "a: 2")
	first.AddUserWith(t, "anna", password, []string{"ROLE_ADMIN"})
	first.RequireTool(t, "role", "allow", "shop", "r", "public:*:*")
	token := first.AddApplication(t, "checkout", "shop")
	anna, authority := loginAs(t, first, "anna", password), first.RequireTool(t, "ca")
	out := lost.Nodes[1].RequireTool(t, "snapshot", "save", path)
	lost.Nodes[1].RequireTool(t, "snapshot", "inspect", path, "--secret-file", oldSecret)
	require.Contains(t, out, "1 configurations, 1 users, 1 applications, 1 tokens, 1 roles, 3 keys")
	require.Contains(t, out, "2 versions of configurations")
	_, fingerprint, _ := strings.Cut(out, "needs secret  ")
	fingerprint = fingerprint[:16]
	require.Contains(t, first.RequireTool(t, "node", "get"), fingerprint)
	for _, n := range lost.Nodes {
		n.Kill(t)
		require.NoError(t, os.RemoveAll(n.DataDir()))
	}

	// The new cluster has used keys of its own on every node.
	c := StartCluster(t, 3, WithSecret(NewSecret(t)))
	PublishConfig(t, c.Nodes[0], "own.yaml", "b: 1")
	c.Nodes[0].AddUserWith(t, "ben", password, []string{"ROLE_ADMIN"})
	c.Settle(t)
	for _, n := range c.Nodes {
		requireTrusted(t, n, n.RequireTool(t, "ca"))
		for _, more := range [][]string{{}, {"--dry-run"}, {"--secret-file", n.SecretFile()}} {
			_, stderr, code := n.Tool(t, append([]string{"snapshot", "restore", path, "--yes"}, more...)...)
			require.Equal(t, 1, code)
			require.Contains(t, stderr, "400 Bad Request: nothing was restored: the backup needs the secret "+fingerprint)
		}
		require.Equal(t, "b: 1", ReadConfig(t, n, "own.yaml", loginAs(t, n, "ben", password)).Body)
	}
	_, stderr, code := c.Nodes[0].Tool(t, "snapshot", "inspect", path, "--secret-file", c.Nodes[0].SecretFile())
	require.Equal(t, 1, code)
	require.Contains(t, stderr, fingerprint)

	requireRestored := func() {
		t.Helper()
		c.Settle(t)
		for _, n := range c.Nodes {
			require.Len(t, List(t, n, Params{"serviceName": "db"}).Hosts, 1)
			for _, login := range []HTTPOption{anna, loginAs(t, n, "anna", password), loginAs(t, n, "checkout", token)} {
				require.Equal(t, "a: 2", ReadConfig(t, n, "app.yaml", login).Body)
			}
			require.Equal(t, http.StatusNotFound, ReadConfig(t, n, "own.yaml").Status)
			requireTrusted(t, n, authority)
			require.NotContains(t, n.Logs(), secret)
		}
	}
	previous := c.Followers(t)[0].RequireTool(t, "snapshot", "restore", path, "--secret-file", oldSecret, "--yes", "--jq",
		".previous.file")
	requireRestored()
	for _, n := range c.Nodes {
		n.Kill(t)
	}
	c.StartAll(t)
	requireRestored()

	// Without this undo, the cluster would continue the lost one, and keep its CA and signing keys.
	c.Followers(t)[0].RequireTool(t, "snapshot", "restore", strings.TrimSpace(previous), "--yes")
	out = c.Followers(t)[0].RequireTool(t, "snapshot", "restore", path, "--without-sealed", "--yes")
	require.Regexp(t, `left out +configuration public/`+ConfigGroup+`/app.yaml`, out)
	c.Settle(t)
	for k, n := range c.Nodes {
		require.Len(t, List(t, n, Params{"serviceName": "db"}).Hosts, 1)
		require.Equal(t, http.StatusForbidden, ReadConfig(t, n, "app.yaml", anna).Status)
		PublishConfig(t, n, "app.yaml", fmt.Sprint("c: ", k))
		require.Equal(t, fmt.Sprint("c: ", k), ReadConfig(t, n, "app.yaml", loginAs(t, n, "anna", password)).Body)
		next := c.Nodes[0].RequireTool(t, "ca")
		require.NotEqual(t, authority, next)
		requireTrusted(t, n, next)
		require.NotContains(t, n.Do(t, http.MethodGet, "/readyz", nil).Body, "decrypt")
	}
}

func TestNodeList_LostQuorumIsReported(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		c.Settle(t)
		survivor := c.Nodes[0]
		says := func(verdict string, wantCode int, readyz, log string) {
			t.Helper()
			Eventually(t, Secs(30), func() error {
				out, _, code := survivor.Tool(t, "node", "list")
				ready := survivor.Do(t, http.MethodGet, "/readyz", nil)
				if !strings.Contains(out, "\n"+verdict) || code != wantCode || ready.Status != http.StatusOK ||
					!strings.Contains(ready.Body, readyz) || !strings.Contains(survivor.Logs(), log) {
					return fmt.Errorf("exit code %d\n%s/readyz: %d %s", code, out, ready.Status, ready.Body)
				}
				return nil
			})
		}
		says("ok: ", 0, "ok", "")
		c.Nodes[1].Kill(t)
		c.Nodes[2].Kill(t)
		says("failing: no quorum, 1 of 3", 1, "warning: no quorum: 1 of 3 voting nodes are reachable and 2 are needed", "this node has no leader")
		require.NoError(t, c.Nodes[1].Launch())
		says("degraded: ", 0, "ok", "this node has a leader again")
	})
}
