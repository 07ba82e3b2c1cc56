package access

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAddresses_OneCallerCannotTakeAll(t *testing.T) {
	a := NewAddresses()
	require.Positive(t, a.limit)
	a.limit = 2
	require.True(t, a.Add("a"))
	require.True(t, a.Add("a"))
	require.False(t, a.Add("a"))
	require.True(t, a.Add("b"))
	a.Remove("a")
	require.True(t, a.Add("a"))
	a.Remove("b")
	require.NotContains(t, a.open, "b")
}
