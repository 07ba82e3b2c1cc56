package peers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// shelf is an archive with scripted results of restores, one error for each attempt.
type shelf struct {
	script     []error
	consistent error
	waits      int
	restored   []string // what each try read
	saved      string
}

func (s *shelf) WaitConsistent(context.Context) error {
	s.waits++
	return s.consistent
}

func (s *shelf) Save(w io.Writer) (raftstore.Backup, error) {
	_, err := io.WriteString(w, s.saved)
	return raftstore.Backup{Services: 1}, err
}

func (s *shelf) DryRun(r io.Reader) (raftstore.Backup, raftstore.BackupChange, error) {
	b, err := io.ReadAll(r)
	return raftstore.Backup{Bytes: int64(len(b))}, raftstore.BackupChange{Added: 3}, err
}

func (s *shelf) Restore(_ context.Context, r io.Reader, _ ...string) (raftstore.Backup, raftstore.BackupChange, error) {
	b, err := io.ReadAll(r)
	if err == nil {
		err = s.script[0]
	}
	s.script = s.script[1:]
	s.restored = append(s.restored, string(b))
	return raftstore.Backup{Bytes: int64(len(b))}, raftstore.BackupChange{Added: 2}, err
}

// restoreFunc restores a backup on another node.
type restoreFunc func(node string, content io.Reader) error

func (f restoreFunc) restoreOn(_ context.Context, node string, content io.Reader, _ []string) error {
	return f(node, content)
}

func TestBackups_RestoreFindsTheLeader(t *testing.T) {
	to := func(node string) error { return &consistency.RedirectError{Node: node} }
	damaged := &naming.InvalidError{Fault: naming.FaultValue, Field: "snapshot", Text: "damaged"}
	for name, c := range map[string]struct {
		here, there []error
		nodes       []string // that were asked
		want        error
	}{
		"the leader":         {here: []error{nil}},
		"another node leads": {here: []error{to("n2")}, there: []error{nil}, nodes: []string{"n2"}},
		"leadership moves": {
			here: []error{to("n2"), to("n3"), consistency.ErrNoLeader, nil}, there: []error{consistency.ErrNoLeader, fmt.Errorf("%w: n3", consistency.ErrUnreachable)},
			nodes: []string{"n2", "n3"},
		},
		"damaged":            {here: []error{damaged}, want: damaged},
		"unknown on another": {here: []error{to("n2")}, there: []error{consistency.ErrUnknownOutcome}, nodes: []string{"n2"}, want: consistency.ErrUnknownOutcome},
	} {
		t.Run(name, func(t *testing.T) {
			var nodes, sent []string
			s := &shelf{script: c.here}
			b := &Backups{store: s, leaders: restoreFunc(func(node string, content io.Reader) error {
				text, err := io.ReadAll(content)
				nodes, sent = append(nodes, node), append(sent, string(text))
				return errors.Join(err, c.there[len(nodes)-1])
			})}
			done, err := b.Restore(t.Context(), strings.NewReader("content"), false)
			if c.want == nil {
				require.NoError(t, err)
				require.Equal(t, 2, s.waits, "this node shows it")
			} else {
				require.ErrorIs(t, err, c.want)
			}
			require.EqualValues(t, 7, done.Snapshot.Bytes)
			require.Equal(t, api.BackupChange{Added: 2}, done.Change)
			require.Equal(t, c.nodes, nodes)
			for _, text := range append(sent, s.restored...) {
				require.Equal(t, "content", text)
			}
			require.Empty(t, s.script)
		})
	}
}

// removeFunc removes a server from Raft.
type removeFunc func(node string) error

func (f removeFunc) Remove(_ context.Context, node string) error { return f(node) }

// callFunc makes calls to other nodes.
type callFunc func(ctx context.Context, node, method string, request, reply proto.Message) error

func (f callFunc) Call(ctx context.Context, node, method string, request, reply proto.Message) error {
	return f(ctx, node, method, request, reply)
}

func TestRemoval_FindsTheLeader(t *testing.T) {
	to := &consistency.RedirectError{Node: "n2"}
	here := []error{to, to, nil}
	there := []error{consistency.ErrNoLeader, fmt.Errorf("%w: n2", consistency.ErrUnreachable)}
	leader := removeFunc(func(string) error {
		err := here[0]
		here = here[1:]
		return err
	})
	elsewhere := callFunc(func(_ context.Context, to, method string, request, _ proto.Message) error {
		require.Equal(t, "n2 Remove n3", to+" "+method+" "+request.(*peerpb.RemoveRequest).GetNode())
		err := there[0]
		there = there[1:]
		return err
	})
	require.NoError(t, remove(t.Context(), leader, elsewhere, "n3"))
	require.Empty(t, here)
	require.Empty(t, there)
	alive := &naming.InvalidError{Fault: naming.FaultValue, Field: "node", Text: "alive"}
	here, there = []error{to}, []error{alive}
	require.ErrorIs(t, remove(t.Context(), leader, elsewhere, "n3"), alive)
	here = []error{consistency.ErrNoLeader}
	require.ErrorIs(t, remove(t.Context(), leader, elsewhere, "n3"), consistency.ErrNoLeader)
}

func TestBackups_DryRunChangesNothing(t *testing.T) {
	s := &shelf{}
	done, err := (&Backups{store: s}).Restore(t.Context(), strings.NewReader("content"), true)
	require.NoError(t, err)
	require.Equal(t, api.BackupChange{Added: 3}, done.Change)
	require.Empty(t, s.restored)
	require.Equal(t, 1, s.waits, "it compares with what all have acknowledged")
}

func TestBackups_WithoutALeader(t *testing.T) {
	s := &shelf{consistent: consistency.ErrNoLeader, saved: "old"}
	b := &Backups{store: s}
	var out bytes.Buffer
	err := b.Save(t.Context(), &out, false)
	require.ErrorIs(t, err, consistency.ErrNoLeader)
	require.ErrorContains(t, err, "stale=true")
	require.Empty(t, out.String())
	require.NoError(t, b.Save(t.Context(), &out, true))
	require.Equal(t, "old", out.String())
	_, err = b.Restore(t.Context(), strings.NewReader("content"), false)
	require.ErrorIs(t, err, consistency.ErrNoLeader)
	require.Empty(t, s.restored)
}
