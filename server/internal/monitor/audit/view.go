package audit

import (
	"fmt"
	"iter"
	"slices"
	"sort"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/raftstore" //nolint:depguard // only this store has an audit
)

// View is the audit at one moment, oldest first, for readers that follow it. It shares the entries of the store.
type View []*raftstore.AuditLine

// View returns the audit that this node has applied.
func (r Reader) View() View { return r.Store.Audit() }

// IDAt returns an ID that sorts before the entries from a time on, and after all earlier ones.
func IDAt(t time.Time) string { return fmt.Sprintf("%012x", t.UnixMilli()) }

func idOf(s *raftstore.AuditLine) string {
	return fmt.Sprintf("%012x-%016x", s.GetTimeMs(), s.GetVersion())
}

// After returns the entries whose IDs sort after an ID.
func (v View) After(id string) iter.Seq[api.AuditLine] {
	return func(yield func(api.AuditLine) bool) {
		for _, s := range v[sort.Search(len(v), func(n int) bool { return idOf(v[n]) > id }):] {
			if !yield(lineOf(s)) {
				return
			}
		}
	}
}

// Restores returns the entries of restored backups.
func (v View) Restores() (out []api.AuditLine) {
	for _, s := range v {
		if s.GetCollection() == consistency.CollectionBackups {
			out = append(out, lineOf(s))
		}
	}
	return out
}

// Horizon returns the entry before which the audit may have dropped some. dropped is false while it has all.
func (v View) Horizon() (oldest api.AuditLine, dropped bool) {
	var operators, routine int // the audit limits each on its own
	for _, s := range slices.Backward(v) {
		count := &operators
		if s.GetRoutine() {
			count = &routine
		}
		*count++
		if *count == raftstore.AuditLines {
			return lineOf(s), true
		}
	}
	return oldest, false
}
