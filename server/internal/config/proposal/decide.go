package proposal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

const hintProposeAgain = "reject it, and propose the change again"

// approversOf returns the role that decides about a proposal.
func (s *Store) approversOf(p *proposal) string {
	return cmp.Or(s.Setting(p.Namespace).Approvers, p.Approvers)
}

// checkApprover refuses a caller without the role or the permissions to approve.
func (s *Store) checkApprover(c Caller, p *proposal) error {
	if role := s.approversOf(p); !slices.Contains(c.Roles, role) {
		return forbidden(hintPermissions, "only members of the role %s approve changes in %s", role, p.Namespace)
	}
	if !p.all(c.MayRead) || !p.all(c.MayWrite) {
		return forbidden(hintPermissions, "an approver must be allowed to read and to write all configurations of proposal %s", p.id)
	}
	return nil
}

func (s *Store) mayReject(c Caller, p *proposal) bool {
	return c.wrote(p) || c.Admin || slices.Contains(c.Roles, s.approversOf(p))
}

// Approval has the options of an approver.
type Approval struct {
	Emergency string            // the reason of an author
	Rollout   appconfig.Rollout // nil: publish at once
}

// Approve publishes the versions of a proposal that are not published yet.
func (s *Store) Approve(ctx context.Context, c Caller, id string, a Approval) (out api.ProposalReview, _ error) {
	if err := cmp.Or(c.checkLogin(), checkReason("emergency", a.Emergency)); err != nil {
		return out, err
	}
	ctx, repeated := byOperator(ctx), true
	err := s.records.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		p, err := s.find(c, id)
		if err != nil {
			return err
		}
		now := s.standingOf(p)
		if err := s.checkApproval(c, p, now, a.Emergency); err != nil {
			return err
		}
		if !now.pending {
			out, err = s.result(c, p)
			out.Repeated = repeated
			return err
		}
		err = s.publish(ctx, tx, p, now.written, api.Decision{By: c.Name, Reason: a.Emergency}, a.Rollout)
		repeated = repeated && errors.Is(err, consistency.ErrConflict)
		if err == nil || errors.Is(err, appconfig.ErrChanged) {
			return consistency.ErrConflict // the next round finds the proposal complete, outdated or rejected
		}
		return s.stoppedBy(p, err)
	})
	return out, err
}

// checkApproval returns the reason why a caller cannot approve a proposal now.
func (s *Store) checkApproval(c Caller, p *proposal, now standing, emergency string) error {
	if err := s.checkApprover(c, p); err != nil {
		return err
	}
	open, part := p.state() == api.ProposalOpen, ""
	if written := len(now.written.items); written > 0 {
		part = fmt.Sprintf(", with %d of %d written", written, len(p.Items))
	}
	switch {
	case p.Rejected != nil && p.Rejected.By == p.Author:
		return conflict("propose the change again", "proposal %s was withdrawn by %s%s", p.id, p.Rejected.By, part)
	case p.Rejected != nil:
		return conflict("propose the change again", "proposal %s was rejected by %s%s", p.id, p.Rejected.By, part)
	case !now.pending:
		return nil
	case len(now.outdated) > 0:
		k := p.key(now.outdated[0])
		return conflict(hintProposeAgain, "proposal %s is outdated%s: %s/%s has changed since it was proposed", p.id, part, k.Group, k.Name)
	case open && c.wrote(p) && emergency == "":
		e := forbidden("ask another member of "+s.approversOf(p)+"; if it cannot wait, add --emergency REASON",
			"you are the author of proposal %s", p.id)
		e.Field, e.Reason = "emergency", string(naming.RuleRequired)
		return e
	case open && !c.wrote(p) && emergency != "":
		return invalid("emergency", naming.RuleConflict, "leave out --emergency", "only the author of proposal %s needs an emergency", p.id)
	case p.Local && !p.all(s.accounts.UserMayWrite(p.Author)):
		return conflict(hintProposeAgain, "%s, the author of proposal %s, may no longer write all of its configurations", p.Author, p.id)
	}
	return nil
}

// publish checks the versions that are not written, stores the decision unless there is one, and writes them.
func (s *Store) publish(
	ctx context.Context, tx *consistency.Tx, p *proposal, written progress, d api.Decision, steps appconfig.Rollout,
) error {
	var items []appconfig.Item
	for n := range p.Items {
		if !written.items[n] {
			grant := func() (api.Approval, []consistency.Update, error) { return s.grant(p.id, n) }
			approved := &appconfig.Approved{Name: p.versionName(n), Grant: grant}
			items = append(items, appconfig.Item{Key: p.key(n), Bytes: p.Items[n].Size, Remove: p.Items[n].Removes, Approved: approved})
		}
	}
	w := appconfig.Write{User: p.Author, From: p.From, Note: p.Note, Batch: p.Batch, Rollout: steps}
	if w.Batch.ID != "" {
		w.Batch.Size = len(written.items) // the import adds its own items
	}
	_, err := s.configs.ImportIf(ctx, tx, items, appconfig.Overwrite, w, func([]appconfig.Outcome) error {
		if p.Approved != nil {
			return nil
		}
		return s.decide(ctx, tx, p, written, "approved", d, p.audited("approved", "emergency", d.Reason))
	})
	return err
}

// grant allows one attempt to write an item; see [appconfig.Approved].
func (s *Store) grant(id string, n int) (api.Approval, []consistency.Update, error) {
	p := s.decode(s.records.Record(recordKey(id)))
	if p == nil || p.state() != api.ProposalApproved || s.progressOf(p).items[n] {
		return api.Approval{}, nil, appconfig.ErrChanged
	}
	return api.Approval{Proposal: id, Approver: p.Approved.By, Emergency: p.Approved.Reason},
		[]consistency.Update{p.unchanged(), p.markWritten(n)}, nil
}

// stoppedBy explains the error of an approval.
func (s *Store) stoppedBy(p *proposal, err error) error {
	if errors.Is(err, appconfig.ErrMissing) {
		return conflict(hintProposeAgain, "the contents of proposal %s were encrypted with a key that is gone", p.id)
	}
	if now := s.decode(s.records.Record(recordKey(p.id))); now != nil && now.Approved != nil {
		return fmt.Errorf("proposal %s is approved, with %d of %d written; approve it again to write the rest: %w",
			p.id, len(s.progressOf(p).items), len(p.Items), err)
	}
	return err
}

// decide stores a decision in a field of the record, unless the proposal or its progress has changed since it was read.
func (s *Store) decide(
	ctx context.Context, tx *consistency.Tx, p *proposal, written progress, field string, d api.Decision,
	note *consistency.Note,
) (err error) {
	d.Time = time.Now().UTC()
	u := p.unchanged()
	u.With, u.Note = []consistency.Update{{RecordKey: p.progressKey(), IfVersion: &written.version}}, note
	if u.Set, err = consistency.Fields(map[string]api.Decision{field: d}); err != nil {
		return err
	}
	return tx.Update(ctx, u)
}

// Reject closes a proposal that is open, or whose approval was interrupted. It leaves what is published.
func (s *Store) Reject(ctx context.Context, c Caller, id, reason string) (out api.ProposalReview, _ error) {
	if err := cmp.Or(c.checkLogin(), checkReason("reason", reason)); err != nil {
		return out, err
	}
	wasOpen := false
	err := s.records.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		p, err := s.find(c, id)
		if err != nil {
			return err
		}
		written := s.progressOf(p)
		switch {
		case !s.mayReject(c, p):
			return forbidden(hintPermissions, "only its author, members of the role %s and administrators reject proposal %s", s.approversOf(p), id)
		case p.Rejected != nil:
			return nil
		case written.complete(p), wasOpen && p.Approved != nil: // a rejection that comes too late must not leave a part
			return conflict("rollcall proposal get "+id+" shows the versions, which you can roll back",
				"proposal %s is already approved by %s", id, printable.Text(p.Approved.By))
		}
		wasOpen = p.Approved == nil
		action := "rejected"
		if c.wrote(p) {
			action = "withdrawn"
		}
		err = s.decide(byOperator(ctx), tx, p, written, "rejected", api.Decision{
			By: c.Name, Reason: reason,
		}, p.audited(action, "reason", reason))
		return err
	})
	if err != nil {
		return out, err
	}
	p, err := s.find(c, id)
	if err != nil {
		return out, err
	}
	return s.result(c, p)
}
