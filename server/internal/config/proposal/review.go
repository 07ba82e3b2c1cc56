package proposal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/request/paging"
)

const (
	maxNamed     = 3       // data IDs in the summary of a proposal
	maxPageBytes = 4 << 20 // a page of changes ends with the one that exceeds it
	// leaderTimeout is the time for which a read waits for the newest data. Without a leader it shows what this node has.
	leaderTimeout = time.Second
)

func (s *Store) catchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	return s.records.WaitConsistent(ctx)
}

// List returns a page of the proposals that a caller may see, the newest first.
func (s *Store) List(ctx context.Context, c Caller, q api.ProposalsQuery) (list api.List[api.Proposal], _ error) {
	if q.State != "" && q.State != api.ProposalOpen && q.State != api.ProposalApproved && q.State != api.ProposalRejected {
		return list, invalid("state", naming.RuleFormat, "send open, approved or rejected", "state is %q", naming.Clip(q.State))
	}
	if !q.Waiting { // every console asks for that count regularly
		_ = s.catchUp(ctx)
	}
	var selected []*proposal
	for _, p := range s.current() {
		if (q.Namespace == api.AllNamespaces || q.Namespace == p.Namespace) && s.selects(c, q, p) {
			selected = append(selected, p)
		}
	}
	page, err := paging.List(selected, q.Page, func(p *proposal) string {
		return fmt.Sprintf("%019d %s", math.MaxInt64-p.Created.UnixNano(), p.id)
	})
	list = api.List[api.Proposal]{Items: []api.Proposal{}, Total: page.Total, Next: page.Next}
	for _, p := range page.Items {
		list.Items = append(list.Items, s.summary(c, p, s.standingOf(p)))
	}
	return list, err
}

// Pending returns the number of proposals in a namespace that can still publish something.
func (s *Store) Pending(namespace string) int {
	return len(slices.DeleteFunc(s.current(), func(p *proposal) bool { return p.Namespace != namespace || !s.pending(p) }))
}

func (s *Store) selects(c Caller, q api.ProposalsQuery, p *proposal) bool {
	pending := s.pending(p)
	countsAsOpen := q.State == api.ProposalOpen && pending
	named := func(i item) bool { return i.DataID == q.DataID && i.Group == cmp.Or(q.Group, naming.DefaultGroup) }
	switch {
	case q.DataID != "" && !slices.ContainsFunc(p.Items, named):
		return false
	case q.State != "" && q.State != p.state() && !countsAsOpen:
		return false
	case q.Waiting:
		return pending && !c.wrote(p) && s.checkApprover(c, p) == nil && len(s.standingOf(p).outdated) == 0
	}
	return c.sees(p)
}

func (s *Store) summary(c Caller, p *proposal, now standing) api.Proposal {
	out := api.Proposal{
		ID: p.id, Namespace: p.Namespace, State: p.state(), Author: p.Author, Note: p.Note, Approvers: s.approversOf(p),
		Created: p.Created, Expires: p.Expires, Approved: p.Approved, Rejected: p.Rejected,
		Size: len(p.Items), Written: len(now.written.items), Outdated: len(now.outdated) > 0, Own: c.wrote(p),
	}
	out.MayApprove = now.pending && !out.Outdated && s.checkApprover(c, p) == nil
	out.MayReject = now.pending && s.mayReject(c, p)
	if out.Written > 0 {
		out.Batch = p.Batch.ID
	}
	for _, i := range p.Items[:min(len(p.Items), maxNamed)] {
		out.DataIDs = append(out.DataIDs, i.DataID)
	}
	return out
}

// result returns the answer to a decision.
func (s *Store) result(c Caller, p *proposal) (api.ProposalReview, error) {
	now := s.standingOf(p)
	out := api.ProposalReview{Proposal: s.summary(c, p, now), Changes: api.List[api.ProposedChange]{Total: len(p.Items)}}
	out.Rollout = s.rolloutOf(p, now.written)
	for n := range p.Items {
		change, _, err := s.change(c, p, now, n, false)
		if err != nil {
			return out, err
		}
		out.Changes.Items = append(out.Changes.Items, change)
	}
	return out, nil
}

// rolloutOf returns the rollout that the approval of a proposal has begun; empty if there is none.
func (s *Store) rolloutOf(p *proposal, written progress) string {
	for n := range written.items {
		history, _ := s.configs.History(p.key(n)) // it may be dropped by now
		for _, v := range history {
			if v.Approval.Proposal == p.id && v.RolloutID() != "" {
				return v.RolloutID()
			}
		}
	}
	return ""
}

// Review returns a proposal with a page of its changes.
func (s *Store) Review(ctx context.Context, c Caller, q api.ProposalQuery) (out api.ProposalReview, _ error) {
	size, from, err := paging.Read[int](q.Page)
	if err != nil {
		return out, err
	}
	behind := s.catchUp(ctx)
	p, err := s.find(c, q.ID)
	switch {
	case err != nil && behind != nil:
		return out, behind
	case err != nil:
		return out, err
	case from < 0 || from >= len(p.Items):
		return out, paging.InvalidCursor(q.Page)
	}
	now := s.standingOf(p)
	out = api.ProposalReview{Proposal: s.summary(c, p, now), Changes: api.List[api.ProposedChange]{Total: len(p.Items)}}
	out.Rollout = s.rolloutOf(p, now.written)
	next := from
	for bytes := 0; next < min(from+size, len(p.Items)) && bytes < maxPageBytes; next++ {
		change, proposed, err := s.change(c, p, now, next, true)
		if err == nil && proposed != nil {
			err = s.compare(ctx, &change, proposed, q)
		}
		if err != nil {
			return out, err
		}
		if change.Diff != nil {
			bytes += proposed.Version.Bytes + len(change.Diff.Content) + len(change.Previous)
		}
		out.Changes.Items = append(out.Changes.Items, change)
	}
	if next < len(p.Items) {
		out.Changes.Next = paging.Cursor(next)
	}
	if now.pending {
		err = s.countListeners(ctx, &out.Changes)
	}
	return out, err
}

// change describes an item. It returns its version too, if the caller may read that.
func (s *Store) change(c Caller, p *proposal, now standing, n int, content bool) (api.ProposedChange, *appconfig.Proposed, error) {
	out := api.ProposedChange{ConfigName: api.ConfigNameOf(p.key(n)), Outdated: slices.Contains(now.outdated, n)}
	if now.written.items[n] {
		out.Number = p.Items[n].Base.Last + 1
	}
	proposed, err := s.configs.LoadProposed(p.versionName(n), content)
	if errors.Is(err, appconfig.ErrMissing) { // its key is gone
		out.Outdated = true
		return out, nil, nil
	}
	if err != nil {
		return out, nil, err
	}
	v := proposed.Version
	out.Action, out.Release, out.Origin, out.Seen = string(v.Action), v.Rule.Name(), v.Origin, proposed.Seen
	if !c.MayRead(p.key(n)) {
		return out, nil, nil
	}
	out.MD5, out.Broken = v.MD5(), v.Broken
	out.Rule, out.PreviousRule = api.ConfigRule(v.Rule), api.ConfigRule(proposed.SeenRule)
	out.Encrypted = v.HasContent() && v.Encrypted(p.key(n))
	if names := proposed.Releases; len(names) > 0 {
		out.Gray = &api.GrayReleases{Count: len(names), Names: names, Ended: v.Action == appconfig.Removed}
	}
	return out, proposed, nil
}

// compare adds the diff between a proposed version and the one that its author saw, and the changes that it discards.
func (s *Store) compare(
	ctx context.Context, change *api.ProposedChange, proposed *appconfig.Proposed, q api.ProposalQuery,
) (err error) {
	k, v := change.ConfigKey(), proposed.Version
	if len(proposed.Discards) > 0 {
		history, err := s.configs.History(k)
		if err != nil {
			return err
		}
		kept := func(v *appconfig.Version) bool { return !slices.Contains(proposed.Discards, v.Number) }
		change.Discarded = transfer.Conflict(ctx, s.configs, k, slices.DeleteFunc(history, kept))
	}
	var before *appconfig.Version
	if change.Seen != 0 {
		if before, err = s.configs.Version(ctx, k, change.Seen); err != nil {
			return err
		}
	}
	change.Secret = v.Marked() || s.configs.IsSecret(k)
	shown := transfer.Masked
	switch {
	case q.ShowSecrets:
		shown = transfer.Plain
	case change.Secret:
		shown = transfer.Hidden
	}
	change.Diff = transfer.Diff(k, before, transfer.AsChangeOf(before, v), shown, math.MaxInt)
	change.Diff.Truncated = before == nil && change.Seen != 0
	if q.Contents {
		change.Content = v.Content
		if before != nil {
			change.Previous = before.Content
		}
	}
	return nil
}

// countListeners adds the number of clients that would get each change which has a diff.
func (s *Store) countListeners(ctx context.Context, page *api.List[api.ProposedChange]) error {
	var keys []naming.ServiceKey
	for _, change := range page.Items {
		keys = append(keys, change.ConfigKey())
	}
	found := s.listeners.Find(ctx, keys, delivery.Selection{})
	page.Missing = found.Missing
	for n := range page.Items {
		change := &page.Items[n]
		if change.Diff == nil || change.Number != 0 {
			continue
		}
		if change.Release != "" {
			match, err := s.listeners.Match(ctx, keys[n], appconfig.Rule(change.Rule), change.Release)
			if err != nil {
				return err
			}
			change.Listeners = &match.Selected
			continue
		}
		sum := found.Summaries[keys[n]]
		count := sum.Current + sum.Pending
		if change.Gray != nil && !change.Gray.Ended {
			for _, name := range change.Gray.Names { // their clients stay on the gray release
				count -= sum.Releases[name].Current + sum.Releases[name].Pending
			}
		}
		change.Listeners = &count
	}
	return nil
}
