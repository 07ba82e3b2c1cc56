package appconfig

import (
	"cmp"
	"context"

	"rollcall/consistency"
	"rollcall/naming"
)

// nextVersion returns the checked version that a change adds; nil if there is nothing to change. present is the
// live version that the rule of the write names, with its content unless the write removes it; nil if there is none.
type nextVersion func(c *snapshot, present *Version) (*Version, error)

// draft is a change that has passed its conditions and checks, and is not written yet.
type draft struct {
	base          *snapshot
	present, next *Version // see [nextVersion]

	discarded     []*Version           // see [Result]
	with          []consistency.Update // further conditions and updates of the write
	needsApproval bool                 // only in a dry run
	staged        bool                 // see [Result]
}

// change is the path of every change that a user makes: it prepares a draft, and commits it. Only the commit
// excludes other writers, so the syntax check of a large content does not delay them.
func (s *Store) change(
	ctx context.Context, in decider, k naming.ServiceKey, w Write, next nextVersion,
) (Result, error) {
	err := cmp.Or(CheckKey(k), CheckRule(w.Rule),
		checkText("author", w.User, maxAuthor), checkText("note", w.Note, MaxNote))
	if err != nil {
		return Result{}, err
	}
	var d draft
	var grown growth
	err = s.untilUnchanged(ctx, in, s.growthScope(k), func(tx *consistency.Tx) (err error) {
		d, err = s.prepare(ctx, tx, k, w, next)
		if err != nil || d.next == nil {
			return err
		}
		return s.turnOf(k).run(ctx, func() (err error) {
			if d.base.stale() { // keep the turn, or a busy configuration could starve this writer
				d, err = s.prepare(ctx, tx, k, w, next)
			}
			if err != nil || d.next == nil {
				return err
			}
			d.next.stamp(d.base.Last+1, d.present, w)
			grown, err = s.commit(ctx, tx, d, w)
			return err
		})
	})
	if err != nil {
		return Result{}, err
	}
	releases := d.base.otherReleases(w.Rule, d.next)
	if d.next == nil {
		return Result{Version: d.present, Discarded: d.discarded, releases: releases}, nil
	}
	result := Result{
		Version: d.next, Changed: true, Discarded: d.discarded, NeedsApproval: d.needsApproval, growth: grown, releases: releases,
		Compared: d.base.Live.Find("").Number, staged: d.staged,
	}
	if d.present != nil && d.present.Rule == d.next.Rule {
		result.Compared = d.present.Number
	}
	if w.Propose != nil {
		w.Propose.add(d, w, result)
	}
	if !w.dry() {
		s.makeRoom(ctx)
	}
	return result, nil
}

// prepare checks the conditions of a write, and makes its draft.
func (s *Store) prepare(
	ctx context.Context, tx *consistency.Tx, k naming.ServiceKey, w Write, next nextVersion,
) (d draft, err error) {
	err = s.withNewest(ctx, tx, k, func(c *snapshot) (err error) {
		l := c.Live.Find(w.Rule.Name())
		if w.IfNumber != nil && *w.IfNumber != l.Number {
			return ErrChanged
		}
		if w.IfMD5 != "" && l.Number != 0 && w.IfMD5 != l.Sum.String() {
			return ErrChanged
		}
		c.hot = true // the write may be repeated, and many processes publish what is there already
		c.tentative = tx.Tentative()
		d.base = c
		d.present, err = c.version(l.Number, !w.removes)
		if err == nil {
			d.next, err = next(c, d.present)
		}
		if err == nil {
			err = d.keepSecret(w)
		}
		if err == nil {
			d.discarded, err = d.checkBase(w)
		}
		if err != nil || d.next == nil {
			return err
		}
		return s.complete(&d, w)
	})
	return d, err
}

// complete checks whether a draft with a new version may be written, and adds what follows from the write.
func (s *Store) complete(d *draft, w Write) error {
	if err := cmp.Or(d.checkHarm(w), d.checkStaged(w), d.setAlias(w)); err != nil {
		return err
	}
	if err := cmp.Or(s.authorize(d, w), s.requireOthers(d, w)); err != nil {
		return err
	}
	if w.continues && w.stage != nil {
		return d.require(w.stage)
	}
	return d.stage(w)
}

// requireOthers checks [Write.IfOthers], and makes the write conditional on the heads that it has read.
func (s *Store) requireOthers(d *draft, w Write) error {
	for k, number := range w.IfOthers {
		c, err := s.load(k)
		if err != nil {
			return err
		}
		if c.Live.Find("").Number != number {
			return ErrChanged
		}
		d.with = append(d.with, consistency.Update{RecordKey: c.record.RecordKey, IfVersion: &c.record.Version})
	}
	return nil
}
