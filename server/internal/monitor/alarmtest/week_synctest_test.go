package alarmtest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/storetest"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/overview"
	"rollcall/server/internal/monitor/recipients"
)

const workingTime = 40 * time.Hour

// week is a node with its applications.
type week struct {
	t        *testing.T
	log      *problem.Reporter
	store    *storetest.Fake
	configs  *appconfig.Store
	readers  *recipients.Log
	history  *history.Tracker
	reporter *overview.Reporter

	sessions, beating, uncalled sync.Map // the node reads them
	scenes                      sync.WaitGroup

	mu        sync.Mutex // a scene holds it unless it waits
	apps      []*application
	versions  map[naming.ServiceKey]version
	sequence  int
	lastScene map[*application]string
}

func (w *week) check(err error) {
	if err != nil {
		w.t.Error(err)
	}
}

func (w *week) after(d time.Duration, do func()) {
	w.scenes.Go(func() {
		time.Sleep(d)
		w.mu.Lock()
		defer w.mu.Unlock()
		do()
	})
}

// populate starts 175 services in production, 5 jobs and 20 laptops. Each service has been deployed twice, and
// the team has muted each job.
func (w *week) populate(random *rand.Rand) {
	w.publish(sharedConfig())
	for n := range 200 {
		a := &application{
			week: w, rand: rand.New(rand.NewPCG(random.Uint64(), 0)), job: n < 5,
			key:         naming.ServiceKey{Namespace: "prod", Group: naming.DefaultGroup, Name: strconv.Itoa(n)},
			deregisters: random.IntN(100) < 70, http: random.IntN(100) < 20, inPlace: random.IntN(100) < 25,
		}
		if n >= 180 {
			a.key.Namespace = "dev"
		}
		w.apps = append(w.apps, a)
		w.publish(a.key)
		w.after(time.Hour, func() {
			switch {
			case a.job:
				a.resize(1)
				a.resize(0)
				a.wait(60, 600)
				w.mute(a.key)
			case inProduction(a):
				a.resize(2 + a.rand.IntN(9))
				for range 2 {
					a.wait(1800, 3600)
					a.deploy()
				}
			}
		})
	}
	w.scenes.Wait()
	time.Sleep(time.Hour)
}

// schedule plays a scene at its rate, each time with an application that is in no other scene.
func (w *week) schedule(s scene, seed int, random *rand.Rand) {
	for range int(s.perWeek*float64(seed+1)) - int(s.perWeek*float64(seed)) {
		at, choice := time.Duration(random.Int64N(int64(workingTime))), random.Int()
		w.after(at, func() {
			free := slices.DeleteFunc(slices.Clone(w.apps), func(a *application) bool { return a.busy || !s.fits(a) })
			if len(free) == 0 {
				return
			}
			a := free[choice%len(free)]
			a.busy, w.lastScene[a] = true, s.name
			s.play(a)
			a.repair()
			a.busy = false
		})
	}
}

func TestWeeks(t *testing.T) {
	if os.Getenv("ROLLCALL_SIM_WEEKS") == "" {
		t.Skip("SKIP: make test-alarms runs this test")
	}
	weeks, err := strconv.Atoi(os.Getenv("ROLLCALL_SIM_WEEKS"))
	require.NoError(t, err)
	total := &score{counts: make(map[string]int)}
	t.Run("seed", func(t *testing.T) {
		for seed := range weeks {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { playWeek(t, seed, total) })
			})
		}
	})
	t.Logf("%d weeks:\n%s", weeks, total)
	require.Zero(t, total.counts[innocentUndo])
	require.Zero(t, total.counts[falseOver])
	require.LessOrEqual(t, total.counts[falseStatus], weeks)
	require.LessOrEqual(t, total.counts[falseChat], weeks)
	require.LessOrEqual(t, total.counts[falseAlert], weeks)
	require.GreaterOrEqual(t, 100*total.counts[inTime], 95*total.counts[allIncidents])
	require.Positive(t, total.counts[rightUndo])
	require.Positive(t, total.counts[rightOver])
}

func playWeek(t *testing.T, seed int, total *score) {
	t.Helper()
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	w := &week{t: t, versions: make(map[naming.ServiceKey]version), lastScene: make(map[*application]string)}
	j := &judge{week: w, score: total, seen: make(map[string]time.Time)}
	w.startNode(t, j)
	w.populate(random)
	for _, s := range slices.Concat(ordinaryLife(), incidents()) {
		w.schedule(s, seed, random)
	}
	j.watch()
}
