package backup

import (
	"cmp"
	"slices"

	"rollcall/consistency"
	"rollcall/raftstore"
	"rollcall/server/internal/service/registry"
)

// keepDrains gives a backup the present drains in place of its own. A drain is a step of a deployment: an old one would
// take a running instance out of traffic, and without a present one, calls would reach a process that is stopping.
func (b *Data) keepDrains(file *raftstore.BackupFile) error {
	changed := make(map[consistency.RecordKey]consistency.Record)
	for present, saved := range b.persistent.Differences(file) {
		r := saved
		r.RecordKey = cmp.Or(saved.RecordKey, present.RecordKey)
		if r.Collection != consistency.CollectionOverrides {
			continue
		}
		var err error
		if r.Value, err = registry.WithDrainOf(present.Value, saved.Value); err != nil {
			return err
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
	return nil
}
