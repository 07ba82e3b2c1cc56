package server

import (
	"bytes"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"rollcall/internal/account"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

const (
	lostPassword = "plum-kettle-orbit"
	lostLogin    = "POST /nacos/v1/auth/login?username=anna&password=" + lostPassword
	lostList     = "GET /nacos/v1/ns/instance/list?serviceName=db"
	lostContent  = "GET /nacos/v1/cs/configs?dataId=shop&group=DEFAULT_GROUP"
	lostRegister = "POST /nacos/v1/ns/instance?serviceName=web&ip=127.0.0.1&port=80"
	lostStore    = "POST /nacos/v1/ns/instance?serviceName=db&ip=127.0.0.1&port=5432&ephemeral=false"
	lostPublish  = "POST /nacos/v1/cs/configs?dataId=shop&group=DEFAULT_GROUP&content=10"
)

// statusOfLine returns the status of a request such as "GET /path?query".
func statusOfLine(t *testing.T, n *Node, line string) int {
	t.Helper()
	method, target, _ := strings.Cut(line, " ")
	u, err := url.Parse(target)
	require.NoError(t, err)
	status, _ := request(t, n, method, u.Path, u.Query())
	return status
}

func requireStatuses(t *testing.T, n *Node, want int, lines ...string) {
	t.Helper()
	for _, line := range lines {
		require.Equal(t, want, statusOfLine(t, n, line), line)
	}
}

func lostConfig(t *testing.T, anonymous string) Config {
	t.Helper()
	cfg := dnsConfig(t)
	cfg.Auth, cfg.Anonymous, cfg.CheckDeny = authEnforce, anonymous, "127.0.0.0/8"
	cfg.BeatInterval, cfg.ShutdownTimeout = time.Second, time.Second
	cfg.Push.First, cfg.Push.Retry = time.Millisecond, 20*time.Millisecond
	return cfg
}

// lostClient returns a client that shows every list as it arrives. user may be empty.
func lostClient(t *testing.T, n *Node, mode client.Mode, user string) *client.Client {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Mode, cfg.GracePeriod, cfg.EmptyProtection = []string{n.HTTPAddr()}, mode, 0, false
	cfg.GRPCOffset = n.grpc.Addr().(*net.TCPAddr).Port - n.http.Addr().(*net.TCPAddr).Port
	cfg.BackoffMax, cfg.PollInterval = cfg.BackoffMin, cfg.BackoffMin
	if user != "" {
		cfg.Username, cfg.Password = user, lostPassword
	}
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestLostData_ServesOnlyWhatIsKnown(t *testing.T) {
	t.Parallel()
	cfg := lostConfig(t, access.AnonymousWrite)
	cfg.AwaitRestore, cfg.Grace = true, 2*time.Second
	n := runNode(t, cfg)
	wait(t, func() bool { return n.registry.ListsReady() == nil })
	requireStatuses(t, n, 200, "GET /readyz", lostRegister,
		"GET /nacos/v1/ns/instance/list?serviceName=web", "GET /rollcall/v1/instances?service=web")
	requireStatuses(t, n, 503, lostLogin, lostList, lostContent, lostStore, lostPublish,
		"GET /nacos/v1/ns/instance/list?serviceName=web&clusters=other",
		"GET /nacos/v1/ns/service/list?pageNo=1&pageSize=9",
		"POST /nacos/v1/cs/configs/listener",
		"GET /nacos/v2/ns/instance/list?serviceName=db",
		"GET /nacos/v2/cs/config?dataId=shop&group=DEFAULT_GROUP",
		"GET /nacos/v3/client/ns/instance/list?serviceName=db",
		"GET /nacos/v3/client/cs/config?dataId=shop&groupName=DEFAULT_GROUP",
		"GET /nacos/prometheus", "GET /metrics",
		"GET /rollcall/v1/services", "GET /rollcall/v1/instances?service=db", "GET /rollcall/v1/stream?topics=service:db")
	requireDNS(t, n, "web.svc.rollcall.", dns.RcodeSuccess, "127.0.0.1")
	requireDNS(t, n, "db.svc.rollcall.", dns.RcodeServerFailure)

	var hosts atomic.Int64
	c, web := lostClient(t, n, client.ModeGRPC, ""), naming.ServiceKey{Name: "web"}
	_, err := c.Subscribe(t.Context(), web, naming.Filter{}, func(c client.Change) { hosts.Store(int64(len(c.Service.Instances))) })
	require.NoError(t, err)
	second := naming.NewInstance("127.0.0.1", 81)
	require.NoError(t, c.Register(t.Context(), web, second))
	wait(t, func() bool { return hosts.Load() == 2 })
	require.NoError(t, c.Deregister(t.Context(), web, second))
	requireStatuses(t, n, 200, strings.Replace(lostRegister, "POST", "DELETE", 1))

	// The operator continues without the data.
	var present bytes.Buffer
	require.NoError(t, operatorOf(t, n).SaveSnapshot(t.Context(), &present, false))
	_, err = operatorOf(t, n).RestoreSnapshot(t.Context(), &present, false)
	require.NoError(t, err)
	requireStatuses(t, n, 404, lostContent)
	wait(t, func() bool { return hosts.Load() == 0 })
	requireStatuses(t, n, 200, lostList)

	require.NoError(t, n.Close())
	n = runNode(t, cfg)
	require.False(t, n.guard.AwaitsRestore(), "the setting may stay")
	require.False(t, n.registry.Withholds(new(naming.ServiceInfo)))
}

// The cases are the recoveries of docs/operate/failures.md and backup.md.
func TestLostData_RecoveryEmptiesNoClient(t *testing.T) {
	t.Parallel()
	for name, r := range map[string]recovery{
		"damaged log":              {nodes: 1, lose: "raft"},
		"damaged log, with logins": {nodes: 1, lose: "raft", user: "anna"},
		"all disks":                {nodes: 1},
		"majority":                 {nodes: 3},
	} {
		t.Run(name, func(t *testing.T) { simulation.Run(t, r.run) })
	}
}

type recovery struct {
	nodes int
	lose  string // in the data directory; empty: all of it
	user  string // of the clients; empty: they are anonymous
}

func (r recovery) configs(t *testing.T) (out []Config) {
	t.Helper()
	const network = "127.0.1."
	for k := range r.nodes {
		cfg := lostConfig(t, access.AnonymousWrite)
		cfg.Node, cfg.Bind, cfg.Port = fmt.Sprint("n", k+1), network+fmt.Sprint(k+1), 8848
		cfg.CacheTime, cfg.DNS = time.Second, ""
		if r.user != "" {
			cfg.Anonymous = access.AnonymousAuto
		}
		if r.nodes > 1 {
			cfg.BootstrapExpect, cfg.Join = r.nodes, network+"1:7847"
		}
		out = append(out, cfg)
	}
	return out
}

func runTogether(t *testing.T, configs []Config) (nodes []*Node) {
	t.Helper()
	for _, cfg := range configs {
		n, err := newNode(cfg)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, n.Close()) })
		require.NoError(t, n.Start())
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		wait(t, func() bool { return n.Ready() == nil && n.registry.ListsReady() == nil })
	}
	return nodes
}

func (r recovery) run(t *testing.T) {
	t.Helper()
	ctx, configs := t.Context(), r.configs(t)
	nodes := runTogether(t, configs)
	n := nodes[0]
	requireStatuses(t, n, 200, lostStore, lostPublish)
	require.NoError(t, n.guard.AddUser(ctx, "anna", lostPassword, account.RoleWriter))

	var emptied, updated atomic.Int64
	note := func(empty, latest bool) {
		if empty {
			emptied.Add(1)
		} else if latest {
			updated.Add(1)
		}
	}
	for _, mode := range []client.Mode{client.ModeGRPC, client.ModeHTTP} {
		c := lostClient(t, n, mode, r.user)
		_, err := c.Subscribe(ctx, naming.ServiceKey{Name: "db"}, naming.Filter{}, func(c client.Change) {
			note(len(c.Service.Instances) == 0, len(c.Service.Instances) == 2 && len(c.Added) > 0)
		})
		require.NoError(t, err)
		_, err = c.WatchConfig(ctx, client.ConfigKey{DataID: "shop"}, func(a client.AppConfig) { note(a.Content == "", a.Content == "100") })
		require.NoError(t, err)
	}
	var backup bytes.Buffer
	require.NoError(t, operatorOf(t, n).SaveSnapshot(ctx, &backup, true))
	secret, _ := os.ReadFile(filepath.Join(n.cfg.DataDir, "secret")) // the cluster has none

	for k, n := range nodes {
		require.NoError(t, n.Close())
		require.NoError(t, os.RemoveAll(filepath.Join(n.cfg.DataDir, r.lose)))
		configs[k].AwaitRestore = r.lose == ""
	}
	nodes = runTogether(t, configs)
	n = nodes[0]
	wait(t, func() bool {
		c := n.registry.Counts()
		return c.Connections > 0 && (r.user != "" || c.Subscriptions > 0)
	})
	for _, n := range nodes {
		awaitProblem(t, n, api.ProblemDataLost)
		requireStatuses(t, n, 503, lostLogin, lostList, lostContent, lostPublish)
	}
	if r.user != "" {
		requireStatuses(t, n, 503, lostRegister)
		require.NotEqual(t, 200, statusOfLine(t, n, "POST /nacos/v1/auth/users/admin?password="+lostPassword))
	}

	_, err := operatorOf(t, n).RestoreSnapshotWith(ctx, &backup, api.RestoreOptions{SecretFile: secret})
	require.NoError(t, err)
	require.NoError(t, n.registry.AwaitConsistent(ctx))
	const login = "&username=anna&password=" + lostPassword
	requireStatuses(t, n, 200, lostLogin, lostList+login, lostContent+login,
		lostPublish+"0"+login, strings.Replace(lostStore, "5432", "5433", 1)+login)
	wait(t, func() bool { return updated.Load() >= 4 })
	require.Zero(t, emptied.Load())
}
