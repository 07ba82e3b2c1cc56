package history

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

// application generates the history of one service.
type application struct {
	*fixture
	rand     *rand.Rand
	service  naming.ServiceKey
	orderly  float64           // the share of its stops at which it deregisters
	silence  consistency.Cause // of its other ends
	pods     bool              // each process has a new address
	running  []process
	sequence int
}

type process struct {
	publisher string
	port      int
}

func (a *application) sleep(least, most time.Duration) {
	time.Sleep(least + time.Duration(a.rand.Int64N(int64(most-least))))
}

// launch starts a process at a port, or at a new one if that is 0.
func (a *application) launch(port int) {
	a.sequence++
	if port == 0 {
		port = a.sequence
	}
	p := process{strconv.Itoa(a.sequence), port}
	a.running = append(a.running, p)
	a.publish(a.service, p.publisher, 0, at(port))
}

// end ends the oldest process, and returns its port.
func (a *application) end(cause consistency.Cause) int {
	p := a.running[0]
	a.running = a.running[1:]
	a.publish(a.service, p.publisher, cause)
	return p.port
}

func (a *application) stopOne() int {
	if a.rand.Float64() < a.orderly {
		return a.end(consistency.CauseClient)
	}
	return a.end(a.silence)
}

// roll replaces all processes, some at a time.
func (a *application) roll() {
	batch := 1 + a.rand.IntN(max(1, len(a.running)/2))
	for left := len(a.running); left > 0; left -= batch {
		var ports []int
		for range min(batch, left) {
			if a.pods {
				a.launch(0)
			}
			ports = append(ports, a.stopOne())
		}
		a.sleep(5*time.Second, 2*time.Minute)
		for _, port := range ports {
			if !a.pods {
				a.launch(port)
			}
		}
	}
}

func (a *application) scale() {
	for size := 1 + a.rand.IntN(12); len(a.running) != size; a.sleep(0, 5*time.Second) {
		if len(a.running) < size {
			a.launch(0)
		} else {
			a.stopOne()
		}
	}
}

// reconnect moves all clients, as a restart of a node or a rebalancing does. Some are too late.
func (a *application) reconnect() {
	for range len(a.running) {
		if a.rand.IntN(5) > 0 {
			a.launch(a.end(consistency.CauseRegisteredElsewhere))
			continue
		}
		port := a.end(consistency.CauseNodeLost)
		a.sleep(0, time.Minute)
		a.launch(port)
	}
}

// link adds copies from another registry, and loses them with the link's connection.
func (a *application) link() {
	var copied []*naming.Registration
	for port := range 20 {
		copied = append(copied, at(60_000+port).With(func(i *naming.Registration) { i.ID = naming.CopySuffix }))
	}
	a.publish(a.service, "link", 0, copied...)
	a.sleep(time.Second, time.Minute)
	a.publish(a.service, "link", consistency.CauseConnectionClosed)
}

// live runs some hours without a fault. It leaves at least four processes.
func (a *application) live() {
	for range 4 {
		a.launch(0)
	}
	a.roll()
	for range 8 {
		// Three deployments in 20 minutes, in place and without deregistering, cannot be told from a crash loop.
		a.sleep(restartSpan/2+time.Minute, restartSpan)
		[]func(){a.roll, a.roll, a.scale, a.scale, a.reconnect, a.link}[a.rand.IntN(6)]()
	}
	for len(a.running) < 4 {
		a.launch(0)
	}
}

func (a *application) loseMost() {
	for range len(a.running) - 1 - a.rand.IntN((len(a.running)-1)/2) {
		a.end(a.silence)
		a.sleep(0, 10*time.Second)
	}
	time.Sleep(2 * lossDelay)
}

func (a *application) crashLoop() {
	port := a.end(a.silence)
	for delay := 10 * time.Second; delay < 5*time.Minute; delay *= 2 { // as in Kubernetes
		time.Sleep(delay)
		a.publish(a.service, "loop", 0, at(port))
		a.sleep(2*time.Second, 3*time.Minute)
		a.publish(a.service, "loop", a.silence)
	}
}

// outcome counts the histories of one kind by the worst thing that was reported.
type outcome struct{ warnings, notices, nothing int }

// check runs the histories of some seeds at the same time, and looks at the incidents as often as a node does.
func check(t *testing.T, seeds int, orderly float64, fault func(*application)) (o outcome) {
	t.Helper()
	run(t, func(_ *testing.T, f *fixture) {
		n1 := f.start("n1")
		var histories sync.WaitGroup
		for seed := range seeds {
			a := &application{fixture: f, rand: rand.New(rand.NewPCG(uint64(seed), 0)), service: named(fmt.Sprint(seed)), orderly: orderly}
			a.pods, a.silence = seed%2 == 0, consistency.CauseConnectionClosed
			if seed%3 == 0 {
				a.silence = consistency.CauseHeartbeatExpired
			}
			histories.Go(func() {
				a.live()
				if fault != nil {
					fault(a)
				}
			})
		}
		doneCh := make(chan struct{})
		go func() {
			histories.Wait()
			close(doneCh)
		}()
		warned := make(map[naming.ServiceKey]bool)
		for running := true; running; {
			select {
			case <-doneCh:
				running = false
			case <-time.After(10 * time.Second):
			}
			for _, found := range n1.Incidents() {
				warned[found.Service] = warned[found.Service] || found.Certain || found.Code == api.ProblemInstancesRestarting
			}
		}
		for _, warning := range warned {
			if warning {
				o.warnings++
			}
		}
		o.notices, o.nothing = len(warned)-o.warnings, seeds-len(warned)
	})
	t.Logf("%d histories: %+v", seeds, o)
	return o
}

func TestChecker_CountsFalseWarningsAndMisses(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	const seeds = 40
	t.Run("always deregisters", func(t *testing.T) { require.Equal(t, outcome{nothing: seeds}, check(t, seeds, 1, nil)) })
	t.Run("never deregisters", func(t *testing.T) { require.Zero(t, check(t, seeds, 0, nil).warnings) })
	t.Run("deregisters at random", func(t *testing.T) {
		histories, percent := 400, 2 // so few cannot tell 0.7% from 1%
		if os.Getenv("ROLLCALL_LONG") != "" {
			histories, percent = 10_000, 1
		}
		require.Less(t, check(t, histories, 0.5, nil).warnings, histories*percent/100)
	})
	t.Run("loss", func(t *testing.T) { require.Equal(t, seeds, check(t, seeds, 1, (*application).loseMost).warnings) })
	t.Run("loss without evidence", func(t *testing.T) {
		require.Equal(t, outcome{notices: seeds}, check(t, seeds, 0, (*application).loseMost))
	})
	t.Run("crash loop", func(t *testing.T) { require.Equal(t, seeds, check(t, seeds, 0, (*application).crashLoop).warnings) })
}
