package links

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/protocol/copies"
	"rollcall/server/internal/cluster/fanout"
)

func TestBoard_PassesRecentCoverageBetweenNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := new(fixture)
		f.nodes = map[string]*fanout.Nodes{"n1": fanout.New("n1", peers{f, "n2"}), "n2": fanout.New("n2", peers{f, "n1"})}
		n1, n2 := NewBoard(f.nodes["n1"]), NewBoard(f.nodes["n2"])
		posted := copies.Coverage{Namespace: "shop", From: 7, Age: time.Second, Current: map[uint64]uint64{1: 0, 2: 9}}
		require.Empty(t, n1.Exchange(t.Context(), "a", posted).By)
		ask := func(namespace string) []copies.Coverage {
			return n2.Exchange(t.Context(), "b", copies.Coverage{Namespace: namespace, Others: []uint64{1, 3}}).By
		}
		time.Sleep(2 * time.Second)
		require.Equal(t, []copies.Coverage{{From: 7, Age: 3 * time.Second, Current: map[uint64]uint64{1: 0}}}, ask("shop"))
		require.Empty(t, ask("bank"))
		time.Sleep(coverageLifetime)
		require.Empty(t, ask("shop"))
	})
}

func TestReadCoverage_AdmitsAFullConnectionAndNoBadInput(t *testing.T) {
	full := copies.Coverage{Namespace: "shop", Current: make(map[uint64]uint64)}
	for n := range uint64(copies.MaxServices) {
		full.Current[math.MaxUint64-n] = math.MaxUint64
	}
	body, err := json.Marshal(full)
	require.NoError(t, err)
	read, err := ReadCoverage(body)
	require.NoError(t, err)
	require.Equal(t, full, read)
	for _, bad := range []string{`{`, `null`, `{"namespace":"a b"}`, string(body) + strings.Repeat(" ", copies.MaxReport)} {
		_, err := ReadCoverage([]byte(bad))
		require.Error(t, err)
	}
}
