package appconfig

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/service/credentials"
)

// ReplaceKey makes a new data key, encrypts all records and the credentials of checks with it, and then drops the former key.
// Reads and writes go on meanwhile. If it is interrupted after the first step, the nodes complete it by themselves.
func (s *Store) ReplaceKey(ctx context.Context) error {
	err := s.untilUnchanged(ctx, s.records, consistency.Everything, func(tx *consistency.Tx) error {
		ring, err := s.makeKey(ctx, tx)
		if err != nil {
			return err
		}
		return s.keys.SetDataKey(ownWork(ctx), tx, append(datakey.New(), ring.Secret...), ring.Version)
	})
	if err == nil {
		consistency.Audit(ctx, consistency.Note{Key: consistency.DataKeyRecord(), Action: "replaced"})
		if err = s.rewrite(ctx); err != nil {
			err = fmt.Errorf("the new key is in use, and the nodes go on encrypting the stored versions with it: %w", err)
		}
	}
	if err != nil {
		s.wake()
	}
	return err
}

// ConvertLegacy returns when no record is encrypted with a key that derives from the CA.
func (s *Store) ConvertLegacy(ctx context.Context) error {
	err := s.untilUnchanged(ctx, s.records, consistency.Everything, func(tx *consistency.Tx) error {
		_, err := s.makeKey(ctx, tx)
		return err
	})
	if err != nil {
		return err
	}
	return s.rewrite(ctx)
}

// wakeForLegacy starts the conversion under a key that this store has not made, but a health check with a credential.
func (s *Store) wakeForLegacy() {
	hasLegacyFormat := func(r consistency.Record) bool { return isLegacy(r.Value) }
	if slices.ContainsFunc(s.records.Records(naming.ServiceKey{}, Collection), hasLegacyFormat) {
		s.wake()
	}
}

// rewrite brings all records into the newest format and under the newest key, once there is a data key.
// No record with a former key can arrive during a pass, because each write has the keys as its condition.
func (s *Store) rewrite(ctx context.Context) error {
	if ring, err := s.keyring(); err != nil || ring.Version == 0 {
		return err
	}
	ctx = ownWork(ctx)
	return s.untilUnchanged(ctx, s.records, consistency.Everything, func(tx *consistency.Tx) error {
		ring, err := s.keyring()
		if err != nil || ring.Version == 0 {
			return err
		}
		records := s.records.Records(naming.ServiceKey{}, Collection)
		if !ring.Rotating() {
			records = slices.DeleteFunc(records, func(r consistency.Record) bool { return !isLegacy(r.Value) })
		} else {
			records = slices.Concat(records, s.records.Records(naming.ServiceKey{}, CollectionVersions),
				s.records.Records(naming.ServiceKey{}, CollectionProposed))
		}
		room := semaphore.NewWeighted(maxWrite) // in bytes: publications wait behind the writes that are under way
		groups := groupRecords(records)
		err = each(ctx, len(groups), func(n int) error {
			size := int64(min(groups[n].bytes, maxWrite))
			if err := room.Acquire(ctx, size); err != nil {
				return err
			}
			defer room.Release(size)
			return s.rewriteGroup(ctx, tx, groups[n].records, ring)
		})
		if err != nil || !ring.Rotating() {
			return err
		}
		if err := credentials.Rotate(ctx, tx, s.records, ring.Ring); err != nil {
			return err
		}
		return s.keys.SetDataKey(ctx, tx, ring.Secret[:datakey.Size], ring.Version)
	})
}

// groupBytes bounds the records that one write encrypts again, unless it has only one.
const groupBytes = 64 << 10

// recordGroup has the records of one write.
type recordGroup struct {
	records []consistency.Record
	bytes   int
}

// groupRecords divides records into groups. Each legacy record is a group of its own.
func groupRecords(records []consistency.Record) (groups []recordGroup) {
	for _, r := range records {
		size, n := writeSize(consistency.Update{RecordKey: r.RecordKey, Value: r.Value}), len(groups)-1
		if n < 0 || groups[n].bytes+size > groupBytes || isLegacy(r.Value) || isLegacy(groups[n].records[0].Value) {
			groups, n = append(groups, recordGroup{}), n+1
		}
		groups[n] = recordGroup{append(groups[n].records, r), groups[n].bytes + size}
	}
	return groups
}

// rewriteGroup fails with a conflict if the keys have changed. It leaves a record that no key opens.
func (s *Store) rewriteGroup(
	ctx context.Context, tx *consistency.Tx, records []consistency.Record, ring *keyring,
) error {
	if isLegacy(records[0].Value) {
		return s.exclusively(ctx, tx, keyOf(records[0].Name), func(tx *consistency.Tx, c *snapshot) error {
			if !c.legacy {
				return nil
			}
			present, err := s.makeKey(ctx, tx)
			if err != nil {
				return err
			}
			return s.convert(ctx, tx, c, present)
		})
	}
	var keysChanged error
	err := s.untilUnchanged(ctx, tx, consistency.Everything, func(tx *consistency.Tx) error {
		now, err := s.keyring()
		if err == nil && now.Version == ring.Version {
			// A conflict means that a write with the newest key has replaced a record, so each repetition has fewer.
			return s.encryptAgain(ctx, tx, records, ring)
		}
		keysChanged = consistency.ErrConflict
		return err
	})
	return cmp.Or(err, keysChanged)
}

// encryptAgain encrypts the present values of some records with the newest key, in one write.
func (s *Store) encryptAgain(
	ctx context.Context, tx *consistency.Tx, records []consistency.Record, ring *keyring,
) error {
	var updates []consistency.Update
	for _, listed := range records {
		r := s.records.Record(listed.RecordKey)
		if parts := ring.staleParts(r); parts != nil {
			u := ring.seal(r.RecordKey, parts...)
			u.IfVersion = new(r.Version)
			updates = append(updates, u)
		}
	}
	if len(updates) == 0 {
		return nil
	}
	u := updates[0]
	u.With, u.Untracked = append(updates[1:], ring.Unchanged()), true
	return s.write(ctx, tx, u)
}

// staleParts returns the compressed parts of a record; nil unless a former key has encrypted them.
func (k *keyring) staleParts(r consistency.Record) [][]byte {
	parts := split(r.Value)
	for n := range parts {
		part, stale, _ := k.unseal(r, n)
		if !stale {
			return nil
		}
		parts[n] = part
	}
	return parts
}

// convert replaces a legacy record by a head and versions with the same numbers. Their age counts from now,
// because the legacy record keeps them without a time limit. The live version counts for no more than the
// record did, so that the conversion takes no space from publications.
func (s *Store) convert(ctx context.Context, tx *consistency.Tx, c *snapshot, ring *keyring) error {
	ctx = ownWork(ctx)
	h := &head{Last: c.Last, ModifiedMs: c.ModifiedMs}
	var versions []consistency.Update
	for _, v := range c.inline {
		u := ring.seal(versionKey(c.key, v.Number), v.pack(nil)...)
		if versions = append(versions, u); c.isLive(v.Number) {
			h.Live = gray.Set{{Number: v.Number, Size: int64(min(len(u.Value), len(c.source))), Sum: gray.ParseSum(v.Checksum)}}
		} else {
			h.Former = append(h.Former, former{v.Number, int64(len(u.Value)), time.Now().UnixMilli(), kindOf(v.Rule, v.HasContent())})
		}
	}
	u := ring.seal(c.record.RecordKey, h.pack())
	// Versions that do not fit go ahead. Nothing reads them before the head is there.
	for u.With = append(versions, ring.Unchanged()); len(u.With) > 1 && writeSize(u) > maxWrite; u.With = u.With[1:] {
		if err := s.update(ctx, tx, c, consistency.Update{
			With: []consistency.Update{u.With[0], ring.Unchanged()},
		}); err != nil {
			return err
		}
	}
	return s.update(ctx, tx, c, u)
}
