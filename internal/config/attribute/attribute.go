// Package attribute lists the attributes of a configuration. Copies, comparisons, limits, Nacos's parameters,
// export metadata and the columns of a dump all follow this list.
//
// The public structs declare a field for each attribute, which this package finds by its name. To add an attribute,
// add it to [All] and [Values], and add a field to appconfig.Config, api.ConfigState, api.ConfigChange and
// client.ConfigDetails. A test fails until each struct has it.
package attribute

import (
	"iter"
	"reflect"
	"sync"
)

// MaxDescription is the limit of a description, in characters.
const MaxDescription = 128

// Attribute is a text that is stored with the content of a configuration.
type Attribute struct {
	Field  string // in Go structs
	Name   string // in the JSON of /rollcall/v1
	Param  string // in a publication of Nacos
	Key    string // in .metadata.yml
	Column string // in Nacos's table config_info; empty: none
	Limit  int    // in characters; 0: the store has a rule of its own
	Listed bool   // lists show it; the others come only with the content
}

// All returns the attributes. Exports and the checksums of import plans depend on their order.
func All() []Attribute {
	return []Attribute{
		{Field: "Type", Name: "type", Param: "type", Key: "type", Column: "type", Listed: true},
		{Field: "App", Name: "app", Param: "appName", Key: "appName", Column: "app_name", Limit: 128, Listed: true},
		{Field: "Description", Name: "description", Param: "desc", Key: "desc", Column: "c_desc", Limit: MaxDescription, Listed: true},
		{Field: "Tags", Name: "tags", Param: "config_tags", Key: "configTags", Listed: true},
		{Field: "DataKey", Name: "dataKey", Param: "encryptedDataKey", Key: "encryptedDataKey", Column: "encrypted_data_key"},
		{Field: "Use", Name: "use", Param: "use", Key: "use", Column: "c_use", Limit: 128},
		{Field: "Effect", Name: "effect", Param: "effect", Key: "effect", Column: "effect", Limit: 128},
		{Field: "Schema", Name: "schema", Param: "schema", Key: "schema", Column: "c_schema", Limit: 32 << 10},
	}
}

// Values holds some attributes of a configuration. A nil field is not given, which differs from an empty one.
type Values struct {
	Type        *string
	App         *string
	Description *string
	Tags        *string // separated by commas
	DataKey     *string // of a content that a client has encrypted
	Use         *string
	Effect      *string
	Schema      *string
}

// Text returns the attribute's field of type string in the struct that holder points to; nil if it has none.
func (a Attribute) Text(holder any) *string { return field[string](holder, a.Field) }

// Optional returns the attribute's field of type *string in the struct that holder points to.
func (a Attribute) Optional(holder any) **string { return field[*string](holder, a.Field) }

// field returns nil if the struct has no field of that name, and panics if the field has another type.
func field[T any](holder any, name string) *T {
	v := reflect.ValueOf(holder).Elem()
	index := fieldsOf(v.Type())[name]
	if index == nil {
		return nil
	}
	return v.FieldByIndex(index).Addr().Interface().(*T)
}

var indexes sync.Map //nolint:gochecknoglobals // the results of fieldsOf never change

// fieldsOf returns the indexes of the fields of a struct type, by name. A search by name is too slow for an import.
func fieldsOf(t reflect.Type) map[string][]int {
	if known, ok := indexes.Load(t); ok {
		return known.(map[string][]int)
	}
	fields := make(map[string][]int)
	for _, f := range reflect.VisibleFields(t) {
		fields[f.Name] = f.Index
	}
	indexes.Store(t, fields)
	return fields
}

// Of returns all attributes that a struct with fields of type string has, also the empty ones. The result points
// into that struct.
func Of(holder any) (v Values) {
	for _, a := range All() {
		*a.Optional(&v) = a.Text(holder)
	}
	return v
}

// Given returns the attributes of a struct with fields of type *string.
func Given(holder any) (v Values) {
	for _, a := range All() {
		*a.Optional(&v) = *a.Optional(holder)
	}
	return v
}

// FromParams returns all attributes of a Nacos publication. A missing parameter is an empty attribute.
func FromParams(params map[string]string) (v Values) {
	for _, a := range All() {
		*a.Optional(&v) = new(params[a.Param])
	}
	return v
}

// All yields the given attributes by their keys in .metadata.yml.
func (v Values) All() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for _, a := range All() {
			if value := *a.Optional(&v); value != nil && !yield(a.Key, *value) {
				return
			}
		}
	}
}

// Apply copies the given attributes into a struct with fields of type string, and leaves its other fields.
func (v Values) Apply(holder any) {
	for _, a := range All() {
		if value := *a.Optional(&v); value != nil {
			*a.Text(holder) = *value
		}
	}
}
