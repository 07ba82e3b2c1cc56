package appconfig

import (
	"cmp"
	"encoding/json"

	"rollcall/internal/config/contents"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/text/printable"
	"rollcall/server/internal/config/gray"
)

// Action is the change that made a version.
type Action string

// The actions. The first three apply to the main content and to gray releases.
const (
	Created  Action = "created"
	Changed  Action = "changed"
	Restored Action = "restored" // a former version was published again
	Promoted Action = "promoted" // a gray release became the main content
	Removed  Action = "removed"  // the configuration, with its gray releases
	Stopped  Action = "stopped"  // a gray release
)

// Version is one change of a configuration, and its result. Methods that say so leave out the content.
type Version struct {
	Config
	// Number counts the changes of the configuration from 1, those of its gray releases included.
	Number int64  `json:"number"`
	Action Action `json:"action"`
	Rule   Rule   `json:"rule,omitzero"` // zero: the main content
	// Replaces is the number of the version that was live before, for the same release; 0: there was none,
	// or a legacy record has dropped it.
	Replaces int64     `json:"replaces,omitempty"`
	Origin   int64     `json:"origin,omitempty"` // the version that was restored or promoted
	Note     string    `json:"note,omitempty"`
	Bytes    int       `json:"bytes,omitempty"`  // of the content
	Checksum string    `json:"md5,omitempty"`    // of the content
	Broken   bool      `json:"broken,omitempty"` // the check found a syntax error
	Batch    api.Batch `json:"batch,omitzero"`   // zero unless a batch has written it
	Live     bool      `json:"-"`                // clients get it
	// Base is the main content that a gray release comes from; 0: there was none.
	// Versions that a release before 0.7.0 has stored lack it.
	Base *int64 `json:"base,omitempty"`
	// Alias is the name that a client of Nacos has given to a release for labels, or empty. Each version of the release
	// repeats it. It is nil in other versions, and can be in those of 0.7.0; see [AliasOf].
	Alias *string `json:"alias,omitempty"`
	// Approval is zero unless a proposal has written it.
	Approval api.Approval `json:"approval,omitzero"`
	// Rollout is nil unless a rollout has written it.
	Rollout *Staged `json:"rollout,omitempty"`

	encoded *encoded // nil unless it is from the cache
}

// HasContent is false for the marks of a removal and of the end of a gray release.
func (v *Version) HasContent() bool { return v.Bytes > 0 }

// MD5 returns the checksum by which clients know the content. It needs no content.
func (v *Version) MD5() string { return v.Checksum }

// Previous returns the number of the version that this one has changed: the one that it replaces, or the main content
// that a new gray release comes from; 0: there is none.
func (v *Version) Previous() int64 { return cmp.Or(v.Replaces, *cmp.Or(v.Base, new(int64))) }

func (v *Version) author() string { return cmp.Or(v.User, v.From) }

func (v *Version) isBy(w Write) bool { return v.author() == cmp.Or(w.User, w.From) }

// measure sets the fields that follow from the content.
func (v *Version) measure() {
	if v.Bytes, v.Checksum = len(v.Content), ""; v.HasContent() {
		v.Checksum = gray.SumOf(v.Content).String()
	}
}

// described returns a copy without the content.
func (v *Version) described() *Version {
	out := *v
	out.Content = ""
	return &out
}

// The parts of a version's record. Lists decrypt only the first.
const (
	partAttributes = iota
	partContent
)

// pack returns the compressed parts. work may be nil.
func (v *Version) pack(work *contentWork) [][]byte {
	stored := v.described()
	stored.Note = v.storedNote()
	attributes, _ := json.Marshal(stored) // numbers and strings have no error
	return [][]byte{partAttributes: contents.Compress(attributes), partContent: work.compress(v.Content)}
}

func (s *Store) decodeVersion(r consistency.Record, content bool) (*Version, error) {
	v := new(Version)
	text, err := s.open(r, partAttributes)
	if err == nil {
		err = json.Unmarshal(text, v)
		v.readStoredNote()
	}
	if err == nil && content {
		text, err = s.open(r, partContent)
		v.Content = string(text)
	}
	return v, err
}

// audited returns the audit's line for a version that follows present, which may be nil. It has no
// checksum, which would confirm a guess of the content.
func (v *Version) audited(k consistency.RecordKey, present *Version) *consistency.Note {
	type side struct {
		Version int64  `json:"version"`
		Origin  int64  `json:"origin,omitempty"`
		Release string `json:"release,omitempty"`
		Alias   string `json:"grayName,omitempty"`
		Note    string `json:"note,omitempty"`
		Broken  bool   `json:"broken,omitempty"`
		Rollout string `json:"rollout,omitempty"`

		Proposal  string `json:"proposal,omitempty"`
		Author    string `json:"author,omitempty"` // of the proposal; the actor is the approver
		Emergency bool   `json:"emergency,omitempty"`
	}
	after := side{Version: v.Number, Origin: v.Origin, Release: v.Rule.Name(), Alias: v.OwnAlias(), Broken: v.Broken}
	after.Rollout = v.rolloutAction()
	maxNote := 780 // the audit cuts off a value above 1,024 bytes, and the version with it
	if a := v.Approval; a.Proposal != "" {
		after.Proposal, after.Author, after.Emergency = a.Proposal, v.User, a.Emergency != ""
		maxNote /= 2
	}
	after.Note = printable.ClipJSON(v.Note, max(maxNote-len(after.Alias), 0))
	note := &consistency.Note{Key: k, Action: string(v.Action), After: after}
	switch {
	case v.Action == Removed:
		note.Action = "deleted"
	case v.Action == Promoted || v.Action == Stopped:
		note.Action = "gray-" + note.Action
	case v.Rule != Rule{}:
		note.Action = "gray-published"
	}
	if present != nil {
		note.Before = side{Version: present.Number}
	}
	return note
}
