package appconfig

import (
	"bytes"
	"compress/flate"
	"encoding/json"
	"fmt"
	"io"
	"maps"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
	"rollcall/server/internal/config/gray"
)

// RestoreDescriber returns a function that completes the description of a record of [Collection] that a restore
// changes, and reports whether the change has an effect. A missing record is zero. The keys are those of [Readable],
// for the cluster and for the backup. The function fails if it cannot read the record of the backup, and is not safe
// for concurrent use.
func RestoreDescriber(
	dataKey, legacyKey, savedDataKey, savedLegacyKey []byte,
) func(d *api.BackupDifference, before, after consistency.Record) (bool, error) {
	present, saved := outlines(dataKey, legacyKey), outlines(savedDataKey, savedLegacyKey)
	return func(d *api.BackupDifference, before, after consistency.Record) (bool, error) {
		is, err := saved(after)
		if err != nil && after.Value != nil {
			return false, err
		}
		was, err := present(before)
		unreadable := err != nil && before.Value != nil
		return unreadable || describeOutlines(d, was, is), nil
	}
}

// CountRemoved counts the readable configurations among some records that have only their history. The keys are those of [Readable].
func CountRemoved(records []consistency.Record, dataKey, legacyKey []byte) (count int) {
	read := outlines(dataKey, legacyKey)
	for _, r := range records {
		if r.Collection != Collection {
			continue
		}
		if o, err := read(r); err == nil && o.Live == (outline{}).Live {
			count++
		}
	}
	return count
}

// outline describes a configuration, whichever key or format stores it. It is comparable.
type outline struct {
	ModifiedMs int64
	Live       [maxReleases + 1]struct { // all zero: it is removed
		MD5  gray.Sum
		Rule Rule
	}
}

// outlines returns a function that reads records of [Collection] with the keys of [Readable]. Its error is a
// *naming.InvalidError for a record that no node writes. It is not safe for concurrent use.
func outlines(dataKey, legacyKey []byte) func(consistency.Record) (outline, error) {
	ring, ringErr := newKeyring(dataKey, 0)
	legacy, legacyErr := datakey.NewCipher(legacyKey)
	unpacker := flate.NewReader(nil)
	var text bytes.Buffer
	return func(r consistency.Record) (o outline, err error) {
		if isLegacy(r.Value) {
			if legacyErr != nil {
				return o, legacyErr
			}
			h, err := openLegacyHead(legacy, r)
			if err == nil {
				o.ModifiedMs, o.Live[0].MD5 = h.ModifiedMs, h.Live.Find("").Sum
			}
			return o, err
		}
		if ringErr != nil {
			return o, ringErr
		}
		packed, _, err := ring.unseal(r, 0)
		if err != nil {
			return o, err
		}
		// A rule compresses well, and JSON takes up to six bytes for each of its own. The list of versions does not.
		limit := int64(8*MaxAddresses + 64*len(packed))
		_ = unpacker.(flate.Resetter).Reset(bytes.NewReader(packed), nil) // never fails
		text.Reset()
		size, err := text.ReadFrom(io.LimitReader(unpacker, limit))
		if err != nil || size == limit || json.Unmarshal(text.Bytes(), &o) != nil {
			return o, &naming.InvalidError{Fault: naming.FaultValue, Field: "snapshot", Text: fmt.Sprintf(
				"the backup is damaged: configuration %q has an invalid list of versions", naming.Clip(r.Name))}
		}
		return o, nil
	}
}

// describeOutlines completes the description of a configuration, and reports whether it changes. A removed
// configuration still has a record, which keeps its history.
func describeOutlines(d *api.BackupDifference, was, is outline) bool {
	var removed outline
	switch {
	case was.Live == is.Live:
		d.Action, d.Fields = api.BackupAltered, []string{"versions"}
	case was.Live == removed.Live:
		d.Action = api.BackupAdded
	case is.Live == removed.Live:
		d.Action = api.BackupRemoved
	default:
		before, after := sumsByRule(was), sumsByRule(is)
		var main Rule
		if before[main] != after[main] {
			d.Fields = []string{"content"}
		}
		delete(before, main)
		delete(after, main)
		if !maps.Equal(before, after) {
			d.Fields = append(d.Fields, "gray releases")
		}
	}
	return was != is
}

func sumsByRule(o outline) map[Rule]gray.Sum {
	sums := make(map[Rule]gray.Sum)
	for _, live := range o.Live {
		if live.MD5 != (gray.Sum{}) {
			sums[live.Rule] = live.MD5
		}
	}
	return sums
}
