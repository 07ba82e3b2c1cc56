package access

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
)

// CollectionKeys holds the records that the secret of the cluster seals, beside the data key. Other
// encrypted data uses the data key, or a key that is derived from that of the authority.
const CollectionKeys = collectionKeys

// Sealer protects values on the disk and in backups with the secret of the cluster.
type Sealer interface {
	Protect(value []byte) []byte
	// Reveal returns a protected value. current is false if the secret was replaced since.
	Reveal(protected []byte) (value []byte, current, ok bool)
	// Fingerprints names the secrets of Reveal. Protect uses the first one.
	Fingerprints() []string
}

// keyRecord is a key that signs tokens, or with the number authorityKey the certificates of nodes,
// or the data key.
type keyRecord struct {
	MadeMs int64  `json:"madeMs"`
	Secret []byte `json:"secret"` // protected
	// SealedBy is the fingerprint of the secret that protects the Secret with the checksum SealedSum.
	// Earlier versions replace Secret and leave these two as they are.
	SealedBy  string `json:"sealedBy"`
	SealedSum uint32 `json:"sealedSum"`
}

func seal(s Sealer, madeMs int64, secret []byte) keyRecord {
	for {
		by, protected := s.Fingerprints()[0], s.Protect(secret)
		if by == s.Fingerprints()[0] { // the secret was not replaced in between
			return keyRecord{madeMs, protected, by, crc32.ChecksumIEEE(protected)}
		}
	}
}

// fingerprint names the secret that protects the key.
func (k keyRecord) fingerprint() string {
	switch {
	case peernet.Plain(k.Secret):
		return peernet.NoSecret
	case k.SealedBy == "" || k.SealedSum != crc32.ChecksumIEEE(k.Secret):
		return api.UnknownSecret
	}
	return k.SealedBy
}

// isKey reports whether a record is a key that this version knows.
func isKey(r consistency.Record) bool {
	_, err := keyNumber(r.Name)
	return r.Collection == collectionKeys && err == nil || isDataKey(r)
}

func isAuthority(r consistency.Record) bool {
	return r.RecordKey == keyKey(authorityKey) || r.RecordKey == keyKey(nextAuthorityKey)
}

// SealedBy returns the fingerprints of the secrets that the keys among some records need, sorted.
func SealedBy(records []consistency.Record) []string {
	out := []string{}
	for _, r := range records {
		if !isKey(r) {
			continue
		}
		if f := decode[keyRecord](r).fingerprint(); f != peernet.NoSecret {
			out = append(out, f)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// NameSecrets puts fingerprints into words.
func NameSecrets(fingerprints []string) string {
	names := make([]string, len(fingerprints))
	for n, f := range fingerprints {
		switch f {
		case api.UnknownSecret:
			names[n] = "a secret whose fingerprint an older version did not record"
		case peernet.NoSecret:
			names[n] = "no secret"
		default:
			names[n] = "the secret " + f
		}
	}
	return strings.Join(names, " and ")
}

// sealedError is a fault of this node, not of the request: another node may be able to serve it.
type sealedError struct{ error }

func (sealedError) Unwrap() error { return consistency.ErrNotReady }

// Undecryptable returns an error if no secret of this node opens the key of the authority or the data
// key, without which it has no certificates or no configurations. The error is a consistency.ErrNotReady.
func (g *Guard) Undecryptable() error {
	_, _, err := g.DataKey()
	return cmp.Or(g.sealedAuthority(), err)
}

func (g *Guard) sealedAuthority() error {
	sealed := g.currentRing().sealed
	if !slices.ContainsFunc(sealed, isAuthority) {
		return nil
	}
	return g.cannotDecrypt("configurations and the CA", sealed)
}

func (g *Guard) cannotDecrypt(what string, sealed []consistency.Record) error {
	return sealedError{fmt.Errorf("this node cannot decrypt %s: %s. If it is lost for good, "+
		"drop them with `rollcall snapshot save FILE` and `rollcall snapshot restore FILE --without-sealed`", what, g.lacks(sealed))}
}

// UndecryptableLogins returns an error if this node can decrypt all but some keys that sign tokens.
func (g *Guard) UndecryptableLogins() error {
	sealed := g.currentRing().sealed
	if len(sealed) == 0 || slices.ContainsFunc(sealed, isAuthority) {
		return nil
	}
	return fmt.Errorf("this node cannot decrypt the previous keys that sign tokens: %s. If it is lost for good, "+
		"end those sessions with `rollcall auth rotate --now`", g.lacks(sealed))
}

func (g *Guard) lacks(sealed []consistency.Record) string {
	return fmt.Sprintf("they are encrypted with %s, and the node has %s. Add the missing secret as a further line to the node's secret file, "+
		"which is read again without a restart", NameSecrets(SealedBy(sealed)), NameSecrets(g.sealer.Fingerprints()))
}

// BackupKeys are the keys of a backup after [OpenKeys].
type BackupKeys struct {
	Records   []consistency.Record // all records but the keys that stay sealed
	Opened    int                  // keys in Records
	Missing   []string             // fingerprints of the secrets that would open the others
	Sealed    api.Sealed           // the others
	authority []byte
	data      []byte
}

// OpenKeys decrypts the keys among the records of a backup with the secrets of the cluster or the
// former ones, and seals them with the present secret of the cluster.
func OpenKeys(records []consistency.Record, cluster, former Sealer) (*BackupKeys, error) {
	out := new(BackupKeys)
	var sealed []consistency.Record
	for _, r := range records {
		if !isKey(r) {
			out.Records = append(out.Records, r)
			continue
		}
		stored := decode[keyRecord](r)
		secret, current, ok := cluster.Reveal(stored.Secret)
		if !ok {
			secret, _, ok = former.Reveal(stored.Secret)
		}
		if r.RecordKey == keyKey(authorityKey) {
			out.authority = secret
		}
		switch {
		case isAuthority(r):
			out.Sealed.Authority = out.Sealed.Authority || !ok
		case isDataKey(r):
			out.data = secret
		case !ok:
			out.Sealed.TokenKeys++
		}
		if !ok {
			sealed = append(sealed, r)
			continue
		}
		if !current {
			fields, err := consistency.Fields(seal(cluster, stored.MadeMs, secret))
			if err == nil {
				r.Value, err = (&consistency.Update{RecordKey: r.RecordKey, Set: fields}).Apply(r.Value)
			}
			if err != nil {
				return nil, fmt.Errorf("seal key %s: %w", r.Name, err)
			}
		}
		out.Records = append(out.Records, r)
		out.Opened++
	}
	out.Missing = SealedBy(sealed)
	return out, nil
}

// Derive is [Guard.Derive] for the data of the backup.
func (k *BackupKeys) Derive(label string) ([]byte, error) {
	if k.authority == nil {
		return nil, errors.New("the backup has no readable key of the CA")
	}
	return derive(k.authority, label)
}

// Count adds a record to the description of a backup. It reports whether the record is one of this package.
func Count(b *api.Backup, r consistency.Record) bool {
	switch r.Collection {
	case collectionUsers:
		if decode[userRecord](r).Password == "" {
			b.Applications++
		} else {
			b.Users++
		}
	case collectionRoles:
		b.Roles++
	case collectionSecrets:
		b.Tokens++
	case collectionSecretUses: // they are part of their tokens
	case collectionKeys, consistency.CollectionDataKey:
		b.Keys++
	default:
		return false
	}
	return true
}
