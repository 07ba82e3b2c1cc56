package access

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/testing/providertest"
	"rollcall/naming"
	"rollcall/server/internal/access/provider"
)

type forgetfulKeys struct{}

func (forgetfulKeys) Read(string) ([]byte, error) { return nil, os.ErrNotExist }

func (forgetfulKeys) Write(string, []byte) error { return nil }

// connected is the caller of an idle connection. Its clock starts at the login.
type connected struct {
	*Guard
	token  string
	caller *Caller
	now    time.Time
}

// connect logs in at the provider corp, whose group staff may write. Without a name, the password is the token.
func connect(t *testing.T, settings, name, password string) *connected {
	t.Helper()
	configs, err := provider.ReadFile(providertest.File(t, settings))
	require.NoError(t, err)
	configs[0].Timeout = time.Minute
	providers := provider.New(configs, forgetfulKeys{}, problem.NewReporter(nil))
	c := &connected{Guard: guarded(t, func(c *Config) { c.Providers = providers }), token: password}
	require.NoError(t, c.Bind(t.Context(), account.RoleWriter, api.Binding{Provider: "corp", Group: "staff"}))
	if name != "" {
		token, err := c.Login(t.Context(), name, password, elsewhere)
		require.NoError(t, err)
		c.token = token.Text
	}
	c.caller, c.now = c.byToken(t.Context(), c.token, elsewhere), time.Now()
	return c
}

func (c *connected) receivesAfter(t *testing.T, d time.Duration) bool {
	t.Helper()
	c.now = c.now.Add(d)
	c.Renew(t.Context(), c.now, []*Caller{nil, c.caller})
	return c.caller.Renewed().May(ReadService, naming.ServiceKey{})
}

func TestRenew_FollowsTheDirectory(t *testing.T) {
	windows := func(d time.Duration) string { return fmt.Sprint((time.Now().Add(d).Unix() + 11_644_473_600) * 1e7) }
	generalized := func(d time.Duration) string { return time.Now().Add(d).UTC().Format("20060102150405Z") }
	for _, x := range []struct{ attribute, valid, ended string }{
		{"memberOf", "staff", "alumni"},
		{"uid", "anna", "gone"},
		{"entryUUID", "1", "2"},
		{"userAccountControl", "512", "514"},
		{"accountExpires", "9223372036854775807", windows(-time.Hour)},
		{"pwdLastSet", windows(0), windows(time.Hour)},
		{"pwdChangedTime", generalized(0), generalized(time.Hour)},
		{"pwdAccountLockedTime", generalized(0), "000001010000Z"},
		{"nsAccountLock", "false", "TRUE"},
	} {
		t.Run(x.attribute, func(t *testing.T) {
			d := providertest.NewDirectory(t)
			d.SetUser("anna", password, "staff")
			set := func(value string) { d.SetAttribute("anna", x.attribute, value) }
			if x.attribute == "memberOf" {
				set = func(group string) { d.SetUser("anna", password, group) }
			}
			set(x.valid)
			c := connect(t, d.Settings("corp"), "corp/Anna", password)
			require.True(t, c.receivesAfter(t, time.Hour+renewalGrace))
			set(x.ended)
			require.False(t, c.receivesAfter(t, time.Hour))
			set(x.valid)
			require.True(t, c.receivesAfter(t, renewalRetry))
			require.NoError(t, c.LogoutIdentity(t.Context(), c.router.Direct(), "corp/anna"))
			require.False(t, c.receivesAfter(t, time.Hour))
		})
	}
}

func TestRenew_OutageOfADirectory_EndsNothing(t *testing.T) {
	d := providertest.NewDirectory(t)
	d.SetUser("anna", password, "staff")
	settings := d.Settings("corp")
	c := connect(t, settings, "anna", password)
	before := time.Now()
	require.NoError(t, os.Remove(strings.Split(settings, `"`)[1])) // the password of the service account
	d.SetUser("anna", password)
	require.True(t, c.receivesAfter(t, 2*time.Hour))
	require.True(t, c.receivesAfter(t, 2*time.Hour))

	may := func(p Permission) bool {
		request := Request{Permission: p, Client: true, Credentials: Credentials{Token: c.token, From: elsewhere}}
		return (&Pass[any]{guard: c.Guard, ctx: t.Context(), request: request}).Caller().May(p, naming.ServiceKey{})
	}
	c.caller.expires = time.Now().Add(-time.Nanosecond)
	c.forgetLogins()
	require.True(t, may(Publish))
	require.True(t, may(ReadConfig))
	require.False(t, may(WriteConfig))
	c.caller.expires = before
	require.False(t, may(Publish), "the token had expired before the outage")
}

func TestRenew_EndsWithTheJWT_WhileItsIssuerAnswers(t *testing.T) {
	for _, name := range []string{"", "as a password"} {
		i := providertest.NewIssuer(t)
		token := i.Token(providertest.Claims{"groups": "staff", "exp": time.Now().Add(3 * time.Hour).Unix()})
		c, stranded := connect(t, i.Workloads("corp"), name, token), connect(t, i.Workloads("corp"), name, token)
		require.True(t, c.receivesAfter(t, 2*time.Hour))
		require.False(t, c.caller.Overdue())
		require.True(t, c.receivesAfter(t, time.Hour))
		require.Equal(t, name == "", c.caller.Overdue())
		require.False(t, c.receivesAfter(t, renewalRetry))
		require.False(t, c.caller.Overdue())

		i.Close()
		for range 3 {
			require.True(t, stranded.receivesAfter(t, 3*time.Hour))
			require.False(t, stranded.caller.Overdue())
			require.False(t, c.receivesAfter(t, time.Hour))
		}
	}
}
