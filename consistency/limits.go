package consistency

import (
	"fmt"
	"slices"
	"strconv"

	"rollcall/naming"
)

// The limits of an update and its members together. The use cases have lower ones, in the terms of their requests.
const (
	maxFields  = 1 << 16 // as many as the metadata of a service has characters
	maxDepth   = 8       // of a path; each level decodes what is below it
	maxRepeats = 8       // members that set fields of one record; each decodes it
)

// Check returns a [*naming.InvalidError] for an update that would occupy every node for long. A store calls it before
// it accepts an update, and never when it applies one: an existing log can have any.
func (u *Update) Check() error {
	fields := 0
	repeats := make(map[RecordKey]int)
	for _, member := range append(slices.Clip(u.With), *u) {
		if len(member.Set) == 0 {
			continue
		}
		fields += len(member.Set)
		if fields > maxFields {
			return tooMany(member.RecordKey, fields, "fields", maxFields)
		}
		repeats[member.RecordKey]++
		if n := repeats[member.RecordKey]; n > maxRepeats {
			return tooMany(member.RecordKey, n, "changes of that record", maxRepeats)
		}
		for _, f := range member.Set {
			if len(f.Path) > maxDepth {
				return tooMany(member.RecordKey, len(f.Path), "levels of fields", maxDepth)
			}
		}
	}
	return nil
}

func tooMany(k RecordKey, count int, what string, limit int) error {
	return &naming.InvalidError{
		Fault: naming.FaultValue, Rule: naming.RuleCount, Detail: strconv.Itoa(limit),
		Text: fmt.Sprintf("a write of record %s/%s has %d %s: the limit is %d. Divide it into several requests",
			k.Collection, naming.Clip(k.Name), count, what, limit),
	}
}
