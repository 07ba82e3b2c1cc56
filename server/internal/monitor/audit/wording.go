package audit

import (
	"bytes"
	"encoding/json"
	"maps"
	"strconv"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

// Reword describes a line in the terms of operators. The stored line describes a record: the first value
// of a switch, for example, creates one.
func (r Reader) Reword(l *api.AuditLine) {
	switch {
	case l.Kind == api.AuditSwitch && l.Action == "created":
		l.Before, _ = json.Marshal(r.SwitchDefault(l.Name)) //nolint:errchkjson // a string
	case l.Kind == api.AuditSwitch && l.Action == "deleted":
		l.After, _ = json.Marshal(r.SwitchDefault(l.Name)) //nolint:errchkjson // a string
	}
	l.Action = ActionOf(l)
	before := objectOf(l.Before)
	after := objectOf(l.After)
	if l.Kind == api.AuditService {
		before.nameKind()
		after.nameKind()
	}
	l.Before = before.encodeOr(l.Before)
	l.After = after.encodeOr(l.After)

	// Programs rely on the types of the stored values, so another notation has its own field.
	switch l.Kind {
	case api.AuditCluster:
		before.nameDurations()
		after.nameDurations()
	case api.AuditNamespace:
		nameMarks(before, after)
	default:
		return
	}
	readable := api.AuditValues{Before: before.encodeOr(l.Before), After: after.encodeOr(l.After)}
	if !bytes.Equal(readable.Before, l.Before) || !bytes.Equal(readable.After, l.After) {
		l.Readable = &readable
	}
}

// ActionOf returns the action that [Reader.Reword] gives a line.
func ActionOf(l *api.AuditLine) string {
	switch {
	case l.Kind == api.AuditSwitch && l.Action == "created":
		return "changed"
	case l.Kind == api.AuditSwitch && l.Action == "deleted":
		return "reset"
	case (l.Kind == api.AuditService || l.Kind == api.AuditCluster) && l.Action == "created":
		return "configured" // its instances may have created it long before
	}
	return l.Action
}

// object is the JSON of a value by its fields.
type object map[string]json.RawMessage

// objectOf returns the fields that have a value; nil if the value is no object.
func objectOf(value json.RawMessage) object {
	var fields object
	if json.Unmarshal(value, &fields) != nil {
		return nil
	}
	maps.DeleteFunc(fields, func(_ string, v json.RawMessage) bool { return string(v) == "null" })
	return fields
}

// encodeOr returns the JSON of the fields, or the stored value if that is no object.
func (o object) encodeOr(stored json.RawMessage) json.RawMessage {
	out, err := json.Marshal(o)
	if o == nil || err != nil {
		return stored
	}
	return out
}

func quoted(text string) json.RawMessage { return json.RawMessage(strconv.Quote(text)) }

// nameKind replaces the number of a service's kind by its name.
func (o object) nameKind() {
	switch string(o["kind"]) {
	case strconv.Itoa(int(naming.KindEphemeral)):
		o["kind"] = quoted(api.ServiceEphemeral)
	case strconv.Itoa(int(naming.KindPersistent)):
		o["kind"] = quoted(api.ServicePersistent)
	}
}

// nameDurations replaces the nanoseconds in the check of a cluster by texts such as 2s.
func (o object) nameDurations() {
	checker := objectOf(o["checker"])
	if checker == nil {
		return
	}
	for _, name := range []string{"interval", "timeout"} {
		var d time.Duration
		if json.Unmarshal(checker[name], &d) == nil {
			checker[name] = quoted(d.String())
		}
	}
	o["checker"] = checker.encodeOr(o["checker"])
}

// takeMark removes the two fields in which a namespace stores its production mark, and returns the mark.
func (o object) takeMark() string {
	mark := `"unmarked"`
	switch {
	case string(o["production"]) == "true":
		mark = "true"
	case string(o["quiet"]) == "true":
		mark = "false"
	}
	delete(o, "production")
	delete(o, "quiet")
	return mark
}

// nameMarks shows a changed production mark as one field: true, false or "unmarked".
func nameMarks(before, after object) {
	was := before.takeMark()
	is := after.takeMark()
	if was == is {
		return
	}
	if before != nil {
		before["production"] = json.RawMessage(was)
	}
	if after != nil {
		after["production"] = json.RawMessage(is)
	}
}
