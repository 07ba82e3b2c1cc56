package instance_test

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestChanges_SomeWritesFail_ShowEachOutcomeAndFail(t *testing.T) {
	t.Parallel()
	const items = `"items":[{"address":"127.0.0.1:1"},` +
		`{"address":"127.0.0.1:2","error":{"code":"unavailable","text":"no leader"}}]`
	for status, body := range map[int]string{
		http.StatusServiceUnavailable: `{"code":"unavailable","text":"1 of 2",` + items + `}`,
		http.StatusOK:                 `{` + items + `}`, // as a node of 0.7.0 answers
	} {
		node := clitest.MockNode(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		})
		for done, command := range map[string][]string{
			"changed 127.0.0.1:1":      {"instance", "set", "--weight", "2"},
			"deregistered 127.0.0.1:1": {"instance", "deregister"},
		} {
			r := clitest.New(t).Run(append(command, "orders", "127.0.0.1:1", "127.0.0.1:2", "--server", node)...)
			require.Equal(t, 1, r.Code, r.Err)
			require.Contains(t, r.Out, done)
			require.NotContains(t, r.Out, "127.0.0.1:2")
			require.ErrorContains(t, r.Err, "127.0.0.1:2: no leader")
		}
	}
}
