package access

import (
	"context"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"rollcall/consistency"
	"rollcall/internal/system/durable"
)

// The contents of [Config.StateFile]. Anything else means that the node does not know.
const (
	stateOpen   = "open" // there has never been a user
	stateClosed = "closed"
)

// accessState is the node's own copy of [consistency.ClosedAccessRecord], which outlasts a loss of the persistent data.
type accessState struct {
	path   string
	open   atomic.Bool // closed overrides it
	closed atomic.Bool

	mu    sync.Mutex // held during the rare writes, so that an outdated state cannot be written last
	saved string     // content of the file
}

func (s *accessState) load(path string) {
	s.path = path
	content, _ := os.ReadFile(path) // the state is then unknown
	s.saved = strings.TrimSpace(string(content))
	s.open.Store(s.saved == stateOpen)
	s.closed.Store(s.saved == stateClosed)
}

// save writes the state, unless it is unknown or the file has it.
func (s *accessState) save() {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.saved
	if s.closed.Load() {
		state = stateClosed
	} else if s.open.Load() {
		state = stateOpen
	}
	if state == s.saved || s.path == "" {
		return
	}
	if durable.WriteLine(s.path, []byte(state+"\n")) != nil {
		_ = os.Remove(s.path) // an unknown state is safe, and the next call tries again
		return
	}
	s.saved = state
}

// closeAccess returns the update that records that a user has existed.
func closeAccess() consistency.Update {
	return consistency.Update{RecordKey: consistency.ClosedAccessRecord(), Value: []byte("true")}
}

func (g *Guard) markedClosed() bool {
	return g.router.Record(consistency.ClosedAccessRecord()).Version != 0
}

// closed reports whether callers need credentials: somebody can log in, or a user has existed. Neither the removal of
// the last user nor a loss of data therefore opens anything.
func (g *Guard) closed() bool { return g.state.closed.Load() || g.markedClosed() || g.HasLogins() }

// markClosed adds the record for users that an older release has created, that a restore has brought, or that were
// lost. It also brings the node's own copy up to date.
func (g *Guard) markClosed(ctx context.Context) {
	current := g.Unsure() == nil
	g.saveAccessState(current)
	if current && g.state.closed.Load() && !g.markedClosed() {
		_ = g.router.Direct().Update(consistency.WithActor(ctx, ""), closeAccess()) // the caller repeats it
	}
}

// saveAccessState updates the node's own copy. The absence of users counts only if the node's data is current.
func (g *Guard) saveAccessState(current bool) {
	if g.state.closed.Load() || g.markedClosed() || g.HasUsers() {
		g.state.closed.Store(true)
	} else if current {
		g.state.open.Store(true)
	}
	g.state.save()
}

// KeepClosed adds [consistency.ClosedAccessRecord] to a backup if this node has had users. After a loss of data it also
// does so if the node cannot tell, because the backup may be older than the first user.
func (g *Guard) KeepClosed(backup *BackupKeys) {
	unknown := g.AwaitsRestore() && !g.state.open.Load()
	mark := closeAccess()
	marked := slices.ContainsFunc(backup.Records, func(r consistency.Record) bool { return r.RecordKey == mark.RecordKey })
	if !marked && (unknown || g.state.closed.Load()) {
		backup.Records = append(backup.Records, consistency.Record{RecordKey: mark.RecordKey, Value: mark.Value})
	}
}
