package adminapi

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf16"
	"unicode/utf8"

	"rollcall/internal/config/contents"

	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/entries"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// maxBody is the size limit of a JSON body in bytes.
const maxBody = 4 << 20

// maxContentBody has room for the largest configuration with each byte escaped as \u00XX, and its attributes.
const maxContentBody = 6*contents.MaxSize + 1<<20

// embeddedStruct matches the name of a Go type in the path of a field. Fields of the API begin in lower case.
var embeddedStruct = regexp.MustCompile(`\.[A-Z]\w*`)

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
				if err := q.readBody(r.Body, limit, &body); err != nil {
					return err
				}
				result, err := handler(q, query, body)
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
	return slices.Contains([]string{"as", "configs", "dryRun", "ifNumber", "maxRemoved", "plan"}, name)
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

// readBody reads a JSON body of type t; with nil, the body must be empty.
func (q *request) readBody(t reflect.Type, limit int64, into any) error {
	if t == reflect.TypeFor[endpoint.Zip]() {
		return nil
	}
	body, err := io.ReadAll(http.MaxBytesReader(q.w, q.Body, limit))
	media, _, _ := mime.ParseMediaType(q.Header.Get("Content-Type")) // an unreadable type is empty
	switch _, large := errors.AsType[*http.MaxBytesError](err); {
	case large:
		return &api.Error{
			Code: api.CodeLimit, Reason: string(naming.RuleLength), Field: "body", Limit: limit,
			Text: fmt.Sprintf("the body is larger than %d bytes", limit), Hint: "divide it into several requests",
		}
	case err != nil:
		return badValue("body", "send it again", "the body is incomplete: %v", err)
	case t == nil && len(body) > 0:
		return unexpectedField("body", "send parameters in the query", "this endpoint reads no body")
	case t == nil:
		return nil
	case media != web.JSON:
		return badValue("body", "send JSON with Content-Type: application/json, for example with curl --json",
			"the content type is %q", web.Printable(media))
	case !utf8.Valid(body):
		return badValue("body", "convert it to UTF-8", "the body is not valid UTF-8")
	case hasLoneSurrogate(body):
		return badValue("body", "send whole characters", `the body has half of a surrogate pair, from \ud800 to \udfff`)
	}
	if err := entries.Check(body); err != nil {
		return badValue("body", "divide it into several requests", "the body cannot be read: %v", err)
	}
	err = json.Unmarshal(body, into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		path := embeddedStruct.ReplaceAllString(strings.TrimSuffix("body."+wrong.Field, "."), "")
		return badValue(inBody(path), "send "+expected(wrong.Type), "%s has a JSON %s", path, web.Printable(wrong.Value))
	}
	if err != nil {
		return badValue("body", "/openapi.yaml has its schema", "the body cannot be read: %s", web.Printable(err.Error()))
	}
	return checkFields("body", gjson.ParseBytes(body), web.SchemaOf(t))
}

// inBody returns the name of a field for [api.Error], given a path such as body.rule.tag.
func inBody(path string) string { return strings.TrimPrefix(path, "body.") }

// hasLoneSurrogate reports whether JSON has an escape that encoding/json would replace with U+FFFD.
func hasLoneSurrogate(body []byte) bool {
	unit := func(at int) rune { // of the escape \uXXXX there; 0: there is none
		var code [2]byte
		if at+6 > len(body) || body[at] != '\\' || body[at+1] != 'u' {
			return 0
		}
		_, _ = hex.Decode(code[:], body[at+2:at+6]) // the decoder refuses other digits
		return rune(code[0])<<8 | rune(code[1])
	}
	for at := 0; at < len(body); at++ {
		switch first := unit(at); {
		case utf16.IsSurrogate(first):
			if utf16.DecodeRune(first, unit(at+6)) == utf8.RuneError {
				return true
			}
			at += 11
		case body[at] == '\\':
			at++
		}
	}
	return false
}

// checkFields refuses input that encoding/json ignores: unknown and repeated fields, names in another
// letter case, and null for a value that is no pointer.
func checkFields(path string, value gjson.Result, s *web.Schema) error {
	if value.Type == gjson.Null && s.Type != "" && !s.Nullable {
		return missingValue(inBody(path), "send a value of type "+s.Type, "%s is null", path)
	}
	if s.Type != "object" && s.Type != "array" {
		return nil
	}
	seen := make(map[string]bool)
	var err error
	value.ForEach(func(key, element gjson.Result) bool {
		name := key.String() // the index in an array
		at, inner := path+"."+web.Printable(name), cmp.Or(s.Items, s.Values, s.Properties[name])
		switch {
		case value.Type == gjson.Null:
		case inner == nil:
			err = unexpectedField(inBody(at), listKnown("fields", slices.Sorted(maps.Keys(s.Properties))), "unknown field %s", at)
		case seen[name]:
			err = unexpectedField(inBody(at), "send it once", "%s is repeated", at)
		default:
			err = checkFields(at, element, inner)
		}
		seen[name] = true
		return err == nil
	})
	return err
}
