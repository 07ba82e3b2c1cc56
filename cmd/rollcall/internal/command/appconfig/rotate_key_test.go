package appconfig_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChange_NodeDiesBeforeItsAnswer(t *testing.T) {
	t.Parallel()
	sh := startMock(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			panic(http.ErrAbortHandler)
		}
	}))
	text := expect(sh, "appconfig rotate-key", 1, "the outcome is unknown")
	require.Contains(t, text, "the nodes complete")
	require.NotContains(t, text, "gRPC")
	expect(sh, "appconfig gray stop shop", 1, "The change may have been made")
}
