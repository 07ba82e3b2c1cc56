package access

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
)

// signingKey is a key that this node can use.
type signingKey struct {
	number int
	made   time.Time
	secret []byte
	source []byte // the value of its record
}

// in compares the secrets: after a restore, another key may have the same number.
func (k *signingKey) in(keys []signingKey) bool {
	return slices.ContainsFunc(keys, func(other signingKey) bool { return bytes.Equal(k.secret, other.secret) })
}

const (
	// keyLifetime is the time after which the next key replaces a key.
	keyLifetime = 30 * 24 * time.Hour
	// keyDelay is the time from making a key to its first signature, in which all nodes get it.
	keyDelay = 20 * time.Second
	// keyWait is how long a request waits for the key of its token.
	keyWait = time.Second
	// keyInterval is the time between two looks at the keys.
	keyInterval = 10 * time.Second
)

// authorityKey is the number of the key that signs the certificates of nodes for their clients.
const authorityKey = 0

var errKeyOnItsWay = fmt.Errorf("%w: this node does not have the new key yet: try again", consistency.ErrNotReady)

func keyKey(number int) consistency.RecordKey {
	if number == nextAuthorityKey {
		return consistency.RecordKey{Collection: collectionKeys, Name: nextAuthorityName}
	}
	return consistency.RecordKey{Collection: collectionKeys, Name: strconv.Itoa(number)}
}

// keyNumber is the reverse of keyKey. It fails for a record of a newer version.
func keyNumber(name string) (int, error) {
	if name == nextAuthorityName {
		return nextAuthorityKey, nil
	}
	return strconv.Atoi(name)
}

// keys returns the keys that sign tokens, the oldest first.
func (g *Guard) keys() []signingKey {
	all := g.allKeys()
	for len(all) > 0 && all[0].number <= authorityKey {
		all = all[1:]
	}
	return all
}

// awaitKey waits a moment for the leader if the id is that of the next key. The first key signs as soon as it is made,
// and so does one that replaces all others, so a token can arrive before its key.
func (g *Guard) awaitKey(ctx context.Context, id string) {
	newest := authorityKey
	if keys := g.keys(); len(keys) > 0 {
		newest = keys[len(keys)-1].number
	}
	if id != strconv.Itoa(newest+1) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, keyWait)
	defer cancel()
	_ = g.router.WaitConsistent(ctx) // without the key, the token is refused
}

// allKeys returns the usable keys, sorted by number.
func (g *Guard) allKeys() []signingKey { return g.currentRing().keys }

// ring holds the decrypted keys until a record or a secret changes.
type ring struct {
	change uint64
	keys   []signingKey
	sealed []consistency.Record // keys that this node cannot decrypt
}

func (r *ring) key(number int) (signingKey, bool) {
	if n := slices.IndexFunc(r.keys, func(k signingKey) bool { return k.number == number }); n >= 0 {
		return r.keys[n], true
	}
	return signingKey{}, false
}

func (g *Guard) currentRing() *ring {
	change, former := g.changes.Load(), g.ring.Load()
	if former != nil && former.change == change {
		return former
	}
	r := &ring{change: change}
	for _, record := range g.records(collectionKeys) {
		number, err := keyNumber(record.Name)
		if err != nil {
			continue
		}
		stored := decode[keyRecord](record)
		k := signingKey{number: number, made: time.UnixMilli(stored.MadeMs), source: record.Value}
		var ok bool
		if k.secret, _, ok = g.sealer.Reveal(stored.Secret); !ok && former != nil { // the secret of the cluster was removed too early
			for _, old := range former.keys {
				if old.number == number && old.made.Equal(k.made) {
					k.secret, ok = old.secret, true
				}
			}
		}
		if ok {
			r.keys = append(r.keys, k)
		} else {
			r.sealed = append(r.sealed, record)
		}
	}
	slices.SortFunc(r.keys, func(a, b signingKey) int { return a.number - b.number })
	g.ring.Store(r)
	return r
}

// signer returns the key that signs now: the newest one that all nodes have.
func signer(keys []signingKey) (k signingKey, ok bool) {
	for _, next := range keys {
		if !ok || time.Since(next.made) > keyDelay {
			k, ok = next, true
		}
	}
	return k, ok
}

// NewKey makes the next key for tokens. Those of the former keys stay valid.
func (g *Guard) NewKey(ctx context.Context) error {
	return g.router.Decide(ctx, consistency.Everything, func(tx *consistency.Tx) error { return g.addKey(ctx, tx) })
}

func (g *Guard) addKey(ctx context.Context, tx *consistency.Tx) error {
	number := 1
	for _, r := range g.records(collectionKeys) {
		if n, err := strconv.Atoi(r.Name); err == nil {
			number = max(number, n+1)
		}
	}
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails
	return g.store(ctx, tx, number, secret)
}

// store stores a new key, unless another node has done so.
func (g *Guard) store(ctx context.Context, tx *consistency.Tx, number int, secret []byte) error {
	err := tx.Set(ctx, keyKey(number), new(uint64), seal(g.sealer, time.Now().UnixMilli(), secret))
	if errors.Is(err, consistency.ErrConflict) {
		return tx.WaitConsistent(ctx)
	}
	return err
}

// Derive returns a key for other data that the cluster stores. It is derived from the authority's, which
// only a restore and [Guard.RotateCA] change. MakeAuthority must have been called on any node.
func (g *Guard) Derive(label string) ([]byte, error) {
	k, ok := g.currentRing().key(authorityKey)
	if !ok {
		return nil, cmp.Or(g.sealedAuthority(), errKeyOnItsWay)
	}
	return derive(k.secret, label)
}

func derive(authority []byte, label string) ([]byte, error) {
	return hkdf.Key(sha256.New, authority, nil, label, sha256.Size)
}

// MakeAuthority makes the key of the authority unless there is one.
func (g *Guard) MakeAuthority(ctx context.Context) error {
	for range 2 {
		if err := g.sealedAuthority(); err != nil {
			return err
		}
		if _, ok := g.currentRing().key(authorityKey); ok {
			return nil
		}
		seed, err := newAuthoritySeed()
		if err == nil {
			err = g.store(consistency.WithActor(ctx, ""), g.router.Direct(), authorityKey, seed) // the node's own work
		}
		if err != nil {
			return err
		}
	}
	return errKeyOnItsWay
}

// ReplaceKeys makes a new key and deletes all others, which ends all logins.
func (g *Guard) ReplaceKeys(ctx context.Context, tx *consistency.Tx) error {
	g.linkSessions.Purge()
	old := g.records(collectionKeys)
	if err := g.addKey(ctx, tx); err != nil {
		return err
	}
	for _, r := range old {
		if number, err := strconv.Atoi(r.Name); err != nil || number == authorityKey {
			continue
		}
		if err := tx.Update(ctx, consistency.Update{RecordKey: r.RecordKey, Delete: true}); err != nil {
			return err
		}
	}
	return nil
}

// maintain runs on the guard's goroutine. All nodes try to reseal the keys, and one of them succeeds.
func (g *Guard) maintain(ctx context.Context) {
	ticker := time.NewTicker(keyInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		g.forgetLogins()
		g.markClosed(ctx)
		g.Reseal(ctx)
	}
}

// SecretsChanged makes the guard decrypt its keys again. It does not block.
func (g *Guard) SecretsChanged() { g.changes.Add(1) }

// Reseal protects the keys with the present secret of the cluster, and renews old ones. It blocks only
// if something has to be written. After a failure the guard tries again by itself.
func (g *Guard) Reseal(ctx context.Context) {
	ctx = consistency.WithActor(ctx, "")
	if err := errors.Join(g.renewKeys(ctx), g.resealDataKey(ctx)); ctx.Err() == nil {
		problem.KeysUnrenewed.Set(g.log, problem.Self(), err)
	}
}

// renewKeys replaces an old key, deletes those without valid tokens, and protects all with the
// present secret of the cluster.
func (g *Guard) renewKeys(ctx context.Context) error {
	if keys := g.keys(); len(keys) > 0 && time.Since(keys[len(keys)-1].made) > keyLifetime {
		return g.NewKey(ctx)
	}
	all := g.allKeys()
	for n, k := range all {
		r := g.router.Record(keyKey(k.number))
		if !bytes.Equal(r.Value, k.source) {
			continue // a restore may have replaced it, and must not be undone
		}
		var err error
		if k.number > authorityKey && n+1 < len(all) && time.Since(all[n+1].made) > keyDelay+g.cfg.TokenTTL+renewalGrace+keyInterval {
			err = g.router.Direct().Update(ctx, consistency.Update{RecordKey: r.RecordKey, Delete: true, IfVersion: &r.Version})
		} else if decode[keyRecord](r).fingerprint() != g.sealer.Fingerprints()[0] {
			err = g.router.Direct().Set(ctx, r.RecordKey, &r.Version, seal(g.sealer, k.made.UnixMilli(), k.secret))
		}
		if err != nil && !errors.Is(err, consistency.ErrConflict) {
			return err
		}
	}
	return nil
}
