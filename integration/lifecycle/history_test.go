package lifecycle

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"
)

// moment is a time since the start of the history.
type moment = time.Duration

// never is later than all moments, and leaves room for additions.
const never moment = math.MaxInt64 / 2

// kind is the way in which the processes at an address register. It is also the name of their service.
type kind string

const (
	overGRPC   kind = "grpc"
	overHTTP   kind = "http"
	persistent kind = "persistent"
)

// address is used by one process after another.
type address struct {
	kind        kind
	ip          string
	overlapping bool // a successor registers before its predecessor deregisters
	lives       []*life
}

// life is one process at an address. Only its own goroutine writes it.
type life struct {
	id              string
	began           moment
	registrations   []*request
	deregistrations []*request // all but the last one have failed
	disables        []*request
	gaps            []*gap
	connected       []moment // when it opened its gRPC connections
}

// request is one attempt at one node. One that is not acknowledged may still have taken effect.
type request struct {
	node         int
	sent, done   moment
	acknowledged bool
	version      int // of the metadata of a registration
}

func firstSent(requests []*request) moment {
	if len(requests) == 0 {
		return never
	}
	return requests[0].sent
}

// gap lasts from the loss of a gRPC connection until the client has registered again, which can be never.
type gap struct {
	node     int
	from, to moment
	byNode   bool // the node ended the connection, or asked the client to move
}

type faultKind string

const (
	kill      faultKind = "kill"
	stop      faultKind = "stop"
	pause     faultKind = "pause"
	partition faultKind = "partition"
)

// fault concerns one node, or the two nodes of a partition. A kill or a stop lasts until the node is ready again.
type fault struct {
	kind     faultKind
	nodes    []int
	from, to moment
}

// list is the answer of a ready node for one service. It was computed between sent and done.
type list struct {
	kind       kind
	node, run  int
	sent, done moment
	entries    map[string][]entry // by IP address
}

// entry is the metadata of a listed instance.
type entry struct {
	Life    string `json:"life"`
	Version int    `json:"version,string"`
}

// event is a line of the printed history.
type event struct {
	at   moment
	ip   string // empty: it concerns all addresses
	text string
}

// history is all that the judge knows. The judge reads it after the clients have stopped.
type history struct {
	start     time.Time
	addresses []*address

	mu     sync.Mutex
	faults []*fault
	lists  []list
	events []event
}

func newHistory() *history {
	h := &history{start: time.Now()}
	add := func(count int, k kind, overlapping bool) {
		for range count {
			ip := fmt.Sprint("127.0.1.", len(h.addresses)+1)
			h.addresses = append(h.addresses, &address{kind: k, ip: ip, overlapping: overlapping})
		}
	}
	add(6, overGRPC, false)
	add(2, overGRPC, true)
	add(5, overHTTP, false)
	add(3, persistent, false)
	return h
}

func (h *history) now() moment { return time.Since(h.start) }

func nodeName(node int) string { return fmt.Sprint("n", node+1) }

func (h *history) note(ip, format string, args ...any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events = append(h.events, event{h.now(), ip, fmt.Sprintf(format, args...)})
}

func (h *history) beginFault(k faultKind, nodes ...int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.faults = append(h.faults, &fault{kind: k, nodes: nodes, from: h.now(), to: never})
}

// endFaults ends the faults of these kinds that concern a node.
func (h *history) endFaults(node int, kinds ...faultKind) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, f := range h.faults {
		if f.to == never && slices.Contains(f.nodes, node) && slices.Contains(kinds, f.kind) {
			f.to = h.now()
		}
	}
}

func (h *history) addList(l list) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lists = append(h.lists, l)
}

func (h *history) format(include func(event) bool) string {
	var text strings.Builder
	for _, e := range h.events {
		if include(e) {
			fmt.Fprintf(&text, "%8.3f %-10s %s\n", e.at.Seconds(), e.ip, e.text)
		}
	}
	return text.String()
}
