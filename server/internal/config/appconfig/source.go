package appconfig

import "slices"

// maxSources bounds the marks of a head, because each export is a new source. A source whose mark is dropped still
// knows its export and the versions that it has written.
const maxSources = 16

// sourceMark is the newest version that the applies of a source have written or found equal.
type sourceMark struct {
	Source string `json:"source"`
	Number int64  `json:"n"`
}

// appliedBy returns the version in the mark of a source; 0: it has none.
func (h *head) appliedBy(source string) int64 {
	for _, m := range h.Sources {
		if m.Source == source {
			return m.Number
		}
	}
	return 0
}

// isApplied reports whether a source has written a version or found it equal.
func (h *head) isApplied(v *Version, source string) bool {
	if v.Batch.IsApply() && (v.Batch.Source == source || v.Batch.Source == "") {
		return true
	}
	return v.Number == h.Applied || v.Number == h.appliedBy(source)
}

// markApplied sets the mark of a source in a copy of a stored head.
func (h *head) markApplied(source string, number int64) {
	if source == "" {
		h.Applied = number
		return
	}
	marks := slices.DeleteFunc(slices.Clone(h.Sources), func(m sourceMark) bool { return m.Source == source })
	marks = append(marks, sourceMark{source, number})
	h.Sources = marks[max(len(marks)-maxSources, 0):]
}
