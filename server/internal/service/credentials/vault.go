package credentials

import (
	"context"
	"fmt"
	"sync/atomic"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
)

// Records are the persistent records; see [consistency.Router].
type Records interface {
	Services(namespace string) []naming.ServiceKey
	Record(k consistency.RecordKey) consistency.Record
	Records(svc naming.ServiceKey, collection string) []consistency.Record
	UntilUnchanged(ctx context.Context, scope consistency.Scope, write func(*consistency.Tx) error) error
}

// Vault encrypts and decrypts the credentials of checks. Safe for concurrent use.
type Vault struct {
	records Records
	keys    datakey.Keys
	log     *problem.Reporter
	wakeCh  chan struct{} // of capacity 1

	exposures atomic.Uint64 // writes of credentials as plain text that this node has applied
}

// New returns a vault that is not started.
func New(records Records, keys datakey.Keys, log *problem.Reporter) *Vault {
	return &Vault{records: records, keys: keys, log: log.With("component", "checks"), wakeCh: make(chan struct{}, 1)}
}

func (v *Vault) ring() (*datakey.Ring, error) {
	secret, version, err := v.keys.DataKey()
	if err != nil {
		return nil, err
	}
	return datakey.NewRing(secret, version)
}

// ringForWrite returns a ring with a key. If there is none yet, it creates one and returns
// [consistency.ErrConflict], so that the caller starts again.
func (v *Vault) ringForWrite(ctx context.Context, tx *consistency.Tx) (*datakey.Ring, error) {
	ring, err := v.ring()
	if err != nil || ring.Version != 0 {
		return ring, err
	}
	if err := datakey.Create(ctx, tx, v.keys); err != nil {
		return nil, err
	}
	return nil, consistency.ErrConflict
}

// Decrypt returns the stored checker of a cluster with its credentials. If this node cannot decrypt them, the result
// still has masks and [naming.Checker.Encrypted], and a prober refuses it.
func (v *Vault) Decrypt(svc naming.ServiceKey, cluster string, stored naming.Checker) naming.Checker {
	c, _ := v.decrypt(consistency.ClusterKey(svc, cluster), stored) // Run reports the error
	return c
}

func (v *Vault) decrypt(k consistency.RecordKey, stored naming.Checker) (naming.Checker, error) {
	if stored.Encrypted == "" {
		return stored, nil
	}
	ring, err := v.ring()
	if err != nil {
		return stored, err
	}
	c, _, err := decrypt(ring, k, stored)
	return c, err
}

// Encrypt returns the form in which the checker next replaces a stored one, and the conditions of that write. The write
// must also depend on the version of the stored one, and be repeated after [consistency.ErrConflict].
func (v *Vault) Encrypt(
	ctx context.Context, tx *consistency.Tx, k consistency.RecordKey, stored, next naming.Checker,
) (_ naming.Checker, conditions []consistency.Update, err error) {
	next.Encrypted = ""
	previous, unreadable := v.decrypt(k, stored)
	switch {
	case stored.Encrypted != "" && secretsOf(next) == secretsOf(previous): // also if they are unreadable
		return withMasks(next, stored.Encrypted), nil, nil
	case unreadable != nil && next.HasMasks():
		return next, nil, maskError(unreadable)
	case !next.HasCredentials():
		return next, nil, nil
	}
	ring, err := v.ringForWrite(ctx, tx)
	if err != nil {
		return next, nil, err
	}
	return encrypt(ring, k, next), []consistency.Update{ring.Unchanged()}, nil
}

// maskError refuses a change that keeps only some of the credentials that this node cannot decrypt.
func maskError(cause error) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: "healthChecker", Rule: naming.RuleRequired, Text: fmt.Sprintf(
		"the check still has %s in place of a credential, but the stored ones cannot be decrypted (%v); "+
			"send the real path, headers and password in one change", naming.HiddenPassword, cause)}
}
