package httpapi

import (
	"net/http"
	"strings"
)

// isClientCall reports whether applications make a request through their SDKs. The admin and console APIs, the
// history, transfers and bulk removals are administration.
func (q *request) isClientCall() bool {
	switch path := q.URL.Path; path {
	case transferV1: // a transfer replaces the entry
		return q.entry.path == "configs" && q.Word("delType") == ""
	case transferV1 + "/listener":
		return q.Method == http.MethodPost
	case "/nacos/v2/cs/config":
		return true
	default:
		for prefix := range strings.FieldsSeq("/nacos/v1/ns/ /nacos/v2/ns/ /nacos/v3/client/ /nacos/prometheus") {
			if strings.HasPrefix(path, prefix) {
				return true
			}
		}
		return false
	}
}
