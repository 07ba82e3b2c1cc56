package naming

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVisibility_ShowsOnlyWhatWasAllowed(t *testing.T) {
	isOrders := func(k ServiceKey) bool { return k.Name == "orders" }
	always := func(ServiceKey) bool { return true }
	for name, c := range map[string]struct {
		v                    Visibility
		orders, billing, all bool
	}{
		"zero value":           {v: Visibility{}},
		"zero value, narrowed": {v: Visibility{}.Narrow(always)},
		"nil function":         {v: VisibleIf(nil)},
		"function":             {v: VisibleIf(isOrders).Narrow(always), orders: true},
		"all":                  {v: AllVisible().Narrow(nil), orders: true, billing: true, all: true},
		"all, narrowed":        {v: AllVisible().Narrow(isOrders), orders: true},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, c.orders, c.v.Shows(ServiceKey{Name: "orders"}))
			require.Equal(t, c.billing, c.v.Shows(ServiceKey{Name: "billing"}))
			require.Equal(t, c.all, c.v.ShowsAll())
		})
	}
}
