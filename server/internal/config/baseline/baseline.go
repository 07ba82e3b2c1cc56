// Package baseline stores what `rollcall migrate` last found equal in Nacos and in this cluster. The nodes do not
// interpret the entries.
package baseline

import (
	"context"
	"encoding/json"
	"fmt"

	"rollcall/consistency"
	"rollcall/naming"
)

// maxBytes keeps a baseline below the size limit of a persistent write.
const maxBytes = 1_000_000

func keyOf(namespace string) consistency.RecordKey {
	if namespace == "" {
		return consistency.RecordKey{Collection: "baseline", Name: "users"}
	}
	return consistency.RecordKey{Collection: "baseline", Name: "namespace " + namespace}
}

type record struct {
	Entries map[string]string `json:"entries"`
}

// Store reads and writes the baselines.
type Store struct{ Router *consistency.Router }

// Get returns the entries that a migration has stored for a namespace, or for the users if that is empty.
func (s Store) Get(ctx context.Context, namespace string) (map[string]string, error) {
	stored := record{make(map[string]string)}
	err := s.Router.WaitConsistent(ctx)
	if value := s.Router.Record(keyOf(namespace)).Value; err == nil && value != nil {
		err = json.Unmarshal(value, &stored)
	}
	return stored.Entries, err
}

// Replace replaces the entries of [Store.Get].
func (s Store) Replace(ctx context.Context, namespace string, entries map[string]string) error {
	u := consistency.Update{RecordKey: keyOf(namespace), Delete: len(entries) == 0}
	u.Note = &consistency.Note{Key: u.RecordKey, Action: "changed", After: map[string]int{"entries": len(entries)}}
	if !u.Delete {
		u.Value, _ = json.Marshal(record{entries}) // strings have no error
	}
	if len(u.Value) > maxBytes {
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "entries", Rule: naming.RuleQuota, Text: fmt.Sprintf(
			"the baseline has %d bytes, the limit is %d: send fewer entries", len(u.Value), maxBytes)}
	}
	return s.Router.Direct().Update(ctx, u)
}
