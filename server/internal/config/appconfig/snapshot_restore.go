package appconfig

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"rollcall/consistency"
	"rollcall/internal/config/attribute"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
	"rollcall/server/internal/config/gray"
)

// State is the persistent data of a cluster or of a backup. The keys are those of [Readable].
type State struct {
	Records            []consistency.Record
	DataKey, LegacyKey []byte
}

// ContinueHistory returns the records of a backup with the present history in place of its own, and with a new version
// for each live one that differs. The notes describe these versions for the audit. Both states must have a data key,
// and the result is encrypted with that of the backup.
//
// A configuration whose present record is unreadable or a legacy one comes from the backup as it is.
func ContinueHistory(present, saved State, w Write) ([]consistency.Record, []consistency.Note, error) {
	from, errPresent := openArchive(present)
	to, errSaved := openArchive(saved)
	if err := cmp.Or(errPresent, errSaved); err != nil {
		return nil, nil, err
	}
	r := &restoration{present: from, saved: to, author: w}
	r.records = slices.DeleteFunc(slices.Clone(saved.Records), isHistory)
	names := slices.AppendSeq(slices.Collect(maps.Keys(from.heads)), maps.Keys(to.heads))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if err := r.restore(keyOf(name)); err != nil {
			text := fmt.Sprintf("the backup is damaged: configuration %q cannot be read: %v", naming.Clip(name), err)
			return nil, nil, &naming.InvalidError{Fault: naming.FaultValue, Field: "snapshot", Text: text}
		}
	}
	return r.records, r.notes, nil
}

func isHistory(r consistency.Record) bool {
	return r.Collection == Collection || r.Collection == CollectionVersions
}

// archive reads the configurations of a [State].
type archive struct {
	decoder  *Store // has only the keys
	ring     *keyring
	heads    map[string]consistency.Record
	versions map[string]consistency.Record
}

func openArchive(s State) (*archive, error) {
	a := &archive{
		decoder: &Store{keys: fixedKeys{s.DataKey, s.LegacyKey}},
		heads:   make(map[string]consistency.Record), versions: make(map[string]consistency.Record),
	}
	for _, r := range s.Records {
		switch r.Collection {
		case Collection:
			a.heads[r.Name] = r
		case CollectionVersions:
			a.versions[r.Name] = r
		}
	}
	var err error
	a.ring, err = a.decoder.keyring()
	return a, err
}

// fixedKeys implements [Keys] for an [archive].
type fixedKeys struct{ data, legacy []byte }

func (k fixedKeys) DataKey() ([]byte, uint64, error) { return k.data, 0, nil }

func (k fixedKeys) Derive(string) ([]byte, error) { return k.legacy, nil }

func (fixedKeys) SetDataKey(context.Context, *consistency.Tx, []byte, uint64) error {
	return errors.ErrUnsupported
}

// head returns the head of a configuration; nil if there is none.
func (a *archive) head(k naming.ServiceKey) (*head, error) {
	r, found := a.heads[recordKey(k).Name]
	if !found {
		return nil, nil
	}
	return a.decoder.decodeHead(r)
}

// live returns the live versions of a head with their contents, by the names of their rules. The head may be nil.
func (a *archive) live(k naming.ServiceKey, h *head) (map[string]*Version, error) {
	out := make(map[string]*Version)
	if h == nil || len(h.Live) == 0 {
		return out, nil
	}
	if h.legacy {
		all, err := a.decoder.decodeLegacy(a.heads[recordKey(k).Name])
		if err != nil {
			return nil, err
		}
		out[""] = all[len(all)-1]
		out[""].Number = 0 // the numbers of a legacy record shift with each change
		return out, nil
	}
	for _, l := range h.Live {
		v, err := a.decoder.decodeVersion(a.versions[versionKey(k, l.Number).Name], true)
		if err != nil {
			return nil, err
		}
		out[l.Rule.Name()] = v
	}
	return out, nil
}

// isSecret reports whether the newest main content of a head has the mark. The head may be nil.
func (a *archive) isSecret(k naming.ServiceKey, h *head) bool {
	if h == nil {
		return false
	}
	for _, number := range h.numbers() {
		v, err := a.decoder.decodeVersion(a.versions[versionKey(k, number).Name], false)
		if err == nil && v.HasContent() && v.Rule == (gray.Rule{}) {
			return v.Marked()
		}
	}
	return false
}

// restoration collects the result of [ContinueHistory].
type restoration struct {
	present, saved *archive
	author         Write
	records        []consistency.Record
	notes          []consistency.Note
}

// restore adds the records of one configuration. It fails if it cannot read the backup.
func (r *restoration) restore(k naming.ServiceKey) error {
	savedHead, err := r.saved.head(k)
	if err != nil {
		return err
	}
	presentHead, err := r.present.head(k)
	switch {
	case err != nil, presentHead != nil && presentHead.legacy:
		r.keep(r.saved, k, savedHead)
		return nil //nolint:nilerr // the restore repairs it
	case presentHead != nil && savedHead != nil && bytes.Equal(presentHead.source, savedHead.source):
		r.keep(r.saved, k, savedHead)
		return nil
	}
	wanted, err := r.saved.live(k, savedHead)
	if err != nil {
		return err
	}
	live, err := r.present.live(k, presentHead)
	if err != nil {
		r.keep(r.saved, k, savedHead)
		return nil //nolint:nilerr // the restore repairs it
	}
	history := r.present
	c := &continuation{restoration: r, key: k, head: presentHead, live: live}
	c.secret = r.present.isSecret(k, presentHead)
	if presentHead == nil { // the cluster has forgotten its removal
		history = r.saved
		c.head = savedHead
	}
	if c.head.legacy {
		r.keep(r.saved, k, savedHead)
		return nil
	}
	before := c.head
	c.reach(wanted)
	if c.head == before {
		r.keep(history, k, before)
		return nil
	}
	r.keepVersions(history, k, before)
	r.put(recordKey(k), c.head.pack())
	return nil
}

// keep adds a configuration as an archive has it. The head may be nil.
func (r *restoration) keep(a *archive, k naming.ServiceKey, h *head) {
	if h == nil {
		return
	}
	r.copy(a, a.heads[recordKey(k).Name])
	r.keepVersions(a, k, h)
}

func (r *restoration) keepVersions(a *archive, k naming.ServiceKey, h *head) {
	for _, number := range h.numbers() {
		if record, found := a.versions[versionKey(k, number).Name]; found {
			r.copy(a, record)
		}
	}
}

// copy adds a record. It encrypts the record again if the backup may lack its key.
func (r *restoration) copy(a *archive, record consistency.Record) {
	if hasKeys(r.saved.ring, a.ring) {
		r.records = append(r.records, record)
		return
	}
	parts := split(record.Value)
	for n := range parts {
		var err error
		if parts[n], _, err = a.ring.unseal(record, n); err != nil {
			return // nobody can read it
		}
	}
	r.put(record.RecordKey, parts...)
}

// hasKeys reports whether a ring has all keys of another one.
func hasKeys(ring, other *keyring) bool {
	for key := range slices.Chunk(other.Secret, datakey.Size) {
		if !bytes.Contains(ring.Secret, key) {
			return false
		}
	}
	return true
}

func (r *restoration) put(k consistency.RecordKey, parts ...[]byte) {
	r.records = append(r.records, consistency.Record{RecordKey: k, Value: r.saved.ring.seal(k, parts...).Value})
}

// continuation is one configuration while a restore adds versions to it.
type continuation struct {
	*restoration
	key    naming.ServiceKey
	head   *head
	live   map[string]*Version // by the names of their rules
	secret bool                // before the restore
}

// reach adds the versions after which the wanted ones are live.
func (c *continuation) reach(wanted map[string]*Version) {
	const main = ""
	if c.live[main] != nil && wanted[main] == nil {
		c.add(&Version{Action: Removed})
		clear(c.live)
	}
	for _, name := range slices.Sorted(maps.Keys(c.live)) {
		if wanted[name] == nil {
			c.add(c.live[name].stopped())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) { // the main content comes first
		v := c.again(wanted[name], wanted[main])
		if present := c.live[name]; present == nil || !present.servesAs(v) {
			c.add(v)
		}
	}
}

// again returns a new version that repeats a saved one. It belongs to no batch and no proposal, so every apply takes it
// for somebody else's change. savedMain may be nil.
func (c *continuation) again(saved, savedMain *Version) *Version {
	v := &Version{Config: saved.Config, Action: Restored, Origin: saved.Number, Rule: saved.Rule, Broken: saved.Broken}
	if saved.Number == 0 {
		v.Action = Changed
	}
	if saved.Rule == (gray.Rule{}) {
		if c.secret { // the backup may be older than the mark
			v.Tags = attribute.WithSecret(v.Tags, true)
		}
		return v
	}
	v.Alias = saved.Alias
	v.Rollout = saved.Rollout // the backup also has the record of that rollout
	v.Base = saved.Base
	if saved.Base != nil && savedMain != nil && *saved.Base == savedMain.Number {
		v.Base = new(c.head.Live.Find("").Number)
	}
	return v
}

// servesAs reports whether two versions differ only in their numbers, authors and times.
func (v *Version) servesAs(o *Version) bool {
	a := v.Config
	b := o.Config
	b.CreatedMs = a.CreatedMs
	b.ModifiedMs = a.ModifiedMs
	b.User = a.User
	b.From = a.From
	if a != b || v.Rule != o.Rule {
		return false
	}
	if v.Rule == (gray.Rule{}) {
		return true
	}
	sameBase := *cmp.Or(v.Base, new(int64)) == *cmp.Or(o.Base, new(int64))
	return sameBase && v.OwnAlias() == o.OwnAlias() && v.RolloutID() == o.RolloutID()
}

// add appends a version to the history. Maintenance applies the limits afterwards.
func (c *continuation) add(v *Version) {
	present := c.live[v.Rule.Name()]
	v.stamp(c.head.Last+1, present, c.author)
	parts := v.pack(nil)
	c.head = c.head.with(v, sealedSize(parts...))
	c.put(versionKey(c.key, v.Number), parts...)
	c.notes = append(c.notes, *v.audited(recordKey(c.key), present))
}
