package appconfig

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestCounts_RandomChanges_MatchTheList(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		random := rand.New(rand.NewPCG(1, 2))
		for range 400 {
			k := naming.ServiceKey{Namespace: fmt.Sprint("n", random.IntN(3)), Group: "g", Name: fmt.Sprint("c", random.IntN(3))}
			switch random.IntN(6) {
			case 0, 1, 2:
				require.NoError(t, s.set(t, k, Config{Content: fmt.Sprint(random.IntN(3))}, ""))
			case 3:
				require.NoError(t, s.Remove(t.Context(), k, Write{}))
			case 4: // as a restore does
				require.NoError(t, r.Update(t.Context(), consistency.Update{RecordKey: recordKey(k), Delete: true}))
			default:
				s.Reload()
			}
			synctest.Wait()
			all, err := s.Keys(t.Context(), Filter{Visible: naming.AllVisible()})
			require.NoError(t, err)
			listed := make(map[string]int)
			for _, c := range all {
				listed[c.Namespace]++
			}
			require.Equal(t, listed, s.Counts())
		}
	})
}
