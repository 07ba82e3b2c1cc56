package appconfig

import (
	"rollcall/internal/config/attribute"
	"rollcall/naming"
)

// Marked reports whether the attributes mark a configuration as secret. The content of an unmarked version can be
// secret too; see [Store.IsSecret].
func (c *Config) Marked() bool { return attribute.MarksSecret(c.Tags) }

// IsSecret reports whether all contents of a configuration are secret: its previous versions and its gray releases
// too, which need not have the mark. It is true for a configuration that cannot be read.
func (s *Store) IsSecret(k naming.ServiceKey) bool {
	secret, err := view(s, k, (*snapshot).isSecret)
	return secret || err != nil
}

// isSecret goes by the newest main content, also after its removal. A rollout that brings the mark counts at once.
func (c *snapshot) isSecret() (bool, error) {
	numbers := c.numbers()
	if c.exists() {
		numbers = nil
		for _, l := range c.Live { // the main content is the last one
			numbers = append(numbers, l.Number)
		}
	}
	for _, number := range numbers {
		v, err := c.version(number, false)
		switch {
		case err != nil:
			return false, err
		case v.Rollout != nil && v.Rollout.Attributes.Marked():
			return true, nil
		case v.HasContent() && v.Rule == Rule{}:
			return v.Marked(), nil
		}
	}
	return false, nil
}

// keepSecret gives a new main content the mark of its configuration, which only [Write.Unmark] ends. Otherwise a
// rollback, a clone or a publication with other tags would put the content into the next export.
func (d *draft) keepSecret(w Write) error {
	decidedEarlier := w.approved != nil || w.continues
	if w.Unmark || decidedEarlier || d.next == nil {
		return nil
	}
	if d.next.Content == "" || d.next.Rule != (Rule{}) || d.next.Marked() {
		return nil
	}
	secret, err := d.base.isSecret()
	if err != nil || !secret {
		return err
	}
	d.next.Tags = attribute.WithSecret(d.next.Tags, true)
	if d.next.Action != Promoted && d.present != nil && d.present.same(&d.next.Config) {
		d.next = nil
	}
	return nil
}
