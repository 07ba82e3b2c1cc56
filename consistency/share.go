package consistency

import "rollcall/naming"

// SharedMetadata lets consecutive instances share the equal part of their metadata. The zero value is ready.
type SharedMetadata struct {
	Last naming.Metadata // of the last instance that had metadata
}

// Of returns an instance that is equal to i, and shares what it can.
func (s *SharedMetadata) Of(i *naming.Registration) *naming.Registration {
	if i.Metadata.IsZero() {
		return i
	}
	s.Last = i.Metadata.Sharing(s.Last)
	return i.With(func(c *naming.Registration) { c.Metadata = s.Last })
}
