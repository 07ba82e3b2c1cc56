package credentials

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
)

// lost replaces a ciphertext whose key a restore has left out. Later backups then need no key for it.
const lost = "lost"

var errLost = errors.New("a restore has left out their key")

// secrets are the fields of a checker that can have credentials.
type secrets struct {
	Path     string `json:"path,omitempty"`
	Headers  string `json:"headers,omitempty"`
	Password string `json:"password,omitempty"`
}

func secretsOf(c naming.Checker) secrets { return secrets{c.Path, c.Headers, c.Password} }

// exposed reports whether a stored checker has a credential as plain text. Release 0.7.0 masks only those with
// certain names, so it can have a ciphertext too.
func exposed(c naming.Checker) bool { return secretsOf(c) != secretsOf(c.Masked()) }

// withMasks returns the stored form of a checker whose credentials are in a ciphertext.
func withMasks(c naming.Checker, ciphertext string) naming.Checker {
	c = c.Masked()
	c.Encrypted = ciphertext
	return c
}

func label(k consistency.RecordKey) []byte {
	return fmt.Appendf(nil, "check %q %q %q %q", k.Service.Namespace, k.Service.Group, k.Service.Name, k.Name)
}

// encrypt returns the stored form of a checker with credentials.
func encrypt(ring *datakey.Ring, k consistency.RecordKey, c naming.Checker) naming.Checker {
	plain, _ := json.Marshal(secretsOf(c)) // it has only texts
	return withMasks(c, base64.StdEncoding.EncodeToString(ring.Encrypt(nil, plain, label(k))))
}

// decrypt reverses encrypt. stale is true if a previous key was needed. After an error, the checker is unchanged.
func decrypt(ring *datakey.Ring, k consistency.RecordKey, c naming.Checker) (_ naming.Checker, stale bool, err error) {
	encrypted, _ := base64.StdEncoding.DecodeString(c.Encrypted) // no key decrypts the rest of a damaged text
	plain, stale, ok := ring.Decrypt(encrypted, label(k))
	var s secrets
	if !ok || json.Unmarshal(plain, &s) != nil {
		return c, false, errLost
	}
	c.Path, c.Headers, c.Password, c.Encrypted = s.Path, s.Headers, s.Password, ""
	return c, stale, nil
}

// checkerOf returns the checker of a cluster's record; the zero value if the record is unreadable.
func checkerOf(r consistency.Record) naming.Checker {
	var cluster naming.Cluster
	if json.Unmarshal(r.Value, &cluster) != nil {
		return naming.Checker{}
	}
	return cluster.Checker
}

// setChecker returns the update that replaces the checker of a record, unless the record has changed.
func setChecker(r consistency.Record, c naming.Checker) consistency.Update {
	value, _ := json.Marshal(c) // it has only texts and integers
	return consistency.Update{
		RecordKey: r.RecordKey, IfVersion: &r.Version, Untracked: true,
		Set: []consistency.Field{{Path: []string{"checker"}, Value: value}},
	}
}

// DropUnreadable marks the credentials that a data key does not decrypt as lost, in the records of a backup. It changes
// the slice, and returns the checks as namespace/group/service/cluster. The key is nil if the backup has no readable one.
func DropUnreadable(records []consistency.Record, dataKey []byte) (names []string) {
	ring, err := datakey.NewRing(dataKey, 0)
	if err != nil {
		ring = new(datakey.Ring)
	}
	for n, r := range records {
		if r.Collection != consistency.CollectionClusters {
			continue
		}
		c := checkerOf(r)
		if c.Encrypted == "" || c.Encrypted == lost {
			continue
		}
		if _, _, err := decrypt(ring, r.RecordKey, c); err != nil {
			c.Encrypted = lost
			u := setChecker(r, c)
			records[n].Value, _ = u.Apply(r.Value) // checkerOf has read it as an object
			names = append(names, r.Service.Namespace+"/"+r.Service.Group+"/"+r.Service.Name+"/"+r.Name)
		}
	}
	return names
}

// Decrypted returns the record of a cluster with its credentials as plain text, for a comparison that does not depend on
// the key. Any other record, and one that the key does not decrypt, stays as it is.
func Decrypted(r consistency.Record, dataKey []byte) consistency.Record {
	ring, err := datakey.NewRing(dataKey, 0)
	if err != nil || r.Collection != consistency.CollectionClusters {
		return r
	}
	if c, _, err := decrypt(ring, r.RecordKey, checkerOf(r)); err == nil {
		u := setChecker(r, c)
		r.Value, _ = u.Apply(r.Value) // checkerOf has read it as an object
	}
	return r
}
