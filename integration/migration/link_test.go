package migration

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/internal/admin"
	"rollcall/naming"
)

// linkClient returns a client of the namespace shop.
func linkClient(tb testing.TB, servers []string, user, password string) *client.Client {
	tb.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Namespace, cfg.Username, cfg.Password = servers, "shop", user, password
	cfg.CallTimeout, cfg.ConnectTimeout, cfg.HealthTimeout = time.Minute, time.Minute, time.Minute
	c, err := client.New(context.Background(), cfg)
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = c.Close() })
	return c
}

// registerMany registers 3,000 services with three instances each.
func registerMany(tb testing.TB, c *client.Client, group string) {
	tb.Helper()
	for n := range 3000 {
		list := []naming.Instance{naming.NewInstance("127.0.0.1", n+1), naming.NewInstance("127.0.0.2", n+1), naming.NewInstance("127.0.0.3", n+1)}
		require.NoError(tb, c.RegisterBatch(tb.Context(), naming.ServiceKey{Group: group, Name: fmt.Sprint("service-", n)}, list))
	}
}

// TestLink_RealNacos runs two links between a node and a running Nacos, in the namespace shop, which must have no instances.
//
//	ROLLCALL_TEST_NACOS           HOST:PORT of each Nacos node, separated by commas
//	ROLLCALL_TEST_NACOS_USER      a user that may read and write shop:*:*, if Nacos requires credentials
//	ROLLCALL_TEST_NACOS_PASSWORD  the password of that user
//
// With nacos.core.auth.plugin.nacos.token.expire.seconds=10 the test also covers the renewal of tokens.
func TestLink_RealNacos(t *testing.T) {
	Long(t)
	Alone(t)
	nacos, user, password := os.Getenv("ROLLCALL_TEST_NACOS"), os.Getenv("ROLLCALL_TEST_NACOS_USER"), os.Getenv("ROLLCALL_TEST_NACOS_PASSWORD")
	if nacos == "" {
		t.Skip("SKIP: set ROLLCALL_TEST_NACOS to HOST:PORT of each node of a Nacos 2.2 or later, separated by commas")
	}
	node, args := StartNode(t), []string{nacos, "-n", "shop"}
	if user != "" {
		args = append(args, "--username", user, "--password-file", "-")
		wrong := StartLinkProcess(t, node, "wrong", args...)
		require.Error(t, wrong.Cmd.Wait())
		require.Equal(t, 1, wrong.Cmd.ProcessState.ExitCode())
	}
	here, there := linkClient(t, []string{node.Addr()}, "", ""), linkClient(t, strings.Split(nacos, ","), user, password)
	links := []*LinkProcess{StartLinkProcess(t, node, password, args...), StartLinkProcess(t, node, password, args...)}
	for _, l := range links {
		l.Await(t, "linked ")
	}

	// The SDK merges the rows of an address, so the lists are read over HTTP.
	nacosAdmin, err := admin.New(strings.Split(nacos, ",")[0], "", "test")
	require.NoError(t, err)
	if user != "" {
		nacosAdmin, err = nacosAdmin.WithNacosLogin(t.Context(), user, password)
		require.NoError(t, err)
	}
	nodeAdmin, err := admin.New(node.Addr(), node.OperatorToken(), "test")
	require.NoError(t, err)
	svc := naming.ServiceKey{Namespace: "shop", Group: "NEW", Name: "orders"}
	awaitRows := func(want int) time.Duration {
		began := time.Now()
		Eventually(t, time.Minute, func() error {
			for _, admin := range []*admin.Client{nacosAdmin, nodeAdmin} {
				if list, err := admin.Instances(t.Context(), svc, "", false); err != nil || len(list.Hosts) != want {
					return fmt.Errorf("want %d rows: %+v (%w)", want, list.Hosts, err)
				}
			}
			return nil
		})
		return time.Since(began)
	}
	instance := naming.NewInstance("127.0.0.1", 80)
	instance.Metadata = map[string]string{
		"dubbo.endpoints": `[{"port":20880,"protocol":"dubbo"}]`, "dubbo.metadata.revision": "a1",
		"dubbo.metadata.storage-type": "local", "timestamp": "1",
	}
	require.NoError(t, there.Register(t.Context(), svc, instance))
	t.Logf("a new service in a new group is at both sides after %v", awaitRows(1))
	require.NoError(t, here.Register(t.Context(), svc, instance))
	<-time.After(3 * time.Second)
	awaitRows(1)
	require.NoError(t, there.Deregister(t.Context(), svc, instance))
	<-time.After(3 * time.Second)
	awaitRows(1)
	require.NoError(t, here.Deregister(t.Context(), svc, instance))
	awaitRows(0)

	var slowest time.Duration
	for n := range 40 {
		c := []*client.Client{here, there}[n%2]
		require.NoError(t, c.Register(t.Context(), svc, instance))
		if n%4 < 2 {
			awaitRows(1)
		} else {
			<-time.After(500 * time.Millisecond)
		}
		require.NoError(t, c.Deregister(t.Context(), svc, instance))
		slowest = max(slowest, awaitRows(0))
	}
	<-time.After(3 * time.Second)
	require.Less(t, awaitRows(0), time.Second, "a stopped instance has returned")
	t.Logf("a stopped instance has left both sides after %v at most", slowest)

	registerMany(t, here, "MANY")
	began := time.Now()
	for _, l := range links {
		l.Await(t, "here: 9,000")
	}
	Eventually(t, 2*time.Minute, func() error {
		check := StartLinkProcess(t, node, password, append(args, "--check")...)
		return check.Cmd.Wait()
	})
	t.Logf("3,000 services are equal after %v", time.Since(began))
	t.Logf("an idle link uses %.2f %% of a core", links[0].IdleCPU(t, time.Minute))
	require.NoError(t, there.Register(t.Context(), svc, instance))
	awaitRows(1)
	for _, l := range links {
		require.NoError(t, l.Cmd.Process.Signal(syscall.SIGTERM))
		require.NoError(t, l.Cmd.Wait())
	}
}

// BenchmarkLink_TowardsNacos compares the first pass of a link of 3,000 services with a bare client that registers them
// one after another. It needs a Nacos server without credentials at ROLLCALL_TEST_NACOS.
func BenchmarkLink_TowardsNacos(b *testing.B) {
	nacos := os.Getenv("ROLLCALL_TEST_NACOS")
	if nacos == "" {
		b.Skip("SKIP: set ROLLCALL_TEST_NACOS to HOST:PORT of a Nacos 2.2 or later")
	}
	node, group := StartNode(b), fmt.Sprint("G", time.Now().Unix())
	registerMany(b, linkClient(b, []string{node.Addr()}, "", ""), group)
	bare := linkClient(b, []string{nacos}, "", "")
	began := time.Now()
	registerMany(b, bare, group+"-BARE")
	bareTime := time.Since(began)

	began = time.Now()
	link := StartLinkProcess(b, node, "", nacos, "-n", "shop", "--service", group+"@@*")
	link.Await(b, "linked 3,000 services: 0 instances copied here, 9,000 there")
	b.ReportMetric(time.Since(began).Seconds(), "link-s")
	b.ReportMetric(bareTime.Seconds(), "bare-s")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkLink_Propagation measures the time from a registration to the push at a subscriber: at another node of the
// cluster, and at a node of a linked cluster. Publisher, link and subscribers use different nodes where they can.
func BenchmarkLink_Propagation(b *testing.B) {
	here, there := StartCluster(b, 3), StartCluster(b, 3)
	service, provider := Service{Name: "watched"}, Connect(b, there.Nodes[0].GRPCAddr())
	provider.Register(b, service, Instance("127.0.0.1", 1)).OK(b)
	StartLinkProcess(b, here.Nodes[0], "", there.Nodes[2].Addr()).Await(b, "linked 1 service")
	subscribers := []*Conn{Connect(b, there.Nodes[1].GRPCAddr()), Connect(b, here.Nodes[1].GRPCAddr())}
	for _, sub := range subscribers {
		sub.Subscribe(b, service, "")
	}
	var times [2][]time.Duration
	for n := range max(b.N, 200) {
		<-time.After(250 * time.Millisecond) // the service is quiet again
		began := time.Now()
		provider.Register(b, service, Instance("127.0.0.1", n+2)).OK(b)
		for k, sub := range subscribers {
			for {
				list, message := sub.NextPushMessage(b, 5*time.Second)
				if _, ok := list.Host(fmt.Sprint("127.0.0.1:", n+2)); ok {
					times[k] = append(times[k], message.At.Sub(began))
					break
				}
			}
		}
	}
	ReportLatencies(b, times[1])
	slices.Sort(times[0])
	inCluster := times[0][len(times[0])/2]
	b.ReportMetric(float64(inCluster.Microseconds())/1000, "in-cluster-p50-ms")
	b.ReportMetric(float64(times[1][len(times[1])/2])/float64(inCluster), "p50-ratio")
}

// BenchmarkLink_Idle measures the CPU time of a link of 3,000 services without changes. The period includes one
// refresh of all lists.
func BenchmarkLink_Idle(b *testing.B) {
	here, there := StartNode(b), StartNode(b)
	registerMany(b, linkClient(b, []string{there.Addr()}, "", ""), naming.DefaultGroup)
	link := StartLinkProcess(b, here, "", there.Addr(), "-n", "shop")
	link.Await(b, "linked 3,000 services: 9,000 instances copied here")
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(link.IdleCPU(b, 5*time.Minute+15*time.Second), "%-of-a-core")
}
