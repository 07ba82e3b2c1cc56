package httpapi

import (
	"net/http"
	"strings"

	"rollcall/internal/wire"
)

// absent returns the reason why a path is not served if it belongs to a part of Nacos that
// Rollcall does not have. The first matching prefix applies.
func absent(path string) (part string, ok bool) {
	path = strings.TrimPrefix(path, "/nacos")
	for _, a := range [...]struct{ prefix, part string }{
		{"/v1/cs/capacity", quotas},
		{"/v3/admin/cs/capacity", quotas},
		{"/v1/cs/metrics", clientMetrics},
		{"/v3/admin/cs/metrics", clientMetrics},
		{"/v1/cs/ops/derby", database},
		{"/v1/cs/ops/data", database},
		{"/v3/admin/cs/ops/derby", database},
		{"/v1/cs/ops/localCache", localCache},
		{"/v3/admin/cs/ops/localCache", localCache},
		{"/v1/cs/ops/log", configLogs},
		{"/v3/admin/cs/ops/log", configLogs},
		{"/v3/console/cs/config/gray", consoleGray},
		{"/v3/auth/visibility", visibility},
		{"/v1/cs/", configuration},
		{"/v2/cs/", configuration},
		{"/v3/client/cs/", configuration},
		{"/v3/admin/cs/", configuration},
		{"/v3/console/cs/", configuration},
		{"/v3/admin/core/plugin", plugins},
		{"/v3/console/plugin", plugins},
	} {
		if strings.HasPrefix(path, a.prefix) {
			return a.part, true
		}
	}
	return "", false
}

const (
	quotas        = "Rollcall has no quotas for groups and namespaces. Limit the size of all configurations with --appconfig-limit"
	clientMetrics = "Rollcall does not ask clients for their caches. See which content they have with rollcall appconfig listeners"
	database      = "Rollcall has no SQL database. Save and restore its data with rollcall snapshot"
	localCache    = "Rollcall has no cache to reload: every node answers from its own copy of the data. " +
		"Check the nodes with rollcall status"
	configLogs  = "Rollcall has no separate logs for configurations. Set the level of a log with PUT /nacos/v3/admin/ns/ops/log"
	consoleGray = "The console API has no gray releases by label. Send the request to " + grayPath
	visibility  = "Rollcall has no owners or scopes of AI resources. " +
		"Give access to NAMESPACE:*:ai/NAME with /nacos/v3/auth/permission"
	configuration = "Rollcall has no endpoint with this path. Look up the endpoints for configurations in /openapi.yaml"
	plugins       = "Rollcall has no plugins: its features are built in. See their settings with rollcall server --help"
)

// absentAnswer encodes that reason: for v1 as text, which its clients expect for a missing
// configuration, for later versions as a result. A write gets 410, so that clients do not repeat
// it.
func absentAnswer(r *http.Request, part string) answer {
	status, code := http.StatusNotFound, wire.CodeNotFound
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		status, code = http.StatusGone, wire.CodeAbsent
	}
	if strings.Contains(r.URL.Path, "/v1/") {
		return answer{status, plainText, []byte(part)}
	}
	return answer{status, jsonType, codeResult(code, part)}
}
