package raftstore

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// commitDelay is how long the next entry may take to carry the new commit index to a
// follower, before the pipeline sends the index without an entry.
const commitDelay = time.Millisecond

// errBehind ends the pipeline to a follower that lacks more than one request holds. The library's
// pipeline sends one request per new entry; without it, the library sends until the follower has all.
var errBehind = errors.New("the follower is behind")

// pipeline sends log entries to one follower, except during a stall of this node. It adds
// two things to the library's pipeline.
//
// It sends the commit index soon if no entry follows that would carry it. The library
// waits for its CommitTimeout, and a client that wrote through the follower waits, too.
//
// It ends with the first refusal. The library reads no further answer then, and its sender
// would block for ever on an entry behind the refused one. The follower would get no more
// entries, and Raft could not stop.
type pipeline struct {
	raft.AppendPipeline
	s        *Store
	sent     atomic.Pointer[raft.AppendEntriesRequest] // the request that would follow the last one, without entries
	answerCh chan raft.AppendFuture
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
}

func newPipeline(s *Store, in raft.AppendPipeline) *pipeline {
	p := &pipeline{AppendPipeline: in, s: s, answerCh: make(chan raft.AppendFuture)}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// Consumer returns the channel of answers. The last one is the first refusal.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answerCh }

// relay forwards answers until the first refusal.
func (p *pipeline) relay() {
	for {
		select {
		case future := <-p.AppendPipeline.Consumer():
			select {
			case p.answerCh <- future:
			case <-p.ctx.Done():
				return
			}
			if !future.Response().Success { // or there was no answer
				_ = p.AppendPipeline.Close()
				return
			}
		case <-p.ctx.Done():
			return
		}
	}
}

// AppendEntries implements raft.AppendPipeline.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if err := p.s.stalled(); err != nil {
		return nil, err
	}
	if n := len(args.Entries); n == maxAppendEntries || fitting(args.Entries) < n {
		return nil, errBehind
	}
	future, err := p.AppendPipeline.AppendEntries(args, resp)
	if err == nil {
		p.sent.Store(following(args))
	}
	return future, err
}

// following returns the request without entries that continues after another one.
func following(args *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	next := *args
	if n := len(args.Entries); n > 0 {
		next.PrevLogEntry, next.PrevLogTerm, next.Entries = args.Entries[n-1].Index, args.Entries[n-1].Term, nil
	}
	return &next
}

// Close implements raft.AppendPipeline.
func (p *pipeline) Close() error {
	p.cancel()
	return p.AppendPipeline.Close()
}

// sendCommits sends the commit index as the library does when nothing was written for a
// while: in a request without entries. It uses another connection than the entries. If the
// request arrives before the entries, the follower refuses it, send returns false, and
// sendCommits tries again. It also does so if other followers have committed entries that
// are not yet sent to this one.
func (p *pipeline) sendCommits(send func(*raft.AppendEntriesRequest) (done bool)) {
	var sent uint64
	delay := commitDelay
	for p.s.fsm.index.wait(p.ctx, sent+1, p.s.stopCh) == nil {
		select {
		case <-time.After(delay):
		case <-p.ctx.Done():
			return
		}
		commit := p.s.raft.CommitIndex() // read before the check that it is of our term
		index := max(commit, p.s.fsm.index.load())
		next := p.sent.Load()
		leads := next != nil && p.s.leadsIn(next.Term) && p.s.stalled() == nil
		if leads && min(commit, next.PrevLogEntry) > next.LeaderCommitIndex {
			args := *next
			args.LeaderCommitIndex = min(commit, next.PrevLogEntry)
			if !send(&args) {
				delay = retryDelay
				continue
			}
		}
		if leads && commit > next.PrevLogEntry {
			delay = retryDelay
			continue
		}
		sent, delay = index, commitDelay
	}
}
