package consistency

import (
	"encoding/json"
	"slices"
	"unicode/utf8"
)

// The FSM computes the value of a record, so the bytes that this file produces are part of the log's format. They are
// those that result from decoding and encoding the record for each field, as TestUpdate_Apply_EqualsReference does.

// draft is a JSON value while its fields are set: an object that a path has entered, or else the text of the value.
// Each object is decoded once, and all are encoded together at the end.
type draft struct {
	text    json.RawMessage // empty: there is no value
	members map[string]any  // replaces text if it is not nil; a member is a json.RawMessage or such a map
}

// setField sets or removes a field.
func (d *draft) setField(f Field) error {
	if err := checkValue(f); err != nil {
		return err
	}
	if err := d.set(f.Path, f.Value); err != nil {
		return err
	}
	if !slices.ContainsFunc(f.Path, func(name string) bool { return !utf8.ValidString(name) }) {
		return nil
	}
	// Encoding repairs such a name, and the following fields see the result. No log has one, because protobuf refuses it.
	text, err := d.encode()
	*d = draft{text: text}
	return err
}

// checkValue refuses a value that cannot be encoded at its depth, even if a later field would replace it.
func checkValue(f Field) error {
	if len(f.Path) == 0 || len(f.Value) == 0 {
		return nil
	}
	var nested any = f.Value
	for range f.Path {
		nested = [1]any{nested}
	}
	_, err := json.Marshal(nested)
	return err
}

func (d *draft) set(path []string, value json.RawMessage) error {
	if len(path) == 0 {
		*d = draft{text: value}
		return nil
	}
	if err := d.decode(); err != nil {
		return err
	}
	name := path[0]
	var inner draft
	switch member := d.members[name].(type) {
	case json.RawMessage:
		inner.text = member
	case map[string]any:
		inner.members = member
	}
	if err := inner.set(path[1:], value); err != nil {
		return err
	}
	switch {
	case len(inner.members) > 0:
		d.members[name] = inner.members
	case len(inner.text) > 0:
		d.members[name] = inner.text
	default:
		delete(d.members, name)
	}
	return nil
}

// decode turns the text of an object into its members. An absent value and null have none.
func (d *draft) decode() error {
	if d.members != nil {
		return nil
	}
	var texts map[string]json.RawMessage
	if len(d.text) > 0 {
		if err := json.Unmarshal(d.text, &texts); err != nil {
			return err
		}
	}
	*d = draft{members: make(map[string]any, len(texts))}
	for name, text := range texts {
		d.members[name] = text
	}
	return nil
}

// encode returns the value; nil for an object that has lost its last member.
func (d *draft) encode() ([]byte, error) {
	if len(d.members) == 0 {
		return d.text, nil
	}
	return json.Marshal(d.members)
}
