package instance_test

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/protocol/namingform"
	"rollcall/naming"
	"rollcall/server"
)

// start starts a node at which no instance and no service expires.
func start(t *testing.T) (clitest.Shell, *clitest.Node) {
	t.Helper()
	sh, n := clitest.Start(t, func(cfg *server.Config) { cfg.EmptyServiceExpiry = time.Hour })
	sh.OK("switch", "set", "check", "false")
	return sh, n
}

// connectProvider starts an SDK that provides one service.
func connectProvider(t *testing.T, n *clitest.Node, provides string) *client.Client {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Token = []string{n.HTTPAddr()}, n.Token
	cfg.GRPCOffset = int(netip.MustParseAddrPort(n.GRPCAddr()).Port()) - int(netip.MustParseAddrPort(n.HTTPAddr()).Port())
	ctx, cancel := context.WithTimeout(t.Context(), clitest.Deadline)
	defer cancel()
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.Register(ctx, naming.ServiceKey{Name: provides}, naming.NewInstance("127.0.0.1", 80)))
	return c
}

func instanceOf(t *testing.T, sh clitest.Shell, serviceAndAddress string) api.Instance {
	t.Helper()
	list := clitest.JSON[api.List[api.Instance]](sh, "instance get "+serviceAndAddress)
	require.Len(t, list.Items, 1)
	return list.Items[0]
}

func TestInstanceCommands(t *testing.T) {
	t.Parallel()
	sh, _ := start(t)
	sh.Expect("instance register orders 127.0.0.1:1 --metadata zone=east,own=1", 0, "registered 127.0.0.1:1 in DEFAULT_GROUP@@orders")
	sh.Expect("instance register orders [::1]:2 --metadata zone=west --cluster b", 0, "[::1]:2")
	sh.Expect("instance register orders --ip 127.0.0.1 --port 3 --metadata zone=east", 0, "127.0.0.1:3")

	t.Run("single values change", func(t *testing.T) {
		sh := sh.For(t)
		sh.Expect("instance set orders 127.0.0.1:1 --metadata old=1", 0, "old=1")
		sh.Expect("instance set orders 127.0.0.1:1 --weight 5 --metadata v=2 --metadata old- --for 1h", 0,
			"weight 5, metadata own=1 v=2 zone=east, until")
		i := instanceOf(t, sh, "orders 127.0.0.1:1")
		require.InDelta(t, 1, i.Published.Weight, 0)
		require.Equal(t, map[string]string{"v": "2"}, i.Override.Metadata)
		require.NotEmpty(t, i.Override.By)
		require.True(t, i.Override.Expires.After(i.Override.Time))
		require.NotEmpty(t, i.Node)
		require.WithinRange(t, i.Registered, i.LastHeartbeat.Add(-time.Minute), i.LastHeartbeat.Add(time.Minute))
		sh.Expect("instance register orders 127.0.0.1:1 --metadata zone=east,own=1 --weight 2", 0, "weight is 5 instead of 2")
		sh.Expect("instance set orders 127.0.0.1:1 --for 0", 0, "weight 5")
		require.Zero(t, instanceOf(t, sh, "orders 127.0.0.1:1").Override.Expires)
		sh.Expect("instance set orders 127.0.0.1:1 --clear", 0, "weight 2")
		require.Nil(t, instanceOf(t, sh, "orders 127.0.0.1:1").Override)
	})
	t.Run("one refusal changes none", func(t *testing.T) {
		sh := sh.For(t)
		sh.Expect("instance set orders -l zone --weight 7 --metadata own-", 1, "its client publishes it")
		sh.Expect("instance set orders 127.0.0.1:3 127.0.0.1:33 --weight 7", 1, "the nearest is 127.0.0.1:3")
		sh.Expect("instance set orders -l zone=east --weight 7 --dry-run", 0, "would change 127.0.0.1:3")
		sh.Expect("instance set orders 127.0.0.1:3 --healthy=false", 1, "it is ephemeral")
		sh.Expect("instance set orders 127.0.0.1:3 --for 1h", 1, "no override that could expire")
		sh.Expect("instance list orders --state overridden", 0, "has no instance that passes the filter")
	})
	t.Run("disabled ones are listed, but are no hosts", func(t *testing.T) {
		sh := sh.For(t)
		sh.Expect("instance set orders [0::1]:2 --enabled=false", 0, "disabled")
		require.Regexp(t, `\[::1\]:2 +b +disabled +no .*disabled by `+clitest.User, sh.Expect("instance list orders", 0, ""))
		type listing struct {
			namingform.Listing
			Instances []api.Instance
		}
		for options, want := range map[string][2]int{"": {2, 3}, "--healthy": {2, 2}, "--clusters b": {0, 1}, "-l zone!=west,!own": {1, 1}} {
			list := clitest.JSON[listing](sh, "instance list orders "+options)
			require.Equal(t, want, [2]int{len(list.Hosts), len(list.Instances)}, options)
			require.NotZero(t, list.LastRefTimeMs)
		}
	})
	t.Run("unknown names", func(t *testing.T) {
		sh := sh.For(t)
		sh.Expect("instance list orders --namespace test", 1, "the name exists in group DEFAULT_GROUP of namespace public")
		sh.Expect("instance list ordres", 1, "did you mean orders")
		sh.Expect("instance get orders 127.0.0.1:1 --cluster b", 1, "is healthy and in cluster DEFAULT")
		sh.Expect("instance deregister orders 127.0.0.1:9", 1, "has no instance 127.0.0.1:9")
	})
	t.Run("deregister", func(t *testing.T) {
		sh := sh.For(t)
		sh.Expect("instance deregister orders [::1]:2", 0, "a living client may register")
		sh.Expect("instance deregister orders -l zone=east", 2, "--yes")
		sh.Expect("instance deregister orders -l zone=east --dry-run", 0, "would deregister 127.0.0.1:1")
		sh.Expect("instance deregister orders -l zone=east --yes", 0, "deregistered 127.0.0.1:3")
		sh.Expect("instance list orders", 0, "has no instance\n")
	})
}

func TestInstanceCommands_MistakesHaveOurOwnSentences(t *testing.T) {
	t.Parallel()
	sh, _ := start(t)
	for line, want := range map[string]string{
		"register a --ip 127.0.0.1 --port 70000":   `port is "70000": it must be a number from 0 to 65535`,
		"deregister a --ip 127.0.0.1 --port 70000": `port is "70000"`,
		"register a --ip http://x --port 1":        "Give the host alone",
		"deregister a --ip 1.2.3 --port 1":         `ip is "1.2.3"`,
		"register a 127.0.0.1":                     "it must be IP:PORT",
		"deregister a 127.0.0.1":                   "it must be IP:PORT",
		"register a":                               "IP:PORT is missing",
		"register a --ip 127.0.0.1":                "--port is missing",
		"register a 127.0.0.1:1 --port 2":          "named twice",
		"register a 127.0.0.1:1 --cluster a_b":     `"a_b": it must consist of`,
		"register a 127.0.0.1:1 --weight NaN":      `weight is "NaN"`,
		"list a --clusters a/b":                    `"a/b"`,
		"list a --state sick":                      "it must be one of healthy",
		"list a -l =1":                             "it must be key=value",
		"get a 127.0.0.1:x":                        `port is "x"`,
		"set a --weight 1":                         "no instance is named",
		"set a 127.0.0.1:1 --weight -1":            "from 0 to 10000",
		"set a 127.0.0.1:1 --metadata k":           "or key- to remove",
		"set a 127.0.0.1:1 --metadata v=2,old-":    "repeat --metadata",

		"register a 127.0.0.1:1 --metadata k=" + strings.Repeat("x", 2000): "the limit is 1024",
	} {
		require.NotContains(t, sh.Expect("instance "+line, 2, want), "Param")
	}
}

func TestChangesWithoutEffect_SayUnchanged(t *testing.T) {
	t.Parallel()
	sh, _ := start(t)
	sh.OK("instance", "register", "orders", "127.0.0.1:80")
	const set = "instance set orders 127.0.0.1:80 "
	for _, step := range [][2]string{
		{"--metadata nokey-", "unchanged"},
		{"--clear", "unchanged"},
		{"--for 0", "unchanged"},
		{"--weight 2", "changed"},
		{"--weight 2", "unchanged"},
		{"--metadata nokey-", "unchanged"},
		{"--clear --weight 2", "unchanged"},
		{"--clear", "changed"},
		{"--clear", "unchanged"},
	} {
		require.Regexp(t, "^"+step[1]+" ", sh.Expect(set+step[0], 0, ""), step[0])
	}
	require.Equal(t, "2\n", sh.Expect("audit orders --jq .total", 0, ""))
}

func TestInstanceRegister_SaysThatItMovesAnAddress(t *testing.T) {
	t.Parallel()
	sh, _ := start(t)
	for _, line := range []string{"instance register web 127.0.0.1:1", "instance register db 127.0.0.1:1 --ephemeral=false"} {
		require.NotContains(t, sh.Expect(line, 0, ""), "moved")
		sh.Expect(line+" --cluster east", 0, "moved from cluster DEFAULT to east")
		require.NotContains(t, sh.Expect(line+" --cluster east", 0, ""), "moved")
	}
}

func TestBooleanAfterAFlag_GetsAHint(t *testing.T) {
	t.Parallel()
	sh, _ := start(t)
	sh.OK("instance", "register", "orders", "127.0.0.1:80")
	sh.Expect("instance set orders 127.0.0.1:80 --enabled false", 2, "--enabled=false")
	sh.Expect("instance drain 127.0.0.1:80 --dry-run true", 2, "--dry-run=true")
	sh.Expect("audit --operators false", 1, "--operators=false")
}

// The command deregisters an instance of either kind, or fails and says why.
func TestInstance_Deregister(t *testing.T) {
	t.Parallel()
	sh, n := start(t)
	connectProvider(t, n, "connected")
	const address = " --ip 127.0.0.1 --port 80"
	for _, kind := range []string{"true", "false"} {
		sh.Expect("instance register "+kind+address+" --ephemeral="+kind, 0, "")
		require.Contains(t, sh.OK(strings.Fields("instance deregister "+kind+address)...), "deregistered 127.0.0.1:80 from DEFAULT_GROUP@@"+kind)
		sh.Expect("instance deregister "+kind+address, 1, "has no instance 127.0.0.1:80")
	}
	sh.Expect("instance deregister connected"+address, 0, "")
}

func TestInstanceList_ValuesCannotForgeRows(t *testing.T) {
	t.Parallel()
	sh, _ := start(t)
	sh.OK("instance", "register", "orders", "--ip", "127.0.0.1", "--port", "1", "--cluster", "b",
		"--metadata", "k=v\n127.9.9.9:80\tDEFAULT\x1b[2J\u009b")
	out := sh.OK("instance", "list", "orders", "--clusters", "a, b")
	require.Regexp(t, `^([ -~]+\n){2}$`, out)
	require.Contains(t, out, `k=v\n127.9.9.9:80\tDEFAULT\u001b[2J\u009b`)
	out = sh.OK("instance", "list", "orders", "-o", "json")
	require.Regexp(t, `^[ -~\n]+$`, out)
}
