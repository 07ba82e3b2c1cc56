package dnsapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
)

const (
	found   = dns.RcodeSuccess
	unknown = dns.RcodeNameError
	failed  = dns.RcodeServerFailure
)

func TestNames_FindTheirService(t *testing.T) {
	f := newFixture(t)
	for n, c := range []struct {
		service naming.ServiceKey
		names   string
	}{
		{plain("orders"), "orders.svc OrDeRs.SVC _orders._tcp.svc orders.DEFAULT_GROUP.grp.public.ns _orders._TCP.default_group.grp.public.ns"},
		{plain("Pay_API"), "pay_api.svc pay-api.svc _pay-api._tcp.svc pay-api.default-group.grp.public.ns pay_api.default-group.grp.public.ns"},
		{key("Prod", naming.DefaultGroup, "cart"), "cart.default-group.grp.prod.ns _cart._tcp.default-group.grp.prod.ns"},
		{plain("a.b.c"), "a.b.c.svc _a.b.c._tcp.svc"},
		{plain("providers:com.x.Foo:1.0:"), "providers:com.x.foo:1.0:.svc"},
		{plain(`a\065@é`), `a\\065\@\195\169.svc`},
		{plain("x.grp"), "x.grp.svc"},
		{plain("y.ns"), "y.ns.svc y.ns.default_group.grp.public.ns"},
		{plain("db.g.grp.prod.ns"), "db.g.grp.prod.ns.svc"},
		{key("Prod", "g", "db"), "db.g.grp.prod.ns"},
		{key("Prod", "a.grp:1", "x.grp"), "x.grp.a.grp:1.grp.prod.ns"},
		{key("public", "svc", "ns"), "ns.svc.grp.public.ns"},
	} {
		ip := fmt.Sprint("127.0.1.", n)
		f.set(c.service, at(ip, 80, 1))
		for name := range strings.FieldsSeq(c.names) {
			f.expect(t, name+".RollCall", dns.TypeA, found, ip)
		}
	}
	m := f.ask(t, "OrDeRs.svc.rollcall", dns.TypeA)
	require.Equal(t, "OrDeRs.svc.rollcall.\t5\tIN\tA\t127.0.1.0", m.Answer[0].String())
	for name := range strings.FieldsSeq("svc addr _tcp.svc c.svc b.c.svc b.c._tcp.svc prod.ns grp.prod.ns g.grp.prod.ns _tcp.g.grp.prod.ns") {
		f.expect(t, name+".rollcall", dns.TypeA, found)
	}
	for name := range strings.FieldsSeq(`orders order.svc x.orders.svc db.svc _orders._udp.svc h.grp.prod.ns x.prod.ns c\.b.svc *.svc`) {
		f.expect(t, name+".rollcall", dns.TypeA, unknown)
	}
}

func TestNames_ThatDNSCannotCarry_AreLeftOut(t *testing.T) {
	f := newFixture(t)
	for _, name := range []string{strings.Repeat("a", 64), strings.Repeat("a.", 250) + "a", "a..b", "a.", ".a"} {
		f.set(plain(name), at("127.0.1.1", 80, 1))
	}
	require.Equal(t, 3, f.index.names.Len(), "only _.a._tcp has valid labels")
	f.expect(t, "a.svc.rollcall", dns.TypeA, unknown)
}

func TestNames_Shared_FailWhileSeveralHaveInstances(t *testing.T) {
	for name, pair := range map[string][2]naming.ServiceKey{
		"orders.svc":        {plain("orders"), plain("Orders")},
		"_a._tcp.svc":       {plain("a"), plain("_a._tcp")},
		"a-b-c.svc":         {plain("a_b-c"), plain("a-b_c")},
		"a.g.grp.prod.ns":   {key("Prod", "g", "a"), key("Prod", "G", "a")},
		"a.b.c.grp.prod.ns": {key("Prod", "c", "a.b"), key("Prod", "b.c", "a")},
	} {
		f := newFixture(t)
		f.set(pair[0], at("127.0.1.1", 80, 1))
		f.set(pair[1], at("127.0.1.2", 80, 1))
		f.expect(t, name+".rollcall", dns.TypeA, failed)
		f.set(pair[0])
		f.expect(t, name+".rollcall", dns.TypeA, found, "127.0.1.2")
		f.set(pair[1])
		f.expect(t, name+".rollcall", dns.TypeA, found)
	}
}

func TestNames_WithHyphens_BelongToTheClosestSpelling(t *testing.T) {
	for name, pair := range map[string][2]naming.ServiceKey{
		"a-b.svc":                       {plain("a-b"), plain("a_b")},
		"a.default-group.grp.prod.ns":   {key("Prod", "default-group", "a"), key("Prod", naming.DefaultGroup, "a")},
		"a-b.default-group.grp.prod.ns": {key("Prod", naming.DefaultGroup, "a-b"), key("Prod", naming.DefaultGroup, "a_b")},
	} {
		f := newFixture(t)
		f.set(pair[1], at("127.0.1.2", 80, 1))
		f.expect(t, name+".rollcall", dns.TypeA, found, "127.0.1.2")
		f.set(pair[0], at("127.0.1.1", 80, 1))
		f.expect(t, name+".rollcall", dns.TypeA, found, "127.0.1.1")
		require.Empty(t, problemtest.Find(f.status(), api.ProblemDNSName))
		f.set(pair[0])
		f.expect(t, name+".rollcall", dns.TypeA, found)
	}
}

func TestNames_WithHyphens_KeepNamespacesApart(t *testing.T) {
	f := newFixture(t, func(c *Config) { c.Namespaces = []string{"eu_prod", "eu_test", "EU-test"} })
	f.set(key("eu_prod", "g", "db"), at("127.0.1.1", 80, 1))
	f.set(key("eu_test", "g", "db"), at("127.0.1.2", 80, 1))
	f.expect(t, "db.g.grp.eu-prod.ns.rollcall", dns.TypeA, found, "127.0.1.1")
	f.expect(t, "db.g.grp.eu_test.ns.rollcall", dns.TypeA, found, "127.0.1.2")
	f.expect(t, "db.g.grp.eu-test.ns.rollcall", dns.TypeA, unknown)
}

func TestNamespace_NotNamed_ChangesNoAnswer(t *testing.T) {
	f := newFixture(t, func(c *Config) { c.Namespaces = []string{"Prod"} })
	for _, k := range []naming.ServiceKey{key("secret", "g", "db"), key("prod", "g", "db"), plain("db")} {
		f.set(k, at("127.0.1.1", 80, 1))
	}
	for _, namespace := range []string{"secret", "prod", "absent"} {
		for prefix, code := range map[string]int{"": found, "grp.": found, "g.grp.": unknown, "db.g.grp.": unknown} {
			f.expect(t, prefix+namespace+".ns.rollcall", dns.TypeA, code)
		}
	}
	f.expect(t, "db.svc.rollcall", dns.TypeA, unknown)
	require.Zero(t, f.index.names.Len()+len(f.index.services)+len(f.index.empty), "neither these services nor questions leave state")
}

func TestService_Expired_LeavesNothing(t *testing.T) {
	f := newFixture(t)
	f.set(plain("a.b"))
	f.index.expire()
	f.expect(t, "a.b.svc.rollcall", dns.TypeSRV, found)
	clear(f.services)
	f.index.expire()
	f.expect(t, "b.svc.rollcall", dns.TypeA, unknown)
	require.Zero(t, f.index.names.Len()+len(f.index.services)+len(f.index.empty))
}

func TestInstances_OnlyThoseInTraffic(t *testing.T) {
	f := newFixture(t)
	sick, disabled, drained := at("127.0.1.2", 80, 1), at("127.0.1.3", 80, 1), at("127.0.1.4", 80, 1)
	sick.Healthy, disabled.Enabled = false, false
	s := naming.Service{
		Key: plain("a"), Instances: []*naming.Registration{
			at("127.0.1.1", 80, 1), sick, disabled, drained, at("127.0.1.5", 80, 0),
		},
		Overrides: map[naming.InstanceKey]*naming.Override{drained.Key(): {Enabled: new(false)}},
	}
	f.put(s)
	f.expect(t, "a.svc.rollcall", dns.TypeA, found, "127.0.1.1")
	f.expect(t, "a.svc.rollcall", dns.TypeSRV, found, "1 65535 80 127-0-1-1.addr.rollcall.")
	s.Settings = &naming.Settings{ProtectThreshold: 0.7}
	f.put(s)
	f.expect(t, "a.svc.rollcall", dns.TypeA, found, "127.0.1.1", "127.0.1.2")
}

func TestInstances_AddressesPortsAndWeights(t *testing.T) {
	f := newFixture(t)
	f.set(plain("a"), at("127.0.1.1", 80, 1), at("::ffff:127.0.1.1", 80, 10000), at("127.0.1.1", 81, 5000), at("[::1]", 82, 0.01),
		at("::1%lo", 83, 1), at("DB.localhost", 84, 2500), at(strings.Repeat("h", 64), 85, 1))
	const name, six = "a.svc.rollcall", "00000000000000000000000000000001.addr.rollcall."
	f.expect(t, name, dns.TypeA, found, "127.0.1.1")
	f.expect(t, name, dns.TypeAAAA, found, "::1")
	f.expect(t, name, dns.TypeTXT, found)
	f.expect(t, name, dns.TypeSRV, found,
		"1 65535 80 127-0-1-1.addr.rollcall.", "1 32768 81 127-0-1-1.addr.rollcall.", "1 1 82 "+six, "1 7 83 "+six, "1 16384 84 db.localhost.")
	extra := f.ask(t, name, dns.TypeSRV).Extra
	require.ElementsMatch(t, []string{"127.0.1.1", "::1"}, data(extra))
	for _, r := range extra {
		f.expect(t, r.Header().Name, r.Header().Rrtype, found, data([]dns.RR{r})...)
	}
}

func TestTargets_ResolveWithoutTheRegistry(t *testing.T) {
	f := newFixture(t)
	f.starting = consistency.ErrNotReady
	f.expect(t, "127-0-9-9.addr.rollcall", dns.TypeA, found, "127.0.9.9")
	f.expect(t, "127-0-9-9.addr.rollcall", dns.TypeAAAA, found)
	for name := range strings.FieldsSeq("x 127-0-9 127-0-9-256 7f000909 ::1 a.127-0-9-9 9.9.0.127 00000000000000000000ffff7f000909") {
		f.expect(t, name+".addr.rollcall", dns.TypeA, unknown)
	}
}

func TestNode_ThatCannotKnow_DeniesNothing(t *testing.T) {
	f := newFixture(t)
	f.set(plain("a"), at("127.0.1.1", 80, 1))
	for _, reason := range []*error{&f.starting, &f.returning} {
		*reason = consistency.ErrNotReady
		for _, name := range []string{"a.svc", "b.svc", "b.g.grp.secret.ns"} {
			f.expect(t, name+".rollcall", dns.TypeA, failed)
		}
		m, _ := f.send(t, question("a.svc.rollcall", dns.TypeA).SetEdns0(1232, false), false)
		require.Contains(t, m.IsEdns0().String(), "this node is starting")
		*reason = nil
	}
	f.leaderless = true
	f.expect(t, "a.svc.rollcall", dns.TypeA, found, "127.0.1.1")
	f.expect(t, "b.svc.rollcall", dns.TypeA, failed)
	f.expect(t, "b.g.grp.secret.ns.rollcall", dns.TypeA, failed)
}

func TestZone_ApexAndOthers(t *testing.T) {
	f := newFixture(t)
	f.expect(t, "rollcall", dns.TypeSOA, found, "ns.rollcall. hostmaster.rollcall. 1 3600 600 86400 1")
	f.expect(t, "rollcall", dns.TypeNS, found, "ns.rollcall.")
	f.expect(t, "rollcall", dns.TypeA, found)
	f.expect(t, "ns.rollcall", dns.TypeA, found, "127.0.0.1")
	for _, name := range []string{".", "localhost", "xrollcall", "rollcall.test", `rollcall\.svc`} {
		f.expect(t, name, dns.TypeA, dns.RcodeRefused)
	}
	f.expect(t, "rollcall", dns.TypeAXFR, dns.RcodeRefused)
	f.expect(t, "rollcall", dns.TypeIXFR, dns.RcodeRefused)
	f.expect(t, "rollcall", dns.TypeANY, dns.RcodeNotImplemented)
}

func TestRequests_Unusual(t *testing.T) {
	f := newFixture(t)
	for name, c := range map[string]struct {
		change func(*dns.Msg)
		code   int
	}{
		"class":         {func(m *dns.Msg) { m.Question[0].Qclass = dns.ClassCHAOS }, dns.RcodeRefused},
		"update":        {func(m *dns.Msg) { m.Opcode = dns.OpcodeUpdate }, dns.RcodeNotImplemented},
		"notify":        {func(m *dns.Msg) { m.Opcode = dns.OpcodeNotify }, dns.RcodeNotImplemented},
		"no question":   {func(m *dns.Msg) { m.Question = nil }, dns.RcodeFormatError},
		"two questions": {func(m *dns.Msg) { m.Question = append(m.Question, m.Question[0]) }, dns.RcodeFormatError},
		"two offers":    {func(m *dns.Msg) { m.SetEdns0(512, false).SetEdns0(512, false) }, dns.RcodeFormatError},
		"EDNS version":  {func(m *dns.Msg) { m.SetEdns0(512, false).IsEdns0().SetVersion(1) }, dns.RcodeBadVers},
		"EDNS version without a question": {func(m *dns.Msg) {
			m.Question = nil
			m.SetEdns0(512, false).IsEdns0().SetVersion(1)
		}, dns.RcodeFormatError},
		"bad option": {func(m *dns.Msg) {
			m.SetEdns0(512, false).IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_LOCAL{Code: dns.EDNS0SUBNET, Data: []byte{1}}}
		}, dns.RcodeFormatError},
	} {
		for _, edns := range []bool{false, true} {
			request := question("rollcall", dns.TypeSOA)
			c.change(request)
			if edns && request.IsEdns0() == nil {
				request.SetEdns0(4096, false)
			}
			m, _ := f.send(t, request, false)
			require.Equal(t, c.code, m.Rcode, name)
			require.Empty(t, m.Answer, name)
			if request.IsEdns0() == nil {
				require.Empty(t, m.Extra, name)
				continue
			}
			require.Len(t, m.Extra, 1, name)
			require.EqualValues(t, 1232, m.IsEdns0().UDPSize(), name)
		}
	}
	packet, err := question("rollcall", dns.TypeSOA).Pack()
	require.NoError(t, err)
	require.Nil(t, f.respond(f.respond(packet, false), false), "a response")
	require.Nil(t, f.respond(packet[:headerSize-1], false))
}

func TestAnswers_RepeatTheDNSSECBit(t *testing.T) {
	f := newFixture(t)
	for _, do := range []bool{false, true} {
		m, _ := f.send(t, question("rollcall", dns.TypeSOA).SetEdns0(512, do), false)
		require.Equal(t, do, m.IsEdns0().Do())
	}
}

func many(n int) (out []*naming.Registration) {
	for k := range n {
		out = append(out, at(fmt.Sprintf("127.1.%d.%d", k/250, k%250), 80, 1))
	}
	return out
}

func TestAnswers_RespectTheSize(t *testing.T) {
	f := newFixture(t)
	f.set(plain("a"), many(500)...)
	for _, kind := range []uint16{dns.TypeA, dns.TypeSRV} {
		for offer, limit := range map[uint16]int{0: 512, 100: 512, 1000: 1000, 1232: 1232, 65535: 1232} {
			request := question("a.svc.rollcall", kind)
			if offer > 0 {
				request.SetEdns0(offer, false)
			}
			m, size := f.send(t, request, false)
			require.True(t, m.Truncated)
			require.LessOrEqual(t, size, limit)
			require.Greater(t, size, limit-64, "as many as fit")
			require.Equal(t, offer > 0, m.IsEdns0() != nil)
			m, _ = f.send(t, request, true)
			require.False(t, m.Truncated)
			require.Len(t, dns.Dedup(m.Answer, nil), 500)
		}
	}
	f.set(plain("a"), many(10)...)
	m := f.ask(t, "a.svc.rollcall", dns.TypeSRV)
	require.Less(t, len(m.Extra), 10)
	require.False(t, m.Truncated, "only additional records are missing")
	f.set(plain("a"), many(5000)...)
	m, size := f.send(t, question("a.svc.rollcall", dns.TypeA), true)
	require.True(t, m.Truncated)
	require.LessOrEqual(t, size, dns.MaxMsgSize)
}

func TestAnswers_AreShuffled(t *testing.T) {
	f := newFixture(t)
	f.set(plain("a"), many(40)...) // more than fit
	first := make(map[string]bool)
	for range 2000 {
		first[f.ask(t, "a.svc.rollcall", dns.TypeA).Answer[0].String()] = true
	}
	require.Len(t, first, 40)
}

func FuzzRespond(f *testing.F) {
	s := newFixture(f)
	s.set(plain("a.b"), append(many(200), at("::1", 80, 0.5), at("localhost", 80, 1))...)
	for _, name := range []string{"rollcall", "a.b.svc.rollcall", "_a.b._tcp.default_group.grp.public.ns.rollcall", "127-0-0-1.addr.rollcall"} {
		for _, m := range []*dns.Msg{question(name, dns.TypeA), question(name, dns.TypeSRV).SetEdns0(1232, true)} {
			packet, err := m.Pack()
			require.NoError(f, err)
			f.Add(packet)
		}
	}
	f.Fuzz(func(t *testing.T, packet []byte) {
		answer := s.respond(packet, false)
		if len(packet) < headerSize || packet[2]&0x80 != 0 {
			require.Nil(t, answer)
			return
		}
		require.NoError(t, new(dns.Msg).Unpack(answer), "a panic leaves no answer")
		require.Equal(t, packet[:2], answer[:2])
		limit := dns.MinMsgSize
		if offers := offersOf(packet); len(offers) > 0 {
			limit = min(max(limit, int(offers[0].UDPSize())), maxDatagram)
		}
		require.LessOrEqual(t, len(answer), limit)
	})
}
