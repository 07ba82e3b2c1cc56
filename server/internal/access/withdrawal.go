package access

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/naming"
)

// collectionWithdrawals has a record for each removal of access that a node lacked when it was last requested.
const collectionWithdrawals = "withdrawals"

// withdrawalWait is the time for which a removal waits for the other nodes.
const withdrawalWait = 3 * time.Second

// Replicas are the other nodes, which check credentials against their own copies of the accounts.
type Replicas interface {
	// AwaitApplied waits until every node that may be serving has applied all that this node has applied. When ctx
	// ends first, it returns the sorted names of the nodes that have not confirmed it.
	AwaitApplied(ctx context.Context) (lacking []string)
}

// PendingError reports a removal that is stored, but that some nodes have not confirmed.
type PendingError struct{ Nodes []string }

func (e *PendingError) Error() string {
	return fmt.Sprintf("the removal is stored, but has not reached %s, where the access may continue until then. "+
		"Repeat the request to wait again; if a node is gone for good, run `rollcall node remove`", strings.Join(e.Nodes, ", "))
}

// AwaitRemoval waits briefly, and for some extra time, until all nodes have a removal that this node has applied. It
// returns the nodes that lack it.
func AwaitRemoval(ctx context.Context, nodes Replicas, extra time.Duration) (lacking []string) {
	ctx, cancel := context.WithTimeout(ctx, withdrawalWait+extra)
	defer cancel()
	return nodes.AwaitApplied(ctx)
}

// AwaitWithdrawal waits briefly until all nodes have a removal of access, whose result is err. Otherwise it returns a
// [*PendingError]. A later call with the same subject then waits again, although its removal has found nothing.
func (a *Accounts) AwaitWithdrawal(ctx context.Context, nodes Replicas, subject string, err error) error {
	key := consistency.RecordKey{Collection: collectionWithdrawals, Name: account.TokenID(subject)}
	pending := a.router.Record(key).Version != 0
	invalid, ok := errors.AsType[*naming.InvalidError](err)
	repeated := pending && ok && invalid.Rule == naming.RuleUnknown
	if err != nil && !repeated {
		return err
	}

	lacking := AwaitRemoval(ctx, nodes, 0)
	unaudited := consistency.WithActor(ctx, "")
	if len(lacking) > 0 {
		// Without the record, a repeat reports that nothing is left to remove.
		_ = a.router.Direct().Update(unaudited, consistency.Update{RecordKey: key, Value: []byte("true")})
		return &PendingError{lacking}
	}
	if pending {
		// The next repeat tries again.
		_ = a.router.Direct().Update(unaudited, consistency.Update{RecordKey: key, Delete: true})
	}
	return nil
}
