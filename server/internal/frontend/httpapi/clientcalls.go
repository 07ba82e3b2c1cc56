package httpapi

import (
	"net/http"
	"regexp"
)

// The paths of applications, apart from those on which a parameter or the method selects another call.
var (
	clientReads  = regexp.MustCompile(`^/nacos/(v[12]/ns/(service|catalog|health|api)|prometheus)(/|$)`)
	clientWrites = regexp.MustCompile(`^/nacos/(v[12]/ns/instance|v3/client)(/|$)|^/nacos/v2/cs/config$`)
	// The frameworks for MCP use the admin API, with the account of their application.
	clientAI = regexp.MustCompile(`^/nacos/v3/admin/ai/`)
)

// isClientCall reports whether applications make a request through their SDKs. The admin and console APIs, the
// settings of services, the history, transfers and bulk removals are administration.
func (q *request) isClientCall() bool {
	switch path := q.URL.Path; path {
	case transferV1: // a transfer replaces the entry
		return q.entry.path == "configs" && q.Word("delType") == ""
	case transferV1 + "/listener":
		return q.Method == http.MethodPost
	default:
		if clientAI.MatchString(path) {
			return q.Method != http.MethodDelete
		}
		return clientWrites.MatchString(path) || q.entry.method == http.MethodGet && clientReads.MatchString(path)
	}
}
