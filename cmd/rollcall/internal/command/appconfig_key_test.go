package command

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChange_NodeDiesBeforeItsAnswer(t *testing.T) {
	dying := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			panic(http.ErrAbortHandler)
		}
	}))
	t.Cleanup(dying.Close)
	text := executeLine(t, "appconfig rotate-key --server "+dying.URL, 1, "the outcome is unknown")
	require.Contains(t, text, "the nodes complete")
	require.NotContains(t, text, "gRPC")
	executeLine(t, "appconfig gray stop shop --server "+dying.URL, 1, "The change may have been made")
}
