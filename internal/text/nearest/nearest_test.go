package nearest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/text/nearest"
)

func TestNameAndTypo(t *testing.T) {
	t.Parallel()
	names := []string{"port", "Orders", "border", "payment-gateway", "订单"}
	for _, c := range []struct {
		typed      string
		edits      int
		name, typo string
	}{
		{"ORDERS", 1, "Orders", "Orders"},
		{"order", 1, "Orders", "Orders"}, // border is as near, but later
		{"prot", 1, "port", ""},
		{"prot", 2, "port", "port"},
		{"paymentgatway", 1, "payment-gateway", "payment-gateway"},
		{"订", 1, "订单", "订单"},
		{strings.Repeat("y", 1<<20), 2, "payment-gateway", ""},
	} {
		require.Equal(t, c.name, nearest.Name(c.typed, names), "%.20s", c.typed)
		require.Equal(t, c.typo, nearest.Typo(c.typed, names, c.edits), "%.20s", c.typed)
	}
	require.Empty(t, nearest.Name("port", nil))
}

func TestSort_NearestFirstAndStable(t *testing.T) {
	t.Parallel()
	names := []string{"public", "prod2", "prod1", "PROD"}
	nearest.Sort("prod", names)
	require.Equal(t, []string{"PROD", "prod2", "prod1", "public"}, names)
}
