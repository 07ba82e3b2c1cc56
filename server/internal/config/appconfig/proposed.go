package appconfig

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"

	"rollcall/internal/config/contents"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

// CollectionProposed has the versions that wait for approval. They are encrypted as the published ones are.
const CollectionProposed = "appconfig-proposed"

// partProposed follows the parts of the version in the record of a [Proposed].
const partProposed = partContent + 1

// Revision identifies the state of a configuration with its gray releases. It is zero if there is no history.
type Revision struct {
	Last       int64 `json:"last,omitempty"`       // the highest number of a version
	ModifiedMs int64 `json:"modifiedMs,omitempty"` // numbers begin again after a history was dropped
}

func (c *snapshot) revision() Revision { return Revision{c.Last, c.ModifiedMs} }

// Revision returns the state of a configuration on this node.
func (s *Store) Revision(k naming.ServiceKey) (Revision, error) {
	c, err := s.load(k)
	return c.revision(), err
}

// Proposed is the version that a change would add.
type Proposed struct {
	Key      naming.ServiceKey `json:"-"`
	Base     Revision          `json:"base"`
	Seen     int64             `json:"seen,omitempty"`     // see [Result.Compared]
	SeenRule Rule              `json:"seenRule,omitzero"`  // of the gray release that it replaces
	Releases []string          `json:"releases,omitempty"` // see [Result.Releases]
	Syntax   SyntaxMode        `json:"syntax,omitempty"`   // see [Write]
	// DespiteHarm is that of the [Write].
	DespiteHarm bool `json:"despiteHarm,omitempty"`
	// Discards has the numbers of [Result.Discarded].
	Discards []int64  `json:"discards,omitempty"`
	Version  *Version `json:"-"` // in a [Collector] without its content

	parts [][]byte
}

// Bytes returns the size of the record that [Store.SaveProposed] writes.
func (p *Proposed) Bytes() int64 { return sealedSize(p.parts...) }

// Equal reports whether two proposed versions make the same change. It needs no contents.
func (p *Proposed) Equal(o *Proposed) bool {
	a, b := p.Version, o.Version
	return p.Base == o.Base && a.Action == b.Action && a.Origin == b.Origin && len(changedParts(a, b)) == 0
}

// Collector receives the versions of writes that are only proposed; see [Write]. Safe for concurrent use.
type Collector struct {
	mu       sync.Mutex
	proposed map[naming.ServiceKey]*Proposed
}

// add keeps the version of a draft, compressed.
func (c *Collector) add(d draft, w Write, result Result) {
	p := &Proposed{Key: d.base.key, Base: d.base.revision(), Releases: result.Releases(), Syntax: w.Syntax}
	p.DespiteHarm = w.DespiteHarm
	p.Version, p.Seen = d.next.described(), result.Compared
	if d.present != nil {
		p.SeenRule = d.present.Rule
	}
	for _, v := range d.discarded {
		p.Discards = append(p.Discards, v.Number)
	}
	facts, _ := json.Marshal(p) // numbers and strings have no error
	p.parts = append(d.next.pack(w.work), contents.Compress(facts))
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.proposed == nil {
		c.proposed = make(map[naming.ServiceKey]*Proposed)
	}
	c.proposed[p.Key] = p
}

// Sorted returns the versions by their keys.
func (c *Collector) Sorted() []*Proposed {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.SortedFunc(maps.Values(c.proposed), func(a, b *Proposed) int { return a.Key.Compare(b.Key) })
}

func proposedKey(name string) consistency.RecordKey {
	return consistency.RecordKey{Collection: CollectionProposed, Name: name}
}

// SaveProposed stores a version of a [Collector] in [CollectionProposed].
func (s *Store) SaveProposed(ctx context.Context, tx *consistency.Tx, name string, p *Proposed) error {
	save := func(tx *consistency.Tx) error {
		ring, err := s.makeKey(ctx, tx)
		if err != nil {
			return err
		}
		u := ring.seal(proposedKey(name), p.parts...)
		u.With = []consistency.Update{ring.Unchanged()}
		if size, over := len(p.parts[partContent]), writeSize(u)-maxWrite; over > 0 {
			return contents.TooLarge(size, size-over)
		}
		return s.write(ownWork(ctx), tx, u)
	}
	return s.untilUnchanged(ctx, tx, consistency.Everything, save)
}

// LoadProposed reads a record of [Store.SaveProposed], without its key. It fails with [ErrMissing], also if the key
// that has encrypted the record is gone.
func (s *Store) LoadProposed(name string, content bool) (*Proposed, error) {
	r := s.records.Record(proposedKey(name))
	facts, err := s.open(r, partProposed)
	if r.Version == 0 || errors.Is(err, errOtherKey) {
		return nil, ErrMissing
	}
	p := new(Proposed)
	if err == nil {
		err = json.Unmarshal(facts, p)
	}
	if err == nil {
		p.Version, err = s.decodeVersion(r, content)
	}
	return p, err
}

// Approved makes an [Item] publish a proposed version. The item fails with [ErrChanged] if its configuration has
// another revision by now.
type Approved struct {
	Name string // see [Store.SaveProposed]
	// Grant runs before each attempt to write. It returns the approval for the history, and the updates and
	// conditions that are part of the write.
	Grant func() (api.Approval, []consistency.Update, error)
}

// publishApproved is [Store.importItem] for an approved version. It repeats the checks of the proposal.
func (s *Store) publishApproved(ctx context.Context, tx *consistency.Tx, item Item, w Write) Outcome {
	p, err := s.LoadProposed(item.Approved.Name, true)
	if err != nil {
		return Outcome{Effect: EffectFailed, Err: err}
	}
	w.approved, w.Rule, w.Syntax = item.Approved, p.Version.Rule, p.Syntax
	w.DespiteHarm = p.DespiteHarm
	result, err := s.change(ctx, tx, item.Key, w, func(c *snapshot, present *Version) (*Version, error) {
		if c.revision() != p.Base {
			return nil, ErrChanged
		}
		v, before := *p.Version, new(Config)
		if v.CreatedMs == v.ModifiedMs { // it is created by this write
			v.CreatedMs = 0
		}
		if present != nil {
			before = &present.Config
		}
		isEdit := v.Action == Created || v.Action == Changed
		sameContent := before.Content == v.Content && before.Type == v.Type
		if !isEdit || sameContent {
			return &v, nil
		}
		_, err := s.checkSyntax(ctx, item.Key, &v.Config, before, w)
		return &v, err
	})
	if err != nil {
		return Outcome{Effect: EffectFailed, Err: err}
	}
	result.Version = result.Version.described()
	return Outcome{Result: result, Effect: EffectChanged}
}
