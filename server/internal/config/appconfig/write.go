package appconfig

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"slices"
	"time"

	"rollcall/internal/config/contents"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
)

const (
	// maxWrite is the size of the records in one update. It leaves room for the audit's line below the
	// limit of a persistent write.
	maxWrite = 1<<20 - 2<<10
	// maxDropped is the number of oldest versions that a publication can drop. Maintenance drops further ones.
	maxDropped = maxReleases + 2 + recentVersions
)

// scopeOf returns the data that a change of a configuration depends on.
func scopeOf(k naming.ServiceKey) consistency.Scope { return recordKey(k).Scope() }

// unseenBytes is what other nodes may have published that this one has not applied yet.
const unseenBytes = 16 << 20

// growthScope is scopeOf for a change that may need space. Near the limit, it depends on all configurations.
func (s *Store) growthScope(k naming.ServiceKey) consistency.Scope {
	if live, limit := s.Usage(); live+unseenBytes > limit {
		return consistency.Everything
	}
	return scopeOf(k)
}

// turnOf returns the lock that the writers of a configuration on this node share.
func (s *Store) turnOf(k naming.ServiceKey) turn {
	return s.turns[crc32.ChecksumIEEE([]byte(recordKey(k).Name))%uint32(len(s.turns))]
}

// exclusively runs a write on the newest state of a configuration, again if another write came in between.
func (s *Store) exclusively(
	ctx context.Context, in decider, k naming.ServiceKey, write func(*consistency.Tx, *snapshot) error,
) error {
	return s.untilUnchanged(ctx, in, scopeOf(k), func(tx *consistency.Tx) error {
		return s.turnOf(k).run(ctx, func() error {
			return s.withNewest(ctx, tx, k, func(c *snapshot) error { return write(tx, c) })
		})
	})
}

// withNewest passes a writer the state of a configuration on this node. A version that is dropped meanwhile
// is a [consistency.ErrConflict].
func (s *Store) withNewest(
	ctx context.Context, tx *consistency.Tx, k naming.ServiceKey, use func(*snapshot) error,
) error {
	c, err := s.load(k)
	if errors.Is(err, errOtherKey) { // unless this node is applying a restore, whose key it sees a moment later
		if err := s.waitConsistent(ctx, tx); err != nil {
			return err
		}
		c, err = s.load(k)
	}
	c.lost = errors.Is(err, errOtherKey)
	if err != nil && !c.lost {
		return err
	}
	if err = use(c); errors.Is(err, errDropped) && c.stale() {
		return consistency.ErrConflict
	}
	return err
}

// update writes a head, unless it has changed since the snapshot.
func (s *Store) update(ctx context.Context, tx *consistency.Tx, c *snapshot, u consistency.Update) error {
	u.RecordKey, u.IfVersion = c.record.RecordKey, &c.record.Version
	err := s.write(ctx, tx, u)
	if errors.Is(err, consistency.ErrConflict) { // the next writer must not read the same stale version
		return cmp.Or(s.waitConsistent(ctx, tx), err)
	}
	return err
}

// stamp completes a new version.
func (v *Version) stamp(number int64, present *Version, w Write) {
	v.measure()
	v.Number, v.User, v.From, v.Note, v.Live = number, w.User, w.From, w.Note, v.HasContent()
	v.ModifiedMs = time.Now().UnixMilli()
	if v.Rollout == nil { // a rollout keeps its batch for the promotion
		v.Batch = w.Batch
	}
	if v.CreatedMs = cmp.Or(v.CreatedMs, v.ModifiedMs); present != nil {
		v.CreatedMs, v.Replaces = present.CreatedMs, present.Number
	}
}

// growth is the number of bytes that a change adds to the live versions, and to those with the protected ones.
type growth struct{ live, kept int64 }

func growthOf(before, after *head) growth {
	_, liveBefore := before.sizes()
	_, live := after.sizes()
	return growth{live - liveBefore, live - liveBefore + after.protectedBytes() - before.protectedBytes()}
}

// commit checks the limits and writes the version of a draft.
func (s *Store) commit(ctx context.Context, tx *consistency.Tx, d draft, w Write) (growth, error) {
	c, v := d.base, d.next
	parts := v.pack(w.work)
	if size := len(parts[partContent]); size > contents.MaxPacked {
		return growth{}, contents.TooLarge(size, contents.MaxPacked)
	}
	before := c.classified()
	h := before.with(v, sealedSize(parts...))
	recent := h.recent()
	dropped := h.remove(func(n int) bool {
		return n < maxDropped && s.limits.tooMany(h, n, slices.Contains(recent, n))
	})
	grown := growthOf(before, h)
	if err := s.admit(grown); err != nil || w.dry() {
		return grown, err
	}
	note := v.audited(c.record.RecordKey, d.present)
	ring, err := s.makeKey(ctx, tx)
	switch {
	case err != nil:
		return growth{}, err
	case c.legacy:
		return growth{}, cmp.Or(s.convert(ctx, tx, c, ring), consistency.ErrConflict) // and start again
	}
	u := ring.sealHead(c.record.RecordKey, h)
	u.Note, u.With = note, append(deletions(c.key, dropped), ring.Unchanged(), ring.seal(versionKey(c.key, v.Number), parts...))
	u.With = slices.Concat(u.With, d.with, s.endLoss(c.key))
	if over := writeSize(u) + 2*len(v.Note) - maxWrite; over > 0 {
		return growth{}, contents.TooLarge(len(parts[partContent]), len(parts[partContent])-over)
	}
	return grown, s.update(ctx, tx, c, u)
}

// FullError refuses a write for [Limits.Bytes]. It is a [*naming.InvalidError] too.
type FullError struct{ invalid error }

func (e *FullError) Error() string { return e.invalid.Error() }

// Unwrap returns the [*naming.InvalidError].
func (e *FullError) Unwrap() error { return e.invalid }

// admit returns a [*FullError] if the live versions would exceed the limit, or with the protected ones its ceiling.
func (s *Store) admit(g growth) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if size := s.live + g.live; g.live > 0 && size > s.limits.Bytes {
		return &FullError{invalid("content", "the configurations of all applications would have %d bytes: the limit is %d. "+
			"Remove some, or start the nodes with a larger --appconfig-limit", size, s.limits.Bytes)}
	}
	if size := s.live + s.protected + g.kept; g.kept > 0 && size/ceiling >= s.limits.Bytes {
		return &FullError{invalid("content", "the configurations of all applications and their protected previous versions would have %d bytes: "+
			"the limit is %d times %d. Remove some, or start the nodes with a larger --appconfig-limit, or with a lower --appconfig-versions",
			size, ceiling, s.limits.Bytes)}
	}
	return nil
}

func deletions(k naming.ServiceKey, versions []former) []consistency.Update {
	var out []consistency.Update
	for _, f := range versions {
		out = append(out, consistency.Update{RecordKey: versionKey(k, f.Number), Delete: true})
	}
	return out
}

// writeSize estimates the encoded size of an update from above.
func writeSize(u consistency.Update) (size int) {
	const fields = 48 // lengths, conditions and the like
	for _, u := range append(slices.Clip(u.With), u) {
		size += len(u.Collection) + len(u.Name) + len(u.Value) + fields
	}
	return size
}

// makeKey returns the data key. The first call makes it.
func (s *Store) makeKey(ctx context.Context, tx *consistency.Tx) (*keyring, error) {
	ring, err := s.keyring()
	if err != nil {
		return ring, err
	}
	if ring.Version != 0 {
		s.firstUse.Do(s.wakeForLegacy)
		return ring, nil
	}
	if err := datakey.Create(ctx, tx, s.keys); err != nil {
		return nil, err
	}
	s.wake()
	if ring, err = s.keyring(); err == nil && ring.Version == 0 {
		err = consistency.ErrConflict // a restore has removed it
	}
	return ring, err
}

// ownWork returns a context for writes that have no author and no line in the audit.
func ownWork(ctx context.Context) context.Context { return consistency.WithActor(ctx, "") }
