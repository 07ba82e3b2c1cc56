package httpapi

import (
	"maps"
	"net/http"
	"slices"
	"strings"
)

// openAPI returns the description of all routes (OpenAPI 3.0.3), which is made from the table.
func (s *Server) openAPI(q *request) (any, error) {
	return answer{http.StatusOK, "application/yaml;charset=UTF-8", describe(s.paths(), q.toUsers(s.cfg.Version))}, nil
}

func describe(paths map[string]map[string]entry, version string) []byte {
	var b strings.Builder
	line := func(depth int, parts ...string) {
		b.WriteString(strings.Repeat("  ", depth))
		for _, p := range parts {
			b.WriteString(p)
		}
		b.WriteByte('\n')
	}
	line(0, "openapi: 3.0.3")
	line(0, "info:")
	line(1, "title: Rollcall, with the naming API of Nacos 1.x, 2.x and 3.x")
	line(1, "version: ", quoted(version))
	line(0, "paths:")
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		line(1, quoted(strings.TrimSuffix(path, "{$}")), ":")
		for _, method := range slices.Sorted(maps.Keys(paths[path])) {
			e := paths[path][method]
			line(2, strings.ToLower(method), ":")
			line(3, "summary: ", quoted(e.summary))
			line(3, "tags: [", tag(path), "]")
			parameters := e.parameters
			if method == http.MethodGet && e.version > 0 {
				parameters = append(slices.Clip(parameters), parameter{name: "consistent", in: "query"})
			}
			if len(parameters) > 0 {
				line(3, "parameters:")
			}
			for _, p := range parameters {
				line(4, "- name: ", p.name)
				line(5, "in: ", p.in)
				if p.required {
					line(5, "required: true")
				}
				line(5, "schema: {type: ", schemaType(p.name), "}")
			}
			line(3, "responses:")
			line(4, `"200": {description: success}`)
			line(4, `"400": {description: a parameter is missing or invalid; the text names it}`)
			if method == http.MethodGet {
				line(4, `"404": {description: not found}`)
			}
			line(4, `"503": {description: the node is starting, or cannot write now}`)
		}
	}
	return []byte(b.String())
}

// quoted returns a text in JSON, which is YAML, too.
func quoted(s string) string { return string(appendValue(nil, s)) }

// tag groups routes by the version and the part of the API.
func tag(path string) string {
	parts := strings.Split(strings.TrimPrefix(strings.TrimPrefix(path, "/nacos"), "/"), "/")
	switch {
	case len(parts) == 1:
		return "node"
	case len(parts) > 2 && parts[0] == "v3":
		return parts[0] + "-" + parts[1] + "-" + parts[2]
	case len(parts) > 1:
		return parts[0] + "-" + parts[1]
	}
	return parts[0]
}

// parameter is a parameter of a route.
type parameter struct {
	name, in string
	required bool
	blank    bool // a required one may be blank
}

// parametersOf reads the parameters of a route; those in the path are first. The others can be
// in the query or in a form.
func parametersOf(path, names string) []parameter {
	var out []parameter
	for part := range strings.SplitSeq(path, "/") {
		if name, ok := strings.CutPrefix(part, "{"); ok && name != "$}" {
			out = append(out, parameter{name: strings.TrimSuffix(name, "}"), in: "path", required: true})
		}
	}
	for name := range strings.FieldsSeq(names) {
		plain := strings.TrimRight(name, "!=")
		out = append(out, parameter{plain, "query", plain != name, strings.HasSuffix(name, "=")})
	}
	return out
}

// schemaType returns the type of a parameter, which depends on the name only.
func schemaType(name string) string {
	switch name {
	case "port", "udpPort", "checkPort", "pageNo", "pageSize", "count":
		return "integer"
	case "weight", "protectThreshold", "loaderFactor":
		return "number"
	case "healthy", "enabled", "enable", "ephemeral", "healthyOnly", "enabledOnly", "hasIpCount", "withInstances", "ignoreEmptyService",
		"useInstancePort4Check", "onlyStatus", "debug", "detail", "reset", "aggregation", "consistent", "responsibleOnly", "heartBeat", "valid", "stale", "dryRun", "withoutSealed":
		return "boolean"
	}
	return "string"
}
