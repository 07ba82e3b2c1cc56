package command

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAudit_NamesTheNodeThatPreventsRecording(t *testing.T) {
	mixed := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := `{"items":[]}`
		if r.URL.Path == "/rollcall/v1/nodes" {
			body = `{"nodes":[{"name":"n1","format":6},{"name":"n2","format":4},{"name":"n3"}]}`
		}
		_, _ = w.Write([]byte(body))
	}))
	t.Cleanup(mixed.Close)
	_, notes := runWarned(t, "audit", "--server", mixed.URL)
	require.Equal(t, "note: the upgrade is not finished: no change is recorded until node n2 is upgraded\n", notes)
}
