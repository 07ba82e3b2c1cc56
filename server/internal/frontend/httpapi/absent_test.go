package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Requests for features that Rollcall lacks are answered with one sentence: in v1 as text. Writes
// get status 410.
func TestAbsent(t *testing.T) {
	n := start(t)
	for path, sentence := range map[string]string{
		"/nacos/v1/cs/capacity?group=g":    configuration,
		"/nacos/v2/cs/config/unknown":      configuration,
		"/nacos/v3/admin/cs/capacity":      configuration,
		"/nacos/v3/admin/core/plugin/list": plugins,
	} {
		for method, status := range map[string]int{"GET": 404, "HEAD": 404, "POST": 410, "PUT": 410, "DELETE": 410} {
			r := n.do(t, method+" "+path, nil, nil)
			require.Equal(t, status, r.status, path)
			switch {
			case method == http.MethodHead:
				require.Empty(t, r.body)
			case strings.Contains(path, "/v1/"):
				require.Equal(t, sentence, r.body)
				require.Equal(t, []string{plainText}, r.header["Content-Type"])
			default:
				require.Contains(t, r.body, sentence)
				require.Equal(t, []string{jsonType}, r.header["Content-Type"])
			}
		}
	}
}
