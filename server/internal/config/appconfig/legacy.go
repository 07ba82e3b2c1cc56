package appconfig

import (
	"bytes"
	"cmp"
	"crypto/cipher"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"

	"rollcall/internal/config/contents"

	"rollcall/consistency"
	"rollcall/server/internal/cluster/datakey"
	"rollcall/server/internal/config/gray"
)

// A legacy value has two encrypted parts: the checksum with the time of the change, and the compressed
// JSON of legacyValue. Its key derives from that of the cluster's certificate authority.
const (
	legacyHeadSize   = len(gray.Sum{}) + 8
	legacyHeadSealed = legacyHeadSize + 12 + 16 // with the nonce and the tag of GCM
)

// legacyValue has no content after a removal.
type legacyValue struct {
	Config
	History []Config `json:"history,omitempty"` // the newest first
}

func isLegacy(value []byte) bool { return !bytes.HasPrefix(value, []byte(mark)) }

func (s *Store) legacyCipher() (cipher.AEAD, error) {
	key, err := s.keys.Derive(Collection)
	if err != nil {
		return nil, err
	}
	return datakey.NewCipher(key)
}

func (s *Store) legacyHead(r consistency.Record) (*head, error) {
	c, err := s.legacyCipher()
	if err != nil {
		return nil, err
	}
	return openLegacyHead(c, r)
}

// openLegacyHead returns a head with the checksum and the size of the whole record as its only version.
func openLegacyHead(c cipher.AEAD, r consistency.Record) (*head, error) {
	b, err := c.Open(nil, nil, r.Value[:min(len(r.Value), legacyHeadSealed)], []byte(r.Name))
	if err != nil || len(b) != legacyHeadSize {
		return nil, errOtherKey
	}
	h := &head{ModifiedMs: int64(binary.BigEndian.Uint64(b[len(gray.Sum{}):])), source: r.Value, legacy: true}
	if checksum := gray.Sum(b); checksum != (gray.Sum{}) {
		h.Live = gray.Set{{Number: 1, Size: int64(len(r.Value)), Sum: checksum}}
	}
	return h, nil
}

// ReplaceLegacyKey encrypts the legacy records of a backup with another key, in place.
func ReplaceLegacyKey(records []consistency.Record, before, after []byte) error {
	for n, r := range records {
		if r.Collection != Collection || !isLegacy(r.Value) || bytes.Equal(before, after) {
			continue
		}
		from, errFrom := datakey.NewCipher(before)
		to, errTo := datakey.NewCipher(after)
		if err := cmp.Or(errFrom, errTo); err != nil {
			return fmt.Errorf("encrypt configuration %s with the key of the present CA: %w", r.Name, err)
		}
		var value []byte
		for _, part := range [][]byte{r.Value[:legacyHeadSealed], r.Value[legacyHeadSealed:]} {
			plain, err := from.Open(nil, nil, part, []byte(r.Name))
			if err != nil {
				return fmt.Errorf("decrypt configuration %s: %w", r.Name, err)
			}
			value = to.Seal(value, nil, plain, []byte(r.Name))
		}
		records[n].Value = value
	}
	return nil
}

// decodeLegacy returns the versions of a record whose head opens, numbered from the oldest.
func (s *Store) decodeLegacy(r consistency.Record) ([]*Version, error) {
	c, err := s.legacyCipher()
	if err != nil {
		return nil, err
	}
	text, err := c.Open(nil, nil, r.Value[legacyHeadSealed:], []byte(r.Name))
	if err != nil {
		return nil, errOtherKey
	}
	var value legacyValue
	if text, err = contents.Decompress(text); err == nil {
		err = json.Unmarshal(text, &value)
	}
	slices.Reverse(value.History)
	var out []*Version
	for n, c := range append(value.History, value.Config) {
		v := &Version{Config: c, Number: int64(n + 1), Action: Changed, Replaces: int64(n)}
		switch v.measure(); {
		case !v.HasContent():
			v.Action = Removed
		case n == 0 && c.CreatedMs == c.ModifiedMs, n > 0 && c.CreatedMs != out[n-1].CreatedMs:
			v.Action, v.Replaces = Created, 0
		}
		out = append(out, v)
	}
	return out, err
}
