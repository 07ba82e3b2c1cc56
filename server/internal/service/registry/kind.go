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

// admit refuses instances of a kind that a service does not take. kind is that of its present
// instances or settings.
func (r *Registry) admit(ctx context.Context, svc naming.ServiceKey, kind naming.Kind, ephemeral, batch bool) error {
	refused := consistency.RecordKey{Collection: collectionEphemeral, Service: svc}
	if kind == naming.KindNone && !ephemeral {
		switch {
		case r.router.Record(refused).Version > 0:
			kind = naming.KindEphemeral
		case r.ListsReady() != nil:
			return fmt.Errorf("%w: after a crash, %s may have ephemeral instances that register again; try again in some seconds", consistency.ErrNotReady, svc.Grouped())
		}
	}
	if kind == naming.KindNone || kind == naming.KindOf(ephemeral) {
		return nil
	}
	has, wants := "persistent", "ephemeral"
	if !ephemeral {
		has, wants = wants, has
		if r.router.Record(refused).Version == 0 {
			err := r.router.Update(ctx, consistency.Update{RecordKey: refused, Value: []byte("{}"), IfVersion: new(uint64), Cause: consistency.CauseClient})
			if err != nil && !errors.Is(err, consistency.ErrConflict) {
				problem.Passing(r.log, "a persistent instance was refused, but may be accepted when the service is empty",
					"service", svc.String(), "err", err)
			}
		}
	}
	field := "ephemeral"
	if batch {
		field = "instances"
	}
	err := serviceError(naming.FaultKind, naming.RuleConflict, field, svc, "is "+has+" and takes no "+wants+" instances: register them as "+has+", or in another service")
	err.Value, err.Detail = wants, has
	return err
}
