package fleet

import (
	"net"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// TestNacos shows whether a fault is the SDK's own. Three proxies in front of one Nacos stand in for the nodes.
// Nacos sees their connections close and removes providers at once, so only invariant 2 is judged.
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
		{"batch", func(s *scene) {
			proxies(s, 3)
			batch(s)
		}},
	})
}
