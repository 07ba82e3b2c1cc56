package peers

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"rollcall/server/peers/internal/peerpb"
)

// Names returns the other live nodes, and the other members of Raft that are down. It implements fanout.Peers.
func (c *Cluster) Names() []string {
	names := others(c.members)
	for _, server := range c.persistent.State().Servers {
		if server.Name != "" && server.Name != c.members.Self().Name && !slices.Contains(names, server.Name) {
			names = append(names, server.Name)
		}
	}
	return names
}

// Ask implements fanout.Peers.
func (c *Cluster) Ask(ctx context.Context, node, name string, question []byte) ([]byte, error) {
	answer := new(peerpb.Question)
	err := c.caller.Call(ctx, node, "Ask", &peerpb.Question{Name: name, Json: question}, answer)
	return answer.GetJson(), err
}

func (s *Service) ask(ctx context.Context, q *peerpb.Question) (proto.Message, error) {
	answer, err := s.Questions.Answer(ctx, q.GetName(), q.GetJson())
	return &peerpb.Question{Json: answer}, err
}
