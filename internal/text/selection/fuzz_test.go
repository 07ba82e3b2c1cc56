package selection

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
)

func FuzzParse(f *testing.F) {
	f.Add("10.0.0.1:80,[::1]", "zone=a,!x", "a,b")
	f.Add("", ",", "")
	f.Fuzz(func(t *testing.T, address, selector, cluster string) {
		if _, err := Parse(api.InstanceFilter{Address: address, Selector: selector, Cluster: cluster}); err != nil {
			require.ErrorAs(t, err, new(*naming.InvalidError))
		}
	})
}
