package wire

// Result codes of the v2 and v3 APIs (http.md 1.6).
const (
	CodeSuccess          = 0
	CodeParameterMissing = 10000
	CodeAccessDenied     = 10001
	CodeParameterInvalid = 20002
	CodeMediaType        = 20003
	CodeNotFound         = 20004
	CodeConflict         = 20005
	CodeTooManyReleases  = 20010
	CodeGrayRule         = 20011
	CodeGrayVersion      = 20012
	CodeWeight           = 21001
	CodeMetadata         = 21002
	CodeInstanceUnknown  = 21003
	CodeInstance         = 21004
	CodeSelector         = 21006
	CodeServiceExists    = 21007
	CodeServiceUnknown   = 21008
	CodeServiceNotEmpty  = 21009
	CodeHealthMissing    = 21010
	CodeHealthChecked    = 21011
	CodeNamespace        = 22000
	CodeNamespaceUnknown = 22001
	CodeNamespaceExists  = 22002
	CodeState            = 23000
	CodeServerError      = 30000
	CodeAbsent           = 40001
	CodeTooManyPatterns  = 50310
	CodeTooManyMatches   = 50311
)

// Result codes of the AI registry.
const (
	CodeServerUnknown        = 50000
	CodeServerVersionUnknown = 50001
	CodeServerVersionExists  = 50002
	CodeServerServiceUnknown = 50003
	CodeAgentUnknown         = 50100
	CodeAgentVersionUnknown  = 50101
)

var codeMessages = map[int]string{ //nolint:gochecknoglobals // a constant table
	CodeSuccess:          "success",
	CodeParameterMissing: "parameter missing",
	CodeAccessDenied:     "access denied",
	CodeParameterInvalid: "parameter validate error",
	CodeMediaType:        "MediaType Error",
	CodeNotFound:         "resource not found",
	CodeConflict:         "resource conflict",
	CodeTooManyReleases:  "config gray version version over max count",
	CodeGrayRule:         "config gray rule format invalid",
	CodeGrayVersion:      "config gray rule version invalid",
	CodeWeight:           "weight error",
	CodeMetadata:         "instance metadata error",
	CodeInstanceUnknown:  "instance not found",
	CodeInstance:         "instance error",
	CodeSelector:         "selector error",
	CodeServiceExists:    "service already exist",
	CodeServiceUnknown:   "service not exist",
	CodeServiceNotEmpty:  "service delete failure",
	CodeHealthMissing:    "healthy param miss",
	CodeHealthChecked:    "health check still running",
	CodeNamespace:        "illegal namespace",
	CodeNamespaceUnknown: "namespace not exist",
	CodeNamespaceExists:  "namespace already exist",
	CodeState:            "illegal state",
	CodeServerError:      "server error",
	CodeAbsent:           "API function disabled.",
	CodeTooManyPatterns:  "fuzzy watch pattern over limit",
	CodeTooManyMatches:   "fuzzy watch pattern matched count over limit",

	CodeServerUnknown:        "MCP server not found",
	CodeServerVersionUnknown: "MCP server version not found",
	CodeServerVersionExists:  "MCP server version has existed",
	CodeServerServiceUnknown: "MCP server ref endpoint service not found",
	CodeAgentUnknown:         "Agent not found",
	CodeAgentVersionUnknown:  "Agent version not found",
}

// CodeMessage returns the text of a result code.
func CodeMessage(code int) string { return codeMessages[code] }
