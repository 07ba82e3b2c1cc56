//go:build linux && !race

package access

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"github.com/stretchr/testify/require"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
	"rollcall/naming"
)

// Leavers stop receiving in time. Meanwhile, idle SDKs with one-minute tokens get each change for ten minutes, also
// across a routine rotation of the signing key, and keep their instances.
func TestRuntimes_Revocation(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	c := startRevocation(t, WithArgs("--token-ttl", "1m"))
	tokenFile := TextFile(t, "")
	replaceToken := func() {
		require.NoError(t, os.WriteFile(tokenFile, []byte(staffToken(c.issuer, "pod", time.Minute)), 0o600))
	}
	sdks := c.startSDKs(t)
	registered := len(sdks)
	instances := Connect(t, c.Nodes[0].GRPCAddr(), WithLogin(c.witnesses[0].token))
	Eventually(t, time.Minute, func() error {
		if got := instances.Subscribe(t, Service{Name: "subscribers"}, "").Addrs(); len(got) != registered {
			return fmt.Errorf("only %v are registered", got)
		}
		return nil
	})
	instances.Collect(t, time.Second)
	c.addRevoked(t)
	c.revoke(t)
	c.addExpiring(t)
	c.revoke(t)
	replaceToken()
	sdks["own SDK, token file"] = c.subscribeWithOwnSDK(t, func(cfg *client.Config) { cfg.TokenFile = tokenFile })
	sdks["own SDK, directory"] = c.subscribeWithOwnSDK(t, func(cfg *client.Config) {
		cfg.Username, cfg.Password = "employee", directoryPassword
	})
	c.run(t, "auth rotate")

	received := func(name string, round int) bool {
		got := sdks[name].String()
		return strings.Contains(got, "list "+roundName(round)) && strings.Contains(got, "content "+roundName(round))
	}
	for range 60 {
		replaceToken()
		round := c.round(t)
		Pause(t, time.Until(c.rounds[round].Add(10*time.Second)))
		for name := range sdks {
			if !received(name, round) {
				t.Errorf("%s has missed round %d", name, round)
			}
		}
	}
	for _, list := range instances.Collect(t, time.Second) {
		require.GreaterOrEqual(t, len(list.Hosts), registered, "an SDK has lost its instance")
	}
	c.check(t)

	c.directory.SetUser("mover", directoryPassword, "staff")
	c.leavers["removed group"].await(t, len(c.rounds)-1, bySubscription, byFuzzyWatch, byListener)

	// docs/operate/keys.md says which SDKs need a restart.
	replaceToken()
	c.revokeAllSessions(t)
	round := c.round(t)
	Pause(t, 30*time.Second)
	for name := range sdks {
		recovers := strings.HasPrefix(name, "own SDK") || strings.HasSuffix(name, "OpenID Connect")
		require.Equal(t, recovers, received(name, round), name)
	}
}

// addExpiring adds the leavers whose access ends with their tokens.
func (c *revocation) addExpiring(t *testing.T) {
	t.Helper()
	add := func(name, token string, lifetime, overGRPC time.Duration, lose func()) {
		expires := time.Now().Add(lifetime)
		l := c.add(t, name, token, lose)
		l.lost, l.delays = expires, map[string]time.Duration{
			bySubscription: overGRPC, byFuzzyWatch: overGRPC, byListener: overGRPC, byLongPoll: Secs(50), byUDP: Secs(75),
		}
	}
	add("removed group", c.employee(t, "mover", "staff"), Secs(70), Secs(5),
		func() { c.directory.SetUser("mover", directoryPassword) })
	add("disabled account", c.employee(t, "leaver", "staff"), Secs(70), Secs(5),
		func() { c.directory.SetAttribute("leaver", "userAccountControl", "514") })
	add("expired JWT", staffToken(c.issuer, "once", time.Minute), time.Minute, Secs(35), func() {})
	add("expired JWT as a password", c.login(t, "x", staffToken(c.issuer, "once", time.Minute)), time.Minute, Secs(35),
		func() {})
}

// startSDKs returns the output of each Nacos SDK with each kind of credentials; see clients/README.md.
func (c *revocation) startSDKs(t *testing.T) map[string]*LogBuffer {
	t.Helper()
	sdks := make(map[string]*LogBuffer)
	nextIP := func() string { return fmt.Sprint("10.1.0.", len(sdks)+1) }
	start := func(name string, p external.ConfigProgram, env ...string) {
		p.Path = filepath.Join(filepath.Dir(p.Path), "subscriber")
		process := p.Start(t, c.Cluster, t.TempDir(), append(env, "IP="+nextIP())...)
		got := new(LogBuffer)
		require.Equal(t, "ready", external.NextLine(t, process.Results))
		go func() {
			for line := range process.Changes {
				_, _ = fmt.Fprintln(got, line)
			}
		}()
		sdks[name] = got
	}
	java := external.InstallConfigProgram(t, "java", "3.2.1")
	python := external.InstallConfigProgram(t, "python", "3.2.0")
	c.directory.SetUser("employee", directoryPassword, "staff")
	logins := map[string]string{"employee": directoryPassword, "app": c.Nodes[0].AddApplication(t, "app", "writer")}
	for user, password := range logins {
		start("Java, "+user, java, "LOGIN_USER="+user, "LOGIN_PASSWORD="+password)
		start("Python, "+user, python, "LOGIN_USER="+user, "LOGIN_PASSWORD="+password)
		sdks["Go, "+user] = c.subscribeWithNacosSDK(t, nextIP(), user, password)
	}
	grants := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(Fields{ // answers both discovery and the client credentials grant
			"token_endpoint": "http://" + r.Host, "access_token": staffToken(c.issuer, "java", time.Minute), "expires_in": 60,
		})
	}))
	t.Cleanup(grants.Close)
	start("Java, OpenID Connect", java, "ISSUER="+grants.URL, "CLIENT=java")
	return sdks
}

func (c *revocation) subscribeWithNacosSDK(t *testing.T, ip, user, password string) *LogBuffer {
	t.Helper()
	got := new(LogBuffer)
	dir := t.TempDir()
	settings := vo.NacosClientParam{ClientConfig: &constant.ClientConfig{
		TimeoutMs: 5000, NotLoadCacheAtStart: true, LogDir: dir, CacheDir: dir, Username: user, Password: password,
	}}
	for _, n := range c.Nodes {
		settings.ServerConfigs = append(settings.ServerConfigs, constant.ServerConfig{IpAddr: n.Host, Port: uint64(n.Port)})
	}
	services, err := clients.NewNamingClient(settings)
	require.NoError(t, err)
	t.Cleanup(services.CloseClient)
	_, err = services.RegisterInstance(vo.RegisterInstanceParam{
		ServiceName: "subscribers", Ip: ip, Port: 8080, Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
	})
	require.NoError(t, err)
	require.NoError(t, services.Subscribe(&vo.SubscribeParam{
		ServiceName: "orders",
		SubscribeCallback: func(list []model.Instance, _ error) {
			for _, i := range list {
				_, _ = fmt.Fprintln(got, "list", i.Metadata["round"])
			}
		},
	}))
	configs, err := clients.NewConfigClient(settings)
	require.NoError(t, err)
	t.Cleanup(configs.CloseClient)
	require.NoError(t, configs.ListenConfig(vo.ConfigParam{
		DataId: "app.yaml", Group: "DEFAULT_GROUP",
		OnChange: func(_, _, _, content string) { _, _ = fmt.Fprintln(got, "content", content) },
	}))
	return got
}

func (c *revocation) subscribeWithOwnSDK(t *testing.T, credentials func(*client.Config)) *LogBuffer {
	t.Helper()
	got := new(LogBuffer)
	cfg := client.DefaultConfig()
	cfg.Servers = []string{c.Nodes[2].Addr()}
	credentials(&cfg)
	sdk, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, sdk.Close()) })
	_, err = sdk.Subscribe(t.Context(), naming.ServiceKey{Name: "orders"}, naming.Filter{}, func(change client.Change) {
		for _, i := range change.Service.Instances {
			_, _ = fmt.Fprintln(got, "list", i.Metadata["round"])
		}
	})
	require.NoError(t, err)
	_, err = sdk.WatchConfig(t.Context(), client.ConfigKey{DataID: "app.yaml"}, func(a client.AppConfig) {
		_, _ = fmt.Fprintln(got, "content", a.Content)
	})
	require.NoError(t, err)
	return got
}
