package access

import (
	"context"
	"fmt"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem"
)

// A rotation stores the new CA beside the old one, and ends by moving it into the record of the old one.
const (
	nextAuthorityKey  = -1
	nextAuthorityName = "next-ca" // release 0.4.0 ignores a name that is no number
)

// rotationRecord has the field of the new CA's record that a [keyRecord] lacks.
type rotationRecord struct {
	Issues bool `json:"issues"`
}

func issues(next []byte) bool {
	return decode[rotationRecord](consistency.Record{Version: 1, Value: next}).Issues
}

// authorities returns the key of the CA that issues certificates, and during a rotation the other one.
func (g *Guard) authorities(ctx context.Context) ([]signingKey, error) {
	if err := g.MakeAuthority(ctx); err != nil {
		return nil, fmt.Errorf("load the CA: %w", err)
	}
	ring := g.currentRing()
	old, ok := ring.key(authorityKey)
	switch next, rotating := ring.key(nextAuthorityKey); {
	case !ok: // a restore has removed it
		return nil, errKeyOnItsWay
	case !rotating:
		return []signingKey{old}, nil
	case issues(next.source):
		return []signingKey{next, old}, nil
	default:
		return []signingKey{old, next}, nil
	}
}

// RotateCA takes a step of a rotation. Before the old CA is dropped, the caller must convert all data that is
// encrypted with a key from [Guard.Derive].
func (g *Guard) RotateCA(ctx context.Context, step api.CAStep) error {
	if err := g.MakeAuthority(ctx); err != nil {
		return err
	}
	return g.router.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		next := g.router.Record(keyKey(nextAuthorityKey))
		if err := checkStep(step, next); err != nil {
			return err
		}
		u, err := g.rotationUpdate(step, next)
		if err != nil {
			return err
		}
		u.RecordKey, u.IfVersion = keyKey(nextAuthorityKey), &next.Version
		u.Note = &consistency.Note{
			Key:    consistency.RecordKey{Collection: collectionKeys, Name: "CA"},
			Action: "changed", After: map[string]string{"rotation": string(step)},
		}
		return tx.Update(ctx, u)
	})
}

// checkStep refuses a step that is out of order.
func checkStep(step api.CAStep, next consistency.Record) error {
	refuse := func(text, hint string) error {
		return &api.Error{Code: api.CodeConflict, Field: "step", Value: string(step), Text: text, Hint: hint}
	}
	switch rotating := next.Version != 0; {
	case step == api.CAPrepare && rotating:
		return refuse("a rotation of the CA is in progress",
			"rollcall status shows its next step, and rollcall ca rotate --abort cancels it")
	case step != api.CAPrepare && step != api.CANow && !rotating:
		return refuse("no rotation of the CA is in progress", "rollcall ca rotate starts one")
	case step == api.CADrop && !issues(next.Value):
		return refuse("the nodes still use the old CA", "when all clients trust both, run rollcall ca rotate --switch")
	}
	return nil
}

// rotationUpdate returns the change of the new CA's record.
func (g *Guard) rotationUpdate(step api.CAStep, next consistency.Record) (consistency.Update, error) {
	key := decode[keyRecord](next)
	if step == api.CAPrepare || step == api.CANow {
		seed, err := newAuthoritySeed()
		if err != nil {
			return consistency.Update{}, err
		}
		key = seal(g.sealer, time.Now().UnixMilli(), seed)
	}
	fields, err := consistency.Fields(key)
	switch step {
	case api.CAPrepare:
		return consistency.Update{Set: fields}, err
	case api.CASwitch:
		return consistency.Update{Set: []consistency.Field{field(true, "issues")}}, nil
	case api.CADrop, api.CANow:
		// With is applied first, so no handshake in between gets the old CA.
		replace := consistency.Update{RecordKey: keyKey(authorityKey), Set: fields}
		return consistency.Update{Delete: true, With: []consistency.Update{replace}}, err
	case api.CAAbort:
		return consistency.Update{Delete: true}, nil
	}
	return consistency.Update{}, invalid("step", fmt.Sprintf("step is %q: it is no step of a rotation", step))
}

// reportRotation reminds operators of the next step.
func (g *Guard) reportRotation() {
	next := g.router.Record(keyKey(nextAuthorityKey))
	for kind, applies := range map[*problem.Kind]bool{
		problem.CAPrepared: next.Version != 0 && !issues(next.Value),
		problem.CASwitched: issues(next.Value),
	} {
		if applies {
			kind.Raise(g.log, problem.Self())
		} else {
			kind.Set(g.log, problem.Self(), nil)
		}
	}
}
