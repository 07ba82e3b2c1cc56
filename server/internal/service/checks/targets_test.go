package checks

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"unique"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/server/internal/service/probe"
)

func TestIndex_AgreesWithAMap(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 0)) //nolint:gosec // repeatable
	kinds := []unique.Handle[probe.Settings]{probe.SettingsOf(naming.Checker{Type: naming.CheckTCP}), probe.SettingsOf(naming.Checker{Type: naming.CheckHTTP})}
	x, model := newIndex(), make(map[probe.Endpoint]*target)
	for range 2000 {
		e := probe.Endpoint{Host: fmt.Sprint("10.0.0.", rnd.IntN(30)), Port: uint16(rnd.IntN(5)), Settings: kinds[rnd.IntN(len(kinds))]}
		got := x.at(e)
		require.Equal(t, e, got.endpoint())
		if want := model[e]; want != nil {
			require.Same(t, want, got)
		}
		siblings := slices.Collect(x.siblings(got))
		for _, o := range model {
			require.Equal(t, o.ip == e.Host, o.host == got.host)
			require.Equal(t, o.ip == e.Host && o != got, slices.Contains(siblings, o))
		}
		if model[e] = got; rnd.IntN(2) == 0 {
			x.Delete(got)
			delete(model, e)
		}
		require.Equal(t, len(model), x.Len())
	}
}
