package proposal

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// The collections of the records, by the ID of the proposal. Its versions are in [appconfig.CollectionProposed].
const (
	Collection         = "proposals"
	CollectionProgress = "proposals-written"
)

const lifetime = 7 * 24 * time.Hour

// proposal is the record of a proposal. A decoded one is shared, and never modified.
type proposal struct {
	Namespace string    `json:"namespace"`
	Author    string    `json:"author"`
	AuthorID  string    `json:"authorId"`
	Local     bool      `json:"local,omitempty"` // see [Caller]
	From      string    `json:"from"`
	Note      string    `json:"note"`
	Created   time.Time `json:"created"`
	Expires   time.Time `json:"expires"`
	Approvers string    `json:"approvers"` // applies if approval is turned off meanwhile
	Batch     api.Batch `json:"batch,omitzero"`
	Items     []item    `json:"items"`

	Approved *api.Decision `json:"approved,omitempty"`
	Rejected *api.Decision `json:"rejected,omitempty"`

	id     string
	record consistency.Record
}

// item is one configuration of a proposal.
type item struct {
	Group   string             `json:"group"`
	DataID  string             `json:"dataId"`
	Base    appconfig.Revision `json:"base"`
	Removes bool               `json:"removes,omitempty"`
	Size    int                `json:"size"`  // of its content
	Bytes   int64              `json:"bytes"` // of its record
}

func recordKey(id string) consistency.RecordKey {
	return consistency.RecordKey{Collection: Collection, Name: id}
}

func (p *proposal) progressKey() consistency.RecordKey {
	return consistency.RecordKey{Collection: CollectionProgress, Name: p.id}
}

// versionName returns the name of the record with the version of an item.
func (p *proposal) versionName(n int) string { return p.id + "/" + strconv.Itoa(n) }

func (p *proposal) key(n int) naming.ServiceKey {
	return naming.ServiceKey{Namespace: p.Namespace, Group: p.Items[n].Group, Name: p.Items[n].DataID}
}

// all reports whether a test passes for each configuration.
func (p *proposal) all(test func(naming.ServiceKey) bool) bool {
	for n := range p.Items {
		if !test(p.key(n)) {
			return false
		}
	}
	return true
}

func (p *proposal) state() string {
	switch {
	case p.Rejected != nil:
		return api.ProposalRejected
	case p.Approved != nil:
		return api.ProposalApproved
	}
	return api.ProposalOpen
}

func (p *proposal) expired() bool { return !time.Now().Before(p.Expires) }

// unchanged returns the condition that nobody has decided or deleted the proposal since it was read.
func (p *proposal) unchanged() consistency.Update {
	return consistency.Update{RecordKey: recordKey(p.id), IfVersion: new(p.record.Version)}
}

// audited returns the audit entry of an action, which has a text in one field.
func (p *proposal) audited(action, field, text string) *consistency.Note {
	const maxBytes = 900 // the audit cuts off a value above 1,024 bytes
	after := map[string]any{"author": p.Author, "approvers": p.Approvers, "changes": len(p.Items), "dataId": p.Items[0].DataID}
	if rest, _ := json.Marshal(after); text != "" { //nolint:errchkjson // numbers and strings
		after[field] = printable.ClipJSON(text, maxBytes-len(rest))
	}
	return &consistency.Note{Key: recordKey(p.Namespace + "/" + p.id), Action: action, After: after}
}

// decode returns the proposal of a record; nil if it is absent or damaged.
func (s *Store) decode(r consistency.Record) *proposal {
	s.mu.Lock()
	known := s.decoded[r.Name]
	s.mu.Unlock()
	if known != nil && known.record.Version == r.Version && bytes.Equal(known.record.Value, r.Value) {
		return known
	}
	p := &proposal{id: r.Name, record: r}
	if json.Unmarshal(r.Value, p) != nil || len(p.Items) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.decoded[p.id] = p
	return p
}

// stored returns all proposals that this node has, the oldest first.
func (s *Store) stored() []*proposal {
	present := make(map[string]*proposal)
	for _, r := range s.records.Records(naming.ServiceKey{}, Collection) {
		if p := s.decode(r); p != nil {
			present[p.id] = p
		}
	}
	all := slices.SortedFunc(maps.Values(present), func(a, b *proposal) int { return a.Created.Compare(b.Created) })
	s.mu.Lock()
	defer s.mu.Unlock()
	s.decoded = present
	return all
}

// current is stored without the expired proposals.
func (s *Store) current() []*proposal { return slices.DeleteFunc(s.stored(), (*proposal).expired) }

// find returns a proposal that a caller may see.
func (s *Store) find(c Caller, id string) (*proposal, error) {
	p := s.decode(s.records.Record(recordKey(id)))
	if p == nil || p.expired() {
		return nil, &api.Error{
			Code: api.CodeNotFound, Text: fmt.Sprintf("there is no proposal %q", naming.Clip(id)), Field: "id",
			Hint: "rollcall proposal list -A lists them; a proposal is deleted after 7 days",
		}
	}
	if !c.sees(p) {
		return nil, forbidden(hintPermissions, "you may not read all configurations of proposal %s", id)
	}
	return p, nil
}

// progress has the items of a proposal that are published.
type progress struct {
	items   map[int]bool
	version uint64 // of the record
}

func (w progress) complete(p *proposal) bool { return len(w.items) >= len(p.Items) }

func (s *Store) progressOf(p *proposal) progress {
	r := s.records.Record(p.progressKey())
	w := progress{version: r.Version}
	_ = json.Unmarshal(r.Value, &w.items) // there may be none
	return w
}

// pending reports whether a proposal is neither rejected nor complete.
func (s *Store) pending(p *proposal) bool { return p.Rejected == nil && !s.progressOf(p).complete(p) }

// markWritten returns the update that adds an item to the progress.
func (p *proposal) markWritten(n int) consistency.Update {
	return consistency.Update{RecordKey: p.progressKey(), Set: []consistency.Field{{Path: []string{strconv.Itoa(n)}, Value: []byte("true")}}}
}

// standing is the state of the items of a proposal at one moment.
type standing struct {
	written  progress
	outdated []int // the items that are not written, and whose configurations have another revision
	pending  bool  // the proposal is not rejected, and not complete
}

func (s *Store) standingOf(p *proposal) (out standing) {
	if s.pending(p) {
		for n, i := range p.Items {
			if now, _ := s.configs.Revision(p.key(n)); now != i.Base { // zero if it cannot be read
				out.outdated = append(out.outdated, n)
			}
		}
	}
	// The progress is read last, so that it explains a revision that a concurrent approval has changed.
	out.written = s.progressOf(p)
	out.outdated = slices.DeleteFunc(out.outdated, func(n int) bool { return out.written.items[n] })
	out.pending = p.Rejected == nil && !out.written.complete(p)
	return out
}
