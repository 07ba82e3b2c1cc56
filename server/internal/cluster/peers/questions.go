package peers

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/request/panics"
)

// Names returns the other nodes that may serve clients: the live ones, members of Raft that are down, and
// nodes that were removed automatically. It implements fanout.Peers.
func (c *Cluster) Names() []string {
	names, self := others(c.members), c.members.Self().Name
	for _, name := range c.persistent.Members() {
		if name != self && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Ask implements fanout.Peers. It fails at once if gossip does not reach the node. Its errors are for
// users: they name the node and the cause.
func (c *Cluster) Ask(ctx context.Context, node, name string, question []byte) ([]byte, error) {
	if m, _ := c.members.Get(node); !m.Alive {
		if slices.Contains(c.persistent.Removed(), node) {
			return nil, unreachableError(fmt.Sprintf("node %s was removed automatically and may still serve clients; "+
				"if it is gone for good, run `rollcall node remove %[1]s`", node))
		}
		return nil, unreachableError("node " + node + " is down or partitioned")
	}
	answer := new(peerpb.Question)
	if err := c.caller.Call(ctx, node, "Ask", &peerpb.Question{Name: name, Json: question}, answer); err != nil {
		return nil, askError(ctx, node, err)
	}
	return answer.GetJson(), nil
}

// unreachableError is a consistency.ErrUnreachable with a text of its own.
type unreachableError string

func (e unreachableError) Error() string { return string(e) }
func (unreachableError) Unwrap() error   { return consistency.ErrUnreachable }

// askError puts the error of a call to a live node into plain words.
func askError(ctx context.Context, node string, err error) error {
	var answered interface{ GRPCStatus() *status.Status }
	switch code := status.Code(err); {
	case errors.Is(ctx.Err(), context.DeadlineExceeded), code == codes.DeadlineExceeded:
		return fmt.Errorf("node %s did not answer in time: %w", node, context.DeadlineExceeded)
	case errors.Is(err, consistency.ErrUnreachable), errors.Is(err, consistency.ErrClosed):
		return unreachableError("node " + node + " is down, or its peer port is not reachable")
	case !errors.As(err, &answered):
		return err
	case code == codes.Unimplemented:
		return fmt.Errorf("node %s %w: upgrade it", node, fanout.ErrOutdated)
	}
	return fmt.Errorf("node %s: %s", node, answered.GRPCStatus().Message())
}

// ask gives every error a code. Without one, gRPC would report a timeout inside the handler as a timeout of the call,
// and the caller would drop its text.
func (s *Service) ask(ctx context.Context, q *peerpb.Question) (proto.Message, error) {
	answer, err := s.Questions.Answer(ctx, q.GetName(), q.GetJson())
	if err != nil && status.Code(statusOf(err)) == codes.Unknown {
		panics.Log(s.log, err, "question", q.GetName())
		err = status.Error(codes.Internal, validText(err.Error()))
	}
	return &peerpb.Question{Json: answer}, err
}
