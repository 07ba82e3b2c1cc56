package httpapi

import (
	"net/http"
	"strings"

	"rollcall/internal/wire"
)

// absent returns the reason why a path is not served if it belongs to a part of Nacos that
// Rollcall does not have.
func absent(path string) (part string, ok bool) {
	path = strings.TrimPrefix(path, "/nacos")
	for _, a := range [...]struct{ prefix, part string }{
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
	configuration = "Rollcall has no such call for configurations: it has no quotas, no metrics of clients and no database to maintain. See /openapi.yaml"
	plugins       = "Rollcall has no plugins"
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
