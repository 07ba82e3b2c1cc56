package adminapi

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/entries"
	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
)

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
	}
	if err := entries.Check(body); err != nil {
		return badValue("body", "divide it into several requests", "the body cannot be read: %v", err)
	}
	if err := json.Unmarshal(body, into, json.RejectUnknownMembers(true)); err != nil {
		return refusedJSON(err, body, web.SchemaOf(t))
	}
	return refuseNull(body, web.SchemaOf(t))
}

// refusedJSON returns the error of the API for an error of the decoder.
func refusedJSON(err error, body []byte, s *web.Schema) error {
	if !utf8.Valid(body) {
		return badValue("body", "convert it to UTF-8", "the body is not valid UTF-8")
	}
	// The decoder stops at the first fault, but a wrong type in a broken text would mislead.
	grammarOnly := json.JoinOptions(jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))
	grammar := json.Unmarshal(body, new(jsontext.Value), grammarOnly)
	if broken, ok := errors.AsType[*jsontext.SyntacticError](grammar); ok {
		return badValue("body", "/openapi.yaml has its schema",
			"the body cannot be read after %d bytes: %v", broken.ByteOffset, broken.Err)
	}
	if wrong, ok := errors.AsType[*json.SemanticError](err); ok {
		return refusedValue(wrong, s)
	}
	if broken, ok := errors.AsType[*jsontext.SyntacticError](err); ok && errors.Is(err, jsontext.ErrDuplicateName) {
		path := bodyPath(broken.JSONPointer)
		return unexpectedField(inBody(path), "send it once", "%s is repeated", path)
	}
	// One fault of the encoding remains, for which the decoder exports no error.
	return badValue("body", "send whole characters", `the body has half of a surrogate pair, from \ud800 to \udfff`)
}

// refusedValue returns the error for valid JSON that does not fit the type of the body.
func refusedValue(wrong *json.SemanticError, s *web.Schema) error {
	path := bodyPath(wrong.JSONPointer)
	if errors.Is(wrong, json.ErrUnknownName) {
		known := slices.Sorted(maps.Keys(schemaAt(s, wrong.JSONPointer.Parent()).Properties))
		return unexpectedField(inBody(path), listKnown("fields", known), "unknown field %s", path)
	}
	hint := "send " + expected(wrong.GoType)
	if wrong.JSONKind == '"' && wrong.Err != nil { // a string in the wrong format, such as that of a time
		return badValue(inBody(path), hint, "%s cannot be read: %s", path, web.Printable(wrong.Err.Error()))
	}
	return badValue(inBody(path), hint, "%s has a JSON %s", path, describeValue(wrong))
}

// describeValue returns the kind of a wrong value, and a number with its digits. A string may be a secret.
func describeValue(wrong *json.SemanticError) string {
	switch wrong.JSONKind {
	case '{':
		return "object"
	case '[':
		return "array"
	case 't', 'f':
		return "bool"
	case '0':
		return strings.TrimSpace("number " + web.Printable(string(wrong.JSONValue)))
	default:
		return wrong.JSONKind.String()
	}
}

// refuseNull refuses null for a value that is no pointer, which the decoder would read as zero. The body is valid.
func refuseNull(body []byte, s *web.Schema) error {
	d := jsontext.NewDecoder(bytes.NewBuffer(body))
	for token, err := d.ReadToken(); err == nil; token, err = d.ReadToken() {
		if token.Kind() != 'n' {
			continue
		}
		if want := schemaAt(s, d.StackPointer()); want.Type != "" && !want.Nullable {
			path := bodyPath(d.StackPointer())
			return missingValue(inBody(path), "send a value of type "+want.Type, "%s is null", path)
		}
	}
	return nil
}

// schemaAt returns the schema of a value within a body. It is that of any value if the body's schema has none.
func schemaAt(s *web.Schema, at jsontext.Pointer) *web.Schema {
	for name := range at.Tokens() {
		s = cmp.Or(s.Items, s.Values, s.Properties[name], new(web.Schema))
	}
	return s
}

// bodyPath returns the name of a value in the text of an error, such as body.rules.0.action.
func bodyPath(at jsontext.Pointer) string {
	names := []string{"body"}
	for name := range at.Tokens() {
		names = append(names, web.Printable(name))
	}
	return strings.Join(names, ".")
}

// inBody returns the name of a field for [api.Error], given a path such as body.rule.tag.
func inBody(path string) string { return strings.TrimPrefix(path, "body.") }
