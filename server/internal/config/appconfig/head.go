package appconfig

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"rollcall/internal/config/contents"

	"rollcall/consistency"
	"rollcall/server/internal/config/gray"
)

// head lists the versions of a configuration. A stored one is never modified.
type head struct {
	Last       int64    `json:"last"` // the highest number
	ModifiedMs int64    `json:"modifiedMs"`
	Live       gray.Set `json:"live,omitempty"`
	Former     []former `json:"former,omitempty"` // in the order of their end
	// Sources has the newest version that each source has written or found equal. It outlasts that version.
	Sources []sourceMark `json:"sources,omitempty"`
	// Applied is the same for a seed and for the applies of 0.7.0, which count for all sources.
	Applied int64 `json:"applied,omitempty"`

	source []byte // the value that it was decoded from
	legacy bool
}

// former is a version that was replaced, or that marks a removal.
type former struct {
	Number  int64 `json:"n"`
	Size    int64 `json:"size"`
	EndedMs int64 `json:"endedMs"`
	Kind    kind  `json:"kind,omitempty"`
}

// smallest is the number of bytes that a configuration counts for at least.
const smallest = 1 << 10

// decodeHead reads the value of an existing head. Of a legacy record it reads only the checksum and the time.
func (s *Store) decodeHead(r consistency.Record) (*head, error) {
	if isLegacy(r.Value) {
		return s.legacyHead(r)
	}
	ring, err := s.keyring()
	if err != nil {
		return nil, err
	}
	if known, ok := ring.heads.Get(r.Name); ok && bytes.Equal(known.source, r.Value) {
		known.source = r.Value // the index needs no second copy
		return &known, nil
	}
	text, err := ring.open(r, 0)
	if err != nil {
		return nil, err
	}
	h := &head{source: r.Value}
	if err = json.Unmarshal(text, h); err == nil {
		ring.heads.Add(r.Name, *h)
	}
	return h, err
}

// sealHead returns the update that stores a head.
func (k *keyring) sealHead(key consistency.RecordKey, h *head) consistency.Update {
	u := k.seal(key, h.pack())
	known := *h
	known.source = u.Value
	k.heads.Add(key.Name, known)
	return u
}

func (h *head) pack() []byte {
	text, _ := json.Marshal(h) // numbers and strings have no error
	return contents.Compress(text)
}

// exists reports whether there is a main content. The head may be nil, as in the next two methods.
func (h *head) exists() bool { return h != nil && h.Live.Find("").Number != 0 }

// releases returns the live versions without the main content.
func (h *head) releases() gray.Set {
	switch {
	case h == nil:
		return nil
	case h.exists():
		return h.Live[:len(h.Live)-1]
	}
	return h.Live
}

// sizes returns the bytes that count against the limit: all, and those of the live versions.
func (h *head) sizes() (all, kept int64) {
	if h == nil {
		return 0, 0
	}
	for _, l := range h.Live {
		kept += l.Size
	}
	for _, f := range h.Former {
		all += f.Size
	}
	if len(h.Live) == 0 {
		return all + int64(len(h.source)), 0
	}
	kept = max(kept, smallest)
	return all + kept, kept
}

// numbers returns the numbers of all versions, the highest first.
func (h *head) numbers() []int64 {
	out := make([]int64, 0, len(h.Live)+len(h.Former))
	for _, l := range h.Live {
		out = append(out, l.Number)
	}
	for _, f := range h.Former {
		out = append(out, f.Number)
	}
	slices.SortFunc(out, func(a, b int64) int { return cmp.Compare(b, a) })
	return out
}

func (h *head) isLive(number int64) bool {
	return slices.ContainsFunc(h.Live, func(l gray.Live) bool { return l.Number == number })
}

// with returns the head after a change, whose record has a size.
func (h *head) with(v *Version, size int64) *head {
	next := &head{Last: v.Number, ModifiedMs: v.ModifiedMs, Former: slices.Clone(h.Former), Applied: h.Applied}
	next.Sources = h.Sources
	if v.Batch.IsApply() {
		next.markApplied(v.Batch.Source, v.Number)
	}
	for _, l := range h.Live {
		if v.Action == Removed || l.Rule.Name() == v.Rule.Name() || v.Action == Promoted && l.Number == v.Origin {
			next.Former = append(next.Former, former{l.Number, l.Size, v.ModifiedMs, kindOf(l.Rule, true)})
		} else {
			next.Live = append(next.Live, l)
		}
	}
	if !v.HasContent() {
		next.Former = append(next.Former, former{v.Number, size, v.ModifiedMs, kindOther})
		return next
	}
	next.Live = append(next.Live, gray.Live{Number: v.Number, Size: size, Sum: gray.ParseSum(v.Checksum), Rule: v.Rule})
	slices.SortFunc(next.Live, func(a, b gray.Live) int { return a.Rule.Compare(b.Rule) })
	return next
}
