// Package datakey implements the data key, which encrypts configurations and the credentials of health checks.
//
// The key is a replicated record that package access protects with the secret of the cluster. During a rotation, the
// record has the new key followed by the previous ones. Every write of encrypted data has [Ring.Unchanged] as its
// condition, so that nothing arrives after its key was dropped.
package datakey

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"fmt"
	"slices"

	"rollcall/consistency"
)

// Size is the length of one key in bytes.
const Size = 32

// Keys stores the data key; see access.Guard.
type Keys interface {
	DataKey() (secret []byte, version uint64, err error)
	SetDataKey(ctx context.Context, tx *consistency.Tx, secret []byte, ifVersion uint64) error
}

// New returns a random key.
func New() []byte {
	key := make([]byte, Size)
	_, _ = rand.Read(key) // never fails
	return key
}

// Create stores the first data key. It fails with [consistency.ErrConflict] if there is one.
func Create(ctx context.Context, tx *consistency.Tx, keys Keys) error {
	return keys.SetDataKey(consistency.WithActor(ctx, ""), tx, New(), 0)
}

// NewCipher returns the cipher of one key.
func NewCipher(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// Ring is one version of the record. It is immutable.
type Ring struct {
	Secret  []byte // the keys, newest first
	Version uint64 // of the record; 0: there is none
	ciphers []cipher.AEAD
}

// NewRing returns the ring for the content of the record.
func NewRing(secret []byte, version uint64) (*Ring, error) {
	ring := &Ring{Secret: secret, Version: version}
	for key := range slices.Chunk(secret, Size) {
		c, err := NewCipher(key)
		if err != nil {
			return nil, fmt.Errorf("data key: %w", err)
		}
		ring.ciphers = append(ring.ciphers, c)
	}
	return ring, nil
}

// Rotating reports whether the ring still has a previous key.
func (r *Ring) Rotating() bool { return len(r.ciphers) > 1 }

// Unchanged returns the condition for a write of data that this ring has encrypted.
func (r *Ring) Unchanged() consistency.Update {
	return consistency.Update{RecordKey: consistency.DataKeyRecord(), IfVersion: &r.Version}
}

// Encrypt appends the ciphertext to out. It uses the newest key, so the ring must have one. The label binds the
// ciphertext to its record.
func (r *Ring) Encrypt(out, plain, label []byte) []byte {
	return r.ciphers[0].Seal(out, nil, plain, label)
}

// Decrypt reverses [Ring.Encrypt]. stale is true if a previous key was needed, and ok is false if no key fits.
func (r *Ring) Decrypt(encrypted, label []byte) (plain []byte, stale, ok bool) {
	for age, c := range r.ciphers {
		if plain, err := c.Open(nil, nil, encrypted, label); err == nil {
			return plain, age > 0, true
		}
	}
	return nil, false, false
}
