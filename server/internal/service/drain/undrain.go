package drain

import (
	"context"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
)

// Undrain ends the drain of those instances that have one.
func (p *Plan) Undrain(ctx context.Context, tx *consistency.Tx, dryRun bool) (api.DrainChange, error) {
	registry := p.drainer.registry
	drained := slices.DeleteFunc(slices.Clone(p.items), func(i item) bool { return !i.drained() })
	change := p.describe(drained, dryRun, func(i item, name *api.InstanceName) {
		name.Disabled = !i.hidden && registry.DisabledWithoutDrain(i.service, i.key())
	})
	if dryRun {
		return change, nil
	}
	return change, p.write(ctx, drained, func(ctx context.Context, i item) error {
		_, err := registry.Undrain(ctx, tx, i.service, i.key())
		return err
	})
}
