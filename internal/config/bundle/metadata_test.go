package bundle

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzScalar_QuotesLikeTheLibrary(f *testing.F) {
	for _, text := range []string{
		"", "a", "app.yaml", "DEFAULT_GROUP", "version 3 at 17 in dev of a-b; version 1", "True", "NULL", "nUll", "no", "Off", "y",
		"e3", "inf", "NaN", "a ", "a  b", "a - b", "a --- b", "a: b", "a #b", "1", "-a", ".inf", "2030-01-02", "\xff",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		want, err := encodeScalar(text)
		require.NoError(t, err)
		got, err := scalar(text)
		require.NoError(t, err)
		require.Equal(t, want, got)
		require.NotContains(t, got, "\n")
	})
}
