package peers

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"rollcall/consistency"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// forwarding makes the persistent store writable on every node: it forwards a write to the
// leader and returns when this node shows it. Reads are the store's own.
type forwarding struct {
	replicated
	leader sender
	node   string // this one
}

// replicated is what forwarding needs of this node's raftstore.Store.
type replicated interface {
	consistency.Persistent
	Write(ctx context.Context, operation []byte, request string) (index uint64, err error)
	WaitShown(ctx context.Context, index uint64) error
	CheckFormat(operation []byte) error
}

// sender makes a write on another node and returns the index of its log entry.
type sender interface {
	send(ctx context.Context, node string, q *peerpb.WriteRequest) (uint64, error)
}

// Publish implements [consistency.Store].
func (f *forwarding) Publish(ctx context.Context, p consistency.Publication) error {
	operation, err := raftstore.AuditedPublish(ctx, f.node, p)
	if err != nil {
		return err
	}
	return f.write(ctx, operation, rand.Text())
}

// Update implements [consistency.Persistent].
func (f *forwarding) Update(ctx context.Context, u consistency.Update) error {
	operation, err := raftstore.AuditedUpdate(ctx, f.node, u)
	if err != nil {
		return err
	}
	if u.Untracked {
		return f.write(ctx, operation, "")
	}
	return f.write(ctx, operation, rand.Text())
}

const (
	forwardTimeout = 10 * time.Second      // of one write with all its attempts
	forwardRetry   = 20 * time.Millisecond // the pause before a write is tried again
	// leaderPatience is how long a write that surely has not happened waits for a
	// leader, from its beginning. An election takes 0.6 to 1.3 s.
	leaderPatience = 2250 * time.Millisecond
)

// write tries a write on this node, or on the leader if that is another node, until its
// outcome is known or the timeout expires. Every attempt has the same request id, so it is
// applied once unless the id is empty.
func (f *forwarding) write(ctx context.Context, operation []byte, id string) error {
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()
	patience := time.Now().Add(leaderPatience)
	maybe := false // an attempt may have been applied
	trying := ctx
	for {
		_, err := f.Write(trying, operation, id)
		again := errors.Is(err, consistency.ErrUnknownOutcome)
		if redirect, ok := errors.AsType[*consistency.RedirectError](err); ok {
			err = f.forward(trying, redirect.Node, writeRequest(ctx, operation, id))
			if errors.Is(err, consistency.ErrNotReady) { // an older leader gives a confusing reason
				err = cmp.Or(f.CheckFormat(operation), err)
			}
			again = !errors.Is(err, consistency.ErrReadOnly) && !errors.Is(err, consistency.ErrNotReady) && !errors.Is(err, consistency.ErrConflict)
		}
		if err == nil {
			return nil
		}
		switch maybe = maybe || errors.Is(err, consistency.ErrUnknownOutcome); {
		case maybe:
			trying = ctx
		case trying == ctx:
			trying, cancel = context.WithDeadline(ctx, patience)
			defer cancel()
		}
		if again {
			select {
			case <-time.After(forwardRetry):
				continue
			case <-trying.Done():
			}
		}
		if errors.Is(err, consistency.ErrUnreachable) {
			err = fmt.Errorf("%w: %w", consistency.ErrNoLeader, err)
		}
		if maybe && !errors.Is(err, consistency.ErrUnknownOutcome) {
			err = fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, err)
		}
		return err
	}
}

// writeRequest returns the request for a write, with the basis of its context.
func writeRequest(ctx context.Context, operation []byte, id string) *peerpb.WriteRequest {
	q := &peerpb.WriteRequest{Operation: operation, Request: id}
	if b, ok := consistency.BasisOf(ctx); ok {
		q.Basis = &peerpb.Basis{Scope: uint64(b.Scope), Index: b.Index}
	}
	return q
}

// writeContext is the reverse of writeRequest.
func writeContext(ctx context.Context, q *peerpb.WriteRequest) context.Context {
	if b := q.GetBasis(); b != nil {
		return consistency.WithBasis(ctx, consistency.Basis{Scope: consistency.Scope(b.GetScope()), Index: b.GetIndex()})
	}
	return ctx
}

// forward makes a write on another node and waits until this node shows it. The error is
// ErrUnknownOutcome unless the other node has certainly not written.
func (f *forwarding) forward(ctx context.Context, node string, q *peerpb.WriteRequest) error {
	index, err := f.leader.send(ctx, node, q)
	if err == nil {
		err = f.WaitShown(ctx, index)
	}
	if err == nil || errors.Is(err, consistency.ErrUnknownOutcome) {
		return err
	}
	for _, unwritten := range []error{consistency.ErrNoLeader, consistency.ErrReadOnly, consistency.ErrNotReady, consistency.ErrConflict, consistency.ErrUnreachable} {
		if errors.Is(err, unwritten) {
			return err
		}
	}
	return fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, err)
}
