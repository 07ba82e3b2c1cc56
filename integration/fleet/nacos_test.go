package fleet

import (
	"net"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// TestNacos shows whether a fault is the SDK's own. Three proxies in front of one Nacos stand in for the nodes.
// Nacos sees their connections close and removes providers at once, so only invariant 2 and known faults are judged.
func TestNacos(t *testing.T) {
	address := os.Getenv("ROLLCALL_TEST_NACOS")
	if address == "" {
		t.Skip("SKIP: ROLLCALL_TEST_NACOS is not set")
	}
	host, text, err := net.SplitHostPort(address)
	require.NoError(t, err)
	port, err := strconv.Atoi(text)
	require.NoError(t, err)
	nacos := integration.NodeAt(host, port)
	proxies := func(s *scene, n int) (all []*proxy) {
		s.use(s.t, nacos)
		for range n {
			p := startProxy(s.t, nacos)
			all, s.servers = append(all, p), append(s.servers, p.front.Addr())
		}
		return all
	}
	inTurn := func(after condition, hit, repair func(*proxy)) func(*scene) {
		return func(s *scene) {
			all := proxies(s, 3)
			s.launchAll()
			for _, p := range slices.Backward(all) {
				s.logf("hitting %s", p.front.Addr())
				s.changeDuring(func() { hit(p) })
				s.check(after)
				repair(p)
				s.check(returned)
			}
		}
	}
	runEvents(t, []event{
		{"kill", inTurn(crashed, func(p *proxy) { p.kill() }, (*proxy).start)},
		{"pause", inTurn(paused, func(p *proxy) { p.paused.Store(true) }, func(p *proxy) { p.paused.Store(false) })},
		{"all-down", func(s *scene) {
			p := proxies(s, 1)[0]
			s.outage(p.kill, p.start)
		}},
		{"start", func(s *scene) {
			proxies(s, 3)
			start(s)
		}},
		{"slow-answers", func(s *scene) { startBehindSlowAnswers(s, proxies(s, 1)[0]) }},
		{"batch", func(s *scene) {
			proxies(s, 3)
			batch(s)
		}},
	})
}

// startBehindSlowAnswers starts providers whose pushes overtake the answers to queries. On a busy machine, pushes and
// answers swap now and then in any event.
func startBehindSlowAnswers(s *scene, p *proxy) {
	s.change(s.t)
	var others []sdk
	for _, kind := range s.sdks {
		if kind.http {
			s.launch(kind)
		} else {
			others = append(others, kind)
		}
	}
	var interval time.Duration // Node.js has just started, and is about to query
	for _, kind := range others[:min(4, len(others))] {
		<-time.After(interval)
		p.holding.Store(true)
		<-time.After(interval)
		s.launch(kind)
		<-time.After(time.Second) // Nacos pushes after 0.5 s
		p.holding.Store(false)
		interval = seconds(11) // Java and Go store an answer only after an interval of their queries without a push
	}
	<-time.After(seconds(15)) // the next queries end the gaps
	s.requireWhole()
}
