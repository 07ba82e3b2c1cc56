package registry

import (
	"maps"
	"slices"

	"rollcall/consistency"
	"rollcall/naming"
)

// maxRemovals is the number of metadata keys that one request can remove. Removing an absent key is valid, so the limit
// on the length of metadata does not bound them.
const maxRemovals = 10_000

// overrideChange is a change of overrides. Its cost for each instance does not depend on the removals of absent keys.
type overrideChange struct {
	removed map[string]bool     // keys of metadata
	fields  []consistency.Field // applied after the removals
}

func (c overrideChange) empty() bool { return len(c.removed) == 0 && len(c.fields) == 0 }

// fieldsFor returns the fields that apply the change to a stored override.
func (c overrideChange) fieldsFor(stored []byte) []consistency.Field {
	if len(c.removed) == 0 {
		return c.fields
	}
	var removals []consistency.Field
	for _, key := range slices.Sorted(maps.Keys(readOverride(stored).Metadata)) {
		if c.removed[key] {
			removals = append(removals, consistency.Field{Path: []string{"metadata", key}})
		}
	}
	return append(removals, c.fields...)
}

// splitMetadata validates the size of a change of single keys, in which nil removes a key. It returns the fields that
// set keys, and the removed keys. limit is in characters.
func splitMetadata(change map[string]*string, limit int) (set []consistency.Field, remove []string, err error) {
	values := make(map[string]string)
	for key, value := range change {
		switch {
		case value == nil:
			remove = append(remove, key)
		case key == "":
			const field = "a key of metadata"
			return nil, nil, valueError(naming.FaultMetadata, naming.RuleRequired, field, key, "it must not be empty")
		default:
			values[key] = *value
		}
	}
	if err := checkMetadataChange(values, remove, limit); err != nil {
		return nil, nil, err
	}
	slices.Sort(remove)
	set, err = metadataFields(values)
	return set, remove, err
}

// checkMetadataChange refuses a change that is too large whatever is stored. limit is in characters.
func checkMetadataChange(set map[string]string, remove []string, limit int) error {
	if len(remove) > maxRemovals {
		return naming.TooMany("metadata", len(remove), "keys to remove", maxRemovals)
	}
	return naming.CheckMetadata(set, limit)
}

// metadataFields returns a field of a record for each entry of the metadata.
func metadataFields(metadata map[string]string) ([]consistency.Field, error) {
	fields, err := consistency.Fields(metadata)
	for n := range fields {
		fields[n].Path = []string{"metadata", fields[n].Path[0]}
	}
	return fields, err
}

func setOf(keys []string) map[string]bool {
	set := make(map[string]bool, len(keys))
	for _, key := range keys {
		set[key] = true
	}
	return set
}
