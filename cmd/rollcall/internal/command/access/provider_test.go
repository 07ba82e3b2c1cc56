package access_test

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/testing/providertest"
)

const consoleURL = "http://127.0.0.1/console/"

// withBrowser runs a command that prints the address of a login, and pastes what the function makes of that address.
func withBrowser(t *testing.T, sh clitest.Shell, line string, paste func(address string) string) clitest.Result {
	t.Helper()
	in, keyboard := io.Pipe()
	defer func() { _ = keyboard.Close() }()
	sh.Env.In = in
	p := sh.Start(strings.Fields(line)...)
	clitest.Eventually(t, func() bool { return strings.Contains(p.Notes(), "Paste") || strings.Contains(p.Notes(), "rollcall:") })
	require.Contains(t, p.Notes(), "Paste")
	_, err := fmt.Fprintf(keyboard, " %s \r\n", paste(regexp.MustCompile(`http://\S+`).FindString(p.Notes())))
	require.NoError(t, err)
	return p.Wait()
}

func TestLogin_OpenIDConnect_NeedsABinding_AndEndsWithIt(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	admin, n := clitest.Start(t, clitest.WithProviders(t, issuer.People("corp", consoleURL), issuer.Workloads("ci")))
	anna := clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr())
	const login, unbound = "login --provider corp", "corp/anna has no role: its subject is u1, and its groups are team-shop"
	anna.Expect("login", 2, "USER is missing")
	anna.Expect("login anna --provider corp", 2, "leave out USER")
	anna.Expect("login --provider typo", 1, "Choose one of corp\n")
	anna.Expect("login --provider ci", 1, "ROLLCALL_TOKEN_FILE")
	anna.Expect(login, 1, "nothing was pasted")
	require.NotContains(t, anna.Input("code=1&state=2").Expect(login, 1, "another login"), "login USER")
	require.ErrorContains(t, withBrowser(t, anna, login, issuer.Callback).Err, unbound)
	require.Empty(t, anna.Env.Profiles.Logins())

	const binding = " admin --provider corp --group team-shop"
	admin.Expect("role bind admin --group a", 2, "--provider is missing")
	admin.Expect("role bind admin --provider corp", 2, "either --group or --subject")
	admin.Expect("role bind"+binding+" --subject u1", 2, "either --group or --subject")
	admin.Expect("role bind typo --provider corp --group a", 1, "no such role")
	require.NotContains(t, admin.OK("role", "list"), "PROVIDER")
	admin.Expect("role bind"+binding, 0, "changed admin")
	admin.Expect("role unbind"+binding+" --group b", 2, "one command for each binding")
	require.Regexp(t, `\n\nROLE +PROVIDER +GROUP +SUBJECT\nROLE_ADMIN +corp +team-shop +-\n$`, admin.OK("role", "list"))

	require.NoError(t, withBrowser(t, anna, login, issuer.Callback).Err)
	require.WithinDuration(t, time.Now().Add(5*time.Hour), anna.Env.Profiles.Logins()[n.HTTPAddr()].Ends, clitest.Deadline)
	require.Regexp(t, `^user: +corp/anna\nprovider: +corp\nsubject: +u1\ngroups: +team-shop\n(?s:.*)roles: +ROLE_ADMIN\n`, anna.OK("whoami"))
	admin.Expect("user logout corp/ana", 1, "no recent login")
	admin.Expect("user logout corp/anna", 0, "ended the sessions")
	admin.Expect("user logout typo/anna", 1, "Choose one of ci, corp")
	anna.Expect("whoami", 1, "log in again")

	onlyQuery := func(address string) string { return strings.TrimPrefix(issuer.Callback(address), consoleURL+"?") }
	require.NoError(t, withBrowser(t, anna, login, onlyQuery).Err)
	copied := anna.With("ROLLCALL_TOKEN", anna.Env.Profiles.Logins()[n.HTTPAddr()].Token)
	anna.OK("logout")
	copied.Expect("whoami", 1, "is not valid")
	require.NoError(t, withBrowser(t, anna, login, onlyQuery).Err)
	anna.Expect("role unbind"+binding, 0, "changed admin")
	admin.Expect("role unbind"+binding, 1, "nothing changed")
	for _, line := range []string{
		"whoami", "status", "user list", "node list", "namespace list", "service list", "instance list a", "watch a", "events", "audit",
		"appconfig get a", "appconfig list", "switch list", "auth test corp",
	} {
		require.NotContains(t, anna.Expect(line, 1, unbound), "rollcall login", line)
	}
}

func TestLogin_Directory_IsChosenByProvider(t *testing.T) {
	t.Parallel()
	d := providertest.NewDirectory(t)
	d.SetUser("Anna", "right", "Team-Shop")
	d.SetUser(clitest.User, "right", "Team-Shop")
	admin, n := clitest.Start(t, clitest.WithProviders(t, d.Settings("dir"), "  timeout: 1m\n"))
	sh := clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr()).Input("right")
	sh.Expect("login --provider dir", 2, "USER is missing")
	sh.Expect("login anna --password-file -", 1, "dir/Anna has no role: its subject is Anna, and its groups are Team-Shop")
	sh.Input("wrong").Expect("login anna --password-file -", 1, "wrong user or password")
	admin.OK("role", "bind", "reader", "--provider", "dir", "--group", "team-shop")
	for who, user := range map[string]string{"anna": "dir/Anna", "dir/anna --provider dir": "dir/Anna", "root --provider dir": "dir/root"} {
		sh.Expect("login --password-file - "+who, 0, "logged in")
		require.Equal(t, user, clitest.JSON[api.Session](sh, "whoami").User)
	}
}

func TestAuthTest_ShowsStepsAndRoles_AndSavesNothing(t *testing.T) {
	t.Parallel()
	issuer, d, down := providertest.NewIssuer(t), providertest.NewDirectory(t), providertest.NewIssuer(t)
	down.Close()
	d.SetUser("Anna", "right", "Team-Shop")
	n := clitest.StartWithoutUsers(t, clitest.WithProviders(t,
		issuer.People("corp", consoleURL), issuer.Workloads("ci"), down.People("down", consoleURL), d.Settings("dir"), "  timeout: 1m\n"))
	stranger := clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr())
	sh := stranger.With("ROLLCALL_DATA_DIR", n.DataDir)
	stranger.Expect("auth test corp", 1, "needs an administrator")
	sh.Expect("auth test typo", 1, "Choose one of ci, corp, dir, down")
	sh.Expect("auth test dir", 2, "USER is missing")
	sh.Expect("auth test ci anna", 2, "leave out USER")
	sh.Expect("auth test corp --token-file -", 2, "leave out --token-file")
	sh.Expect("auth test down", 1, down.URL)

	r := withBrowser(t, sh, "auth test corp", issuer.Callback)
	require.ErrorContains(t, r.Err, "no binding gives a role to corp/anna")
	require.Regexp(t, `^(step: .*\n)+user: +corp/anna\nsubject: +u1\ngroups: +team-shop\nroles: +none\n$`, r.Out)
	sh.OK("role", "bind", "reader", "--provider", "corp", "--subject", "u*")
	r = withBrowser(t, sh, "auth test corp -o json", issuer.Callback)
	require.NoError(t, r.Err)
	var result api.LoginTest
	require.NoError(t, json.Unmarshal([]byte(r.Out), &result))
	require.Equal(t, []string{"reader"}, result.Roles)

	sh.OK("role", "bind", "writer", "--provider", "dir", "--group", "team-shop")
	require.Regexp(t, `roles: +writer`, sh.Input("right").Expect("auth test dir anna --password-file -", 0, "bound as uid=Anna"))
	require.Contains(t, sh.Input("wrong").Expect("auth test dir anna --password-file -", 1, "refuses the password"), "found uid=Anna")

	sh.OK("role", "bind", "writer", "--provider", "ci", "--subject", "job")
	sh.Input(issuer.Token(nil)+"\n").Expect("auth test ci", 0, "ci/job")
	foreign := providertest.File(t, issuer.Token(providertest.Claims{"aud": "other"}))
	require.Contains(t, sh.Expect("auth test ci -o json --token-file "+foreign, 1, "audience"), `"failure"`)
	require.Empty(t, sh.Env.Profiles.Logins())
}

func TestTokenFile_IsReadAgain_WhileACommandRuns(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	admin, n := clitest.Start(t, clitest.WithProviders(t, issuer.Workloads("ci")))
	admin.OK("role", "bind", "admin", "--provider", "ci", "--subject", "*")
	register := func(ip string) {
		admin.OK("instance", "register", "orders", "--ip", ip, "--port", "80", "--metadata", "preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000")
	}
	file := providertest.File(t, issuer.Token(providertest.Claims{"exp": 1}))
	pod := clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr()).With("ROLLCALL_TOKEN_FILE", file)
	pod.Expect("whoami", 1, "the token in "+file+", the file of ROLLCALL_TOKEN_FILE, has expired")
	pod.With("ROLLCALL_TOKEN_FILE", file+"x").Expect("whoami", 1, "the file of ROLLCALL_TOKEN_FILE: open "+file)
	pod.With("ROLLCALL_TOKEN", n.Token).Expect("whoami", 0, clitest.User)
	require.NoError(t, os.WriteFile(file, []byte(issuer.Token(nil)), 0o600))
	pod.Expect("whoami", 0, "the file of ROLLCALL_TOKEN_FILE")
	ofContext := clitest.New(t)
	ofContext.OK("context", "add", "ci", "--server", n.HTTPAddr(), "--token-file", file)

	register("127.0.0.7")
	running := []*clitest.Process{pod.Start("watch", "orders"), ofContext.Start("events", "--watch")}
	await := func(text string) {
		for _, p := range running {
			clitest.Eventually(t, func() bool { return strings.Contains(p.Out(), text) || p.Notes() != "" })
			require.Empty(t, p.Notes())
		}
	}
	await("127.0.0.7")
	require.NoError(t, os.WriteFile(file, []byte(issuer.Token(providertest.Claims{"sub": "next"})), 0o600))
	admin.OK("user", "logout", "ci/job")
	register("127.0.0.8")
	await("127.0.0.8")

	admin.OK("user", "logout", "ci/next")
	register("127.0.0.9")
	for _, p := range running {
		require.ErrorContains(t, p.Wait().Err, "is not valid: replace it")
	}
}
