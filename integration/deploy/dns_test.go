package deploy

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// awaitDNS returns an address as soon as it answers over UDP.
func awaitDNS(tb testing.TB, address string) string {
	tb.Helper()
	Eventually(tb, DNSWait, func() error {
		_, err := dns.Exchange(new(dns.Msg).SetQuestion("rollcall.", dns.TypeSOA), address)
		return err
	})
	return address
}

// dig returns the output of dig with single blanks.
func dig(t *testing.T, n *Node, args string) string {
	t.Helper()
	host, port, err := net.SplitHostPort(awaitDNS(t, DNSAddr(t, n)))
	require.NoError(t, err)
	out, err := exec.CommandContext(t.Context(), "dig", append([]string{"-r", "@" + host, "-p", port}, strings.Fields(args)...)...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return regexp.MustCompile(`[ \t]+`).ReplaceAllString(string(out), " ")
}

// digShows waits until the records of an answer have exactly this data.
func digShows(t *testing.T, n *Node, args string, want ...string) {
	t.Helper()
	slices.Sort(want)
	Eventually(t, DNSWait, func() error {
		got := strings.FieldsFunc(dig(t, n, "+short "+args), func(r rune) bool { return r == '\n' })
		if slices.Sort(got); !slices.Equal(got, want) {
			return fmt.Errorf("dig %s shows %q, want %q", args, got, want)
		}
		return nil
	})
}

func TestDNS_Dig_AtAnotherNode(t *testing.T) {
	Long(t)
	t.Parallel()
	c := StartCluster(t, 3, WithDNS())
	n, conn, orders := c.Nodes[2], Connect(t, c.Nodes[0].GRPCAddr()), Service{Group: "DEFAULT_GROUP", Name: "orders"}
	const soa = "rollcall. 1 IN SOA ns.rollcall. hostmaster.rollcall. 1 3600 600 86400 1"
	out := dig(t, n, "orders.svc.rollcall")
	require.Contains(t, out, "status: NXDOMAIN")
	require.Contains(t, out, soa)
	require.Contains(t, dig(t, n, "localhost"), "status: REFUSED")
	require.Contains(t, dig(t, n, "rollcall AXFR"), "Transfer failed")

	conn.Batch(t, orders, Instance("127.0.1.1", 80), Instance("127.0.1.2", 81, Fields{"weight": 2}), Instance("::1", 82),
		Instance("127.0.1.3", 80, Fields{"healthy": false}), Instance("127.0.1.4", 80, Fields{"enabled": false}),
		Instance("127.0.1.5", 80, Fields{"weight": 0})).OK(t)
	for _, node := range c.Nodes {
		digShows(t, node, "orders.svc.rollcall", "127.0.1.1", "127.0.1.2")
	}
	require.Contains(t, dig(t, n, "oRDers.svc.rollcall"), "oRDers.svc.rollcall. 1 IN A 127.0.1.1")
	digShows(t, n, "orders.svc.rollcall AAAA", "::1")
	for _, name := range []string{"orders.svc.rollcall", "_orders._tcp.svc.rollcall"} {
		digShows(t, n, name+" SRV", "1 32768 80 127-0-1-1.addr.rollcall.", "1 65535 81 127-0-1-2.addr.rollcall.",
			"1 32768 82 00000000000000000000000000000001.addr.rollcall.")
		require.Contains(t, dig(t, n, name+" SRV"), "127-0-1-2.addr.rollcall. 1 IN A 127.0.1.2")
	}
	digShows(t, n, "127-0-1-2.addr.rollcall", "127.0.1.2")

	for _, namespace := range []string{"secret", "prod"} {
		conn.Register(t, Service{Namespace: namespace, Group: "Pay.v2", Name: "com.shop.Cart"}, Instance("127.0.2.1", 80)).OK(t)
	}
	digShows(t, n, "com.shop.Cart.Pay.v2.grp.prod.ns.rollcall", "127.0.2.1")
	require.Contains(t, dig(t, n, "com.shop.Cart.Pay.v2.grp.secret.ns.rollcall"), "status: NXDOMAIN")

	c.Nodes[1].RequireTool(t, "instance", "drain", "orders", "127.0.1.1:80")
	digShows(t, n, "orders.svc.rollcall", "127.0.1.2")
	conn.Close()
	digShows(t, n, "orders.svc.rollcall")
	out = dig(t, n, "orders.svc.rollcall")
	require.Contains(t, out, "status: NOERROR")
	require.Contains(t, out, soa)

	c.Nodes[0].Kill(t)
	c.Nodes[1].Kill(t)
	Eventually(t, DNSWait, func() error {
		if out := dig(t, n, "new.svc.rollcall"); !strings.Contains(out, "status: SERVFAIL") {
			return fmt.Errorf("a node that is alone denies a service:\n%s", out)
		}
		return nil
	})
}

func TestDNS_Dig_500Instances(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t, WithDNS())
	var instances []Fields
	var ips []string
	for k := range 500 {
		ips = append(ips, fmt.Sprintf("127.1.%d.%d", k/250, 1+k%250))
		instances = append(instances, Instance(ips[k], 8080))
	}
	Connect(t, n.GRPCAddr()).Batch(t, Service{Group: "DEFAULT_GROUP", Name: "big"}, instances...).OK(t)
	digShows(t, n, "big.svc.rollcall", ips...) // dig changes to TCP
	require.Contains(t, dig(t, n, "+tcp big.svc.rollcall SRV"), "flags: qr aa rd; QUERY: 1, ANSWER: 500, AUTHORITY: 0, ADDITIONAL: 501")
	for option, limit := range map[string]int{"+noedns": 512, "+bufsize=1000": 1000, "+bufsize=1232": 1232, "+bufsize=4096": 1232} {
		for _, kind := range []string{"A", "SRV"} {
			out := dig(t, n, "+ignore +notcp "+option+" big.svc.rollcall "+kind)
			require.Contains(t, out, "flags: qr aa tc rd;")
			_, text, _ := strings.Cut(out, "MSG SIZE rcvd:")
			var size int
			_, err := fmt.Sscan(text, &size)
			require.NoError(t, err)
			require.LessOrEqual(t, size, limit)
			require.Greater(t, size, limit-64)
		}
	}
}

func TestDNS_RandomPackets(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t, WithDNS())
	Connect(t, n.GRPCAddr()).Register(t, Service{Group: "DEFAULT_GROUP", Name: "orders"}, Instance("127.0.1.1", 80)).OK(t)
	address := awaitDNS(t, DNSAddr(t, n))
	seed := rand.Uint64()
	t.Log("seed", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	valid, err := new(dns.Msg).SetQuestion("orders.svc.rollcall.", dns.TypeSRV).SetEdns0(1232, true).Pack()
	require.NoError(t, err)
	packet := func() []byte { // noise, or a question with a few wrong bytes
		p, wrong := slices.Clone(valid), 1+random.IntN(4)
		if random.IntN(2) == 0 {
			p = make([]byte, 1+random.IntN(1<<random.IntN(14)))
			wrong = 2 * len(p)
		}
		for range wrong {
			p[random.IntN(len(p))] = byte(random.Uint32())
		}
		return p
	}
	sent := 0
	for end := time.Now().Add(time.Minute); time.Now().Before(end); {
		for _, network := range []string{"udp", "tcp"} {
			conn, err := dns.DialTimeout(network, address, DNSWait)
			require.NoError(t, err)
			require.NoError(t, conn.SetDeadline(time.Now().Add(DNSWait)))
			for range 25 {
				write := conn.Write
				if random.IntN(10) == 0 {
					write = conn.Conn.Write // without the length that TCP needs
				}
				if _, err := write(packet()); err != nil { // the node has closed the connection
					break
				}
				sent++
			}
			require.NoError(t, conn.Close())
		}
		awaitDNS(t, address) // also keeps the test from outrunning the node
	}
	t.Log(sent, "packets")
	digShows(t, n, "orders.svc.rollcall", "127.0.1.1")
	digShows(t, n, "+tcp orders.svc.rollcall", "127.0.1.1")
	require.NotContains(t, n.Logs(), "panic")
}

// BenchmarkDNS_ChangeAtAnotherNode measures from the start of a registration at one of three nodes until
// DNS at another shows it.
func BenchmarkDNS_ChangeAtAnotherNode(b *testing.B) {
	c := StartCluster(b, 3, WithDNS())
	conn := Connect(b, c.Nodes[0].GRPCAddr())
	address := awaitDNS(b, DNSAddr(b, c.Nodes[2]))
	var delays []time.Duration
	for b.Loop() {
		port, start := 1+len(delays)%65535, time.Now()
		conn.Register(b, Service{Group: "DEFAULT_GROUP", Name: "orders"}, Instance("127.0.1.1", port)).OK(b)
		for shown := false; !shown; {
			require.Less(b, time.Since(start), DNSWait)
			m, err := dns.Exchange(new(dns.Msg).SetQuestion("orders.svc.rollcall.", dns.TypeSRV), address)
			require.NoError(b, err)
			shown = len(m.Answer) == 1 && int(m.Answer[0].(*dns.SRV).Port) == port
		}
		delays = append(delays, time.Since(start))
	}
	slices.Sort(delays)
	for unit, percent := range map[string]int{"p50-ms": 50, "p99-ms": 99, "max-ms": 100} {
		b.ReportMetric(delays[(len(delays)-1)*percent/100].Seconds()*1000, unit)
	}
}
