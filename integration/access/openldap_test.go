//go:build unix

package access

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

const annaDN = "uid=Anna,ou=people,o=corp"

// consoleLogin returns the status and the body of the console's login call.
func consoleLogin(t *testing.T, n *Node, name, password string) string {
	t.Helper()
	body, err := json.Marshal(map[string]string{"user": name, "password": password})
	require.NoError(t, err)
	r := n.Raw(t, "POST", "/rollcall/v1/session", "", string(body), WithoutLogin(), WithHeader("Content-Type", "application/json"))
	return fmt.Sprint(r.Status, " ", r.Body)
}

// sdkLogin returns the status of the login call of SDKs.
func sdkLogin(t *testing.T, n *Node, name, password string) int {
	t.Helper()
	return n.Do(t, "POST", "/nacos/v1/auth/users/login", Params{"username": name, "password": password}, WithoutLogin()).Status
}

// withEachTLS runs a test over ldaps and over StartTLS, each with a directory of its own.
func withEachTLS(t *testing.T, test func(t *testing.T, d *openLDAP, tls string)) {
	t.Helper()
	for _, tls := range []string{"ldaps", "StartTLS"} {
		t.Run(tls, func(t *testing.T) {
			t.Parallel()
			test(t, startOpenLDAP(t), tls)
		})
	}
}

func TestOpenLDAP_Names(t *testing.T) {
	t.Parallel()
	withEachTLS(t, func(t *testing.T, d *openLDAP, tls string) {
		n := d.startNode(t, tls)
		for _, name := range []string{"Anna", "anna"} {
			require.Regexp(t, "^400", consoleLogin(t, n, name, ""))
			require.Equal(t, 400, sdkLogin(t, n, name, ""))
			basic := func(r *http.Request) { r.SetBasicAuth(name, "") }
			require.Equal(t, 401, n.Do(t, "GET", "/rollcall/v1/session", nil, basic).Status)
		}
		require.NotContains(t, d.log.String(), `BIND dn="`+annaDN, "an empty password is not sent")

		for typed, name := range map[string]string{
			"Anna": "Anna", "aNNA": "Anna", "dir/anna": "Anna", "a*": "a*", "x)(uid=*": "x)(uid=*", "张伟": "张伟",
		} {
			require.Contains(t, consoleLogin(t, n, typed, "right"), `200 {"user":"dir/`+name+`","roles":["writer"]`)
			require.Equal(t, 200, sdkLogin(t, n, typed, "right"), typed)
		}
		for _, name := range []string{"*", "Ann*", "Anna)", "Anna)(uid=*", "张*"} {
			require.Regexp(t, "^401", consoleLogin(t, n, name, "right"), name)
		}
		require.Regexp(t, "^401", consoleLogin(t, n, "anna", "wrong"))
		require.Regexp(t, "^403 .*dir/ben has no role", consoleLogin(t, n, "ben", "right"))
	})
}

func TestOpenLDAP_CommandLine(t *testing.T) {
	t.Parallel()
	withEachTLS(t, func(t *testing.T, d *openLDAP, tls string) {
		n, home := d.startNode(t, tls), t.TempDir()
		path, err := Binary()
		require.NoError(t, err)
		rollcall := func(args ...string) string {
			cmd := exec.CommandContext(t.Context(), path, append(args, "--server", n.Addr())...)
			cmd.Dir, cmd.Env = home, []string{"HOME=" + home}
			out, err := cmd.CombinedOutput()
			require.NoError(t, err, "%s", out)
			return string(out)
		}
		for typed, name := range map[string]string{"ANNA": "dir/Anna", "张伟": "dir/张伟"} {
			rollcall("login", typed, "--password-file", TextFile(t, "right"))
			require.Regexp(t, "(?s)"+name+".*writer", rollcall("whoami"))
		}
	})
}

func TestOpenLDAP_JavaClient(t *testing.T) {
	Alone(t)
	d := startOpenLDAP(t)
	for version, tls := range map[string]string{"2.5.1": "ldaps", "3.2.1": "StartTLS"} {
		t.Run(version, func(t *testing.T) {
			program := external.InstallConfigProgram(t, "java", version)
			n := d.startNode(t, tls)
			client := program.Start(t, &Cluster{Nodes: []*Node{n}}, t.TempDir(), "LOGIN_USER=anna", "LOGIN_PASSWORD=right")
			client.Do(t, "publish hello", "true")
			client.Do(t, "get", "hello")
			require.Contains(t, n.RequireTool(t, "audit"), "dir/Anna")
		})
	}
}

func TestOpenLDAP_Groups(t *testing.T) {
	t.Parallel()
	d := startOpenLDAP(t)
	require.Contains(t, consoleLogin(t, d.startNode(t, "ldaps"), "anna", "right"), `"groups":["Team-Shop"]`)
	n := d.startNode(t, "ldaps", "group-base: ou=groups,o=corp")
	require.Contains(t, consoleLogin(t, n, "anna", "right"), `"groups":["Team-Shop","auditors"]`)
	for _, name := range []string{"a*", "x)(uid=*", "张伟"} {
		require.Contains(t, consoleLogin(t, n, name, "right"), `"groups":["Team-Shop"]`, name)
	}
}

func TestOpenLDAP_WrongCA(t *testing.T) {
	t.Parallel()
	withEachTLS(t, func(t *testing.T, d *openLDAP, tls string) {
		right := FileText(t, d.ca)
		d.ca = NewCertificate(t).CA
		n := d.startNode(t, tls)
		require.Regexp(t, `^503 .*"provider-down"`, consoleLogin(t, n, "anna", "right"))
		require.NotContains(t, d.log.String(), `BIND dn="cn=rollcall`)
		require.Contains(t, n.Logs(), "certificate signed by unknown authority")

		require.NoError(t, os.WriteFile(d.ca, []byte(right), 0o600))
		require.Regexp(t, "^200", consoleLogin(t, n, "anna", "right"), "a new CA file needs no restart")
	})
}

func TestOpenLDAP_DirectoryHangs(t *testing.T) {
	t.Parallel()
	withEachTLS(t, func(t *testing.T, d *openLDAP, tls string) {
		n := d.startNode(t, tls, "timeout: 10s")
		local := n.AddUser(t, "carl", "writer")
		token := n.Do(t, "POST", "/nacos/v1/auth/users/login", Params{"username": "anna", "password": "right"}, WithoutLogin()).Header.Get("Authorization")
		require.NoError(t, d.process.Signal(syscall.SIGSTOP))

		const logins = 20 // more than a node sends to directories at once
		ended := make(chan string, logins)
		for k := range logins {
			go func() {
				r, err := n.TryRaw("POST", "/rollcall/v1/session", "", fmt.Sprintf(`{"user":"user%d","password":"right"}`, k),
					WithoutLogin(), WithHeader("Content-Type", "application/json"))
				ended <- fmt.Sprint(r.Status, " ", r.Body, err)
			}()
		}
		require.Regexp(t, "^(429|503)", <-ended, "the others occupy all connections")
		require.Regexp(t, "^200", consoleLogin(t, n, "carl", local))
		require.Contains(t, n.Do(t, "GET", "/rollcall/v1/session", nil, WithHeader("Authorization", token)).Body, "dir/Anna")
		require.Less(t, len(ended), logins-1, "neither has waited for the directory")
		var all strings.Builder
		for range logins - 1 {
			all.WriteString(<-ended)
		}
		require.Contains(t, all.String(), `"provider-down"`)

		require.NoError(t, d.process.Signal(syscall.SIGCONT))
		require.Regexp(t, "^200", consoleLogin(t, n, "anna", "right"))
	})
}

func TestOpenLDAP_RepeatedWrongPassword_LocksNoAccount(t *testing.T) {
	t.Parallel()
	d := startOpenLDAP(t)
	n := d.startNode(t, "ldaps")
	// The client outlasts the node's own memory of a refusal three times.
	for began := time.Now(); time.Since(began) < 40*time.Second; Pause(t, time.Second) {
		require.Equal(t, 403, sdkLogin(t, n, "anna", "next"))
	}
	require.Equal(t, 1, strings.Count(d.log.String(), "err=49"), "failed binds")
	require.Equal(t, 200, sdkLogin(t, n, "anna", "right"))

	d.replace(t, annaDN, "userPassword", "next")
	awaitLogin(t, n, "anna", "next")
	require.Equal(t, 403, sdkLogin(t, n, "anna", "right"))
}

func TestOpenLDAP_LockedAccount_WorksAfterTheLockout(t *testing.T) {
	t.Parallel()
	d := startOpenLDAP(t)
	n := d.startNode(t, "ldaps")
	for k := range 3 {
		require.Equal(t, 403, sdkLogin(t, n, "anna", fmt.Sprint("guess", k)))
	}
	require.Equal(t, 403, sdkLogin(t, n, "anna", "right"))
	d.replace(t, "cn=policy,o=corp", "pwdLockoutDuration", "1") // the lockout ends without a change of her entry
	awaitLogin(t, n, "anna", "right")
}

// awaitLogin waits until the node has forgotten that a password was refused.
func awaitLogin(t *testing.T, n *Node, name, password string) {
	t.Helper()
	Eventually(t, Secs(30), func() error {
		if status := sdkLogin(t, n, name, password); status != 200 {
			return fmt.Errorf("status %d", status)
		}
		return nil
	})
}
