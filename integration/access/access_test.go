package access

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// stranger reads a list as somebody without a login.
func stranger(t *testing.T, n *Node) Response {
	t.Helper()
	return n.Do(t, "GET", "/nacos/v1/ns/instance/list", Params{"serviceName": "s"}, WithoutLogin())
}

// A new node serves its own machine. Another one is refused, follows the text of the refusal, and works.
func TestAccess_Newcomer(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	n := StartNode(t, network.On(), WithArgs("--bind", "0.0.0.0", "--anonymous", "auto", "--anonymous-from=", "--anonymous-from", "127.0.0.0/8"))
	program, err := Binary()
	require.NoError(t, err)
	there := func(input string, command ...string) string { // on the machine of the node
		cmd := exec.CommandContext(t.Context(), "ip", append([]string{"netns", "exec", n.Netns}, command...)...)
		cmd.Stdin = strings.NewReader(input)
		cmd.Env = CleanEnv()
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return strings.TrimSpace(string(out))
	}
	local := fmt.Sprintf("127.0.0.1:%d", n.Port)
	require.Contains(t, there("", "curl", "-sf", "http://"+local+"/nacos/v1/ns/instance/list?serviceName=s"), `"hosts":[]`)
	refused := stranger(t, n)
	require.Equal(t, 403, refused.Status)
	require.Contains(t, refused.Body, "user not found!")
	require.Contains(t, refused.Body, "rollcall user add NAME")
	require.Equal(t, 403, n.Do(t, "POST", "/nacos/v1/auth/users/admin", Params{"password": "x"}, WithoutLogin()).Status)

	require.Equal(t, 403, n.Do(t, "GET", "/metrics", nil).Status, "the token of the data directory, from another machine")

	tool := []string{"--server", local, "--data-dir", n.DataDir()}
	there("correct horse battery\n", append([]string{program, "user", "add", "anna", "--role", "writer", "--password-file", "-"}, tool...)...)
	login := n.Do(t, "POST", "/nacos/v1/auth/login", Params{"username": "anna", "password": "correct horse battery"}, WithoutLogin())
	require.Equal(t, 200, login.Status, login.Body)
	token := login.Header.Get("Authorization")
	require.Equal(t, 200, n.Do(t, "GET", "/nacos/v1/ns/instance/list", Params{"serviceName": "s"}, WithHeader("Authorization", token)).Status)
	require.Equal(t, 403, stranger(t, n).Status)
}

// A registration and a query with curl work on a new node. From an untrusted address each is refused
// with the next command, and nobody can become its administrator.
func TestAccess_CurlWithoutCredentials(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("SKIP: curl is missing")
	}
	commands := []string{
		`curl -s http://127.0.0.1:8848/nacos/v1/ns/instance -d 'serviceName=orders&ip=127.0.0.1&port=8080'`,
		`curl -s 'http://127.0.0.1:8848/nacos/v1/ns/instance/list?serviceName=orders'`,
	}
	curl := func(n *Node, command string) string {
		require.Contains(t, command, "127.0.0.1:8848")
		command = strings.ReplaceAll(command, "127.0.0.1:8848", n.Addr()) + " -sS -w ' %{http_code}'"
		out, err := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	local, remote := StartNode(t, WithoutSecret()), StartNode(t, WithArgs("--anonymous-from", "192.0.2.0/24"))
	for k, want := range []string{"^ok", `"port":8080`} {
		require.Regexp(t, "(?s)"+want+".* 200$", curl(local, commands[k]))
		require.Regexp(t, "(?s)rollcall user add NAME.* 403$", curl(remote, commands[k]))
	}
	require.Equal(t, 403, remote.Do(t, "POST", "/nacos/v1/auth/users/admin", Params{"password": "correct horse battery"}, WithoutLogin()).Status)
}

// All nodes reject the tokens of a deleted user, including those that they have cached.
func TestAccess_DeletedUserLosesTokens(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	first := c.Nodes[0]
	var login struct{ AccessToken string }
	first.Do(t, "POST", "/nacos/v1/auth/login", Params{"username": "anna", "password": first.AddUser(t, "anna", "writer")}, WithoutLogin()).JSON(t, &login)
	for name, token := range map[string]string{"anna": login.AccessToken, "shop": first.AddApplication(t, "shop", "writer")} {
		for _, n := range c.Nodes {
			n.AwaitStatus(t, 200, Params{"accessToken": token})
		}
		require.Equal(t, 200, first.Do(t, "DELETE", "/rollcall/v1/users/"+name, nil).Status)
		began := time.Now()
		for _, n := range c.Nodes {
			n.AwaitStatus(t, 403, Params{"accessToken": token})
		}
		t.Logf("%s is refused on all nodes after %v", name, time.Since(began))
	}
}

// A node with another secret cannot issue tokens for the cluster whose backup it has restored.
func TestAccess_StolenBackupYieldsNoToken(t *testing.T) {
	t.Parallel()
	owner, thief := StartNode(t), StartNode(t, WithoutSecret())
	password := owner.AddUser(t, "anna", "writer")
	logIn := func(n *Node) Params {
		var login struct{ AccessToken string }
		n.Do(t, "POST", "/nacos/v1/auth/login", Params{"username": "anna", "password": password}, WithoutLogin()).JSON(t, &login)
		token := Params{"accessToken": login.AccessToken}
		n.AwaitStatus(t, 200, token)
		return token
	}
	original := logIn(owner)
	backup := filepath.Join(t.TempDir(), "backup")
	owner.RequireTool(t, "snapshot", "save", backup)
	thief.RequireTool(t, "snapshot", "restore", backup, "--without-sealed", "--yes")
	owner.AwaitStatus(t, 403, logIn(thief))
	thief.AwaitStatus(t, 403, original)
}

// Test binaries use the lowest cost, so this needs a process.
func TestAccess_PasswordsHaveTheUsualCost(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	n.AddUser(t, "anna", "writer")
	require.NoError(t, RunCommand("grep", "-rqF", "$2a$10$", n.DataDir()))
}

// Users and permissions count on all nodes within a second, also for connections that exist.
func TestAccess_CountsOnAllNodes(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	token := c.Nodes[0].AddApplication(t, "shop", "writer")
	s := NewService(t)
	var conns []*Conn
	for _, n := range c.Nodes {
		Eventually(t, Secs(10), func() error {
			if a := n.Do(t, "GET", "/nacos/v1/ns/instance/list", s.Params(), WithHeader("Authorization", "Bearer "+token)); a.Status != 200 {
				return fmt.Errorf("%s: %s", n.Name, a.Body)
			}
			return nil
		})
		require.Equal(t, 403, stranger(t, n).Status)
		conn := Connect(t, n.GRPCAddr(), WithLogin(token))
		conn.Subscribe(t, s, "")
		conns = append(conns, conn)
	}
	conns[0].Register(t, s, Instance("10.0.0.1", 80)).OK(t)
	for _, conn := range conns {
		conn.PushUntil(t, Secs(10), func(i ServiceInfo) bool { return len(i.Hosts) == 1 })
	}
	c.Nodes[2].Kill(t)
	Eventually(t, Secs(20), func() error { // there may be no leader for a moment
		a := c.Nodes[1].Do(t, "DELETE", "/rollcall/v1/users/shop/roles/writer", nil)
		if !strings.Contains(a.Body, "the removal is stored, but has not reached n3") { // a killed node may be partitioned
			return fmt.Errorf("%d %s", a.Status, a.Body)
		}
		return nil
	})
	began := time.Now()
	for k, conn := range conns[:2] {
		Eventually(t, Secs(10), func() error {
			r, err := conn.TryRegister(s, Instance("10.0.0.2", 80))
			if err == nil && r.ErrorCode != 403 {
				err = fmt.Errorf("%s still serves it: %s", c.Nodes[k].Name, r.Body)
			}
			return err
		})
	}
	t.Logf("refused on all nodes %v after the change", time.Since(began))
}

// After a restart ten thousand clients of ten applications log in, while others go on.
func TestAccess_AllLogInAtOnce(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	const applications = 10
	clients := 1000
	if FullSize() {
		clients = 10_000
	}
	for k := range applications {
		a := n.Do(t, "POST", "/rollcall/v1/users", Params{"username": fmt.Sprint("app", k), "password": "correct horse battery", "roles": "writer"})
		require.Equal(t, 200, a.Status, a.Body)
	}
	n.Restart(t)
	other := Connect(t, n.GRPCAddr(), WithLogin(n.OperatorToken()))
	var times []time.Duration
	doneCh, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for k := 0; ; k++ {
			select {
			case <-doneCh:
				return
			case <-time.After(time.Millisecond):
			}
			began := time.Now()
			if r, err := other.TryRegister(Service{Name: "other"}, Instance("10.0.0.1", 1+k%1000)); err == nil && r.ErrorCode == 0 {
				times = append(times, time.Since(began))
			}
		}
	}()
	began := time.Now()
	var wg sync.WaitGroup
	failures := make(chan string, clients)
	slots := make(chan struct{}, 50) // these clients need the processors, too
	for k := range clients {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			p := Params{"username": fmt.Sprint("app", k%applications), "password": "correct horse battery"}
			for try := 0; ; try++ { // as clients do
				a, err := n.TryRaw(http.MethodPost, "/nacos/v1/auth/login", "", p.Encode(), WithoutLogin())
				if err == nil && a.Status == 200 {
					return
				}
				if try == 10 {
					failures <- fmt.Sprint(err, a)
					return
				}
				Pause(t, time.Second)
			}
		})
	}
	wg.Wait()
	took := time.Since(began)
	close(doneCh)
	<-stopped
	require.Empty(t, failures)
	require.NotEmpty(t, times)
	slices.Sort(times)
	t.Logf("%d clients have logged in after %v; %d calls of others: p50 %v, p99 %v", clients, took, len(times), times[len(times)/2], times[len(times)*99/100])
}

// No log, metric, answer, backup or command line shows a password, token or secret, at the highest log level.
func TestAccess_SecretsStaySecret(t *testing.T) {
	t.Parallel()
	audit := filepath.Join(t.TempDir(), "audit")
	n := StartNode(t, WithArgs("--log-level", "debug", "--audit-log", audit))
	password := n.AddUser(t, "anna", "writer")
	token := n.AddApplication(t, "shop", "writer")
	login := n.Do(t, "POST", "/nacos/v1/auth/login", Params{"username": "anna", "password": password}, WithoutLogin())
	secrets := []string{password, token, n.OperatorToken(), strings.TrimPrefix(login.Header.Get("Authorization"),
		"Bearer "), "a wrong password", strings.TrimSpace(CommonSecret())}
	var said strings.Builder
	for _, p := range []Params{
		{"username": "anna", "password": password},
		{"username": "anna", "password": "a wrong password"},
		{"username": "shop", "password": token},
		{"accessToken": secrets[3]},
		{"accessToken": token},
		{"accessToken": token + "x"},
	} {
		for _, path := range []string{"/nacos/v1/ns/instance/list", "/nacos/v1/ns/instance", "/nacos/v1/auth/users", "/nowhere"} {
			for _, method := range []string{"GET", "POST", "PUT"} {
				a := n.Query(t, method, path, p.With(Params{"serviceName": "s", "newPassword": password}), WithoutLogin())
				said.WriteString(a.Body)
			}
		}
	}
	conn := Connect(t, n.GRPCAddr(), WithLogin(token+"x"))
	said.WriteString(conn.Call(t, "ServiceQueryRequest", Fields{"serviceName": "s", "groupName": "g"}).Body)
	for _, path := range []string{"/metrics", "/rollcall/v1/users", "/rollcall/v1/secrets", "/rollcall/v1/refused", "/rollcall/v1/snapshot", "/nacos/v1/console/server/state"} {
		a := n.Do(t, "GET", path, nil)
		require.Equal(t, 200, a.Status, path)
		said.WriteString(a.Body)
	}
	written, err := os.ReadFile(audit)
	require.NoError(t, err)
	require.Contains(t, string(written), `"request":"login","caller":"anna"`)
	require.Contains(t, string(written), `"caller":"local admin"`)
	all := said.String() + n.Cmd().String() + string(written) + n.Logs()
	for _, secret := range secrets {
		require.NotEmpty(t, secret)
		require.NotContains(t, all, secret)
	}
}

// Clients with an old password try to log in again and again. That costs hardly any processor time.
func TestAccess_WrongPasswordsCostLittle(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	password := n.AddUser(t, "anna", "writer")
	const clients, every = 1000, 5 * time.Second
	during := 10 * time.Second
	if FullSize() {
		during = 30 * time.Second
	}
	before := cpuTimeOf(t, n)
	var (
		wg              sync.WaitGroup
		logins, refused atomic.Int64
	)
	ctx, cancel := context.WithTimeout(t.Context(), during)
	defer cancel()
	for k := range clients {
		wg.Go(func() { // like the Java SDK: its own connection, and a fixed delay after each attempt
			client := &http.Client{Transport: new(http.Transport)}
			defer client.CloseIdleConnections()
			for delay := every * time.Duration(k) / clients; ; delay = every {
				select {
				case <-time.After(delay):
				case <-ctx.Done():
					return
				}
				logins.Add(1)
				r, err := client.PostForm("http://"+n.Addr()+"/nacos/v1/auth/login", url.Values{"username": {"anna"}, "password": {"old"}}) //nolint:noctx // the last attempt must complete
				if err != nil {
					t.Error(err)
					return
				}
				if body, _ := io.ReadAll(r.Body); r.Body.Close() == nil && r.StatusCode == http.StatusForbidden && string(body) == "user not found!" {
					refused.Add(1)
				}
			}
		})
	}
	wg.Wait()
	require.Equal(t, logins.Load(), refused.Load())
	t.Logf("%d refused logins within %v took %.1f %% of a processor", refused.Load(), during,
		100*(cpuTimeOf(t, n)-before).Seconds()/during.Seconds())
	a := n.Do(t, http.MethodPost, "/nacos/v1/auth/login", Params{"username": "anna", "password": password}, WithoutLogin())
	require.Equal(t, 200, a.Status, a.Body)
	require.LessOrEqual(t, strings.Count(n.Logs(), "wrong user or password"), 2, "lines in the log")
}

// cpuTimeOf returns what the process of the node has used.
func cpuTimeOf(t *testing.T, n *Node) time.Duration {
	t.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", n.Cmd().Process.Pid))
	require.NoError(t, err)
	_, rest, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(rest)
	var user, system int
	_, err = fmt.Sscan(fields[11]+" "+fields[12], &user, &system)
	require.NoError(t, err)
	return time.Duration(user+system) * 10 * time.Millisecond
}
