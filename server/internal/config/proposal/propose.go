package proposal

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/request/panics"
)

const (
	maxItems = 500 // of a proposal
	maxOpen  = 20  // proposals of one author
	idLength = 8   // 40 random bits

	concurrentWrites = 64
)

// Propose stores the versions that a write has collected, and returns the ID of their proposal. The ID is empty if the
// write changes nothing, or is a dry run. A repeated request gets the ID of the first.
func (s *Store) Propose(ctx context.Context, c Caller, w appconfig.Write) (string, error) {
	if err := c.checkLogin(); err != nil {
		return "", err
	}
	if isBlank(w.Note) {
		return "", invalid("note", naming.RuleRequired, "say what the change is for, with --note", "a proposal needs a note")
	}
	versions := w.Propose.Sorted()
	if len(versions) == 0 {
		return "", nil
	}
	var id string
	err := s.records.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) (err error) {
		id, err = s.propose(ctx, tx, c, w, versions)
		return err
	})
	return id, err
}

func (s *Store) propose(
	ctx context.Context, tx *consistency.Tx, c Caller, w appconfig.Write, versions []*appconfig.Proposed,
) (string, error) {
	if first := s.repeated(c, w.Note, versions); first != nil && !w.DryRun && s.Setting(first.Namespace).Approvers != "" {
		return first.id, nil
	}
	p, err := s.newProposal(c, w, versions)
	if err != nil {
		return "", err
	}
	displaced, err := s.displacedBy(p)
	if err != nil || w.DryRun {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, cleanInterval/2) // versions without a proposal are deleted after that interval
	defer cancel()
	for _, old := range displaced {
		if err := s.delete(ctx, tx, old); err != nil {
			return "", err
		}
	}
	writes, running := panics.NewGroup(ctx, concurrentWrites)
	for n, v := range versions {
		writes.Go(func() error { return s.configs.SaveProposed(running, tx, p.versionName(n), v) })
	}
	if err := writes.Wait(); err != nil {
		return "", err
	}
	u := p.unchanged()
	u.Value, _ = json.Marshal(p) // numbers and strings have no error
	u.Note = p.audited("proposed", "note", p.Note)
	return p.id, tx.Update(byOperator(ctx), u)
}

// repeated returns the open proposal of a caller with the same note and versions; nil if there is none.
func (s *Store) repeated(c Caller, note string, versions []*appconfig.Proposed) *proposal {
	isEqual := func(p *proposal) bool {
		for n, v := range versions {
			stored, err := s.configs.LoadProposed(p.versionName(n), false)
			if err != nil || p.key(n) != v.Key || !stored.Equal(v) {
				return false
			}
		}
		return true
	}
	for _, p := range s.current() {
		if c.wrote(p) && p.state() == api.ProposalOpen && p.Note == note && len(p.Items) == len(versions) && isEqual(p) {
			return p
		}
	}
	return nil
}

// newProposal returns the record for some versions, unless they break a rule.
func (s *Store) newProposal(c Caller, w appconfig.Write, versions []*appconfig.Proposed) (*proposal, error) {
	p := &proposal{
		id: strings.ToLower(rand.Text()[:idLength]), Namespace: versions[0].Key.Namespace, Created: time.Now().UTC(),
		Author: c.Name, AuthorID: c.ID, Local: c.Local, From: w.From, Note: w.Note, Batch: w.Batch,
	}
	for _, v := range versions {
		p.Items = append(p.Items, item{
			Group: v.Key.Group, DataID: v.Key.Name, Base: v.Base, Removes: !v.Version.HasContent(), Size: v.Version.Bytes, Bytes: v.Bytes(),
		})
	}
	p.Expires, p.Approvers = p.Created.Add(lifetime), s.Setting(p.Namespace).Approvers
	open := slices.DeleteFunc(s.current(), func(o *proposal) bool { return !c.wrote(o) || o.state() != api.ProposalOpen })
	switch last := versions[len(versions)-1].Key.Namespace; {
	case last != p.Namespace:
		return nil, invalid("namespace", naming.RuleConflict, "propose the changes of each namespace on their own, with -n",
			"a proposal is for one namespace, and the change has %s and %s", p.Namespace, last)
	case p.Approvers == "":
		return nil, invalid("propose", naming.RuleConflict, "leave out --propose", "changes in %s need no approval", p.Namespace)
	case len(p.Items) > maxItems:
		return nil, overLimit(naming.RuleCount, maxItems, "divide it into several proposals, for example with --group",
			"the proposal would change %d configurations: the limit is %d", len(p.Items), maxItems)
	case len(open) >= maxOpen:
		return nil, overLimit(naming.RuleCount, maxOpen, "withdraw one with rollcall proposal reject; rollcall proposal list -A lists them",
			"you have %d open proposals, which is the limit", len(open))
	case !p.all(c.MayWrite): // a node that only observes permissions has let the write pass
		return nil, forbidden(hintPermissions, "you may not write all configurations of the proposal")
	}
	return p, nil
}

// byOperator returns a context whose audit entries are never routine, whichever program has sent the request.
func byOperator(ctx context.Context) context.Context {
	author := consistency.AuthorOf(ctx)
	author.Routine = false
	return consistency.WithAuthor(ctx, author)
}
