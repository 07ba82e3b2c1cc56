package access

import (
	"bytes"
	"context"
	"errors"
	"time"

	"rollcall/consistency"
)

// dataKey is the unsealed record of the data key, until the record or a secret changes.
type dataKey struct {
	change uint64 // see Guard.changes
	record consistency.Record
	madeMs int64 // identifies the content: sealing it again keeps the time
	secret []byte
	open   bool
}

func isDataKey(r consistency.Record) bool { return r.RecordKey == consistency.DataKeyRecord() }

// DataKey returns the key of configurations, which must not be modified, and the version of its record;
// nil and 0 if there is none. The version also changes when the key is sealed with another secret. If
// no secret of this node opens the key, the error is a consistency.ErrNotReady.
func (g *Guard) DataKey() (secret []byte, version uint64, err error) {
	k := g.currentDataKey()
	switch {
	case k == nil:
		return nil, 0, nil
	case !k.open:
		return nil, 0, g.cannotDecrypt("configurations", []consistency.Record{k.record})
	}
	return k.secret, k.record.Version, nil
}

// currentDataKey returns nil if there is no record. It compares the record itself, because a listener
// of the store may ask before the guard's own one has run.
func (g *Guard) currentDataKey() *dataKey {
	change, former := g.changes.Load(), g.dataKey.Load()
	r := g.router.Record(consistency.DataKeyRecord())
	if r.Version == 0 {
		return nil
	}
	if former != nil && former.change == change && former.record.Version == r.Version && bytes.Equal(former.record.Value, r.Value) {
		return former
	}
	stored := decode[keyRecord](r)
	k := &dataKey{change: change, record: r, madeMs: stored.MadeMs}
	if k.secret, _, k.open = g.sealer.Reveal(stored.Secret); !k.open && former != nil && former.madeMs == k.madeMs {
		k.secret, k.open = former.secret, former.open // the secret of the cluster was removed too early
	}
	g.dataKey.Store(k)
	return k
}

// SetDataKey seals a value with the secret of the cluster and stores it as the data key. It fails with
// consistency.ErrConflict unless the record has the version, or is absent if that is 0. The write is
// the node's own work, and gets no line in the audit.
func (g *Guard) SetDataKey(ctx context.Context, tx *consistency.Tx, secret []byte, ifVersion uint64) error {
	key := consistency.DataKeyRecord()
	madeMs := max(time.Now().UnixMilli(), decode[keyRecord](g.router.Record(key)).MadeMs+1)
	return tx.Set(consistency.WithActor(ctx, ""), key, &ifVersion, seal(g.sealer, madeMs, secret))
}

// resealDataKey protects the data key with the present secret of the cluster.
func (g *Guard) resealDataKey(ctx context.Context) error {
	k := g.currentDataKey()
	if k == nil || !k.open || decode[keyRecord](k.record).fingerprint() == g.sealer.Fingerprints()[0] {
		return nil
	}
	err := g.router.Direct().Set(ctx, k.record.RecordKey, &k.record.Version, seal(g.sealer, k.madeMs, k.secret))
	if errors.Is(err, consistency.ErrConflict) {
		return nil
	}
	return err
}

// DataKey returns the data key of the backup; nil if it has none, or if the key stays sealed.
func (k *BackupKeys) DataKey() []byte { return k.data }
