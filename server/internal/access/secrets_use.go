package access

import (
	"context"
	"encoding/json"
	"net"
	"slices"
	"time"

	"rollcall/consistency"
)

// collectionSecretUses has the last use of each secret, by its ID. It is apart from the secrets, because a change of
// those makes every caller read its permissions again.
const collectionSecretUses = "secret-uses"

const (
	// usePeriod is the time for which a use can stay in the memory of its node. A secret in constant use is stored once
	// in each period. Periods begin at the same time for all secrets, so that they share a write.
	usePeriod = 5 * time.Minute
	// maxUsesPerWrite bounds the size of a log entry.
	maxUsesPerWrite = 1000
)

type useRecord struct {
	AtMs int64  `json:"atMs"`
	From string `json:"from"` // IP address
}

func useKey(id string) consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionSecretUses, Name: id}
}

// NoteUse remembers that a caller uses its secret, if it has one, from host:port. It only writes to memory, and at most
// once a second. c may be nil.
func (a *Accounts) NoteUse(c *Caller, from string) {
	if c == nil || c.secret == "" {
		return
	}
	nowMs := time.Now().UnixMilli()
	if a.ownUse(c.secret).AtMs/1000 == nowMs/1000 {
		return
	}
	ip, _, _ := net.SplitHostPort(from) // an invalid address is shown as none
	a.uses.Store(c.secret, useRecord{nowMs, ip})
}

// ownUse returns the last use of a secret at this node, since its start.
func (a *Accounts) ownUse(id string) useRecord {
	value, _ := a.uses.Load(id)
	use, _ := value.(useRecord)
	return use
}

// lastUse returns the later one of the stored use of a secret and that at this node.
func (a *Accounts) lastUse(id string) useRecord {
	stored := decode[useRecord](a.router.Record(useKey(id)))
	if own := a.ownUse(id); own.AtMs > stored.AtMs {
		return own
	}
	return stored
}

// storeUses stores the uses that are due, and forgets those of removed secrets.
func (a *Accounts) storeUses(ctx context.Context) error {
	var due []consistency.Update
	periodMs := time.Now().Truncate(usePeriod).UnixMilli()
	for _, secret := range a.records(collectionSecrets) {
		r := a.router.Record(useKey(secret.Name))
		stored := decode[useRecord](r)
		last := a.lastUse(secret.Name)
		if stored.AtMs < periodMs && stored.AtMs < last.AtMs {
			value, _ := json.Marshal(last) // it has only a text and an integer
			due = append(due, consistency.Update{RecordKey: useKey(secret.Name), Value: value, IfVersion: &r.Version})
		}
	}
	for _, r := range a.records(collectionSecretUses) {
		if a.router.Record(secretKey(r.Name)).Version == 0 {
			due = append(due, consistency.Update{RecordKey: r.RecordKey, Delete: true, IfVersion: &r.Version})
		}
	}
	for key := range a.uses.Range {
		if id, _ := key.(string); a.router.Record(secretKey(id)).Version == 0 {
			a.uses.Delete(id)
		}
	}
	for group := range slices.Chunk(due, maxUsesPerWrite) {
		u := group[0]
		u.With = group[1:]
		u.Untracked = true
		if err := a.router.Direct().Update(ctx, u); err != nil {
			return err
		}
	}
	return nil
}
