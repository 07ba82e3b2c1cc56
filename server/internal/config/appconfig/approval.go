package appconfig

import (
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/approval"
	"rollcall/internal/config/attribute"
	"rollcall/naming"
)

// undoPeriod is the time in which a change can be rolled back without approval.
const undoPeriod = 24 * time.Hour

func (s *Store) approvalOf(k naming.ServiceKey) approval.Setting {
	return approval.Read(s.records.Record(approval.Key(k.Namespace)))
}

// authorize decides whether a draft may be written. It makes the write depend on the facts that it has read, so that
// a node which has not yet applied a new setting or a rejection cannot publish.
func (s *Store) authorize(d *draft, w Write) error {
	k := d.base.key
	setting := s.approvalOf(k)
	d.with = []consistency.Update{{RecordKey: approval.Key(k.Namespace), IfVersion: new(setting.Version)}}
	switch {
	case w.approved != nil && !w.dry():
		granted, with, err := w.approved.Grant()
		d.next.Approval, d.with = granted, append(d.with, with...)
		return err
	case w.approved != nil, w.continues, !setting.Covers(k), d.undoes():
		return nil
	case w.dry():
		d.needsApproval = true
		return nil
	}
	return s.approvalRequired(k)
}

// CheckUnguarded returns an [*approval.RequiredError] if changes of a configuration need approval.
func (s *Store) CheckUnguarded(k naming.ServiceKey) error {
	if s.approvalOf(k).Covers(k) {
		return s.approvalRequired(k)
	}
	return nil
}

func (s *Store) approvalRequired(k naming.ServiceKey) error {
	return &approval.RequiredError{Namespace: k.Namespace, Approvers: s.approvalOf(k).Approvers, Config: k}
}

// undoes reports whether a draft needs no approval because it is an urgent repair: the stop of a gray release, or the
// rollback of a recent change. The rollback of a rollback needs approval, because it publishes the bad change again.
func (d *draft) undoes() bool {
	if d.next.Action != Restored {
		return d.next.Action == Stopped
	}
	last := d.present
	if last == nil {
		last, _ = d.base.version(d.base.Last, false) // a mark that cannot be read allows nothing
		if last == nil || last.Action != Removed {
			return false
		}
	}
	return last.Replaces == d.next.Origin && last.Action != Restored && last.Batch.Kind != api.BatchUndo &&
		time.Since(time.UnixMilli(last.ModifiedMs)) < undoPeriod
}

// repeats reports whether a publication has the stored content and changes no attribute. It ignores the application and
// the type "text", which SDKs fill in by themselves.
func (c Config) repeats(stored *Config) bool {
	if c.Content != stored.Content || c.DataKey != stored.DataKey {
		return false
	}
	c.App = ""
	if c.Type == "text" {
		c.Type = ""
	}
	return !slices.ContainsFunc(attribute.All(), func(a attribute.Attribute) bool {
		return *a.Text(&c) != "" && *a.Text(&c) != *a.Text(stored)
	})
}
