package registry

import (
	"context"
	"errors"
	"fmt"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// collectionEphemeral has a record for each service that has refused a persistent instance.
// Such a service stays ephemeral while its instances are away, also after a crash: a single
// wrong provider that tries again and again would take it over otherwise. The record ends with
// the service. Other ephemeral services cost no write. After a crash nobody knows them, so
// the first persistent instance of a service waits until clients had time to return.
const collectionEphemeral = "ephemeral"

// admitPersistent refuses persistent instances for an ephemeral service. kind is that of its present instances or
// settings.
func (r *Registry) admitPersistent(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, kind naming.Kind,
) error {
	key := consistency.RecordKey{Collection: collectionEphemeral, Service: svc}
	switch {
	case kind == naming.KindPersistent:
		return nil
	case r.router.Record(key).Version > 0: // it has refused one before
	case kind == naming.KindEphemeral:
		u := consistency.Update{RecordKey: key, Value: []byte("{}"), IfVersion: new(uint64), Cause: consistency.CauseClient}
		if err := tx.Update(ctx, u); err != nil && !errors.Is(err, consistency.ErrConflict) {
			problem.Passing(r.log, "a persistent instance was refused, but may be accepted when the service is empty",
				"service", svc.String(), "err", err)
		}
	case r.ListsReady() != nil:
		return fmt.Errorf("%w: after a crash, %s may have ephemeral instances that register again; try again in some seconds",
			consistency.ErrNotReady, svc.Grouped())
	default:
		return nil
	}
	return kindError(svc, "ephemeral", "persistent", false)
}

// kindError refuses instances of a kind that a service does not take.
func kindError(svc naming.ServiceKey, has, wants string, batch bool) error {
	field := "ephemeral"
	if batch {
		field = "instances"
	}
	text := "is " + has + " and takes no " + wants + " instances: register them as " + has + ", or in another service"
	err := serviceError(naming.FaultKind, naming.RuleConflict, field, svc, text)
	err.Value = wants
	err.Detail = has
	return err
}
