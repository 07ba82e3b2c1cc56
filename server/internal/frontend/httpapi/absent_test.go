package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Requests for features that Rollcall lacks are answered with their reason and the next step: in v1 as text.
// Writes get status 410.
func TestAbsent(t *testing.T) {
	n := start(t)
	for path, sentence := range map[string]string{
		"/nacos/v1/cs/capacity?group=g":       "--appconfig-limit",
		"/nacos/v3/admin/cs/capacity":         "--appconfig-limit",
		"/nacos/v3/admin/cs/metrics/ip":       "rollcall appconfig listeners",
		"/nacos/v1/cs/ops/derby":              "rollcall snapshot",
		"/nacos/v1/cs/ops/data/removal":       "rollcall snapshot",
		"/nacos/v3/admin/cs/ops/derby/import": "rollcall snapshot",
		"/nacos/v3/admin/cs/ops/localCache":   "no cache",
		"/nacos/v3/admin/cs/ops/log":          "PUT /nacos/v3/admin/ns/ops/log",
		"/v3/console/cs/config/gray":          "/nacos/v3/admin/cs/config/gray",
		"/nacos/v2/cs/config/unknown":         "no endpoint with this path",
		"/nacos/v3/admin/cs/config/export2":   "no endpoint with this path",
		"/nacos/v3/auth/visibility":           "/nacos/v3/auth/permission",
		"/nacos/v3/admin/core/plugin/list":    "no plugins",
	} {
		for method, status := range map[string]int{"GET": 404, "HEAD": 404, "POST": 410, "PUT": 410, "DELETE": 410} {
			r := n.do(t, method+" "+path, nil, nil)
			require.Equal(t, status, r.status, path)
			switch {
			case method == http.MethodHead:
				require.Empty(t, r.body)
			case strings.Contains(path, "/v1/"):
				require.Contains(t, r.body, sentence)
				require.Equal(t, []string{plainText}, r.header["Content-Type"])
			default:
				require.Contains(t, r.body, sentence)
				require.Equal(t, []string{jsonType}, r.header["Content-Type"])
			}
		}
	}
}
