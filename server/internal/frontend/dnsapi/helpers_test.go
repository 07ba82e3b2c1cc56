package dnsapi

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
)

const wait = 30 * time.Second

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fixture is a server over a registry whose services the test sets. Package server tests the real one.
type fixture struct {
	*Server
	status              problemtest.Status
	starting, returning error
	leaderless          bool

	mu       sync.Mutex
	services map[naming.ServiceKey]naming.Service
}

func newFixture(tb testing.TB, changes ...func(*Config)) *fixture {
	tb.Helper()
	cfg := Config{Address: "127.0.0.1:0", Namespaces: []string{"public", "Prod"}, TTL: 5 * time.Second}
	for _, change := range changes {
		change(&cfg)
	}
	log, status := problemtest.Part()
	f := &fixture{status: status, services: make(map[naming.ServiceKey]naming.Service)}
	var err error
	f.Server, err = New(cfg, f, func() bool { return !f.leaderless }, log, prometheus.NewRegistry())
	require.NoError(tb, err)
	tb.Cleanup(func() { require.NoError(tb, f.Close()) })
	return f
}

func (f *fixture) Ready() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.starting
}

func (f *fixture) ListsReady() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.returning
}

func (*fixture) Withholds(*naming.ServiceInfo) bool { return false }

func (f *fixture) setReadiness(starting, returning error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.starting, f.returning = starting, returning
}

func (f *fixture) Search(naming.Search) []naming.ServiceKey { return nil }

func (f *fixture) Namespaces() []naming.Namespace   { return []naming.Namespace{{ID: "dev"}} }
func (f *fixture) NamespacesWithServices() []string { return nil }

func (f *fixture) Populated(k naming.ServiceKey) bool {
	s, _ := f.Service(k)
	return len(s.Instances) > 0
}

func (f *fixture) Service(k naming.ServiceKey) (naming.Service, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	s, ok := f.services[k]
	return s, ok
}

func (f *fixture) ServiceInfo(k naming.ServiceKey, filter naming.Filter) *naming.ServiceInfo {
	s, _ := f.Service(k)
	return filter.View(&s)
}

func (f *fixture) put(s naming.Service) {
	f.mu.Lock()
	f.services[s.Key] = s
	f.mu.Unlock()
	f.Changed(s.Key)
}

func (f *fixture) set(k naming.ServiceKey, instances ...*naming.Registration) {
	f.put(naming.Service{Key: k, Instances: instances})
}

func key(namespace, group, name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: group, Name: name}
}

func plain(name string) naming.ServiceKey { return key("public", naming.DefaultGroup, name) }

func at(host string, port int, weight float64) *naming.Registration {
	i := naming.NewRegistration(host, port)
	i.Weight = weight
	return &i
}

func question(name string, kind uint16) *dns.Msg {
	return new(dns.Msg).SetQuestion(dns.Fqdn(name), kind)
}

// send returns the answer to a request and its size.
func (f *fixture) send(t *testing.T, request *dns.Msg, overTCP bool) (*dns.Msg, int) {
	t.Helper()
	packet, err := request.Pack()
	require.NoError(t, err)
	packet = f.respond(packet, overTCP)
	m := new(dns.Msg)
	require.NoError(t, m.Unpack(packet))
	require.Equal(t, request.Id, m.Id)
	return m, len(packet)
}

func (f *fixture) ask(t *testing.T, name string, kind uint16) *dns.Msg {
	t.Helper()
	m, _ := f.send(t, question(name, kind), false)
	return m
}

// expect requires the response code and the data of the records in any order. A negative answer must
// have the SOA, which lets resolvers keep it for a second.
func (f *fixture) expect(t *testing.T, name string, kind uint16, code int, want ...string) {
	t.Helper()
	m := f.ask(t, name, kind)
	require.Equal(t, dns.RcodeToString[code], dns.RcodeToString[m.Rcode], name)
	require.ElementsMatch(t, want, data(m.Answer), name)
	require.Equal(t, code == dns.RcodeSuccess || code == dns.RcodeNameError, m.Authoritative, name)
	if m.Authoritative && len(want) == 0 {
		require.Len(t, m.Ns, 1, name)
		require.EqualValues(t, 1, m.Ns[0].Header().Ttl)
		require.EqualValues(t, 1, m.Ns[0].(*dns.SOA).Minttl)
	}
}

func data(records []dns.RR) (out []string) {
	for _, r := range records {
		out = append(out, strings.TrimPrefix(r.String(), r.Header().String()))
	}
	return out
}
