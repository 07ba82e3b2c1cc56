package access

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"rollcall/internal/problem"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/bcrypt"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/naming"
)

const (
	loopback  = "127.0.0.1:5"
	elsewhere = "10.0.0.7:5"
	password  = "correct horse battery"
)

// guarded returns a guard with the default settings over a store of its own.
func guarded(t *testing.T, adjust ...func(*Config)) *Guard {
	t.Helper()
	return guardOf(t, consistency.NewRouter(storetest.NewFake(), storetest.NewFake()), peernet.New("", problem.NewReporter(nil)), adjust...)
}

func guardOf(t *testing.T, router *consistency.Router, sealer Sealer, adjust ...func(*Config)) *Guard {
	t.Helper()
	cfg := Config{Anonymous: AnonymousAuto, AnonymousFrom: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, TokenTTL: time.Hour, OperatorToken: "operator"}
	for _, a := range adjust {
		a(&cfg)
	}
	return New(cfg, router, sealer, problem.NewReporter(nil), nil)
}

func service(namespace, group, name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: group, Name: name}
}

// with returns the text of the refusal of a write with these credentials; empty: it is allowed.
func (g *Guard) with(t *testing.T, c Credentials) string {
	t.Helper()
	if c.From == "" {
		c.From = elsewhere
	}
	if err := g.allow(g.identify(t.Context(), c), Attempt{Permission: Publish, Service: service("shop", "g", "orders"), From: c.From}); err != nil {
		return err.Error()
	}
	return ""
}

// allow does what front ends do with a request.
func (g *Guard) allow(c *Caller, a Attempt) error {
	if c.May(a.Permission, a.Service) {
		return nil
	}
	return g.Refuse(c, a)
}

func TestParseRule(t *testing.T) {
	for _, c := range []struct {
		resource, action string
		service          naming.ServiceKey
		read, write      bool
	}{
		{"*:*:*", "rw", service("a", "b", "c"), true, true},
		{"shop:*:*", "r", service("shop", "b", "c"), true, false},
		{"shop:*:*", "w", service("shop", "b", "c"), false, true},
		{"shop:*:*", "rw", service("shops", "b", "c"), false, false},
		{":g:naming/c", "rw", service("public", "g", "c"), true, true},
		{"public:g:naming/c*", "rw", service("public", "g", "cd"), true, true},
		{"public:g:naming/c*", "rw", service("public", "gg", "cd"), false, false},
		{"a.c:*:*", "rw", service("abc", "g", "c"), false, false},
		{"a:g:naming/providers:com.x:1.0:", "rw", service("a", "g", "providers:com.x:1.0:"), true, true},
		{"a:x:y:naming/c", "rw", service("a", "x:y", "c"), true, true},
		{"a:*:config/*", "rw", service("a", "g", "c"), false, false},
		{"shop:g:naming/orders", "rw", service("shop", "", ""), true, true},
		{"shop:g:naming/orders", "rw", service("shop", "g", "*"), false, false},
		{"shop:g:naming/o*", "rw", service("shop", "g", "ord*"), true, true},
	} {
		r, err := account.ParseRule(c.resource, c.action)
		require.NoError(t, err)
		require.Equal(t, c.read, r.Covers(account.KindNaming, c.service, false), "%v", c)
		require.Equal(t, c.write, r.Covers(account.KindNaming, c.service, true), "%v", c)
	}
	for _, bad := range [][2]string{{"", "r"}, {"shop", "r"}, {"shop:*", "r"}, {"shop:g:orders", "r"}, {"shop::*", "r"}, {"shop:g:naming/", "r"}, {"shop:*:*", ""}, {"shop:*:*", "x"}, {"shop:*:*", "wr"}} {
		_, err := account.ParseRule(bad[0], bad[1])
		require.Error(t, err, "%v", bad)
	}
}

// Without a user, only the own machine is served. Others learn what to do.
func TestGuard_FirstStart(t *testing.T) {
	g := guarded(t)
	require.Empty(t, g.with(t, Credentials{From: loopback}))
	require.Contains(t, g.with(t, Credentials{From: loopback, Proxied: true}), "rollcall user add")
	require.Equal(t, errHost.Text, g.with(t, Credentials{From: loopback, Relayed: true}))
	require.Contains(t, g.with(t, Credentials{}), errNoUsers.Text)
	require.Contains(t, g.with(t, Credentials{}), "rollcall user add")
	require.Empty(t, g.with(t, Credentials{Token: "operator", From: "[::1]:5000"}))
	require.NotEmpty(t, g.with(t, Credentials{Token: "operator"}), "from a stolen copy of the data directory")
	local := g.identify(t.Context(), Credentials{From: loopback})
	for _, p := range []Permission{WriteOperator, Admin, ""} {
		require.False(t, local.May(p, naming.ServiceKey{}), p)
	}
	require.True(t, g.MayCreateAdmin(local))
	require.False(t, g.MayCreateAdmin(g.identify(t.Context(), Credentials{From: elsewhere})))

	require.NoError(t, g.AddUser(t.Context(), "anna", password, account.RoleAdmin))
	require.Equal(t, errLogin.Text, g.with(t, Credentials{From: loopback}))
	require.Equal(t, errLogin.Text, g.with(t, Credentials{}))
	require.False(t, g.MayCreateAdmin(local))
}

// Until the first user exists, the own machine and no other may read the state of the node.
func TestGuard_FirstStart_OwnMachineReadsTheState(t *testing.T) {
	const ownAddress = "10.0.0.1:5"
	for name, c := range map[string]struct {
		mode, trusted string
		caller        Credentials
		reads         bool
	}{
		"loopback":                {AnonymousAuto, "127.0.0.0/8", Credentials{From: loopback}, true},
		"own address":             {AnonymousAuto, "127.0.0.0/8", Credentials{From: ownAddress}, false},
		"sidecar":                 {AnonymousAuto, "0.0.0.0/0", Credentials{From: loopback, Proxied: true}, false},
		"anonymous read":          {AnonymousRead, "127.0.0.0/8", Credentials{From: loopback}, true},
		"anonymous write":         {AnonymousWrite, "127.0.0.0/8", Credentials{From: loopback}, true},
		"anonymous none":          {AnonymousNone, "127.0.0.0/8", Credentials{From: loopback}, false},
		"loopback is not trusted": {AnonymousWrite, "10.0.0.0/8", Credentials{From: loopback}, false},
		"other machine":           {AnonymousAuto, "127.0.0.0/8", Credentials{From: elsewhere}, false},
		"trusted other machine":   {AnonymousAuto, "0.0.0.0/0", Credentials{From: elsewhere}, false},
		"proxy":                   {AnonymousAuto, "127.0.0.0/8", Credentials{From: loopback, Relayed: true}, false},
		"proxy, anonymous write":  {AnonymousWrite, "127.0.0.0/8", Credentials{From: loopback, Relayed: true}, false},
		"wrong token":             {AnonymousAuto, "127.0.0.0/8", Credentials{From: loopback, Token: "x"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			g := guarded(t, func(cfg *Config) {
				cfg.Anonymous, cfg.AnonymousFrom = c.mode, []netip.Prefix{netip.MustParsePrefix(c.trusted)}
			})
			g.own.Store(&ownAddresses{map[netip.Addr]bool{netip.MustParseAddr("10.0.0.1"): true}, time.Now().Add(time.Hour)})
			caller := g.identify(t.Context(), c.caller)
			may := func(p Permission) bool { return caller.May(p, naming.ServiceKey{}) }
			require.Equal(t, []bool{c.reads, c.reads, false, false}, []bool{may(ReadOperator), may(ReadIDs), may(WriteOperator), may(Admin)})
			if name == "own address" {
				require.False(t, may(ReadService), "it is not in AnonymousFrom")
				require.False(t, g.MayCreateAdmin(caller))
				require.Empty(t, g.with(t, Credentials{Token: "operator", From: ownAddress}))
			}
			require.NoError(t, g.AddUser(t.Context(), "anna", ""))
			require.Equal(t, []bool{false, false}, []bool{may(ReadOperator), may(ReadIDs)})
		})
	}
}

func TestGuard_Anonymous(t *testing.T) {
	for mode, says := range map[string]string{AnonymousNone: errLogin.Text, AnonymousRead: errLogin.Text, AnonymousWrite: ""} {
		g := guarded(t, func(c *Config) { c.Anonymous = mode })
		require.Equal(t, says, g.with(t, Credentials{From: loopback, Relayed: true}))
		require.Equal(t, mode != AnonymousNone, g.with(t, Credentials{From: loopback, Proxied: true}) == errNotLocal.Text)
		require.NoError(t, g.AddUser(t.Context(), "anna", password))
		require.Equal(t, says, g.with(t, Credentials{From: loopback}), mode)
		require.Equal(t, errLogin.Text, g.with(t, Credentials{}), mode)
		require.Equal(t, errToken.Text, g.with(t, Credentials{From: loopback, Token: "x"}), mode)
		require.Equal(t, mode != AnonymousNone, g.identify(t.Context(), Credentials{From: loopback}).May(ReadService, naming.ServiceKey{}))
	}
}

func TestGuard_Login(t *testing.T) {
	g := guarded(t)
	ctx := t.Context()
	require.NoError(t, g.AddRule(ctx, g.router.Direct(), "team", "shop:*:*", "rw"))
	require.NoError(t, g.AddUser(ctx, "anna", password, "team"))
	require.ErrorContains(t, g.AddUser(ctx, "anna", password), "that user exists")
	require.ErrorContains(t, g.AddUser(ctx, "berta", password, "taem"), `"taem": there is no such role`)
	token, err := g.Login(ctx, "anna", password, elsewhere)
	require.NoError(t, err)
	require.False(t, token.Admin)
	require.Regexp(t, `^[A-Za-z0-9._-]+$`, token.Text)
	require.Empty(t, g.with(t, Credentials{Token: token.Text}))
	require.Empty(t, g.with(t, Credentials{Username: "anna", Password: password}))
	require.Equal(t, errSignature.Text, g.with(t, Credentials{Token: token.Text + "x"}))
	require.Equal(t, errToken.Text, g.with(t, Credentials{Token: "garbage"}))
	for _, c := range [][2]string{{"anna", "wrong"}, {"anna", ""}, {"nobody", password}} {
		_, err := g.Login(ctx, c[0], c[1], elsewhere)
		require.EqualError(t, err, errLogin.Text)
		require.Equal(t, errLogin.Text, g.with(t, Credentials{Username: c[0], Password: c[1]}))
	}

	caller := g.identify(ctx, Credentials{Token: token.Text})
	require.False(t, caller.May(ReadService, service("public", "g", "orders")))
	visible := g.Visible(caller)
	require.True(t, visible.Shows(service("shop", "g", "orders")))
	require.False(t, visible.Shows(service("public", "g", "orders")))

	// A change counts for callers that are known already.
	require.NoError(t, g.RemoveRule(ctx, g.router.Direct(), "team", "shop:*:*", "rw"))
	require.Equal(t, errRights.Text, g.with(t, Credentials{Token: token.Text}))
	require.False(t, caller.May(ReadService, service("shop", "g", "orders")))
	require.NoError(t, g.AddRule(ctx, g.router.Direct(), "team", "shop:*:*", "rw"))
	require.True(t, caller.May(ReadService, service("shop", "g", "orders")))
	require.NoError(t, g.EditUser(ctx, g.router.Direct(), "anna", UserEdit{Disabled: new(true)}))
	require.Equal(t, errToken.Text, g.with(t, Credentials{Token: token.Text}))
	require.NoError(t, g.EditUser(ctx, g.router.Direct(), "anna", UserEdit{Disabled: new(false)}))
	require.Empty(t, g.with(t, Credentials{Token: token.Text}))

	for _, end := range []func() error{
		func() error { return g.EditUser(ctx, g.router.Direct(), "anna", UserEdit{Logout: true}) },
		func() error { return g.ChangePassword(ctx, g.router.Direct(), "anna", password) },
		func() error { return g.DeleteUser(ctx, g.router.Direct(), "anna") },
	} {
		token, err = g.Login(ctx, "anna", password, elsewhere)
		require.NoError(t, err)
		require.Empty(t, g.with(t, Credentials{Token: token.Text}))
		require.NoError(t, end())
		require.NotEmpty(t, g.with(t, Credentials{Token: token.Text}))
	}
	require.NoError(t, g.AddUser(ctx, "anna", password, "team"))
	require.Equal(t, errToken.Text, g.with(t, Credentials{Token: token.Text}), "of another user with the name")
}

func TestGuard_Applications(t *testing.T) {
	g := guarded(t)
	ctx := t.Context()
	_, err := g.AddSecret(ctx, "orders")
	require.ErrorContains(t, err, "no such user")
	require.NoError(t, g.AddUser(ctx, "orders", "", account.RoleWriter))
	one, err := g.AddSecret(ctx, "orders")
	require.NoError(t, err)
	two, err := g.AddSecret(ctx, "orders")
	require.NoError(t, err)
	token, err := g.Login(ctx, "orders", one, elsewhere)
	require.NoError(t, err)
	for _, c := range []Credentials{{Token: token.Text}, {Token: one}, {Token: two}, {Username: "orders", Password: one}} {
		require.Empty(t, g.with(t, c))
	}
	require.Equal(t, errLogin.Text, g.with(t, Credentials{Username: "other", Password: one}))
	require.Equal(t, errLogin.Text, g.with(t, Credentials{Username: "orders", Password: ""}))

	require.ErrorContains(t, g.RemoveSecret(ctx, g.router.Direct(), ""), "beginning of the id")
	require.NoError(t, g.RemoveSecret(ctx, g.router.Direct(), account.TokenID(one)[:12]))
	for _, c := range []Credentials{{Token: token.Text}, {Token: one}, {Username: "orders", Password: one}} {
		require.NotEmpty(t, g.with(t, c))
	}
	require.Empty(t, g.with(t, Credentials{Token: two}))
	require.NoError(t, g.DeleteUser(ctx, g.router.Direct(), "orders"))
	require.NoError(t, g.AddUser(ctx, "orders", "", account.RoleWriter))
	require.NotEmpty(t, g.with(t, Credentials{Token: two}), "of the former application")
}

func TestAccounts_LastAdministratorStays(t *testing.T) {
	g := guarded(t)
	ctx := t.Context()
	require.NoError(t, g.AddUser(ctx, "anna", password, account.RoleAdmin))
	require.ErrorContains(t, g.DeleteUser(ctx, g.router.Direct(), "anna"), "the last administrator stays")
	require.NoError(t, g.AddUser(ctx, "berta", password, account.RoleAdmin))
	require.NoError(t, g.DeleteUser(ctx, g.router.Direct(), "anna"))
	require.NoError(t, g.DeleteUser(ctx, g.router.Direct(), "nobody"))
}

func TestAccounts_PasswordsOfNacos(t *testing.T) {
	g := guarded(t)
	hash, err := bcrypt.GenerateFromPassword([]byte("nacos"), bcrypt.MinCost)
	require.NoError(t, err)
	of := strings.Replace(string(hash), "$2a$", "$2b$", 1)
	require.NoError(t, g.ImportUser(t.Context(), "nacos", of, "unknown-role", account.RoleWriter))
	require.Empty(t, g.with(t, Credentials{Username: "nacos", Password: "nacos"}))
	require.Error(t, g.ImportUser(t.Context(), "other", "nacos"))
}

func TestCheckPassword(t *testing.T) {
	for _, easy := range []string{"", "short", "aaaaaaaaaaaa", "1234567890", "my-password", "annaannaannab", "ANNA and others"} {
		require.Error(t, account.CheckPassword("anna", easy), easy)
	}
	require.NoError(t, account.CheckPassword("anna", password))
}

// An address that guesses has to wait. Passwords that were right before do not.
func TestGuard_GuessesAreSlowed(t *testing.T) {
	g := guarded(t)
	ctx := t.Context()
	require.NoError(t, g.ImportUser(ctx, "anna", cheap(t, "right"), account.RoleWriter))
	require.NoError(t, g.ImportUser(ctx, "berta", cheap(t, "other"), account.RoleWriter))
	require.Empty(t, g.with(t, Credentials{Username: "anna", Password: "right"}))
	for range 3 * guessBurst { // the same wrong one counts once
		require.Equal(t, errLogin.Text, g.with(t, Credentials{Username: "anna", Password: "old"}))
	}
	for n := range guessBurst - 1 {
		require.Equal(t, errLogin.Text, g.with(t, Credentials{Username: "anna", Password: strings.Repeat("x", n+1)}))
	}
	require.Contains(t, g.with(t, Credentials{Username: "berta", Password: "other"}), "Too many wrong passwords")
	require.Empty(t, g.with(t, Credentials{Username: "anna", Password: "right"}))
	require.Empty(t, g.with(t, Credentials{Username: "berta", Password: "other", From: loopback}))
}

func cheap(t *testing.T, password string) string {
	t.Helper()
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
	require.NoError(t, err)
	return string(hash)
}

// Nodes that observe serve everybody, and say whom they would refuse.
func TestGuard_Observe(t *testing.T) {
	g := guarded(t, func(c *Config) { c.Observe = true })
	require.NoError(t, g.AddUser(t.Context(), "anna", password))
	attempt := Attempt{Permission: Publish, Service: service("shop", "g", "orders"), From: elsewhere, Agent: "Nacos-Java-Client:v1.4.7"}
	for range 3 {
		require.NoError(t, g.allow(g.identify(t.Context(), Credentials{From: elsewhere}), attempt))
	}
	require.NoError(t, g.allow(g.identify(t.Context(), Credentials{From: elsewhere, Username: "anna", Password: password}), attempt))
	require.True(t, g.Visible(g.identify(t.Context(), Credentials{From: elsewhere})).ShowsAll())
	report := g.Report()
	require.Len(t, report, 2)
	require.Equal(t, []string{"anna", "10.0.0.7", "no permission", "shop##g@@orders"}, []string{report[0].User, report[0].Address, report[0].Reason, report[0].Service})
	require.Equal(t, []any{"", "no login", 3, "Nacos-Java-Client:v1.4.7"}, []any{report[1].User, report[1].Reason, report[1].Count, report[1].Agent})
}
