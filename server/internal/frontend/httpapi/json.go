package httpapi

import (
	"encoding/json"
	"strconv"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// raw is encoded JSON.
type raw []byte

// appendValue appends a value in the JSON of Nacos, in which whole floats have a decimal
// point. Values of other types than those below must be ones that encoding/json accepts.
func appendValue(b []byte, v any) []byte {
	switch v := v.(type) {
	case nil:
		return append(b, "null"...)
	case raw:
		return append(b, v...)
	case string:
		return wire.AppendString(b, v)
	case int:
		return strconv.AppendInt(b, int64(v), 10)
	case int64:
		return strconv.AppendInt(b, v, 10)
	case float64:
		return wire.AppendFloat(b, v)
	case bool:
		return strconv.AppendBool(b, v)
	case []string:
		return wire.AppendStrings(b, v)
	case map[string]string:
		return wire.AppendMetadata(b, naming.MetadataOf(v))
	case naming.Metadata:
		return wire.AppendMetadata(b, v)
	}
	other, err := json.Marshal(v)
	if err != nil {
		panic(err) // a type that cannot be encoded is a programming error
	}
	return append(b, other...)
}

// object encodes an object from its names and values in turn.
func object(fields ...any) raw {
	b := append(make(raw, 0, 32*len(fields)/2), '{')
	for n := 0; n < len(fields); n += 2 {
		if n > 0 {
			b = append(b, ',')
		}
		b = append(appendValue(b, fields[n]), ':')
		b = appendValue(b, fields[n+1])
	}
	return append(b, '}')
}

// array encodes a list element by element.
func array[T any](list []T, element func(T) raw) raw {
	b := raw{'['}
	for n, e := range list {
		if n > 0 {
			b = append(b, ',')
		}
		b = append(b, element(e)...)
	}
	return append(b, ']')
}

// nullable returns a text, or nil for an empty one.
func nullable(s string) any {
	if s == "" {
		return nil
	}
	return s
}
