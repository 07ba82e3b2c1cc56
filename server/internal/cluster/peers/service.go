package peers

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/distro"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
)

const serviceName = "rollcall.peer.v1.Peer"

// Handlers are the parts of this node that serve the calls of other nodes.
type Handlers struct {
	Persistent persistentHandler
	Registry   *registry.Registry
	Presence   *presence.Tracker
	// Ephemeral marks how far the changes of this node go.
	Ephemeral interface{ Mark() distro.Mark }
	Nodes     interface {
		State() *peerpb.StateReply
	}
	Subscribers interface {
		Subscribers(svc naming.ServiceKey) []push.Subscription
	}
	Balancer  *Balancer
	Checker   *checks.Checker
	Questions *fanout.Nodes
}

// persistentHandler is the part of raftstore.Store that other nodes use.
type persistentHandler interface {
	Write(ctx context.Context, operation []byte, request string) (index uint64, err error)
	ReadIndex(ctx context.Context) (uint64, error)
	Stats() raftstore.Stats
	Remove(ctx context.Context, node string) error
	Restore(ctx context.Context, r io.Reader, keep ...string) (raftstore.Backup, raftstore.BackupChange, error)
}

// Service serves the calls of other nodes.
type Service struct {
	Handlers
	listener net.Listener
	grpc     *grpc.Server
	log      *problem.Reporter
	wg       sync.WaitGroup
}

// NewService returns a service on a listener, which it owns.
func NewService(l net.Listener, log *problem.Reporter) *Service {
	return &Service{
		listener: l, log: log.With("component", "peers"),
		grpc: grpc.NewServer(grpc.WaitForHandlers(true), grpc.StaticStreamWindowSize(window), grpc.StaticConnWindowSize(window)),
	}
}

// calls returns every call that other nodes can make, but for Restore, which is a stream.
// The calls check no permission: the listener admits only nodes that have the cluster's secret.
func (s *Service) calls() []grpc.MethodDesc {
	return []grpc.MethodDesc{
		unary(s.log, "Writes", s.writes),
		unary(s.log, "ReadIndex", s.readIndex),
		unary(s.log, "Stats", s.stats),
		unary(s.log, "State", s.state),
		unary(s.log, "Register", s.register),
		unary(s.log, "Deregister", s.deregister),
		unary(s.log, "Beat", s.beat),
		unary(s.log, "Renew", s.renew),
		unary(s.log, "Remove", s.remove),
		unary(s.log, "Rebalance", s.rebalance),
		unary(s.log, "Subscribers", s.subscribers),
		unary(s.log, "Probe", s.probe),
		unary(s.log, "Checks", s.checks),
		unary(s.log, "Ask", s.ask),
	}
}

// unary makes an entry of the table from a function.
func unary[Q any, P interface {
	*Q
	proto.Message
}](log *problem.Reporter, name string, serve func(context.Context, P) (proto.Message, error),
) grpc.MethodDesc {
	return grpc.MethodDesc{MethodName: name, Handler: func(_ any, ctx context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		request := P(new(Q))
		if err := decode(request); err != nil {
			return nil, err
		}
		var reply proto.Message
		err := contain(log, name, func() (err error) {
			reply, err = serve(ctx, request)
			return err
		})
		if err != nil {
			return nil, statusOf(err)
		}
		return reply, nil
	}}
}

// contain runs the handler of a call. A panic ends only that call.
func contain(log *problem.Reporter, call string, handler func() error) error {
	err := panics.Catch(handler)
	if panics.Log(log, err, "call", call) {
		return status.Error(codes.Internal, err.Error())
	}
	return err
}

// Run serves until ctx ends, and then closes the service.
func (s *Service) Run(ctx context.Context, h Handlers) error {
	s.Handlers = h
	desc := &grpc.ServiceDesc{
		ServiceName: serviceName, HandlerType: (*any)(nil), Methods: s.calls(),
		Streams: []grpc.StreamDesc{{StreamName: "Restore", ClientStreams: true, Handler: func(_ any, stream grpc.ServerStream) error {
			return contain(s.log, "Restore", func() error { return s.restore(stream) })
		}}},
	}
	s.grpc.RegisterService(desc, s)
	s.wg.Go(func() {
		if err := s.grpc.Serve(s.listener); err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			problem.PeerPortClosed.Set(s.log, problem.Self(), err)
		}
	})
	<-ctx.Done()
	return s.Close()
}

// Close ends all calls and closes the listener.
func (s *Service) Close() error {
	s.grpc.Stop()
	s.wg.Wait()
	if err := s.listener.Close(); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// writes makes several writes at once, so that they can share a log entry.
func (s *Service) writes(ctx context.Context, q *peerpb.WritesRequest) (proto.Message, error) {
	reply := &peerpb.WritesReply{Writes: make([]*peerpb.WriteReply, len(q.GetWrites()))}
	var each sync.WaitGroup
	for n, w := range q.GetWrites() {
		each.Go(func() {
			reply.Writes[n] = new(peerpb.WriteReply)
			err := contain(s.log, "Writes", func() (err error) {
				reply.Writes[n].Index, err = s.Persistent.Write(writeContext(ctx, w), w.GetOperation(), w.GetRequest())
				return err
			})
			if err != nil {
				reply.Writes[n].Fault = faultOf(err)
			}
		})
	}
	each.Wait()
	return reply, nil
}

func (s *Service) readIndex(ctx context.Context, _ *peerpb.ReadIndexRequest) (proto.Message, error) {
	index, err := s.Persistent.ReadIndex(ctx)
	return &peerpb.ReadIndexReply{Index: index}, err
}

func (s *Service) stats(context.Context, *peerpb.StatsRequest) (proto.Message, error) {
	st := s.Persistent.Stats()
	return &peerpb.StatsReply{Term: st.Term, LastIndex: st.LastIndex, ContactMs: st.LastContact.Milliseconds(), LostTerm: st.LostTerm}, nil
}

func (s *Service) state(_ context.Context, _ *peerpb.StateRequest) (proto.Message, error) {
	return s.Nodes.State(), nil
}

// Register, Deregister, Beat and Renew are requests of HTTP clients that this node owns
// according to the node that received them.

func (s *Service) register(ctx context.Context, q *peerpb.RegisterRequest) (proto.Message, error) {
	i := q.GetInstance().Instance()
	if i == nil {
		return nil, errors.New("register without an instance")
	}
	err := s.Registry.RegisterForwarded(withStamp(ctx, q.GetStamp()), q.GetService().Key(), i)
	return &peerpb.OwnedReply{Change: s.change()}, err
}

func (s *Service) deregister(ctx context.Context, q *peerpb.DeregisterRequest) (proto.Message, error) {
	k := naming.InstanceKey{Cluster: q.GetCluster(), IP: q.GetIp(), Port: int(q.GetPort())}
	cause := cmp.Or(consistency.Cause(q.GetCause()), consistency.CauseClient)
	ctx = consistency.WithActor(withStamp(ctx, q.GetStamp()), q.GetActor())
	err := s.Registry.DeregisterForwarded(ctx, q.GetService().Key(), k, cause)
	return &peerpb.OwnedReply{Change: s.change()}, err
}

func (s *Service) beat(ctx context.Context, q *peerpb.BeatRequest) (proto.Message, error) {
	ctx = withStamp(ctx, q.GetStamp())
	answer, err := s.Registry.BeatForwarded(ctx, q.GetService().Key(), q.GetIp(), int(q.GetPort()), q.GetInstance().Instance())
	return &peerpb.BeatReply{Change: s.change(), Known: answer.Known, IntervalMs: answer.Interval.Milliseconds()}, err
}

func (s *Service) renew(ctx context.Context, q *peerpb.RenewRequest) (proto.Message, error) {
	for _, x := range q.GetRenewals() {
		svc, ago := x.GetService().Key(), time.Duration(x.GetAgoMs())*time.Millisecond
		if _, err := s.Presence.Heartbeat(svc, x.GetPublisher(), ago); err != nil {
			s.log.Debug("take a forwarded heartbeat", "service", svc, "instance", x.GetPublisher(), "err", err)
		}
	}
	return &peerpb.RenewReply{}, nil
}

// change says up to where the caller must have this node's changes to show the newest one.
func (s *Service) change() *peerpb.ChangeReply {
	m := s.Ephemeral.Mark()
	return &peerpb.ChangeReply{Node: m.Node, Boot: m.Boot, Length: m.Length}
}

func (s *Service) remove(ctx context.Context, q *peerpb.RemoveRequest) (proto.Message, error) {
	return &peerpb.RemoveReply{}, s.Persistent.Remove(ctx, q.GetNode())
}

func (s *Service) rebalance(_ context.Context, q *peerpb.RebalanceRequest) (proto.Message, error) {
	s.Balancer.rebalance(q.GetFactor())
	return &peerpb.RebalanceReply{}, nil
}

func (s *Service) subscribers(_ context.Context, q *peerpb.SubscribersRequest) (proto.Message, error) {
	reply := new(peerpb.SubscribersReply)
	for _, p := range s.Subscribers.Subscribers(q.GetService().Key()) {
		reply.Subscribers = append(reply.Subscribers, &peerpb.PeerSubscriber{
			Id: p.ID, Ip: p.IP, Port: int32(p.Port), Agent: p.Agent, App: p.App, Clusters: p.Clusters,
		})
	}
	return reply, nil
}
