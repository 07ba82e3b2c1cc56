package persistent

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	. "rollcall/integration"
)

// history records the operations of clients on the persistent instances and the configurations of a cluster.
type history struct {
	began   time.Time
	values  atomic.Int64
	checked sync.Once

	mu        sync.Mutex
	all       map[string][]porcupine.Operation // by subject
	known     map[string]cell                  // the last acknowledged write to each subject
	instances int                              // operations
	configs   int
}

// clients start two clients on each node, which write and read until stop is closed. At
// each turn they continue with new subjects, so that unknown results do not accumulate.
// The history is checked also if the test ends early.
func (h *history) clients(t *testing.T, c *Cluster, turn *atomic.Int64, stop <-chan struct{}) (wait func()) {
	t.Helper()
	seed := TestSeed(t)
	h.all, h.known = make(map[string][]porcupine.Operation), make(map[string]cell)
	var wg sync.WaitGroup
	for client := range 2 * len(c.Nodes) {
		wg.Go(func() {
			random := rand.New(rand.NewPCG(seed, uint64(client)))
			node := c.Nodes[client%len(c.Nodes)]
			for {
				select {
				case <-stop:
					return
				case <-t.Context().Done():
					return
				case <-time.After(time.Duration(random.IntN(20)) * time.Millisecond):
				}
				h.do(client, node, h.choose(random, turn.Load()))
			}
		})
	}
	t.Cleanup(func() {
		wg.Wait()
		h.check(t)
	})
	return wg.Wait
}

func (h *history) choose(random *rand.Rand, turn int64) act {
	a := act{config: random.IntN(2) == 0, read: random.IntN(2) == 0}
	if !a.read && random.IntN(4) > 0 { // every fourth write is a removal
		a.value = int(h.values.Add(1))
	}
	if !a.config {
		a.subject = fmt.Sprintf("history-%d-%d", turn, random.IntN(4))
		return a
	}
	a.subject = fmt.Sprintf("history-%d-%d.yaml", turn, random.IntN(2)) // few, so that writers compete
	h.mu.Lock()
	defer h.mu.Unlock()
	switch choice := random.IntN(3); {
	case a.read:
		a.local = choice == 0
	case choice == 0:
		a.condition, a.expected = ifNumber, h.known[a.subject].live()
	case choice == 1 && a.value != 0:
		a.condition, a.expected = ifChecksum, h.known[a.subject].value
	}
	return a
}

// goesOn waits for so many further operations on instances, and on configurations.
func (h *history) goesOn(t *testing.T, operations int) {
	t.Helper()
	count := func() (instances, configs int) {
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.instances, h.configs
	}
	instancesBefore, configsBefore := count()
	Eventually(t, Secs(30), func() error {
		instances, configs := count()
		if n := min(instances-instancesBefore, configs-configsBefore); n < operations {
			return fmt.Errorf("%d of %d operations", n, operations)
		}
		return nil
	})
}

// do makes one operation and records it, unless it says nothing about the state.
func (h *history) do(client int, n *Node, a act) {
	call := time.Since(h.began)
	got, ok := a.interpret(a.send(n))
	if !ok {
		return
	}
	o := porcupine.Operation{ClientId: client, Input: a, Output: got, Call: int64(call), Return: int64(time.Since(h.began))}
	if got.unknown {
		o.Return = math.MaxInt64
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all[a.subject] = append(h.all[a.subject], o)
	if !a.config {
		h.instances++
		return
	}
	h.configs++
	if got.number != 0 {
		h.known[a.subject] = cell{a.value, got.number}
	}
}

// check requires that the operations on each subject could have happened in one order, each at
// one moment between its call and its return. Further calls do nothing.
func (h *history) check(t *testing.T) {
	t.Helper()
	h.checked.Do(func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		results := make(map[string]int)
		for subject, operations := range h.all {
			if result := porcupine.CheckOperationsTimeout(cellModel(), operations, 2*time.Minute); result != porcupine.Ok {
				t.Errorf("the history of %s is not linearizable (%s):\n%s", subject, result, describeHistory(operations))
			}
			for _, o := range operations {
				if a, got := o.Input.(act), o.Output.(actResult); !a.read {
					results[strings.TrimSpace(string(a.condition)+" "+got.kind())]++
				}
			}
		}
		t.Logf("%d operations on instances and %d on configurations; writes: %v", h.instances, h.configs, results)
	})
}

// describeHistory lists operations in the order of their calls.
func describeHistory(operations []porcupine.Operation) string {
	var text strings.Builder
	byCall := func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) }
	for _, o := range slices.SortedFunc(slices.Values(operations), byCall) {
		end := time.Duration(o.Return).String()
		if o.Return == math.MaxInt64 {
			end = "any time"
		}
		fmt.Fprintf(&text, "client %d, %v to %s: %+v: %+v\n", o.ClientId, time.Duration(o.Call), end, o.Input, o.Output)
	}
	return text.String()
}

// A partitioned leader, also one that still receives but cannot send, must not acknowledge
// a write that is lost, nor answer a consistent read with old data.
func TestPersistent_HistoriesUnderPartitions(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	h := &history{began: time.Now()}
	var turn atomic.Int64
	stop := make(chan struct{})
	waitClients := h.clients(t, c, &turn, stop)
	turns := 3
	if FullSize() {
		turns = 12
	}
	for n := range turns {
		turn.Add(1)
		leader := c.AwaitLeader(t)
		others := c.Followers(t)
		if n%2 == 0 {
			network.Isolate(t, leader, c.Nodes...)
		} else {
			for _, other := range others {
				network.CutOneWay(t, leader, other)
			}
		}
		Eventually(t, Secs(20), func() error { // the others go on
			r, err := others[0].TryRaw(http.MethodPost, V1Instance,
				Persistent(Service{Name: "probe"}.At("10.0.0.1", 80)).Encode(), "")
			if err == nil && r.Status != http.StatusOK {
				err = fmt.Errorf("%d %s", r.Status, r.Body)
			}
			return err
		})
		h.goesOn(t, 60)
		r, err := leader.TryRaw(http.MethodGet, V1List, Consistent(Params{"serviceName": "probe"}).Encode(), "")
		if err == nil && r.Status == http.StatusOK && !strings.Contains(r.Body, "10.0.0.1") {
			t.Errorf("a leader that was cut off shows old data: %s", r.Body)
		}
		network.Heal(t)
		h.goesOn(t, 60)
	}
	close(stop)
	waitClients()
	h.check(t)
	c.Settle(t)
}
