package peers

import (
	"context"

	"rollcall/naming"
	"rollcall/naming/namingpb"
	"rollcall/push"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// RemoteSubscribers returns the subscribers of a service on all other live nodes, as far
// as they answer.
func (n *Operator) RemoteSubscribers(ctx context.Context, svc naming.ServiceKey) []push.Subscription {
	if n.Cluster == nil {
		return nil
	}
	return n.Cluster.subscribers(ctx, svc)
}

// subscribers asks all other live nodes for their subscribers of a service. A node that
// does not answer within a second is left out.
func (c *Cluster) subscribers(ctx context.Context, svc naming.ServiceKey) []push.Subscription {
	var out []push.Subscription
	callOthers(ctx, c.members, c.caller, pollInterval, "Subscribers", &peerpb.SubscribersRequest{Service: namingpb.FromKey(svc)},
		func(reply *peerpb.SubscribersReply) {
			for _, s := range reply.GetSubscribers() {
				out = append(out, push.Subscription{Clusters: s.GetClusters(), Client: push.Client{
					ID: s.GetId(), IP: s.GetIp(), Port: int(s.GetPort()), Agent: s.GetAgent(), App: s.GetApp(),
				}})
			}
		})
	return out
}
