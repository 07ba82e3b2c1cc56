package web

import (
	"encoding/json"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"rollcall/internal/wire"
)

// Describe returns all routes of the server of a request in OpenAPI 3.0.3.
func Describe(r *http.Request, version string) []byte {
	paths := serverOf(r).router.paths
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
			line(3, "summary: ", quoted(e.Summary))
			line(3, "tags: [", tag(path), "]")
			if len(e.Parameters) > 0 {
				line(3, "parameters:")
			}
			for _, p := range e.Parameters {
				line(4, "- name: ", p.Name)
				line(5, "in: ", p.In)
				if p.Required {
					line(5, "required: true")
				}
				line(5, "schema: {type: ", p.Type, "}")
			}
			if e.Body != nil {
				line(3, "requestBody: {required: true, ", content(e.Body), "}")
			}
			line(3, "responses:")
			if e.Error != nil {
				if e.Result != nil {
					line(4, `"200": {description: success, `, content(e.Result), "}")
				} else {
					line(4, `"204": {description: success}`)
				}
				failure := content(e.Error)
				if e.ErrorHeader != "" {
					failure += ", headers: {" + e.ErrorHeader + ": {schema: {type: string}}}"
				}
				line(4, "default: {description: failure, ", failure, "}")
				continue
			}
			line(4, `"200": {description: success}`)
			line(4, `"400": {description: a parameter is missing or invalid; the text names it}`)
			if method == http.MethodGet {
				line(4, `"404": {description: not found}`)
			}
			line(4, `"503": {description: the node is starting or cannot write now}`)
		}
	}
	return []byte(b.String())
}

// quoted returns a text in JSON, which is YAML, too.
func quoted(s string) string { return string(wire.AppendString(nil, s)) }

// Media is implemented by the type of a body that is no JSON.
type Media interface{ MediaType() string }

// content describes a body in JSON, or a [Media].
func content(t reflect.Type) string {
	if media, ok := reflect.TypeAssert[Media](reflect.Zero(t)); ok {
		name, _, _ := strings.Cut(media.MediaType(), ";")
		return "content: {" + quoted(name) + ": {schema: {type: string, format: binary}}}"
	}
	schema, _ := json.Marshal(SchemaOf(t)) // a Schema has no error
	return "content: {application/json: {schema: " + string(schema) + "}}"
}

// tag groups routes by the version and the part of the API.
func tag(path string) string {
	parts := strings.Split(strings.TrimPrefix(strings.TrimPrefix(path, "/nacos"), "/"), "/")
	switch {
	case parts[0] == "console":
		return parts[0]
	case len(parts) == 1:
		return "node"
	case len(parts) > 2 && parts[0] == "v3":
		return parts[0] + "-" + parts[1] + "-" + parts[2]
	case len(parts) > 1:
		return parts[0] + "-" + parts[1]
	}
	return parts[0]
}

// Parameter is a parameter of a route.
type Parameter struct {
	Name, In, Type string // In is path or query; Type is that of a Schema
	Required       bool
	Blank          bool // a required one may be blank
}

// ParametersOf returns the parameters of a route that reads forms; those in the path are first. Blanks
// separate the names of the others. A name with ! is required, one with = is required but may be blank.
func ParametersOf(path, names string) []Parameter {
	var out []Parameter
	for part := range strings.SplitSeq(path, "/") {
		if name, ok := strings.CutPrefix(part, "{"); ok && name != "$}" {
			out = append(out, Parameter{Name: strings.TrimSuffix(name, "}"), In: "path", Type: "string", Required: true})
		}
	}
	for name := range strings.FieldsSeq(names) {
		plain := strings.TrimRight(name, "!=")
		out = append(out, Parameter{plain, "query", schemaType(plain), plain != name, strings.HasSuffix(name, "=")})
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
		"useInstancePort4Check", "onlyStatus", "debug", "detail", "reset", "aggregation", "consistent", "responsibleOnly", "heartBeat", "valid":
		return "boolean"
	}
	return "string"
}
