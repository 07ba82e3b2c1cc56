package adminapi

import (
	"bytes"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"rollcall/api"
	"rollcall/internal/config/contents"
	"rollcall/internal/endpoint"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// maxBody is the size limit of a JSON body in bytes.
const maxBody = 4 << 20

// maxContentBody has room for the largest configuration with each byte escaped as \u00XX, and its attributes.
const maxContentBody = 6*contents.MaxSize + 1<<20

// none stands for the query, the body or the result of an endpoint that has none.
type none = endpoint.None

// call returns the route of an endpoint in the JSON dialect. The handler itself reads a body that is an
// [endpoint.Zip], and writes a result that is a [web.Media] after it has set request.begun.
func call[Q, B, R any](
	e endpoint.Endpoint[Q, B, R], permission access.Permission, summary string,
	handler func(*request, Q, B) (R, error), options ...option,
) route {
	return func(g *gate) web.Route {
		r := web.Route{
			Method: e.Method, Path: e.FullPath(), Permission: permission, Summary: summary,
			Parameters: parametersOf(reflect.TypeFor[Q]()),
			Body:       typeUnlessNone[B](), Result: typeUnlessNone[R](), Error: reflect.TypeFor[api.Error](),
			Refuse: func(w http.ResponseWriter, e *web.Error) { writeError(w, e, nil) },
		}
		limit := int64(maxBody)
		if slices.Contains(options, withContent) {
			limit = maxContentBody
		}
		r.Serve = func(w http.ResponseWriter, sent *http.Request) {
			q := &request{Request: sent, Params: web.Params{}, w: w}
			encoded := answerBuffers.Get().(*bytes.Buffer)
			defer release(encoded)
			err := q.pass(g, &r, credentials(sent, nil, true), options, func() error {
				var query Q
				var body B
				if err := q.readQuery(r.Parameters, reflect.ValueOf(&query).Elem()); err != nil {
					return err
				}
				web.Expect(q.Request, web.Size{Limit: limit}, permission != access.Open)
				if err := q.readBody(r.Body, limit, &body); err != nil {
					return err
				}
				if err := q.awaitConsistent(); err != nil {
					return err
				}
				var result R
				err := q.inKnownNamespace(q.targetOf(&r), permission, func() (err error) {
					result, err = handler(q, query, body)
					return err
				})
				if err == nil {
					q.restrict(&result)
					err = jsonv2.MarshalWrite(encoded, result, json.DefaultOptionsV1())
				}
				return err
			})
			switch {
			case err != nil:
				writeError(w, err, q.Params)
			case q.begun:
			case r.Result == nil:
				w.WriteHeader(http.StatusNoContent)
			default:
				writeJSON(w, http.StatusOK, encoded.Bytes())
			}
		}
		return r
	}
}

// isConsistent reports whether the request is a read with [endpoint.ConsistentHeader].
func (q *request) isConsistent() bool {
	return q.Method == http.MethodGet && q.Header.Get(endpoint.ConsistentHeader) == "true"
}

// awaitConsistent waits for the acknowledged writes if the request asks for that.
func (q *request) awaitConsistent() error {
	if !q.isConsistent() {
		return nil
	}
	return q.Backend.Registry.AwaitConsistent(q.Context())
}

// answerBuffers spares each page of a long list four times its size in garbage.
var answerBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }} //nolint:gochecknoglobals // a pool

func release(b *bytes.Buffer) {
	const largest = 4 << 20 // a rare large answer must not stay in use for small ones
	if b.Cap() <= largest {
		b.Reset()
		answerBuffers.Put(b)
	}
}

// queryFields returns the fields of a query, with those of embedded structs.
func queryFields(t reflect.Type) []reflect.StructField {
	if t == reflect.TypeFor[none]() {
		return nil
	}
	return slices.DeleteFunc(reflect.VisibleFields(t), func(f reflect.StructField) bool { return f.Anonymous })
}

// parametersOf describes the fields of a query.
func parametersOf(t reflect.Type) (out []web.Parameter) {
	for _, f := range queryFields(t) {
		p := web.Parameter{In: "query", Type: web.SchemaOf(f.Type).Type}
		p.Name, p.Required = strings.CutSuffix(f.Tag.Get("query"), ",required")
		if name := f.Tag.Get("path"); name != "" {
			p.Name, p.In, p.Required = name, "path", true
		}
		if f.Type == reflect.TypeFor[endpoint.Decimal]() {
			p.Type = "integer"
		}
		out = append(out, p)
	}
	return out
}

func typeUnlessNone[T any]() reflect.Type {
	if t := reflect.TypeFor[T](); t != reflect.TypeFor[none]() {
		return t
	}
	return nil
}

func writeJSON(w http.ResponseWriter, status int, encoded []byte) {
	w.Header().Set("Cache-Control", "no-store")
	web.Write(w, status, web.JSON, append(encoded, '\n'))
}

// listKnown returns the hint that lists the parameters or fields of a request.
func listKnown(what string, names []string) string {
	if len(names) == 0 {
		return "this endpoint has no " + what
	}
	return "the " + what + " are " + strings.Join(names, ", ")
}

// isSafeguard reports whether a parameter limits a change. An empty one probably comes from an unset variable.
func isSafeguard(name string) bool {
	return slices.Contains([]string{"as", "configs", "dryRun", "ifNumber", "ifRelease", "maxRemoved", "plan"}, name)
}

// readQuery sets the fields of a struct, which are the parameters in their order. An empty value counts
// as none, unless that would widen a change.
func (q *request) readQuery(parameters []web.Parameter, into reflect.Value) error {
	values, err := url.ParseQuery(q.URL.RawQuery)
	if err != nil {
		return badValue("", "escape the values, for example with curl -G --data-urlencode", "the query cannot be read: %v", err)
	}
	var names []string
	for _, p := range parameters {
		names = append(names, p.Name)
	}
	known := listKnown("parameters", names)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch {
		case !slices.Contains(names, name):
			return unexpectedField(web.Printable(name), known, "unknown parameter %q", web.Printable(name))
		case len(values[name]) > 1:
			return unexpectedField(name, "send it once; "+known, "parameter %s is repeated", name)
		case !utf8.ValidString(values.Get(name)):
			return badValue(name, "convert it to UTF-8", "parameter %s is not valid UTF-8", name)
		case values.Get(name) == "" && q.Method != http.MethodGet && isSafeguard(name):
			return missingValue(name, "give it a value, or leave it out", "nothing was changed: parameter %s is empty", name)
		}
		q.Params[name] = values.Get(name)
	}
	for n, f := range queryFields(into.Type()) {
		p, field := parameters[n], into.FieldByIndex(f.Index)
		value := q.Params[p.Name]
		encoded := []byte(value)
		if p.Type == "string" {
			encoded, _ = json.Marshal(value) // a string has no error
		}
		switch {
		case value == "" && p.Required:
			return missingValue(p.Name, known, "parameter %s is missing", p.Name)
		case value == "":
		case strings.TrimSpace(string(encoded)) == "null" || json.Unmarshal(encoded, field.Addr().Interface()) != nil:
			return badValue(p.Name, "send "+expected(field.Type()), "parameter %s is %q", p.Name, web.Printable(value))
		}
	}
	return nil
}

// expected describes the values of a type.
func expected(t reflect.Type) string {
	switch s := web.SchemaOf(t); {
	case s.Format == "date-time":
		return "a time such as 2030-01-02T15:04:05Z"
	case s.Type == "boolean":
		return "true or false"
	case s.Type == "integer":
		return "an integer within the range of " + strings.TrimPrefix(t.String(), "*")
	default:
		return "a value of type " + s.Type
	}
}
