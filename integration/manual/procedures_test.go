package manual

import (
	"cmp"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestProcedures plays the functions of testdata/procedures.sh twice on one secured cluster, in a random order that
// ROLLCALL_TEST_SEED repeats.
func TestProcedures(t *testing.T) {
	t.Parallel()
	binary := binaryUnderTest(t)
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("ROLLCALL_TEST_SEED"), strconv.Itoa(rand.IntN(1e6))), 10, 64)
	require.NoError(t, err)
	order := slices.Repeat([]string{"change_setting", "rotate_ca", "rotate_secret", "rotate_keys", "replace_node", "recover"}, 2)
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(order), func(a, b int) { order[a], order[b] = order[b], order[a] })
	t.Logf("ROLLCALL_TEST_SEED=%d: %v", seed, order)

	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	sh := startPage(t, binary, root, "procedures.md")
	sh.do(t, step{command: "first_day"})
	for _, procedure := range order {
		for _, command := range []string{"publish", procedure, "check"} {
			sh.do(t, step{command: command})
		}
	}
}
