package credentials

import (
	"context"
	"errors"
	"iter"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
)

// rest is the time between two passes over all checks.
const rest = time.Second

// checks iterates over the records of all clusters that have credentials.
func checks(records Records) iter.Seq2[consistency.Record, naming.Checker] {
	return func(yield func(consistency.Record, naming.Checker) bool) {
		for _, svc := range records.Services("") {
			for _, r := range records.Records(svc, consistency.CollectionClusters) {
				if c := checkerOf(r); c.HasCredentials() && !yield(r, c) {
					return
				}
			}
		}
	}
}

// Changed is a watcher of the persistent store.
func (v *Vault) Changed(c consistency.Change) {
	if c.Collection == consistency.CollectionClusters && exposed(checkerOf(consistency.Record{Value: c.New})) {
		v.exposures.Add(1)
	}
	if c.Collection == consistency.CollectionClusters || c.Collection == consistency.CollectionDataKey {
		v.Wake()
	}
}

// Wake plans a pass of [Vault.Run], for example because this node has another secret.
func (v *Vault) Wake() {
	select {
	case v.wakeCh <- struct{}{}:
	default:
	}
}

// Run encrypts credentials that are stored as plain text, and reports the problems of checks, until ctx ends.
func (v *Vault) Run(ctx context.Context) {
	for plain := v.report(); ; plain = v.report() {
		var err error
		if plain {
			err = v.Migrate(ctx)
			v.Wake()
		}
		if ctx.Err() != nil {
			return
		}
		problem.CredentialsUnencrypted.Set(v.log, problem.Self(), err)
		select {
		case <-ctx.Done():
			return
		case <-time.After(rest):
		}
		select {
		case <-ctx.Done():
			return
		case <-v.wakeCh:
		}
	}
}

// report updates the problems of all checks, and returns whether any credentials are stored as plain text.
func (v *Vault) report() (plain bool) {
	lost, unverified := make(map[problem.Subject]bool), make(map[problem.Subject]bool)
	for r, c := range checks(v.records) {
		about := problem.Subject{Key: r.Service, Name: r.Name}
		plain = plain || exposed(c)
		_, err := v.decrypt(r.RecordKey, c)
		current := v.records.Record(r.RecordKey).Version == r.Version // otherwise a rotation may have dropped its key
		if errors.Is(err, errLost) && current {                       // a missing secret is the problem undecryptable
			lost[about] = true
			problem.CredentialsLost.Raise(v.log, about, "cluster", r.Name)
		} else if c.Unverified() {
			unverified[about] = true
			problem.CheckUnverified.Raise(v.log, about, "cluster", r.Name)
		}
	}
	problem.CredentialsLost.EndIf(v.log, func(s problem.Subject) bool { return !lost[s] })
	problem.CheckUnverified.EndIf(v.log, func(s problem.Subject) bool { return !unverified[s] })
	return plain
}

// Migrate encrypts all credentials that are stored as plain text.
func (v *Vault) Migrate(ctx context.Context) error {
	ctx = consistency.WithActor(ctx, "") // no entry in the audit
	return v.records.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		for r, c := range checks(v.records) {
			if !exposed(c) {
				continue
			}
			if err := v.migrate(ctx, tx, r, c); err != nil {
				return err
			}
		}
		return nil
	})
}

func (v *Vault) migrate(ctx context.Context, tx *consistency.Tx, r consistency.Record, c naming.Checker) error {
	if c.Encrypted != "" { // it has the whole path and all headers already
		return tx.Update(ctx, setChecker(r, withMasks(c, c.Encrypted)))
	}
	ring, err := v.ringForWrite(ctx, tx)
	if err != nil {
		return err
	}
	return store(ctx, tx, ring, r, c)
}

// Rotate encrypts the credentials that need a previous key of the ring with the newest one. After
// [consistency.ErrConflict], call it again before the previous keys are dropped.
func Rotate(ctx context.Context, tx *consistency.Tx, records Records, ring *datakey.Ring) error {
	for r, stored := range checks(records) {
		if c, stale, _ := decrypt(ring, r.RecordKey, stored); stale {
			if err := store(ctx, tx, ring, r, c); err != nil {
				return err
			}
		}
	}
	return nil
}

func store(ctx context.Context, tx *consistency.Tx, ring *datakey.Ring, r consistency.Record, c naming.Checker) error {
	u := setChecker(r, encrypt(ring, r.RecordKey, c))
	u.With = []consistency.Update{ring.Unchanged()}
	return tx.Update(ctx, u)
}
