package appconfig

import (
	"bytes"
	"context"
	"crypto/cipher"
	"encoding/binary"
	"encoding/json"
	"slices"

	"rollcall/internal/config/contents"

	"rollcall/consistency"
	"rollcall/server/internal/config/gray"
)

// A legacy value has two encrypted parts: the checksum with the time of the change, and the compressed
// JSON of legacyValue. Its key derives from that of the cluster's certificate authority.
const (
	legacyHeadSize   = len(gray.Sum{}) + 8
	legacyHeadSealed = legacyHeadSize + 12 + 16 // with the nonce and the tag of GCM
	legacyHistory    = 5                        // former versions, if they fit
)

// legacyValue has no content after a removal.
type legacyValue struct {
	Config
	History []Config `json:"history,omitempty"` // the newest first
}

func isLegacy(value []byte) bool { return !bytes.HasPrefix(value, []byte(mark)) }

func (s *Store) legacyCipher() (c cipher.AEAD, key []byte, err error) {
	if key, err = s.keys.Derive(Collection); err == nil {
		c, err = newCipher(key)
	}
	return c, key, err
}

func (s *Store) legacyHead(r consistency.Record) (*head, error) {
	c, _, err := s.legacyCipher()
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

// decodeLegacy returns the versions of a record whose head opens, numbered from the oldest.
func (s *Store) decodeLegacy(r consistency.Record) ([]*Version, error) {
	c, _, err := s.legacyCipher()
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

// writeLegacy writes a change of the main content for a cluster in which some member cannot read format 6.
func (s *Store) writeLegacy(ctx context.Context, old *snapshot, v *Version, note *consistency.Note) error {
	if err := s.keys.MakeAuthority(ctx); err != nil {
		return err
	}
	c, key, err := s.legacyCipher()
	if err != nil {
		return err
	}
	value := legacyValue{Config: v.Config}
	for _, former := range slices.Backward(old.inline) {
		if former.HasContent() && len(value.History) < legacyHistory {
			value.History = append(value.History, former.Config)
		}
	}
	var packed []byte
	for ; ; value.History = value.History[:len(value.History)-1] {
		text, _ := json.Marshal(value) // numbers and strings have no error
		if packed = contents.Compress(text); len(packed) <= contents.MaxPacked {
			break
		}
		if len(value.History) == 0 {
			return contents.TooLarge(len(packed), contents.MaxPacked)
		}
	}
	v.Number = int64(len(value.History) + 1)
	checksum, name := gray.ParseSum(v.Checksum), []byte(old.record.Name)
	sealed := c.Seal(nil, nil, binary.BigEndian.AppendUint64(checksum[:], uint64(v.ModifiedMs)), name)
	err = s.update(ctx, old, consistency.Update{Value: c.Seal(sealed, nil, packed, name), Note: note})
	if now, _ := s.keys.Derive(Collection); err == nil && !bytes.Equal(now, key) {
		return consistency.ErrConflict // a restore has replaced the key: encrypt again
	}
	return err
}
