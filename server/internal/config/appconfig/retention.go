package appconfig

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

const (
	// recentVersions is the number of previous versions of a main content that the default limits spare.
	recentVersions = 5
	// ceiling is the multiple of [Limits.Bytes] that live and protected versions can fill. Six versions of
	// each configuration fit, with the overhead of their records, so no converted store reaches it.
	ceiling = 8
)

// kind says what a previous version is.
type kind int

const (
	kindUnknown kind = iota // release 8d5923b has written the head; it counts as kindMain until it is read
	kindMain                // a main content
	kindOther               // a gray release, or the mark of a removal
)

func kindOf(rule Rule, hasContent bool) kind {
	if hasContent && rule == (Rule{}) {
		return kindMain
	}
	return kindOther
}

// recent returns the positions in Former of the newest previous versions of the main content.
func (h *head) recent() []int {
	out := make([]int, 0, recentVersions)
	for n := len(h.Former) - 1; n >= 0 && len(out) < recentVersions; n-- {
		if h.Former[n].Kind != kindOther {
			out = append(out, n)
		}
	}
	return out
}

// protected returns the positions of the versions that are never dropped for space: the recent ones of a live
// configuration, and those of a removed one that were converted, and so have ended after its removal.
func (h *head) protected() (out []int) {
	if len(h.Live) > 0 {
		return h.recent()
	}
	for n, f := range h.Former {
		if f.EndedMs > h.ModifiedMs {
			out = append(out, n)
		}
	}
	return out
}

// protectedBytes returns the size of the protected versions. The head may be nil.
func (h *head) protectedBytes() (size int64) {
	if h == nil {
		return 0
	}
	for _, n := range h.protected() {
		size += h.Former[n].Size
	}
	return size
}

// classified returns a copy of the head in which the recent versions have their kinds. Only such a head
// decides what is dropped.
func (c *snapshot) classified() *head {
	h := *c.head
	h.Former = slices.Clone(h.Former)
	for n, found := len(h.Former)-1, 0; n >= 0 && found < recentVersions; n-- {
		f := &h.Former[n]
		if f.Kind == kindUnknown {
			switch v, err := c.version(f.Number, false); {
			case err == nil:
				f.Kind = kindOf(v.Rule, v.HasContent())
			case errors.Is(err, errDropped):
				f.Kind = kindOther
			}
		}
		if f.Kind != kindOther {
			found++
		}
	}
	return &h
}

// remove removes the previous versions for whose positions drop is true, and returns them.
func (h *head) remove(drop func(n int) bool) (dropped []former) {
	var kept []former
	for n, f := range h.Former {
		if drop(n) {
			dropped = append(dropped, f)
		} else {
			kept = append(kept, f)
		}
	}
	h.Former = kept
	return dropped
}

// tooMany reports whether the previous version at a position exceeds the count.
func (l Limits) tooMany(h *head, n int, recent bool) bool {
	return n < len(h.Former)-cmp.Or(l.Versions, DefaultLimits().Versions) && (l.Versions != 0 || !recent)
}

// tooOld reports whether the previous version at a position exceeds the age.
func (l Limits) tooOld(h *head, n int, recent bool) bool {
	if l.Age == 0 && recent && (len(h.Live) > 0 || time.Since(time.UnixMilli(h.ModifiedMs)) < removalMemory) {
		return false
	}
	return time.Since(time.UnixMilli(h.Former[n].EndedMs)) >= cmp.Or(l.Age, DefaultLimits().Age)
}

// ProtectedBytes returns the size of the previous versions that are never dropped for space.
func (s *Store) ProtectedBytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.protected
}
