package consistency

import (
	"fmt"
	"slices"

	"rollcall/naming"
)

// rewrite is the effect of an update on its record. A value is nil if there is no record.
type rewrite struct {
	RecordKey
	before, after []byte
}

// Update changes a record, and those of [Update.With], and gives them the version. Readers see all
// changes or none. Then it emits the change of each record whose value is another one now, and
// fires ServiceChanged for it. After an error nothing has changed.
func (d *DataStore) Update(u Update, version uint64) error {
	d.mu.Lock()
	rewrites, err := d.planLocked(u)
	for _, r := range rewrites {
		d.rewriteLocked(r, version)
	}
	d.mu.Unlock()
	for _, r := range rewrites {
		if d.emit(Change{
			Key: Key{Service: r.Service}, Collection: r.Collection, Name: r.Name, Old: r.before, New: r.after,
			Version: ChangeVersion{Version: Version{Time: version}}, Cause: u.Cause, Actor: u.Actor,
		}) {
			d.fire(ServiceChanged{Service: r.Service, Collection: r.Collection, Record: r.Name})
		}
	}
	return err
}

// planLocked returns the effects of an update and its members in their order, or none and an error.
func (d *DataStore) planLocked(outer Update) ([]rewrite, error) {
	if slices.ContainsFunc(outer.With, func(u Update) bool { return len(u.With) > 0 }) {
		return nil, fmt.Errorf("update of record %s/%s: a member of a group must have no members", outer.Collection, outer.Name)
	}
	updates := append(slices.Clip(outer.With), outer)
	for _, u := range updates {
		if u.IfVersion != nil && *u.IfVersion != d.recordLocked(u.RecordKey).Version {
			return nil, fmt.Errorf("%w: record %s/%s", ErrConflict, u.Collection, u.Name)
		}
	}
	rewrites := make([]rewrite, 0, len(updates))
	planned := make(map[RecordKey][]byte)
	for _, u := range updates {
		onlyCondition := !u.Delete && u.Value == nil && len(u.Set) == 0
		// Outside a group, such an update renews the version: later conditions in existing logs depend on that.
		if onlyCondition && len(outer.With) > 0 {
			continue
		}
		before, again := planned[u.RecordKey]
		if !again {
			before = d.recordLocked(u.RecordKey).Value
		}
		after, err := u.Apply(before)
		if err != nil {
			return nil, err
		}
		planned[u.RecordKey] = after
		if before != nil || after != nil {
			rewrites = append(rewrites, rewrite{u.RecordKey, before, after})
		}
	}
	return rewrites, nil
}

func (d *DataStore) rewriteLocked(r rewrite, version uint64) {
	if r.before == nil {
		d.records++
	} else if r.after == nil {
		d.records--
	}
	s := d.holderLocked(r.RecordKey)
	s.records[r.Collection] = s.records[r.Collection].with(r.Name, version, r.after)
	if len(s.records[r.Collection]) == 0 {
		delete(s.records, r.Collection)
	}
	s.read(r.RecordKey, r.after)
	if r.Service != (naming.ServiceKey{}) {
		d.countLocked(s, 0, RecordBytes(r.RecordKey, r.after)-RecordBytes(r.RecordKey, r.before))
	}
}
