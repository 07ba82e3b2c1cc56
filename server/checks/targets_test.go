package checks

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"unique"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestIndex_AgreesWithAMap(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 0)) //nolint:gosec // repeatable
	kinds := []unique.Handle[settings]{settingsOf(naming.Checker{Type: naming.CheckTCP}), settingsOf(naming.Checker{Type: naming.CheckHTTP})}
	x, model := newIndex(), make(map[endpoint]*target)
	for range 2000 {
		e := endpoint{fmt.Sprint("10.0.0.", rnd.IntN(30)), uint16(rnd.IntN(5)), kinds[rnd.IntN(len(kinds))]}
		got := x.at(e)
		require.Equal(t, e, got.endpoint())
		if want := model[e]; want != nil {
			require.Same(t, want, got)
		}
		siblings := slices.Collect(x.siblings(got))
		for _, o := range model {
			require.Equal(t, o.ip == e.ip, o.host == got.host)
			require.Equal(t, o.ip == e.ip && o != got, slices.Contains(siblings, o))
		}
		if model[e] = got; rnd.IntN(2) == 0 {
			x.Delete(got)
			delete(model, e)
		}
		require.Equal(t, len(model), x.Len())
	}
}
