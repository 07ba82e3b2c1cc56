package registry

import (
	"context"

	"rollcall/consistency"
	"rollcall/naming"
)

// deregisterAudited is deregisterSpelling that gives the removal of an ephemeral instance a line in
// the audit, unless it is the routine of an SDK.
func (r *Registry) deregisterAudited(
	ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, cause consistency.Cause,
) error {
	author := consistency.AuthorOf(ctx)
	sdkRoutine := author.Publishes && author.Routine
	if author.Auditor == nil || sdkRoutine {
		return r.deregisterSpelling(ctx, svc, k, cause)
	}
	before, connected := r.holder(svc, k)
	if err := r.deregisterSpelling(ctx, svc, k, cause); err != nil {
		return err
	}
	if before != nil && before.Ephemeral && !connected {
		author.Routine = author.Routine || author.Publishes // scripts deregister their instances with curl, too
		author.Auditor.Note(author, consistency.Note{Key: consistency.RecordKey{Collection: consistency.CollectionInstances, Service: svc, Name: k.Address()}, Before: before})
	}
	return nil
}
