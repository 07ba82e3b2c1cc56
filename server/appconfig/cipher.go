package appconfig

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"

	"rollcall/consistency"
)

// head is the beginning of a record's value, which is read for each change.
type head struct {
	sum        sum   // zero: removed
	modifiedMs int64 // of a removal
}

const (
	headSize   = len(sum{}) + 8
	sealedHead = headSize + 12 + 16 // with the nonce and the tag of GCM
)

// errOtherKey means that the key of the cluster does not open a record. No secret helps then.
var errOtherKey = fmt.Errorf("%w: the configuration was encrypted with another secret key, which a restore has replaced: publish it again, or remove it",
	consistency.ErrNotReady)

// cipher returns the cipher of the values.
func (s *Store) cipher() (cipher.AEAD, error) {
	key, err := s.keys.Derive(Collection)
	if err != nil {
		return nil, err
	}
	return newCipher(key)
}

func newCipher(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// head reads the beginning of a value, and returns the rest.
func (s *Store) head(r consistency.Record) (h head, rest []byte, err error) {
	if r.Version == 0 {
		return h, nil, nil
	}
	c, err := s.cipher()
	if err != nil {
		return h, nil, err
	}
	return openHead(c, r)
}

func openHead(c cipher.AEAD, r consistency.Record) (h head, rest []byte, err error) {
	if len(r.Value) < sealedHead {
		return h, nil, errOtherKey
	}
	b, err := c.Open(nil, nil, r.Value[:sealedHead], []byte(r.Name))
	if err != nil {
		return h, nil, errOtherKey
	}
	h.modifiedMs = int64(binary.BigEndian.Uint64(b[copy(h.sum[:], b):])) //nolint:gosec // it was one
	return h, r.Value[sealedHead:], nil
}

// Undecryptable returns an error if there are records that the key of the cluster does not open. It
// does not name them: callers without a login see it.
func (s *Store) Undecryptable() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	lost := 0
	for _, err := range s.sealed {
		if errors.Is(err, errOtherKey) {
			lost++
		}
	}
	if lost == 0 {
		return nil
	}
	return fmt.Errorf("this node cannot decrypt %d configurations, whose key a restore has replaced: publish them again, or remove them. "+
		"`rollcall appconfig list` writes their names to the node's log", lost)
}

// Readable divides the records of a backup into those that can be restored, and the names of the
// configurations that a key does not open. key is nil if the backup has none.
func Readable(records []consistency.Record, key []byte) (readable []consistency.Record, sealed []string) {
	c, err := newCipher(key)
	opens := func(r consistency.Record) bool {
		_, _, err := openHead(c, r)
		return err == nil
	}
	for _, r := range records {
		if r.Collection != Collection || err == nil && opens(r) {
			readable = append(readable, r)
		} else {
			sealed = append(sealed, r.Name)
		}
	}
	return readable, sealed
}
