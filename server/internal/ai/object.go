package ai

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"reflect"
	"slices"
)

// Object is a JSON object whose members stay as their author wrote them. A getter returns the zero value for a member
// that is missing or has another type.
type Object map[string]jsontext.Value

// ParseObject decodes the value of a request's field, without its null members. It returns nil for an empty text and
// for null.
func ParseObject(field string, text []byte) (Object, error) {
	if len(text) == 0 {
		return nil, nil
	}
	var o Object
	if err := json.Unmarshal(text, &o); err != nil {
		// The message of the parser can quote the text, which may have credentials.
		return nil, invalid(field, "is not a JSON object in UTF-8 with distinct keys. Correct its syntax")
	}
	maps.DeleteFunc(o, func(_ string, v jsontext.Value) bool { return v.Kind() == jsontext.KindNull })
	return o, nil
}

// Text returns a member that is a string.
func (o Object) Text(name string) string { return member[string](o, name) }

// Object returns a member that is an object.
func (o Object) Object(name string) Object { return member[Object](o, name) }

// Objects returns a member that is a list of objects.
func (o Object) Objects(name string) []Object { return member[[]Object](o, name) }

func member[T any](o Object, name string) (v T) {
	text, ok := o[name]
	if !ok || json.Unmarshal(text, &v) != nil {
		return *new(T)
	}
	return v
}

// has reports whether a member is present and not null.
func (o Object) has(name string) bool { return len(o[name]) > 0 && o[name].Kind() != jsontext.KindNull }

func (o Object) set(name string, v any) { o[name] = encode(v) }

// setDefault sets a member that is missing.
func (o Object) setDefault(name string, v any) {
	if !o.has(name) {
		o.set(name, v)
	}
}

// with returns a copy with one member set. The object may be nil.
func (o Object) with(name string, v any) Object {
	out := o.without()
	out.set(name, v)
	return out
}

// without returns a copy that lacks some members. It is never nil.
func (o Object) without(names ...string) Object {
	out := make(Object, len(o))
	maps.Copy(out, o)
	for _, name := range names {
		delete(out, name)
	}
	return out
}

// only returns a copy with some members.
func (o Object) only(names ...string) Object {
	out := o.without()
	maps.DeleteFunc(out, func(name string, _ jsontext.Value) bool { return !slices.Contains(names, name) })
	return out
}

// JSON encodes the object with sorted members, so that equal objects have equal texts.
func (o Object) JSON() []byte { return encode(o) }

func encode(v any) jsontext.Value {
	text, err := json.Marshal(v, json.Deterministic(true))
	if err != nil {
		panic(err) // all values come from the parser, or from validated names
	}
	return text
}

// equal reports whether two objects differ only in their formatting and the order of their members. SDKs do not keep
// that order between processes.
func (o Object) equal(other Object) bool {
	var a, b any
	_ = json.Unmarshal(o.JSON(), &a) // a number beyond float64 becomes the largest one
	_ = json.Unmarshal(other.JSON(), &b)
	return reflect.DeepEqual(a, b)
}

// shape has the type of each member that the SDKs decode. One member of another type would fail a whole list there.
type shape map[jsontext.Kind][]string

func (s shape) check(field string, o Object) error {
	for _, kind := range slices.Sorted(maps.Keys(s)) {
		for _, name := range s[kind] {
			if o.has(name) && typeName(o[name].Kind()) != typeName(kind) {
				return invalid(field+"."+name, "is %s: it must be %s", typeName(o[name].Kind()), typeName(kind))
			}
		}
	}
	return nil
}

func typeName(k jsontext.Kind) string {
	switch k {
	case jsontext.KindString:
		return "a string"
	case jsontext.KindBeginObject:
		return "an object"
	case jsontext.KindBeginArray:
		return "a list"
	case jsontext.KindTrue, jsontext.KindFalse:
		return "a boolean"
	default:
		return "a number"
	}
}
