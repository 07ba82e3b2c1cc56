package httpcall

import (
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"time"
)

// Query returns the fields of a struct that have a `query` tag and are not zero. Other types have none.
func Query(query any) url.Values {
	values := make(url.Values)
	if reflect.ValueOf(query).Kind() != reflect.Struct {
		return values
	}
	for _, f := range reflect.VisibleFields(reflect.TypeOf(query)) {
		name, _, _ := strings.Cut(f.Tag.Get("query"), ",")
		field := reflect.ValueOf(query).FieldByIndex(f.Index)
		if name == "" || field.IsZero() {
			continue
		}
		value := reflect.Indirect(field).Interface()
		if at, ok := value.(time.Time); ok {
			value = at.Format(time.RFC3339Nano)
		}
		values.Set(name, fmt.Sprint(value))
	}
	return values
}
