package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/naming"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// desk is a node that takes calls and answers when it is told to.
type desk struct {
	mu    sync.Mutex
	calls []*peerpb.WritesRequest
	goCh  chan struct{} // a value, or its end, lets a call be answered
}

func (d *desk) Call(ctx context.Context, _, _ string, request, reply proto.Message) error {
	q := request.(*peerpb.WritesRequest)
	d.mu.Lock()
	d.calls = append(d.calls, q)
	d.mu.Unlock()
	select {
	case <-d.goCh:
	case <-ctx.Done():
		return ctx.Err()
	}
	for _, w := range q.GetWrites() {
		r := reply.(*peerpb.WritesReply)
		r.Writes = append(r.Writes, &peerpb.WriteReply{Index: uint64(len(w.GetOperation()))})
	}
	return nil
}

func (d *desk) sizes() []int {
	d.mu.Lock()
	defer d.mu.Unlock()
	var out []int
	for _, q := range d.calls {
		out = append(out, len(q.GetWrites()))
	}
	return out
}

// forever is the leadership of a node that always leads.
type forever struct{}

func (forever) WhileLeads(ctx context.Context, _ string) (context.Context, context.CancelFunc) {
	return context.WithCancel(ctx)
}

// until is a leadership that ends with a context.
type until struct{ context.Context }

func (u until) WhileLeads(ctx context.Context, _ string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	context.AfterFunc(u, cancel)
	return ctx, cancel
}

func TestOutbox_WhatWaitsGoesInOneCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &desk{goCh: make(chan struct{})}
		o := newOutbox(d, forever{})
		var writers sync.WaitGroup
		for n := range maxCalls + maxWrites + 3 {
			writers.Go(func() {
				index, err := o.send(t.Context(), "n2", &peerpb.WriteRequest{Operation: make([]byte, n+1)})
				require.NoError(t, err)
				require.EqualValues(t, n+1, index, "its own answer")
			})
			synctest.Wait()
		}
		require.Equal(t, []int{1, 1, 1, 1}, d.sizes(), "as long as no answer has come")
		d.goCh <- struct{}{}
		synctest.Wait()
		require.Equal(t, []int{1, 1, 1, 1, maxWrites}, d.sizes())
		close(d.goCh)
		writers.Wait()
		require.Equal(t, []int{1, 1, 1, 1, maxWrites, 3}, d.sizes())
		o.wg.Wait()
		require.Empty(t, o.lanes, "of a node to which nothing goes nothing is kept")
	})
}

func TestOutbox_LargeWritesAreSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &desk{goCh: make(chan struct{})}
		o := newOutbox(d, forever{})
		for _, size := range []int{1, 1, 1, 1, maxWriteBytes / 2, maxWriteBytes / 2, maxWriteBytes * 2, 1} {
			go func() { _, _ = o.send(t.Context(), "n2", &peerpb.WriteRequest{Operation: make([]byte, size)}) }()
			synctest.Wait()
		}
		close(d.goCh)
		synctest.Wait()
		require.ElementsMatch(t, []int{1, 1, 1, 1, 2, 1, 1}, d.sizes(), "calls under way end in any order")
		o.wg.Wait()
	})
}

// A caller that gives up before its write was sent learns that nothing was written.
func TestOutbox_WhatWasNotSentIsTakenBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &desk{goCh: make(chan struct{})}
		o := newOutbox(d, forever{})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		errs := make([]error, maxCalls+1)
		var writers sync.WaitGroup
		for n := range errs {
			writers.Go(func() { _, errs[n] = o.send(ctx, "n2", &peerpb.WriteRequest{Operation: []byte("op")}) })
			synctest.Wait()
		}
		writers.Wait()
		for _, err := range errs[:maxCalls] {
			require.ErrorIs(t, err, context.DeadlineExceeded)
			require.NotErrorIs(t, err, consistency.ErrUnreachable)
		}
		require.ErrorIs(t, errs[maxCalls], consistency.ErrUnreachable)
		require.Empty(t, o.lanes["n2"].waiting, "nothing of it is kept while the calls hang")
		close(d.goCh)
		o.wg.Wait()
		require.Equal(t, []int{1, 1, 1, 1}, d.sizes())
	})
}

// A node that does not lead any more may hang for ever.
func TestOutbox_ACallEndsWithTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &desk{goCh: make(chan struct{})}
		leading, resign := context.WithCancel(t.Context())
		o := newOutbox(d, until{leading})
		go resign()
		_, err := o.send(t.Context(), "n2", &peerpb.WriteRequest{})
		require.ErrorIs(t, err, context.Canceled)
		o.wg.Wait()
	})
}

// judge is a store that answers each write with what it carries.
type judge struct {
	persistentHandler
	answers map[string]error
}

func (j judge) Write(_ context.Context, operation []byte, _ string) (uint64, error) {
	if err := j.answers[string(operation)]; err != nil {
		return 0, err
	}
	return 7, nil
}

// What became of each write is known as if it had been alone, over the wire.
func TestOutbox_EachWriteHasItsOwnError(t *testing.T) {
	l, err := peernet.New("", problem.NewReporter(nil)).Listen("127.0.0.1:0")
	require.NoError(t, err)
	invalid := &naming.InvalidError{Fault: naming.FaultNamespace, Field: "namespaceId", Text: "is there \xff already"}
	answers := map[string]error{
		"invalid": invalid, "odd": errors.New("text \xff"),
		"redirect": &consistency.RedirectError{Node: "n3"},
	}
	for _, e := range sharedErrors() {
		answers[e.err.Error()] = fmt.Errorf("%w: because", e.err)
	}
	service := NewService(l, problem.NewReporter(nil))
	runtest.Serve(t, func(ctx context.Context) error {
		return service.Run(ctx, Handlers{Persistent: judge{answers: answers}})
	})
	p := newClient(nodes{"n2": {Name: "n2", IP: "127.0.0.1", PeerPort: l.Addr().(*net.TCPAddr).Port}}, peernet.New("", problem.NewReporter(nil)))
	defer func() { require.NoError(t, p.close()) }()

	requests := []*peerpb.WriteRequest{{Operation: []byte("fine")}}
	for operation := range answers {
		requests = append(requests, &peerpb.WriteRequest{Operation: []byte(operation)})
	}
	o := newOutbox(p, forever{})
	writes := make([]*outgoing, len(requests))
	for n, q := range requests {
		writes[n] = &outgoing{WriteRequest: q, doneCh: make(chan written, 1)}
	}
	o.call("n2", writes)
	for _, w := range writes {
		r := <-w.doneCh
		switch operation := string(w.GetOperation()); operation {
		case "fine":
			require.Equal(t, written{index: 7}, r)
		case "invalid":
			var got *naming.InvalidError
			require.ErrorAs(t, r.err, &got)
			require.Equal(t, invalid.Field, got.Field)
		case "redirect":
			require.ErrorIs(t, r.err, consistency.ErrNoLeader)
		case "odd":
			require.ErrorContains(t, r.err, "text")
		default:
			for _, e := range sharedErrors() {
				require.Equal(t, e.err.Error() == operation, errors.Is(r.err, e.err), "%s: %v", operation, r.err)
			}
		}
	}
}
