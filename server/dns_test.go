package server

import (
	"net"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
	"rollcall/server/internal/service/registry"
)

func dnsConfig(t *testing.T) Config {
	t.Helper()
	cfg := nodeConfig(t)
	cfg.DNS, cfg.DNSNamespaces = ":0", "public, prod"
	return cfg
}

// requireDNS waits until a name has a response code and the sorted addresses.
func requireDNS(t *testing.T, n *Node, name string, code int, ips ...string) {
	t.Helper()
	require.Eventually(t, func() bool {
		m, err := dns.Exchange(new(dns.Msg).SetQuestion(name, dns.TypeA), n.dns.Addr())
		if err != nil {
			return false
		}
		var got []string
		for _, r := range m.Answer {
			got = append(got, r.(*dns.A).A.String())
		}
		slices.Sort(got)
		return m.Rcode == code && slices.Equal(got, ips)
	}, nodeWait, 5*time.Millisecond, "%s: want %s with %v", name, dns.RcodeToString[code], ips)
}

func TestDNS_FollowsTheRegistry(t *testing.T) {
	cfg := dnsConfig(t)
	cfg.EmptyServiceExpiry = time.Hour
	n := runNode(t, cfg)
	require.Contains(t, n.dns.Addr(), "127.0.0.1:", "the address of bind")
	const name = "orders.svc.rollcall."
	requireDNS(t, n, name, dns.RcodeNameError)

	orders := naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "Orders"}
	one := naming.NewRegistration("127.0.0.2", 80)
	two := naming.NewRegistration("127.0.0.3", 80)
	stored := naming.NewRegistration("127.0.0.4", 80)
	require.NoError(t, n.registry.Register(t.Context(), orders, "1", &one))
	require.NoError(t, n.registry.Register(t.Context(), orders, "2", &two))
	requireDNS(t, n, name, dns.RcodeSuccess, one.IP, two.IP)
	_, err := n.registry.Drain(t.Context(), n.router.Direct(), orders, one.Key(), registry.DrainOptions{})
	require.NoError(t, err)
	requireDNS(t, n, name, dns.RcodeSuccess, two.IP)
	require.NoError(t, n.registry.Deregister(t.Context(), orders, "1", one.Key()))
	require.NoError(t, n.registry.Deregister(t.Context(), orders, "2", two.Key()))
	requireDNS(t, n, name, dns.RcodeSuccess)

	for _, namespace := range []string{"prod", "secret"} {
		require.NoError(t, n.registry.RegisterAddress(t.Context(), naming.ServiceKey{Namespace: namespace, Group: "g", Name: "db"}, &stored))
	}
	_, body := request(t, n, "GET", "/metrics", nil)
	require.Contains(t, body, `rollcall_dns_answers_total{code="NXDOMAIN"}`)
	require.NoError(t, n.Close())

	n = runNode(t, cfg)
	requireDNS(t, n, "db.g.grp.prod.ns.rollcall.", dns.RcodeSuccess, stored.IP)
	requireDNS(t, n, "db.g.grp.secret.ns.rollcall.", dns.RcodeNameError)
}

func TestDNS_ExpiredServiceIsUnknown(t *testing.T) {
	cfg := dnsConfig(t)
	cfg.EmptyServiceExpiry = 50 * time.Millisecond
	n := runNode(t, cfg)
	orders := naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "orders"}
	one := naming.NewRegistration("127.0.0.2", 80)
	require.NoError(t, n.registry.Register(t.Context(), orders, "1", &one))
	require.NoError(t, n.registry.Deregister(t.Context(), orders, "1", one.Key()))
	requireDNS(t, n, "orders.svc.rollcall.", dns.RcodeNameError)
}

func TestDNS_OffByDefault(t *testing.T) {
	_, body := request(t, runNode(t, nodeConfig(t)), "GET", "/metrics", nil)
	require.NotContains(t, body, "rollcall_dns_")
}

func TestDNS_BadSettings(t *testing.T) {
	for want, change := range map[string]func(*Config){
		`dns is "8600": it must be ip:port`:    func(c *Config) { c.DNS = "8600" },
		`dns is ":70000"`:                      func(c *Config) { c.DNS = ":70000" },
		`dns is "on:53"`:                       func(c *Config) { c.DNS = "on:53" },
		"port and dns are both 8848":           func(c *Config) { c.Port, c.DNS = 8848, ":8848" },
		"dns-namespaces is empty":              func(c *Config) { c.DNSNamespaces = " , " },
		`dns-namespaces has "*"`:               func(c *Config) { c.DNSNamespaces = "*" },
		`dns-namespaces has "prod" and "Prod"`: func(c *Config) { c.DNSNamespaces = "prod,Prod" },
		"dns-ttl is 500ms":                     func(c *Config) { c.DNSTTL = 500 * time.Millisecond },
		"dns-ttl is -1s":                       func(c *Config) { c.DNSTTL = -time.Second },
		"dns-ttl is 2h":                        func(c *Config) { c.DNSTTL = 2 * time.Hour },
	} {
		cfg := dnsConfig(t)
		change(&cfg)
		require.ErrorContains(t, cfg.Preflight(), want)
	}
	require.NoError(t, dnsConfig(t).Preflight())
}

// BenchmarkDNS_Rate compares a node that answers with three addresses to a server of the library that
// answers with nothing. The two take turns, so a busy machine slows both.
func BenchmarkDNS_Rate(b *testing.B) {
	cfg := DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Port, cfg.DNS, cfg.DNSNamespaces = b.TempDir(), "127.0.0.1", 0, ":0", "public"
	n, err := New(cfg, "test", problem.NewReporter(nil))
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, n.Close()) })
	require.NoError(b, n.Start())
	require.Eventually(b, func() bool { return n.Ready() == nil && n.registry.ListsReady() == nil }, nodeWait, time.Millisecond)
	for k := range 3000 {
		svc := naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "s" + strconv.Itoa(k/3)}
		require.NoError(b, n.registry.Register(
			b.Context(), svc, strconv.Itoa(k), new(naming.NewRegistration("127.0.1."+strconv.Itoa(k%3), 80)),
		))
	}

	socket, err := new(net.ListenConfig).ListenPacket(b.Context(), "udp", "127.0.0.1:0")
	require.NoError(b, err)
	started := make(chan struct{})
	empty := &dns.Server{
		PacketConn: socket, NotifyStartedFunc: func() { close(started) },
		Handler: dns.HandlerFunc(func(w dns.ResponseWriter, r *dns.Msg) { _ = w.WriteMsg(new(dns.Msg).SetReply(r)) }),
	}
	go func() { _ = empty.ActivateAndServe() }()
	<-started
	b.Cleanup(func() { require.NoError(b, empty.Shutdown()) })

	var ours, theirs time.Duration
	questions := 0
	for b.Loop() {
		took, count := askMany(b, n.dns.Addr(), 3)
		ours, questions = ours+took, questions+count
		took, _ = askMany(b, socket.LocalAddr().String(), 0)
		theirs += took
	}
	b.ReportMetric(float64(questions)/ours.Seconds(), "answers/s")
	b.ReportMetric(float64(questions)/theirs.Seconds(), "empty-answers/s")
	b.ReportMetric(theirs.Seconds()/ours.Seconds(), "ratio")
}

// askMany asks from several sockets at once, and checks the number of records in each answer.
func askMany(b *testing.B, address string, records byte) (took time.Duration, questions int) {
	b.Helper()
	const each = 1000
	question, err := new(dns.Msg).SetQuestion("s500.svc.rollcall.", dns.TypeA).Pack()
	require.NoError(b, err)
	clients, start := 4*runtime.GOMAXPROCS(0), time.Now()
	var wg sync.WaitGroup
	for range clients {
		conn, err := new(net.Dialer).DialContext(b.Context(), "udp", address)
		require.NoError(b, err)
		require.NoError(b, conn.SetDeadline(start.Add(nodeWait)))
		wg.Go(func() {
			defer func() { _ = conn.Close() }()
			answer := make([]byte, dns.MinMsgSize)
			for range each {
				_, _ = conn.Write(question) // after an error the read fails
				if _, err := conn.Read(answer); err != nil || answer[7] != records {
					b.Errorf("%d records, error %v", answer[7], err)
					return
				}
			}
		})
	}
	wg.Wait()
	return time.Since(start), clients * each
}

func TestDNS_StatusShowsNamesThatFail(t *testing.T) {
	cfg := dnsConfig(t)
	cfg.DNSNamespaces = "public,pord,Dev"
	n := runNode(t, cfg)
	admin, err := admin.New(n.HTTPAddr(), "", "test")
	require.NoError(t, err)
	problems := func() (out []string) {
		o, err := admin.Call(t.Context(), endpoint.GetOverview, nil, nil)
		require.NoError(t, err)
		for _, p := range o.Problems {
			require.NotEmpty(t, p.Remedy)
			out = append(out, string(p.Code)+" "+p.Text)
		}
		return out
	}
	require.Empty(t, problems())

	one := naming.NewRegistration("127.0.0.2", 80)
	key := func(namespace, name string) naming.ServiceKey {
		return naming.ServiceKey{Namespace: namespace, Group: naming.DefaultGroup, Name: name}
	}
	for _, k := range []naming.ServiceKey{key("public", "orders"), key("public", "Orders"), key("dev", "cart")} {
		require.NoError(t, n.registry.Register(t.Context(), k, "1", &one))
	}
	problemtest.Await(t, statusOf(t, n), api.ProblemDNSName)
	problemtest.Await(t, statusOf(t, n), api.ProblemDNSNamespace)
	require.Equal(t, []string{
		"dns-name Orders: its DNS name fails, because DEFAULT_GROUP@@orders has the same one",
		"dns-namespace --dns-namespaces has Dev, which has had no service; dev differs only in letter case",
	}, problems())

	require.NoError(t, n.registry.Deregister(t.Context(), key("public", "Orders"), "1", one.Key()))
	require.NoError(t, n.registry.Register(t.Context(), key("Dev", "cart"), "1", &one))
	problemtest.AwaitEnd(t, statusOf(t, n), api.ProblemDNSName)
	problemtest.AwaitEnd(t, statusOf(t, n), api.ProblemDNSNamespace)
}
