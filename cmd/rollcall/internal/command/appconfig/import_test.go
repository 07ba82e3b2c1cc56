package appconfig_test

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/bcrypt"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// importTarget is a node with a client and a shell of its administrator.
type importTarget struct {
	*admin.Client
	shell       clitest.Shell
	addr, token string
}

func startImportTarget(t *testing.T) importTarget {
	t.Helper()
	sh, node := clitest.Start(t)
	return importTarget{Client: node.Admin, shell: sh, addr: node.HTTPAddr(), token: node.Token}
}

func shopConfig(id string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "shop", Group: naming.DefaultGroup, Name: id}
}

func configArgs(nacos string, more ...string) []string {
	return append([]string{"appconfig", "import", nacos, "--namespace", "shop", "--username", "shop"}, more...)
}

// await waits for a content; empty: for the removal.
func (to importTarget) await(t *testing.T, r fmt.Stringer, id, content string) {
	t.Helper()
	require.Eventually(t, func() bool {
		got, _ := to.Config(t.Context(), shopConfig(id))
		return got == content
	}, 3*time.Minute, 20*time.Millisecond, "%s: %s", id, r)
}

// served returns the answer that a client gets for a configuration.
func (to importTarget) served(t *testing.T, namespace, id string) string {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet,
		"http://"+to.addr+"/nacos/v3/client/cs/config?groupName=DEFAULT_GROUP&namespaceId="+namespace+"&dataId="+id, nil)
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer "+to.token)
	r.Close = true
	answer, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return string(text)
}

func TestImport_NamesWhatIsWrongWithTheSource(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "export")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	sh, _ := clitest.Start(t)
	old, v3 := new(mockNacos).start(t), (&mockNacos{v3: true}).start(t)
	for _, c := range []struct {
		password, args, want string
		usage                bool
	}{
		{"", "appconfig import nacos_config_export.ZIP", "files are not read", true},
		{"", "appconfig import " + file, "files are not read", true},
		{"", "user import accounts.json", "files are not read", true},
		{"secret", "appconfig import " + old, "needs --username", true},
		{"", "appconfig import " + old, "--username", false},
		{"", "appconfig import " + v3, "--username", false},
		{"wrong", "user import " + old, "check the name and the password", false},
		{"wrong", "user import " + v3, "check the name and the password", false},
		{"", "appconfig import " + old + "/other", "context path", false},
		{"secret", "appconfig import --username shop " + v3, "may read the namespace public", false},
		{"secret", "appconfig import --username shop --namespace shop " + v3, "has no configuration in the namespace shop", false},
	} {
		_, err := runImport(sh, c.password, strings.Fields(c.args)...)
		require.ErrorContains(t, err, c.want, c.args)
		require.NotContains(t, err.Error(), "rollcall login")
		require.Equal(t, c.usage, errors.As(err, new(cli.UsageError)), c.args)
	}
}

func TestConfigImport_TellsWhatHappened(t *testing.T) {
	t.Parallel()
	for _, v3 := range []bool{false, true} {
		to := startImportTarget(t)
		m := &mockNacos{v3: v3, contextPath: "/registry", configs: map[string]string{"a.yaml": "a: 1"}}
		nacos := m.start(t) + "/registry/"
		for _, c := range []struct {
			cause  string
			change func()
			flags  []string
			want   []string
			fault  string
		}{
			{"dry run", func() {}, []string{"--dry-run"}, []string{"would copy 1 of 1"}, ""},
			{"first run", func() {}, nil, []string{"copied 1 of 1"}, ""},
			{"second run", func() {}, nil, []string{"copied 0 of 1 configurations to namespace shop; the same here already: 1"}, ""},
			{"other group", func() {}, []string{"--group", "G2"}, nil, "no configuration in the group G2"},
			{
				"gray release", func() { m.betas = map[string]string{"a.yaml": "127.0.0.9"} }, nil,
				[]string{"a.yaml in group DEFAULT_GROUP has a gray release for 127.0.0.9"},
				"gray releases left out: 1",
			},
			{
				"different", func() { m.betas, m.configs["a.yaml"] = nil, "a: 2" }, nil,
				[]string{"a.yaml in group DEFAULT_GROUP stays as it is"},
				"configurations left out: 1",
			},
			{
				"refused name", func() { m.configs["规则\x1b"], m.configs["z"] = "x", "z" },
				[]string{"--dry-run"},
				[]string{`规则\x1b in group DEFAULT_GROUP is left out`, "would copy 1 of 3"},
				"configurations left out: 2",
			},
			{"the rest is copied", func() {}, nil, []string{"copied 1 of 3"}, "configurations left out: 2"},
		} {
			m.with(c.change)
			out, err := runImport(to.shell, "secret", configArgs(nacos, c.flags...)...)
			if c.fault == "" {
				require.NoError(t, err, c.cause)
			} else {
				require.ErrorContains(t, err, c.fault, c.cause)
			}
			for _, want := range c.want {
				require.Contains(t, out, want, c.cause)
			}
			if slices.Contains(c.flags, "--dry-run") {
				require.NotContains(t, out, "copied", c.cause)
			}
		}
	}
}

func TestConfigImport_CopiesCipherTextWithItsKey(t *testing.T) {
	t.Parallel()
	to := startImportTarget(t)
	for id, v3 := range map[string]bool{"cipher-aes-2": false, "cipher-aes-3": true} {
		m := &mockNacos{v3: v3, configs: map[string]string{id: "c2VjcmV0"}}
		_, err := runImport(to.shell, "secret", configArgs(m.start(t))...)
		require.NoError(t, err)
		served := to.served(t, "shop", id)
		require.Contains(t, served, `"c2VjcmV0"`)
		require.Contains(t, served, `"wrapped key"`)
	}
}

func TestNacosReader_ListsAndPollsThousands(t *testing.T) {
	t.Parallel()
	for cause, change := range map[string]func(configs map[string]string){
		"removal":              func(configs map[string]string) { delete(configs, "c0000") },
		"removal and addition": func(configs map[string]string) { delete(configs, "c0000"); configs["d"] = "x" },
	} {
		m := &mockNacos{configs: map[string]string{}}
		for n := range 1100 {
			m.configs[fmt.Sprintf("c%04d", n)] = "x"
		}
		m.onPage = func() { change(m.configs) }
		nacos, err := admin.New(m.start(t), "", "test")
		require.NoError(t, err)
		nacos, err = nacos.WithNacosLogin(t.Context(), "shop", "secret")
		require.NoError(t, err)
		reader := nacos.NacosReader("shop")
		known, err := reader.List(t.Context())
		require.NoError(t, err)
		m.with(func() {
			for id := range m.configs {
				require.NotEmpty(t, known[shopConfig(id)], "%s hides %s", cause, id)
			}
		})
		for n := range 12_000 {
			known[shopConfig(fmt.Sprint("gone", n))] = ""
		}
		changed, err := reader.Changed(t.Context(), known)
		require.NoError(t, err)
		require.Equal(t, []naming.ServiceKey{shopConfig("c0000")}, changed)
	}
}

func TestConfigImport_FollowsEachKindOfServer(t *testing.T) {
	t.Parallel()
	for name, m := range map[string]*mockNacos{
		"2.x with a stale cache": {staleCache: true}, "3.x": {v3: true}, "3.x without long polls": {v3: true, noPolls: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			to := startImportTarget(t)
			m.configs = map[string]string{"changed": "1", "removed": "1"}
			r := startImport(to.shell, "secret", configArgs(m.start(t), "--follow")...)
			to.await(t, r, "changed", "1")
			to.await(t, r, "removed", "1")
			m.with(func() { m.token, m.configs = "", map[string]string{"changed": "2", "new": "1"} })
			to.await(t, r, "changed", "2")
			to.await(t, r, "new", "1")
			to.await(t, r, "removed", "")
			require.NoError(t, r.Stop().Err)
			require.NotContains(t, r.String(), "try again")
			require.NotContains(t, r.String(), "long polls fail")
			m.with(func() {
				require.Equal(t, 2, m.logins)
				if n := len(m.polls); n > 0 {
					require.Less(t, n, 5+2*int(m.polls[n-1].Sub(m.polls[0])/time.Second), "polls without a pause")
				}
			})
		})
	}
}

func TestConfigImport_StopsFollowingWithoutALogin(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("waits for several retries")
	}
	to := startImportTarget(t)
	m := &mockNacos{configs: map[string]string{"a": "1"}}
	r := startImport(to.shell, "secret", configArgs(m.start(t), "--follow")...)
	to.await(t, r, "a", "1")
	m.with(func() { m.token, m.locked = "", true })
	require.ErrorContains(t, r.Wait().Err, "changes are no longer copied")
}

func TestUserImport_GivesNobodyMoreThanNacosDid(t *testing.T) {
	t.Parallel()
	cases := []struct {
		user, password, role, resource string
		wantRole, wantLine             string
	}{
		{"anna", "own", "team", "dev:*:*", "team", ""},
		{"olga", "own", "operator", "dev:*:*", "nacos-operator-2", "role operator is called nacos-operator-2"},
		{"nick", "own", "nacos-operator", "test:*:*", "nacos-operator", ""},
		{"rita", "own", "reader", "dev:*:*", "nacos-reader", "role reader is called nacos-reader"},
		{"adam", "own", "admin", "dev:*:*", "nacos-admin", ""},
		{"carl", "own", "x,ROLE_ADMIN", "dev:*:*", "nacos-x-ROLE_ADMIN", ""},
		{"will", "own", "wide", "dev:*:*", "nacos-wide", ""},
		{"hank", "own", "held", "dev:*:*", "nacos-held", ""},
		{"paul", "own", "public", "public:*:*", "public", "it would cover the namespace public"},
		{"rex", "own", "regex", "dev|test:*:*", "regex", "regular expression"},
		{"LDAP_eve", "placeholder", "team", "dev:*:*", "team", "`rollcall role bind team --provider PROVIDER --subject eve`"},
		{"dora", "nacos", "team", "dev:*:*", "team", "user dora has no password here"},
	}
	m := &mockNacos{accounts: map[string][]map[string]string{}}
	for _, c := range cases {
		hash, err := bcrypt.GenerateFromPassword([]byte(c.password), bcrypt.MinCost)
		require.NoError(t, err)
		add := func(kind string, item map[string]string) {
			if !slices.ContainsFunc(m.accounts[kind], func(x map[string]string) bool { return maps.Equal(x, item) }) {
				m.accounts[kind] = append(m.accounts[kind], item)
			}
		}
		add("user", map[string]string{"username": c.user, "password": string(hash)})
		add("role", map[string]string{"username": c.user, "role": c.role})
		add("permission", map[string]string{"role": c.role, "resource": c.resource, "action": "r"})
	}
	to, ctx := startImportTarget(t), t.Context()
	own := api.Rule{Resource: "prod:*:*", Action: "rw"}
	require.NoError(t, errors.Join(to.AddRule(ctx, "wide", own), to.AddRule(ctx, "held", own),
		to.AddUser(ctx, "local", "", "", []string{"held"}, true)))
	args := []string{"user", "import", m.start(t) + "/nacos/"}

	out, err := runImport(to.shell, "secret", args...)
	require.ErrorContains(t, err, "left out: 4", out)
	require.Contains(t, out, "copied 11 of 12 users")
	users, err := to.CallForm(ctx, endpoint.ListUsers, endpoint.AccountsQuery{})
	require.NoError(t, err)
	roles, err := to.CallForm(ctx, endpoint.ListRoles, endpoint.AccountsQuery{})
	require.NoError(t, err)
	stored := slices.Clone(roles)
	for n := range roles {
		roles[n].UnknownNamespaces = nil // the test creates no namespace
	}
	require.Contains(t, roles, api.Role{Name: "held", Rules: []api.Rule{own}})
	for _, c := range cases {
		require.Contains(t, out, c.wantLine)
		if c.user == "LDAP_eve" {
			require.NotRegexp(t, `(?i)eve\b`, cli.NamesOf(users, func(u api.User) string { return u.Name }))
		} else {
			require.Contains(t, users, api.User{Name: c.user, Roles: []string{c.wantRole}, Password: c.password == "own"})
		}
		want := api.Role{Name: c.wantRole, Rules: []api.Rule{}}
		if !strings.Contains(out, c.resource+" of role "+c.role+" is left out") {
			want.Rules = append(want.Rules, api.Rule{Resource: c.resource, Action: "r"})
		}
		require.Contains(t, roles, want)
	}

	out, err = runImport(to.shell, "secret", args...)
	require.ErrorContains(t, err, "left out: 4", out)
	require.Contains(t, out, "user dora has no password here")
	require.Contains(t, out, "copied 0 of 12 users; here already with their roles: 11")
	again, err := to.CallForm(ctx, endpoint.ListRoles, endpoint.AccountsQuery{})
	require.NoError(t, err)
	require.Equal(t, stored, again)
}
