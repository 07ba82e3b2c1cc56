package peers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// scripted is a persistent store with scripted results of writes, one for each attempt on any node.
type scripted struct {
	consistency.Persistent
	script []answered
	tries  []string // "here" or the name of the node, and the id of the request
	shown  uint64   // the index that was waited for
	old    error    // of CheckFormat
}

// answered is what becomes of one try.
type answered struct {
	index uint64
	err   error
}

func (s *scripted) try(where, id string) (uint64, error) {
	s.tries = append(s.tries, where+" "+id)
	now := s.script[0]
	s.script = s.script[1:]
	return now.index, now.err
}

func (s *scripted) Write(_ context.Context, _ []byte, request string) (uint64, error) {
	return s.try("here", request)
}

func (s *scripted) WaitShown(_ context.Context, index uint64) error {
	s.shown = index
	return nil
}

func (s *scripted) CheckFormat([]byte) error { return s.old }

func (s *scripted) send(_ context.Context, node string, q *peerpb.WriteRequest) (uint64, error) {
	return s.try(node, q.GetRequest())
}

func (s *scripted) forwarding() *forwarding { return &forwarding{replicated: s, leader: s} }

func TestForwarding_EveryTryIsOneRequest(t *testing.T) {
	to := func(node string) error { return &consistency.RedirectError{Node: node} }
	lost := errors.New("connection reset")
	unreached := fmt.Errorf("%w: node n2: refused", consistency.ErrUnreachable)
	for name, c := range map[string]struct {
		script []answered
		where  []string
		index  uint64
		fails  []error // the error is all of these
		sure   bool    // it is not ErrUnknownOutcome
	}{
		"the leader":           {script: []answered{{index: 7}}, where: []string{"here"}, index: 7},
		"another node leads":   {script: []answered{{err: to("n2")}, {index: 7}}, where: []string{"here", "n2"}, index: 7},
		"unknown here":         {script: []answered{{err: consistency.ErrUnknownOutcome}, {index: 7}}, where: []string{"here", "here"}, index: 7},
		"unknown, then moved":  {script: []answered{{err: consistency.ErrUnknownOutcome}, {err: to("n3")}, {index: 7}}, where: []string{"here", "here", "n3"}, index: 7},
		"the answer was lost":  {script: []answered{{err: to("n2")}, {err: lost}, {err: to("n3")}, {index: 7}}, where: []string{"here", "n2", "here", "n3"}, index: 7},
		"it does not lead":     {script: []answered{{err: to("n2")}, {err: consistency.ErrNoLeader}, {index: 7}}, where: []string{"here", "n2", "here"}, index: 7},
		"nobody leads":         {script: []answered{{err: consistency.ErrNoLeader}}, where: []string{"here"}, fails: []error{consistency.ErrNoLeader}, sure: true},
		"dead, nobody leads":   {script: []answered{{err: to("n2")}, {err: unreached}, {err: consistency.ErrNoLeader}}, where: []string{"here", "n2", "here"}, fails: []error{consistency.ErrNoLeader}, sure: true},
		"lost, nobody leads":   {script: []answered{{err: to("n2")}, {err: lost}, {err: consistency.ErrNoLeader}}, where: []string{"here", "n2", "here"}, fails: []error{consistency.ErrNoLeader, consistency.ErrUnknownOutcome}},
		"unknown, none leads":  {script: []answered{{err: consistency.ErrUnknownOutcome}, {err: consistency.ErrNoLeader}}, where: []string{"here", "here"}, fails: []error{consistency.ErrNoLeader, consistency.ErrUnknownOutcome}},
		"full disk":            {script: []answered{{err: consistency.ErrReadOnly}}, where: []string{"here"}, fails: []error{consistency.ErrReadOnly}, sure: true},
		"full disk there":      {script: []answered{{err: to("n2")}, {err: consistency.ErrReadOnly}}, where: []string{"here", "n2"}, fails: []error{consistency.ErrReadOnly}, sure: true},
		"unknown, then full":   {script: []answered{{err: consistency.ErrUnknownOutcome}, {err: consistency.ErrReadOnly}}, where: []string{"here", "here"}, fails: []error{consistency.ErrReadOnly, consistency.ErrUnknownOutcome}},
		"closed":               {script: []answered{{err: consistency.ErrClosed}}, where: []string{"here"}, fails: []error{consistency.ErrClosed}, sure: true},
		"a fault of the write": {script: []answered{{err: lost}}, where: []string{"here"}, fails: []error{lost}, sure: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := &scripted{script: c.script}
			err := s.forwarding().Publish(t.Context(), consistency.Publication{})
			for _, want := range c.fails {
				require.ErrorIs(t, err, want)
			}
			if c.fails == nil {
				require.NoError(t, err)
			}
			if c.sure {
				require.NotErrorIs(t, err, consistency.ErrUnknownOutcome)
			}
			require.Empty(t, s.script)
			id := s.tries[0][len("here "):]
			require.NotEmpty(t, id)
			for n, where := range c.where {
				require.Equal(t, where+" "+id, s.tries[n])
			}
			if where := c.where[len(c.where)-1]; where != "here" {
				require.Equal(t, c.index, s.shown, "it waits until this node shows the write")
			}
		})
	}
}

func TestForwarding_EndsInTime(t *testing.T) {
	s := &scripted{}
	for range 10 {
		s.script = append(s.script, answered{err: consistency.ErrUnknownOutcome})
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*forwardRetry)
	defer cancel()
	require.ErrorIs(t, s.forwarding().Publish(ctx, consistency.Publication{}), consistency.ErrUnknownOutcome)
	require.Less(t, len(s.tries), 6)
}

// A leader that no node can reach counts as none.
func TestForwarding_LeaderThatIsNotReached(t *testing.T) {
	s := &scripted{}
	for range 20 {
		s.script = append(s.script, answered{err: &consistency.RedirectError{Node: "n2"}}, answered{err: fmt.Errorf("%w: node n2: refused", consistency.ErrUnreachable)})
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*forwardRetry)
	defer cancel()
	err := s.forwarding().Publish(ctx, consistency.Publication{})
	require.ErrorIs(t, err, consistency.ErrNoLeader)
	require.NotErrorIs(t, err, consistency.ErrUnknownOutcome)
	require.ErrorContains(t, err, "node n2")
}

func TestForwarding_RefusalOfAnOlderLeaderIsReplaced(t *testing.T) {
	refused := fmt.Errorf("%w: node n2: a newer version has written this", consistency.ErrNotReady)
	for _, old := range []error{nil, fmt.Errorf("upgrade n2: %w", consistency.ErrNotReady)} {
		s := &scripted{script: []answered{{err: &consistency.RedirectError{Node: "n2"}}, {err: refused}}, old: old}
		require.Equal(t, cmp.Or(old, refused), s.forwarding().write(t.Context(), nil, "id"))
	}
}
