package consistency

import (
	"maps"

	"rollcall/naming"
)

// SharedMetadata lets consecutive instances with equal metadata use one map. The smallest map takes
// more memory than everything else of an instance. The zero value is ready.
type SharedMetadata struct {
	Last map[string]string // of the last instance that had metadata
}

// Of returns an instance that is equal to i: a copy with the last map if that is equal, else i.
func (s *SharedMetadata) Of(i *naming.Instance) *naming.Instance {
	switch {
	case len(i.Metadata) == 0:
	case maps.Equal(i.Metadata, s.Last):
		return i.With(func(c *naming.Instance) { c.Metadata = s.Last })
	default:
		s.Last = i.Metadata
	}
	return i
}
