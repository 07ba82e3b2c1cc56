package replica

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The test logs what one node sends to its peers while instances change, without the headers of the
// transport. The changes are spread evenly over the nodes.
func TestSimulate_Traffic(t *testing.T) {
	t.Parallel()
	if os.Getenv("ROLLCALL_LONG") == "" {
		t.Skip("SKIP: ROLLCALL_LONG=1 runs this test")
	}
	const clients, during = 2000, 5 * time.Second
	for _, rate := range []int{0, 100, 1000} {
		for _, nodes := range []int{3, 5, 9} {
			t.Run(fmt.Sprintf("changes=%d/nodes=%d", rate, nodes), func(t *testing.T) {
				s := newSim(1, nodes) // an odd seed has the default settings
				for _, n := range s.nodes {
					n.boots()
				}
				s.elect()
				s.runFor(5 * time.Second)
				for n := range clients {
					s.addClient(false)
					s.clients[n].svc = serviceKey("service-" + strconv.Itoa(n/10))
				}
				s.runFor(5 * time.Second)
				s.messages, s.bytes = 0, 0
				for range rate * int(during.Seconds()) {
					s.at(s.between(0, during), func() {
						c := s.clients[s.random.IntN(clients)]
						c.content++
						c.publish()
					})
				}
				s.runFor(during)
				messages := float64(s.messages) / float64(nodes) / during.Seconds()
				t.Logf("each node sends %.0f messages and %.1f KB a second", messages, float64(s.bytes)/1000/float64(nodes)/during.Seconds())
				// A second has two idle messages, and for each peer messages with changes 5 ms apart and their replies.
				require.LessOrEqual(t, messages, 3+2*float64(nodes-1)*min(200, float64(rate)/float64(nodes)))
				s.runFor(10 * time.Second)
				require.Empty(t, append(s.broken, s.unfinished()...))
			})
		}
	}
}
