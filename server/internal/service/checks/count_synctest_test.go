package checks

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestStateCounts_RandomChanges_MatchAScan(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		random, seen := rand.New(rand.NewPCG(1, 2)), make(map[string]bool)
		classes := []Class{Passed, Passed, Failed, NoAnswer}
		for range 1000 {
			i := instanceAt(fmt.Sprint("s", random.IntN(2)), fmt.Sprint("127.0.0.", 1+random.IntN(4)), 80)
			switch random.IntN(6) {
			case 0:
				f.register(i)
			case 1:
				f.deregister(i)
			case 2:
				f.set(f.own, classes[random.IntN(4)], i)
				f.set(f.peer, classes[random.IntN(4)], i)
			default:
				time.Sleep(time.Duration(random.IntN(6000)) * time.Millisecond)
			}
			synctest.Wait()
			scanned, counted := make(map[string]int), make(map[string]int)
			f.checker.mu.Lock()
			f.checker.targets.Ascend(func(x *target) bool {
				scanned[x.state()]++
				seen[x.state()] = true
				return true
			})
			for state, n := range f.checker.byState {
				if n != 0 {
					counted[state] = n
				}
			}
			f.checker.mu.Unlock()
			require.Equal(t, scanned, counted)
		}
		for _, state := range []string{api.CheckWaiting, api.CheckUp, api.CheckDown, api.CheckDisputed} {
			require.True(t, seen[state], "the sequence reaches the state %s", state)
		}
	})
}
