package appconfig

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"rollcall/internal/config/contents"

	lru "github.com/hashicorp/golang-lru/v2"

	"rollcall/consistency"
	"rollcall/server/internal/cluster/datakey"
)

// A value is the mark and one or more parts, each after its length in four bytes. A part is compressed,
// then encrypted together with the name of the record and its own position.
const (
	mark         = "rollcall6" // legacy values begin with a random nonce
	partOverhead = 4 + 12 + 16 // the length, and the nonce and the tag of GCM
)

// errOtherKey means that the key of the cluster does not open a record. No secret helps then.
var errOtherKey = fmt.Errorf("%w: the configuration was encrypted with another secret key, which a restore has replaced: publish it again, or remove it",
	consistency.ErrNotReady)

// keyring is the data key with the heads that it has decrypted.
type keyring struct {
	*datakey.Ring
	// heads has the heads that were sealed or decoded last, by name. The writer, the event log and the
	// index all need the head of a publication.
	heads *lru.Cache[string, head]
}

func newKeyring(secret []byte, version uint64) (*keyring, error) {
	ring, err := datakey.NewRing(secret, version)
	if err != nil {
		return nil, err
	}
	heads, _ := lru.New[string, head](writers) // the size is valid
	return &keyring{ring, heads}, nil
}

func (s *Store) keyring() (*keyring, error) {
	secret, version, err := s.keys.DataKey()
	if err != nil {
		return nil, err
	}
	ring := s.ring.Load()
	if ring == nil || ring.Version != version || !bytes.Equal(ring.Secret, secret) {
		if ring, err = newKeyring(secret, version); err == nil {
			s.ring.Store(ring)
		}
	}
	return ring, err
}

// sealedSize returns the size of a value with some compressed parts.
func sealedSize(parts ...[]byte) int64 {
	size := len(mark)
	for _, p := range parts {
		size += partOverhead + len(p)
	}
	return int64(size)
}

func partLabel(name string, n int) []byte { return append([]byte(name), byte(n)) }

// seal returns the update that stores compressed parts.
func (k *keyring) seal(key consistency.RecordKey, parts ...[]byte) consistency.Update {
	value := append(make([]byte, 0, sealedSize(parts...)), mark...)
	for n, p := range parts {
		value = binary.BigEndian.AppendUint32(value, uint32(len(p)+partOverhead-4))
		value = k.Encrypt(value, p, partLabel(key.Name, n))
	}
	return consistency.Update{RecordKey: key, Value: value}
}

// split returns the encrypted parts of a value, as far as they are whole.
func split(value []byte) (parts [][]byte) {
	for rest := bytes.TrimPrefix(value, []byte(mark)); len(rest) >= 4; {
		size := int64(binary.BigEndian.Uint32(rest))
		if rest = rest[4:]; size > int64(len(rest)) {
			break
		}
		parts, rest = append(parts, rest[:size]), rest[size:]
	}
	return parts
}

// unseal returns a compressed part of a record, and whether a former key has encrypted it.
func (k *keyring) unseal(r consistency.Record, n int) (part []byte, stale bool, err error) {
	if parts := split(r.Value); n < len(parts) {
		if part, stale, ok := k.Decrypt(parts[n], partLabel(r.Name, n)); ok {
			return part, stale, nil
		}
	}
	return nil, false, errOtherKey
}

// open returns a part of a record as plain text.
func (s *Store) open(r consistency.Record, n int) ([]byte, error) {
	ring, err := s.keyring()
	if err != nil {
		return nil, err
	}
	return ring.open(r, n)
}

func (k *keyring) open(r consistency.Record, n int) ([]byte, error) {
	part, _, err := k.unseal(r, n)
	if err != nil {
		return nil, err
	}
	return contents.Decompress(part)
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
		"The node's log has their names", lost)
}

// Readable divides the records of a backup into those that can be restored, and the names of the
// configurations that its keys do not open. A key that the backup lacks is nil.
func Readable(records []consistency.Record, dataKey, legacyKey []byte) (readable []consistency.Record, sealed []string) {
	ring, ringErr := newKeyring(dataKey, 0)
	legacy, legacyErr := datakey.NewCipher(legacyKey)
	for _, r := range records {
		var err error
		switch {
		case r.Collection != Collection && r.Collection != CollectionVersions && r.Collection != CollectionProposed:
		case isLegacy(r.Value):
			if err = legacyErr; err == nil {
				_, err = openLegacyHead(legacy, r)
			}
		default:
			if err = ringErr; err == nil {
				_, _, err = ring.unseal(r, 0)
			}
		}
		if err == nil {
			readable = append(readable, r)
		} else if r.Collection == Collection {
			sealed = append(sealed, r.Name)
		}
	}
	return readable, sealed
}
