package raftstore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"slices"

	"rollcall/consistency"
)

// Differences returns each record that the restore of a file changes on this node, before and after it. A
// missing one is zero. An instance is a record of [consistency.CollectionInstances] with its fields in JSON.
func (s *Store) Differences(f *BackupFile) iter.Seq2[consistency.Record, consistency.Record] {
	return func(yield func(before, after consistency.Record) bool) {
		datums, records := s.table.Datums()
		for before, after := range pairs(datums, f.image.datums, func(d consistency.Datum) any { return d.Key }) {
			same := before.Instance != nil && after.Instance != nil && before.Instance.Equal(after.Instance)
			if !same && !yield(instanceRecord(before), instanceRecord(after)) {
				return
			}
		}
		key := func(r consistency.Record) any { return r.RecordKey }
		for before, after := range pairs(ofUsers(records), ofUsers(f.Content()), key) {
			same := before.RecordKey == after.RecordKey && bytes.Equal(before.Value, after.Value)
			if !same && !yield(before, after) {
				return
			}
		}
	}
}

// Restorable returns everything that [Store.Differences] compares of a file. Its instances have no values.
func (f *BackupFile) Restorable() iter.Seq[consistency.Record] {
	return func(yield func(consistency.Record) bool) {
		for _, d := range f.image.datums {
			if !yield(consistency.Record{RecordKey: instanceKey(d)}) {
				return
			}
		}
		slices.Values(ofUsers(f.Content()))(yield)
	}
}

// ofUsers returns a copy of records without those that the nodes write about their cluster.
func ofUsers(records []consistency.Record) []consistency.Record {
	return slices.DeleteFunc(withoutClusterRecords(records), func(r consistency.Record) bool {
		return r.Collection == consistency.CollectionRecovery || r.RecordKey == consistency.ClosedAccessRecord()
	})
}

// pairs matches the items of two lists by their keys. An item that one list lacks is zero.
func pairs[T any](before, after []T, key func(T) any) iter.Seq2[T, T] {
	return func(yield func(T, T) bool) {
		rest := make(map[any]T, len(before))
		for _, item := range before {
			rest[key(item)] = item
		}
		for _, item := range after {
			k := key(item)
			if !yield(rest[k], item) {
				return
			}
			delete(rest, k)
		}
		var none T
		for _, item := range rest {
			if !yield(item, none) {
				return
			}
		}
	}
}

func instanceKey(d consistency.Datum) consistency.RecordKey {
	name := d.Instance.Key().String()
	return consistency.RecordKey{Collection: consistency.CollectionInstances, Service: d.Service, Name: name}
}

func instanceRecord(d consistency.Datum) (r consistency.Record) {
	if i := d.Instance; i != nil {
		r.RecordKey = instanceKey(d)
		r.Value, _ = json.Marshal(map[string]any{ // texts and booleans have no error
			"id": i.ID, "weight": fmt.Sprint(i.Weight), "healthy": i.Healthy, "enabled": i.Enabled,
			"metadata": fmt.Sprintf("%q", i.Metadata.Map()),
		})
	}
	return r
}

// compare counts the differences between the table and an image.
func (s *Store) compare(i *image) (c BackupChange) {
	for before, after := range s.Differences(&BackupFile{image: i}) {
		switch {
		case before.Collection == "":
			c.Added++
		case after.Collection == "":
			c.Removed++
		default:
			c.Altered++
		}
	}
	c.Unchanged = len(i.datums) + len(ofUsers(i.records)) - c.Added - c.Altered
	return c
}
