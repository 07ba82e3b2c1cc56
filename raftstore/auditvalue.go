package raftstore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// The FSM computes the values of a line, so the rules of this file are part of auditFormat: nodes
// with other rules would have other lines. A record that needs other rules is written with a
// [consistency.Note]. Only mask can become stricter, because redact applies it to older lines.

const (
	maxAuthorBytes = 200  // of a user, an address and an agent
	maxValueBytes  = 1024 // of a name, and of the values before and after

	actionCreated = "created"
	actionChanged = "changed"
	actionDeleted = "deleted"

	masked = "***"
)

// describe sets the action and the fields that differ. It returns false for equal values.
func (x *AuditLine) describe(before, after []byte) bool {
	old, now := decodeValue(before), decodeValue(after)
	switch {
	case reflect.DeepEqual(old, now):
		return false
	case before == nil:
		x.Action = actionCreated
	case after == nil:
		x.Action = actionDeleted
	default:
		x.Action = actionChanged
	}
	dropEqual(old, now)
	x.Before, x.After = shown(old), shown(now)
	return true
}

// encodeValue returns the JSON of a value of a note; nil if there is none.
func encodeValue(v any) []byte {
	if i, ok := v.(*naming.Registration); ok {
		v = map[string]any{
			"cluster": i.Cluster, "weight": i.Weight, "enabled": i.Enabled, "healthy": i.Healthy, "ephemeral": i.Ephemeral,
			"metadata": i.Metadata.Map(),
		}
	}
	b, err := json.Marshal(v)
	if v == nil || err != nil {
		return nil
	}
	return b
}

// decodeValue returns a JSON object as a map, and anything else as a text.
func decodeValue(b []byte) any {
	var object map[string]any
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	switch {
	case b == nil:
		return nil
	case d.Decode(&object) == nil && object != nil:
		return object
	case utf8.Valid(b):
		return string(b)
	}
	return fmt.Sprintf("%d bytes with CRC %08x", len(b), checksum(b))
}

// dropEqual removes the fields that two objects share.
func dropEqual(a, b any) {
	old, _ := a.(map[string]any)
	now, _ := b.(map[string]any)
	for name, value := range old {
		if other, ok := now[name]; ok && reflect.DeepEqual(value, other) {
			delete(old, name)
			delete(now, name)
		} else {
			dropEqual(value, other)
		}
	}
}

// shown returns the JSON of a value without secrets. A value that is too long becomes a text with its beginning.
func shown(v any) []byte {
	b := encodeValue(mask("", "", v))
	for limit := maxValueBytes; len(b) > maxValueBytes; limit /= 2 { // quoting makes it longer
		b = encodeValue(clip(string(encodeValue(v)), limit))
	}
	return b
}

// redact masks what an older program has left in a line: passwords in URLs and metadata, and checksums of contents,
// which confirm guesses.
func (x *AuditLine) redact() { x.Before, x.After = redacted(x.GetBefore()), redacted(x.GetAfter()) }

// clippedURL matches the user and the password of a URL at the end of a clipped value.
var clippedURL = regexp.MustCompile(`://[^/"]*:[^/"]*$`)

func redacted(b []byte) []byte {
	has := func(word string) bool { return bytes.Contains(b, []byte(word)) }
	if !has(`"md5"`) && !has(`://`) && !has(`"metadata"`) { // a start reads thousands of lines
		return b
	}
	var clipped string
	if json.Unmarshal(b, &clipped) == nil {
		return encodeValue(clippedURL.ReplaceAllLiteralString(naming.MaskURLs(clipped), "://"+naming.HiddenPassword))
	}
	object, ok := decodeValue(b).(map[string]any)
	if !ok {
		return b
	}
	delete(object, "md5")
	return shown(object)
}

// mask replaces the secrets in the value of a field, in place.
func mask(parent, name string, v any) any {
	if _, flag := v.(bool); flag || v == nil {
		return v
	}
	if isSecret(parent, strings.ToLower(name)) {
		return masked
	}
	switch v := v.(type) {
	case map[string]any:
		for inner, value := range v {
			v[inner] = mask(name, inner, value)
		}
	case []any:
		for n, value := range v {
			v[n] = mask(parent, name, value)
		}
	case string:
		if parent == "metadata" && naming.LooksSecret(name, v) {
			return masked
		}
		if path, _, query := strings.Cut(v, "?"); query && parent == "checker" {
			v = path + "?" + masked
		}
		return naming.MaskURLs(v)
	}
	return v
}

func isSecret(parent, name string) bool {
	checkerSecret := name == "user" || name == "headers" || name == "command"
	if parent == "checker" && checkerSecret {
		return true
	}
	words := []string{"passw", "pwd", "secret", "token", "hash", "credential", "authorization", "sealed", "logins"}
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(name, word) }) ||
		strings.HasSuffix(name, "key") || name == "content"
}

// clip returns valid UTF-8 of at most limit bytes.
func clip(s string, limit int) string { return strings.ToValidUTF8(printable.Clip(s, limit), "") }
