package appconfig

import (
	"context"
	"slices"

	"rollcall/naming"
)

// History returns the former versions of a configuration, the newest first, also after its removal.
func (s *Store) History(k naming.ServiceKey) ([]Config, error) {
	_, v, err := s.load(k)
	if v == nil || err != nil {
		return nil, err
	}
	return slices.Clone(v.History), nil
}

// Restore publishes a former version again, with all its fields. Version 1 is the first of [Store.History].
// It fails with [ErrMissing] if there is neither a configuration nor a history.
func (s *Store) Restore(ctx context.Context, k naming.ServiceKey, version int64, user, from string) error {
	if err := CheckKey(k); err != nil {
		return err
	}
	var chosen *Config // once: a write that comes in between shifts the numbers
	return s.change(ctx, k, func(old *stored) (*stored, error) {
		switch {
		case chosen != nil:
		case old.lost:
			return nil, errOtherKey
		case len(old.History) == 0 && old.Content == "":
			return nil, ErrMissing
		case len(old.History) == 0:
			return nil, invalid("version", "version is %d, but %s has no former version", version, k.Name)
		case version < 1 || version > int64(len(old.History)):
			return nil, invalid("version", "version is %d: it must be a number from 1 to %d, see rollcall appconfig history %s", version, len(old.History), k.Name)
		default:
			chosen = new(old.History[version-1])
			chosen.User, chosen.From = user, from
		}
		return old.replaced(*chosen), nil
	})
}
