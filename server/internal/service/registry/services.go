package registry

import (
	"context"
	"errors"
	"fmt"
	"math"

	"rollcall/consistency"
	"rollcall/naming"
)

// CreateService creates a service with settings. Its kind cannot change while they exist.
func (r *Registry) CreateService(ctx context.Context, svc naming.ServiceKey, s naming.Settings) error {
	if err := checkSettings(svc, &s); err != nil {
		return err
	}
	return r.router.Decide(ctx, r.growthScope(svc), func(tx *consistency.Tx) error {
		err := consistency.ErrConflict
		if st, _ := r.router.Stat(svc); !st.Exists {
			err = r.createSettings(ctx, tx, svc, s)
		}
		if errors.Is(err, consistency.ErrConflict) {
			return serviceError(naming.FaultServiceExists, naming.RuleExists, "serviceName", svc, "exists already: update it, or choose another name")
		}
		return err
	})
}

// createSettings writes the first settings of a service. The error is ErrConflict if it has
// some.
func (r *Registry) createSettings(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, s naming.Settings,
) error {
	return r.set(ctx, tx, settingsKey(svc), new(uint64), s)
}

// UpdateService changes the settings of an existing service.
func (r *Registry) UpdateService(ctx context.Context, svc naming.ServiceKey, c naming.SettingsChange) error {
	s := naming.Settings{Metadata: c.Metadata}
	if c.ProtectThreshold != nil {
		s.ProtectThreshold = *c.ProtectThreshold
	}
	if err := checkSettings(svc, &s); err != nil {
		return err
	}
	return r.router.Decide(ctx, r.growthScope(svc), func(tx *consistency.Tx) error {
		if err := r.ensureSettings(ctx, tx, svc); err != nil {
			return err
		}
		return r.set(ctx, tx, settingsKey(svc), nil, c)
	})
}

// ensureSettings creates the settings of an existing service if it has none. They have no
// protection threshold. Call it within a decision.
func (r *Registry) ensureSettings(ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey) error {
	if _, ok := r.Service(svc); !ok {
		return serviceUnknown(svc)
	}
	st, kind := r.router.Stat(svc)
	if st.Settings != nil {
		return nil
	}
	ctx = consistency.WithActor(ctx, consistency.ActorOf(ctx)) // the audit gets only the change that follows
	err := r.createSettings(ctx, tx, svc, naming.Settings{
		Kind: kind, NoThreshold: true, Selector: naming.Selector{Type: "none"},
	})
	if errors.Is(err, consistency.ErrConflict) {
		return nil
	}
	return err
}

// DeleteService removes a service that has no instance.
func (r *Registry) DeleteService(ctx context.Context, svc naming.ServiceKey) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	hadSettings := false
	err := r.router.Decide(ctx, consistency.ServiceScope(svc), func(tx *consistency.Tx) error {
		s, ok := r.Service(svc)
		if !ok {
			return serviceUnknown(svc)
		}
		if len(s.Instances) > 0 {
			return serviceError(naming.FaultServiceNotEmpty, naming.RuleConflict, "serviceName", svc, "still has instances: deregister them before you delete it")
		}
		hadSettings = hadSettings || r.router.Record(settingsKey(svc)).Version != 0
		return r.deleteRecords(ctx, tx, svc)
	})
	if err != nil {
		return err
	}
	if !hadSettings { // otherwise their removal has made the line
		consistency.Audit(ctx, consistency.Note{Key: settingsKey(svc), Action: "deleted"})
	}
	r.empty.end(subject{service: svc})
	r.index.changed(svc)
	return nil
}

// deleteRecords deletes the settings and overrides of a service.
func (r *Registry) deleteRecords(ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey) error {
	for _, record := range r.router.Records(svc, "") {
		if err := tx.Update(ctx, consistency.Update{RecordKey: record.RecordKey, Delete: true}); err != nil {
			return err
		}
	}
	return nil
}

func settingsKey(svc naming.ServiceKey) consistency.RecordKey {
	return consistency.RecordKey{Collection: consistency.CollectionSettings, Service: svc}
}

// maxServiceMetadata bounds a service's metadata, in characters.
const maxServiceMetadata = 64 << 10

func checkSettings(svc naming.ServiceKey, s *naming.Settings) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	if math.IsNaN(s.ProtectThreshold) || math.IsInf(s.ProtectThreshold, 0) || s.ProtectThreshold > 1 {
		return valueError(naming.FaultValue, naming.RuleRange, "protectThreshold", fmt.Sprint(s.ProtectThreshold), "it must be a number from 0 to 1")
	}
	return naming.CheckMetadata(s.Metadata, maxServiceMetadata)
}

func serviceUnknown(svc naming.ServiceKey) error {
	return serviceError(naming.FaultServiceUnknown, naming.RuleUnknown, "serviceName", svc, "does not exist: see `rollcall service list`")
}
