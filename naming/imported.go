package naming

// ByMigrate is the author of an [Override] that a migration has imported. No user can have this name. The first change
// by an operator replaces the author and so makes it an ordinary override.
const ByMigrate = "rollcall migrate"

// Imported reports whether an override, which may be nil, has nothing but the values of a migration.
func (o *Override) Imported() bool { return o != nil && o.By == ByMigrate && o.Drain() == nil }

// OverrideOf returns the override that applies to an instance, or nil. An imported one does not apply to a copy,
// which has the current values of the other registry.
func (s *Service) OverrideOf(i *Registration) *Override {
	if o := s.Overrides[i.Key()]; !o.Imported() || !i.IsCopy() {
		return o
	}
	return nil
}
