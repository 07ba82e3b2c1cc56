package selection

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestParse_SelectorAtAndBeyondItsLimits(t *testing.T) {
	t.Parallel()
	for refusal, longest := range map[string]string{
		"101 parts: the limit is 100": "k" + strings.Repeat(",k", maxRequirements-1),
		"at most 65536 bytes":         strings.Repeat("k", maxSelectorBytes),
	} {
		_, err := Parse(api.InstanceFilter{Selector: longest})
		require.NoError(t, err)
		_, err = Parse(api.InstanceFilter{Selector: longest + ",k"})
		require.ErrorContains(t, err, refusal)
	}
}
