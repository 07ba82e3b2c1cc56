package server

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/testing/providertest"
)

// providersConfig returns the settings of a node that enforces permissions.
func providersConfig(t *testing.T, settings ...string) Config {
	t.Helper()
	cfg := nodeConfig(t)
	cfg.Auth, cfg.ProvidersFile = authEnforce, providertest.File(t, settings...)
	return cfg
}

// callWith returns the status and the body of a response, and its session cookie.
func callWith(t *testing.T, n *Node, token, route string, body any) (response, cookie string) {
	t.Helper()
	method, target, _ := strings.Cut(route, " ")
	var encoded []byte
	if body != nil {
		encoded, _ = json.Marshal(body)
	}
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.HTTPAddr()+target, strings.NewReader(string(encoded)))
	require.NoError(t, err)
	req.Close = true
	req.Header.Set("Content-Type", "application/json")
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	for _, c := range resp.Cookies() {
		cookie = c.Value
	}
	return fmt.Sprint(resp.StatusCode, " ", string(text)), cookie
}

func requireResponse(t *testing.T, n *Node, token, route, want string) {
	t.Helper()
	response, _ := callWith(t, n, token, route, nil)
	require.Regexp(t, want, response, route)
}

func administer(t *testing.T, n *Node, route, want string) {
	t.Helper()
	requireResponse(t, n, OperatorToken(n.cfg.DataDir, n.HTTPAddr()), strings.Replace(route, " ", " /rollcall/v1/", 1), want)
}

// logInAtIssuer makes an OpenID Connect login at the provider corp.
func logInAtIssuer(t *testing.T, n *Node, issuer *providertest.Issuer) (response, cookie string) {
	t.Helper()
	response, _ = callWith(t, n, "", "POST /rollcall/v1/session/start", api.LoginStart{Provider: "corp"})
	var pending api.PendingLogin
	require.NoError(t, json.Unmarshal([]byte(strings.TrimPrefix(response, "200 ")), &pending), response)
	return callWith(t, n, "", "POST /rollcall/v1/session", api.Login{Provider: "corp", Secret: pending.Secret, Callback: issuer.Callback(pending.URL)})
}

func testLogin(t *testing.T, n *Node, login api.Login) string {
	t.Helper()
	response, _ := callWith(t, n, OperatorToken(n.cfg.DataDir, n.HTTPAddr()), "POST /rollcall/v1/providers/test", login)
	return response
}

// nacosLogin returns the token of a login call, or else the response.
func nacosLogin(t *testing.T, n *Node, name, password string) (token string, ttl int) {
	t.Helper()
	status, body := request(t, n, "POST", "/nacos/v1/auth/users/login", url.Values{"username": {name}, "password": {password}})
	var login struct {
		AccessToken string
		TokenTTL    int
	}
	if json.Unmarshal([]byte(body), &login) != nil || status != http.StatusOK {
		return fmt.Sprint(status, " ", body), 0
	}
	return login.AccessToken, login.TokenTTL
}

const (
	publishInShop = "POST /nacos/v1/cs/configs?tenant=shop&group=G&dataId=a&content=1"
	getSession    = "GET /rollcall/v1/session"
)

func TestProviders_BindingsDecide_AlsoForPresentLogins(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	n := runNode(t, providersConfig(t, issuer.People("corp", "http://127.0.0.1/console/"), issuer.Workloads("ci")))
	requireResponse(t, n, "", publishInShop, "^403")
	requireResponse(t, n, "", "GET /rollcall/v1/overview", "^401")
	requireResponse(t, n, "", "GET /rollcall/v1/providers", `"items":\[{"name":"corp"[^{]*\]`)
	response, cookie := logInAtIssuer(t, n, issuer)
	require.Regexp(t, `^403 .*corp/anna has no role: its subject is u1, and its groups are team-shop.*"reason":"unbound"`, response)
	require.Empty(t, cookie)

	administer(t, n, "PUT roles/shop?resource=shop:*:*&action=rw", "^200")
	for query, want := range map[string]string{
		"role=typo&provider=corp&group=a": "no such role", "role=shop&provider=typo&group=a": "one of ci, corp",
		"role=shop&provider=corp": "either a group or a subject", "role=shop&provider=corp&group=a*": "only a subject",
	} {
		administer(t, n, "PUT binding?"+query, "^400 .*"+want)
	}
	administer(t, n, "PUT binding?role=shop&provider=corp&group=team-shop", "^204")
	require.NoError(t, n.guard.AddUser(t.Context(), "anna", "", account.RoleAdmin))
	response, cookie = logInAtIssuer(t, n, issuer)
	require.Contains(t, response, `"user":"corp/anna","roles":["shop"]`)
	requireResponse(t, n, cookie, publishInShop, "^200")
	requireResponse(t, n, cookie, strings.Replace(publishInShop, "shop", "vault", 1), "^403")
	requireResponse(t, n, cookie, "GET /rollcall/v1/users", "^403")
	requireResponse(t, n, issuer.Token(providertest.Claims{"sub": "u1", "groups": "team-shop"}), publishInShop, "^403 .*ci/u1 has no role")
	administer(t, n, "GET audit", `"actor":"corp/anna"`)

	administer(t, n, "DELETE binding?role=shop&provider=corp&group=Team-Shop", "^400 .*nothing changed")
	administer(t, n, "DELETE binding?role=shop&provider=corp&group=team-shop", "^204")
	requireResponse(t, n, cookie, "GET /rollcall/v1/namespaces", `^403 .*"unbound"`)
	administer(t, n, "PUT binding?role=shop&provider=corp&subject=u*", "^204")
	requireResponse(t, n, cookie, publishInShop, "^200")
	for _, name := range []string{"corp/Anna", "corp/u1"} {
		administer(t, n, "DELETE sessions?identity="+name, "^204")
		requireResponse(t, n, cookie, getSession, "^401")
		_, cookie = logInAtIssuer(t, n, issuer)
		requireResponse(t, n, cookie, getSession, "^200")
	}
	administer(t, n, "DELETE roles/shop", "^200")
	administer(t, n, "PUT roles/shop?resource=shop:*:*&action=rw", "^200")
	requireResponse(t, n, cookie, publishInShop, "^403")
}

func TestProviders_ManyGroups_FitIntoTheCookie_AndEachCanBeBoundLater(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	n := runNode(t, providersConfig(t, issuer.People("corp", "http://127.0.0.1/console/")))
	administer(t, n, "PUT binding?role=reader&provider=corp&group=department-of-something-0", "^204")
	for _, count := range []int{38, 300} { // the most that a token has itself, and more
		var groups []string
		for k := range count {
			groups = append(groups, fmt.Sprint("department-of-something-", k))
		}
		long := strings.Repeat("x", 512)
		issuer.SetPerson(providertest.Claims{"sub": long, "preferred_username": long, "groups": groups}, nil)
		_, cookie := logInAtIssuer(t, n, issuer)
		require.Less(t, len(cookie), 4000)
		requireResponse(t, n, cookie, publishInShop, "^403")
		binding := " binding?role=writer&provider=corp&group=" + groups[count-1]
		administer(t, n, "PUT"+binding, "^204")
		requireResponse(t, n, cookie, publishInShop, "^200")
		administer(t, n, "DELETE"+binding, "^204")
	}
}

func TestProviders_WorkloadAndLocalUser_WorkAfterARestartWithoutTheIssuer(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	cfg := providersConfig(t, issuer.Workloads("ci"), issuer.Workloads("shadowed"))
	n := runNode(t, cfg)
	administer(t, n, "PUT binding?role=writer&provider=ci&subject=job", "^204")
	require.NoError(t, n.guard.AddUser(t.Context(), "ben", "password of ben", account.RoleWriter))
	keys := cfg.DataDir + "/provider-keys/"
	wait(t, func() bool { return exists(keys+"ci.json") && exists(keys+"shadowed.json") })
	issuer.Close()
	require.NoError(t, n.Close())

	n = runNode(t, cfg)
	jwt := issuer.Token(nil)
	exchanged, ttl := nacosLogin(t, n, "ben", jwt)
	require.InDelta(t, 3300, ttl, 300, "it ends with the JWT")
	requireResponse(t, n, exchanged, getSession, `"user":"ci/job"`)
	require.Contains(t, testLogin(t, n, api.Login{Provider: "shadowed", Password: jwt}), "the provider ci accepts the token first")
	local, _ := nacosLogin(t, n, "ben", "password of ben")
	for _, token := range []string{jwt, exchanged, local} {
		requireResponse(t, n, token, publishInShop, "^200")
		requireResponse(t, n, "", publishInShop+"&accessToken="+token, "^200")
	}
	response, _ := callWith(t, n, local, "PUT /rollcall/v1/password", api.PasswordChange{OldPassword: jwt, Password: "quite another one"})
	require.Regexp(t, "^400", response)
	requireResponse(t, n, issuer.Token(providertest.Claims{"aud": "other"}), getSession, `^401 .*audience.*"provider-refused"`)
	requireResponse(t, n, issuer.Token(providertest.Claims{"exp": 1}), getSession, `^401 .*"token-expired"`)

	requireResponse(t, n, issuer.Token(providertest.Claims{"iss": issuer.URL + "/"}), getSession, `^401 .*no provider of type jwt has the issuer`)
	wait(t, func() bool {
		response, _ := callWith(t, n, OperatorToken(n.cfg.DataDir, n.HTTPAddr()), "GET /rollcall/v1/overview", nil)
		return strings.Contains(response, `"code":"provider-down"`)
	})

	early := issuer.Token(providertest.Claims{"iat": time.Now().Unix() + 20}) // by an issuer whose clock is ahead
	administer(t, n, "DELETE sessions?identity=ci/job", "^204")
	requireResponse(t, n, early, getSession, "^401")
	require.Contains(t, testLogin(t, n, api.Login{Provider: "ci", Password: jwt}), "has ended the sessions of ci/job")
	requireResponse(t, n, jwt, getSession, "^401")
	requireResponse(t, n, exchanged, getSession, "^401")
	requireResponse(t, n, issuer.Token(providertest.Claims{"iat": time.Now().Unix() + 31}), getSession, "^200")
}

func TestProviders_Directory_WorksWhereverAPasswordDoes(t *testing.T) {
	t.Parallel()
	d := providertest.NewDirectory(t)
	d.SetUser("Anna", "right", "Team-Shop")
	d.SetUser("ben", "of the directory", "team-shop")
	cfg := providersConfig(t, d.Settings("dir"), "  timeout: 1m\n")
	cfg.AuditLog = filepath.Join(t.TempDir(), "audit.log")
	n := runNode(t, cfg)
	require.NoError(t, n.guard.AddUser(t.Context(), "ben", "local", account.RoleReader))
	login := func(name, password string) string {
		token, _ := nacosLogin(t, n, name, password)
		return token
	}
	require.Regexp(t, "^403 dir/Anna has no role", login("anna", "right"))
	administer(t, n, "PUT binding?role=writer&provider=dir&group=TEAM-shop", "^204")
	token := login("ANNA", "right")
	requireResponse(t, n, token, getSession, `"user":"dir/Anna","roles":\["writer"\]`)
	require.Regexp(t, "^403", login("ben", "of the directory"), "a local user comes first")
	requireResponse(t, n, login("dir/ben", "of the directory"), getSession, `"user":"dir/ben"`)

	before := d.UserBinds.Load()
	for range 20 {
		requireResponse(t, n, "", publishInShop+"&username=anna&password=right", "^200")
		requireResponse(t, n, "", publishInShop+"&username=anna&password=wrong", "^403")
	}
	require.Equal(t, before+1, d.UserBinds.Load())

	// Each login asks the directory, and so does a password after a logout.
	d.SetUser("Anna", "changed", "Team-Shop")
	require.Regexp(t, "^403", login("ANNA", "right"))
	require.Contains(t, textOfFile(t, cfg.AuditLog), `"cause":"the directory refuses the password`)
	administer(t, n, "DELETE sessions?identity=dir/aNNa", "^204")
	requireResponse(t, n, token, getSession, "^401")
	requireResponse(t, n, "", publishInShop+"&username=anna&password=right", "^403")

	response := testLogin(t, n, api.Login{Provider: "dir", User: "anna", Password: "changed"})
	require.Regexp(t, `bound as uid=Anna.*"groups":\["Team-Shop"\].*"roles":\["writer"\]`, response)

	before = d.UserBinds.Load()
	for k := range 40 {
		requireResponse(t, n, "", fmt.Sprint(publishInShop, "&username=anna&password=guess", k), "^403")
	}
	require.Less(t, d.UserBinds.Load()-before, int64(20), "the limit of the address applies before the bind")
	administer(t, n, "DELETE binding?role=writer&provider=dir&group=team-SHOP", "^204")
	administer(t, n, "GET audit?kind=role", `(?s)"action":"changed".*"action":"changed"`)
	administer(t, n, "PUT binding?role=writer&provider=dir&subject=dir/anna", "^400 .*without dir/")
	administer(t, n, "PUT binding?role=writer&provider=dir&group=cn=a,dc=example", "^400 .*first value of a DN")
	administer(t, n, "PUT binding?role=writer&provider=dir&group=CN=a", "^400 .*first value of a DN")
	administer(t, n, "PUT binding?role=writer&provider=dir&subject=uid=a,dc=example", "^400 .*not a DN")
	administer(t, n, "PUT binding?role=writer&provider=dir&subject=DIR/a", "^400 .*without dir/")
}
