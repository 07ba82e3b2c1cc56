package consistency

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCollection_AgreesWithAMap(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 0)) //nolint:gosec // repeatable
	texts := []string{"", "\x00", "a", "ab", "\xff\x80", strings.Repeat("a", 127), strings.Repeat("a", 128), strings.Repeat("b", 20_000)}
	text := func() string { return texts[rnd.IntN(len(texts))] }
	var c collection
	model := make(map[string]Record)
	for range 1000 {
		name, r := text(), Record{Version: rnd.Uint64() >> rnd.IntN(64), Value: []byte(text())}
		if model[name] = r; rnd.IntN(3) == 0 {
			r.Value = nil
			delete(model, name)
		}
		c = c.with(name, r.Version, r.Value)
		require.Len(t, c, len(model))
		for name, want := range model {
			n, found := c.search(name)
			require.True(t, found)
			version, value := c[n].content()
			require.Equal(t, want, Record{Version: version, Value: value})
		}
	}
}

// BenchmarkCollection_Insert adds and removes a record in the middle of 100,000.
func BenchmarkCollection_Insert(b *testing.B) {
	var c collection
	for n := range 100_000 {
		c = c.with(fmt.Sprintf("%05d", n), 1, []byte("{}"))
	}
	for b.Loop() {
		c = c.with("5", 1, []byte("{}")).with("5", 2, nil)
	}
}
