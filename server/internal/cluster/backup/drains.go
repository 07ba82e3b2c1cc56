package backup

import (
	"cmp"
	"slices"

	"rollcall/consistency"
	"rollcall/raftstore"
	"rollcall/server/internal/service/registry"
)

// chooseDrains gives a backup the present drains in place of its own. A drain is a step of a deployment: an old one
// would take a running instance out of traffic, and without a present one, calls would reach a stopping process.
//
// A recovery keeps the backup's drains of its persistent instances, and returns their names. Such an instance stays
// registered while its process is down, and the cluster knows nothing newer about it.
func (s *Store) chooseDrains(file *raftstore.BackupFile, recovery bool) (kept []string, err error) {
	persistent := make(map[consistency.RecordKey]bool)
	if recovery {
		for service, instance := range file.PersistentInstances() {
			persistent[consistency.OverrideKey(service, instance)] = true
		}
	}
	changed := make(map[consistency.RecordKey]consistency.Record)
	for present, saved := range s.Differences(file) {
		r := saved
		r.RecordKey = cmp.Or(saved.RecordKey, present.RecordKey)
		if r.Collection != consistency.CollectionOverrides {
			continue
		}
		if persistent[r.RecordKey] && registry.HasDrain(saved.Value) {
			kept = append(kept, differenceOf(present, saved).Name)
			continue
		}
		if r.Value, err = registry.WithDrainOf(present.Value, saved.Value); err != nil {
			return nil, err
		}
		changed[r.RecordKey] = r
	}
	records := slices.DeleteFunc(slices.Clone(file.Content()), func(r consistency.Record) bool {
		_, found := changed[r.RecordKey]
		return found
	})
	for _, r := range changed {
		if r.Value != nil {
			records = append(records, r)
		}
	}
	file.SetContent(records)
	slices.Sort(kept)
	return kept, nil
}
