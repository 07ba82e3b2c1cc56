package applied

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"ListMs":1,"Kept":[{},{}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if r, ok := Decode(text); ok {
			require.LessOrEqual(t, len(r.Kept), MaxKept)
		}
	})
}
