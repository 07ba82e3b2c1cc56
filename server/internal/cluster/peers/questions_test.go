package peers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"rollcall/internal/testing/runtest"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/internal/problem"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// shrunk is a store whose member n3 is down, and which has removed n4.
type shrunk struct{ leader }

func (shrunk) Members() []string { return []string{"n1", "n2", "n3", "n4"} }

func (shrunk) Removed() []string { return []string{"n4"} }

func TestCluster_AsksNoNodeThatGossipHasLost(t *testing.T) {
	t.Parallel()
	c := newCluster(nodes{"n3": {Name: "n3"}, "n5": {Name: "n5", Alive: true}}, nil, shrunk{}, nil, problem.NewReporter(nil))
	require.ElementsMatch(t, []string{"n2", "n3", "n4", "n5"}, c.Names())
	for node, want := range map[string]string{"n2": "node n2 is down", "n3": "node n3 is down", "n4": "node n4 was removed automatically"} {
		_, err := c.Ask(t.Context(), node, "q", nil)
		require.ErrorIs(t, err, consistency.ErrUnreachable)
		require.ErrorContains(t, err, want)
	}
}

func TestCluster_AskNamesTheCause(t *testing.T) {
	t.Parallel()
	for want, failure := range map[string]error{
		"node n2 is down, or its peer port is not reachable":        fmt.Errorf("%w: connection refused", consistency.ErrUnreachable),
		"node n2 did not answer in time: context deadline exceeded": callError("n2", status.Error(codes.DeadlineExceeded, "x")),
		"node n2 runs an older release: upgrade it":                 callError("n2", status.Error(codes.Unimplemented, "x")),
		"node n2: x": callError("n2", status.Error(codes.Unknown, "x")),
	} {
		caller := callFunc(func(context.Context, string, string, proto.Message, proto.Message) error { return failure })
		c := newCluster(nodes{"n2": {Name: "n2", Alive: true}}, caller, leader{}, nil, problem.NewReporter(nil))
		_, err := c.Ask(t.Context(), "n2", "q", nil)
		require.EqualError(t, err, want)
	}
}

// The service has no handlers but its questions, so its other calls panic.
func TestService_AFaultEndsOnlyItsCall(t *testing.T) {
	t.Parallel()
	l, err := peernet.New("", problem.NewReporter(nil)).Listen("127.0.0.1:0")
	require.NoError(t, err)
	var log strings.Builder
	service, questions := NewService(l, problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil)))), fanout.New("n2", nil)
	fanout.Register(questions, "q", func(_ context.Context, how string) (string, error) {
		switch how {
		case "panic":
			panic("a fault")
		case "fail":
			return "", errors.New("it failed")
		}
		return "fine", nil
	})
	stop := runtest.Serve(t, func(ctx context.Context) error { return service.Run(ctx, Handlers{Questions: questions}) })
	members := nodes{"n2": {Name: "n2", IP: "127.0.0.1", PeerPort: l.Addr().(*net.TCPAddr).Port, Alive: true}}
	p := newClient(members, peernet.New("", problem.NewReporter(nil)))
	defer func() { require.NoError(t, p.close()) }()
	c := newCluster(members, p, leader{}, nil, problem.NewReporter(nil))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	require.ErrorContains(t, p.Call(ctx, "n2", "State", &peerpb.StateRequest{}, new(peerpb.StateReply)), "internal error")
	require.ErrorContains(t, p.restoreOn(ctx, "n2", strings.NewReader("x"), nil), "internal error")
	reply := new(peerpb.WritesReply)
	require.NoError(t, p.Call(ctx, "n2", "Writes", &peerpb.WritesRequest{Writes: []*peerpb.WriteRequest{{}}}, reply))
	require.Contains(t, reply.GetWrites()[0].GetFault().GetText(), "internal error")
	_, err = c.Ask(ctx, "n2", "q", []byte(`"panic"`))
	require.EqualError(t, err, "node n2: internal error; see the log of the node")
	_, err = c.Ask(ctx, "n2", "q", []byte(`"fail"`))
	require.EqualError(t, err, "node n2: it failed")
	answer, err := c.Ask(ctx, "n2", "q", []byte(`""`))
	require.NoError(t, err)
	require.Equal(t, `"fine"`, string(answer))
	stop()
	require.Equal(t, 4, strings.Count(log.String(), "panic while serving"))
}
