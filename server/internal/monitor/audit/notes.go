package audit

import (
	"context"
	"crypto/rand"
	"log/slog"
	"sync/atomic"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
)

const (
	maxWaiting = 1000
	// patience is how long a request waits for its line, and the pause before the next attempt.
	patience = time.Second
)

// Writer writes to the persistent store from any node.
type Writer interface {
	Update(ctx context.Context, u consistency.Update) error
}

// Notes writes the lines of changes that need no quorum. Safe for concurrent use.
type Notes struct {
	store     Writer
	log       *slog.Logger
	waitingCh chan *note
	stalled   atomic.Bool // a request has waited in vain, so the next ones do not wait
}

type note struct {
	consistency.Note
	author consistency.Author
	doneCh chan struct{}
}

// NewNotes returns a writer of notes that is not started.
func NewNotes(store Writer, log *slog.Logger) *Notes {
	return &Notes{store: store, log: log.With("component", "audit"), waitingCh: make(chan *note, maxWaiting)}
}

// Add writes a line. It returns when this node shows it, or after a second.
func (n *Notes) Add(a consistency.Author, change consistency.Note) {
	change.ID = rand.Text()
	next := &note{change, a, make(chan struct{})}
	select {
	case n.waitingCh <- next:
	default:
		n.lost(next)
		return
	}
	if n.stalled.Load() {
		return
	}
	select {
	case <-next.doneCh:
	case <-time.After(patience):
		n.stalled.Store(true)
	}
}

// Run writes the notes until ctx ends, and then logs those that are not written.
func (n *Notes) Run(ctx context.Context) {
	for {
		select {
		case next := <-n.waitingCh:
			n.write(ctx, next)
		case <-ctx.Done():
			for len(n.waitingCh) > 0 {
				n.lost(<-n.waitingCh)
			}
			return
		}
	}
}

// write deletes a record that never exists. So the operation changes nothing but the audit, also
// on the nodes of a release that has none.
func (n *Notes) write(ctx context.Context, next *note) {
	ctx = consistency.WithAuthor(ctx, next.author)
	for n.store.Update(ctx, consistency.Update{RecordKey: consistency.RecordKey{Collection: consistency.CollectionAudit}, Delete: true, Note: &next.Note}) != nil {
		select {
		case <-time.After(patience):
		case <-ctx.Done():
			n.lost(next)
			return
		}
	}
	n.stalled.Store(false)
	close(next.doneCh)
}

func (n *Notes) lost(x *note) {
	problem.Passing(n.log, "a change is missing in the audit, because the cluster accepts no writes",
		"collection", x.Key.Collection, "action", x.Action, "service", x.Key.Service.Name, "name", x.Key.Name, "actor", x.author.Actor)
}
