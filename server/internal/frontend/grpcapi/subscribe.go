package grpcapi

import (
	"context"
	"time"

	"rollcall/api"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/request/agent"
)

func (s *Server) serviceQuery(_ context.Context, c *call, body []byte) *wire.Payload {
	var q wire.ServiceQueryRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	svc, filter := q.Key(), naming.Filter{Clusters: string(q.Cluster), HealthyOnly: q.HealthyOnly.Value}
	if isBlank(svc.Name) || isBlank(svc.Group) { // answered like an unknown service
		filter = naming.Filter{}
	} else if err := check(svc, filter); err != nil {
		return s.refuse(c, wire.TypeQueryAnswer, err, c.noInstances(svc))
	}
	list, err := c.registry.List(svc, filter, c.age())
	if err != nil {
		return wire.Starting(wire.TypeError, nil)
	}
	s.engine.Polled(c.client, api.TransportGRPC, list) // client is constant after the setup
	return wire.QueryAnswer(list)
}

func check(svc naming.ServiceKey, f naming.Filter) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	return naming.CheckClusters(f.Clusters)
}

// noInstances returns the extra fields of a refused query or subscription. Nacos sends none, but some of the tested
// SDKs cannot read the reason without a service.
func (c *call) noInstances(svc naming.ServiceKey) []byte {
	if !c.tested.Load() {
		return nil
	}
	empty := &naming.ServiceInfo{Key: svc}
	if unknown, err := c.registry.List(naming.ServiceKey{}, naming.Filter{}, 0); err == nil {
		empty.CacheMs, empty.LastRefTimeMs = unknown.CacheMs, unknown.LastRefTimeMs
	}
	return wire.WithServiceInfo(empty)
}

// noServices returns the extra fields of a refused list of services.
func (c *call) noServices() []byte {
	if !c.tested.Load() {
		return []byte(`,"count":0`)
	}
	return wire.NoServices()
}

func (s *Server) subscribeService(ctx context.Context, c *call, body []byte) *wire.Payload {
	var q wire.SubscribeServiceRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	svc, filter := q.Key(), naming.Filter{Clusters: string(q.Clusters)}
	for _, f := range [...]struct{ name, value string }{{"serviceName", svc.Name}, {"groupName", svc.Group}} {
		if isBlank(f.value) {
			return wire.Failed(wire.TypeError, "Param '"+f.name+"' is illegal, "+f.name+" is blank", c.noInstances(svc))
		}
	}
	if err := check(svc, filter); err != nil {
		return s.refuse(c, wire.TypeSubscribeAnswer, err, c.noInstances(svc))
	}
	subscriber, err := c.subscribed()
	if err != nil {
		return s.refuse(c, wire.TypeSubscribeAnswer, err, nil)
	}
	if q.Subscribe.Value && subscriber.Subscriptions() >= maxServices {
		return s.refuse(c, wire.TypeSubscribeAnswer, errServices, c.noInstances(svc))
	}
	var list *naming.ServiceInfo
	first := agent.InResponse
	if q.Subscribe.Value {
		first = c.firstList()
		list, err = c.subscribe(ctx, subscriber, svc, filter, first)
	} else {
		subscriber.Unsubscribe(svc, filter)
		list, err = c.registry.List(svc, filter, c.age())
	}
	if err != nil && !c.tested.Load() {
		return wire.Starting(wire.TypeError, nil)
	}
	if err != nil {
		// The subscription stays, and its first push has the complete list: some SDKs subscribe
		// only once after a reconnect. They ignore a list without a time.
		unknown := wire.WithServiceInfo(&naming.ServiceInfo{Key: svc, Clusters: filter.Clusters})
		return c.keepCachedList(wire.Starting(wire.TypeSubscribeAnswer, unknown))
	}
	if first == agent.NamelessResponse {
		return wire.NamelessSubscribeAnswer(list)
	}
	return wire.SubscribeAnswer(list)
}

// keepCachedList answers a subscription whose list is not known yet. That is the given refusal, unless the SDK would
// then fail every lookup. Such an SDK gets a success that it does not store, so that only this lookup finds no instance.
func (c *conn) keepCachedList(refusal *wire.Payload) *wire.Payload {
	if c.firstList() == agent.NamelessResponse && agent.Of(c.agent()).NeedsSubscription {
		return wire.NamelessSubscribeAnswer(new(naming.ServiceInfo))
	}
	return refusal
}

// firstList returns how the client gets the first list of a subscription. Without pushes it needs the response.
func (c *conn) firstList() agent.FirstList {
	if !c.tested.Load() || !c.streaming.Load() || c.server.engine.Paused() {
		return agent.InResponse
	}
	return agent.Of(c.agent()).FirstList
}

// subscribe adds a subscription, and returns the list for its response when that is due.
func (c *call) subscribe(
	ctx context.Context, subscriber *push.Subscriber, svc naming.ServiceKey, f naming.Filter, first agent.FirstList,
) (*naming.ServiceInfo, error) {
	c.reader.Store(c.pass.Caller())
	read := func() (*naming.ServiceInfo, error) {
		list, err := c.registry.List(svc, f, c.age())
		if err == nil {
			c.noteSize(list)
		}
		return list, err
	}
	switch first {
	case agent.NamelessResponse:
		// No wait: Java 2.2.3 does not call a new listener for a list that it already has.
		return subscriber.PushFirst(ctx, svc, f, 0, read)
	case agent.ResponseAfterAck:
		// The push reads its list after the response, so the SDK drops the response as not newer.
		return subscriber.PushFirst(ctx, svc, f, firstAckWait, read)
	default:
		subscriber.Subscribe(svc, f) // before reading, so that no change is lost
		list, err := read()
		if err == nil {
			subscriber.Answered(svc, f, list)
		}
		return list, err
	}
}

// firstAckWait limits the wait for the acknowledgement of a first push. None arrives while a callback that subscribes
// blocks the stream of its SDK.
const firstAckWait = 500 * time.Millisecond

func (s *Server) serviceList(_ context.Context, c *call, body []byte) *wire.Payload {
	var q wire.ServiceListRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	svc := q.Key()
	if q.PageSize < 0 {
		return wire.Failed(wire.TypeListAnswer, "Param 'pageSize' is illegal, the value should not be below 0.", c.noServices())
	}
	if isBlank(svc.Group) {
		return wire.ListAnswer(0, nil)
	}
	err := naming.CheckNamespace(svc.Namespace)
	if err == nil {
		err = naming.CheckGroup(svc.Group)
	}
	if err == nil && svc.Name != "" {
		err = naming.CheckService(svc.Name)
	}
	if err != nil {
		return s.refuse(c, wire.TypeListAnswer, err, c.noServices())
	}
	names, count, err := c.registry.ServicePage(svc.Namespace, svc.Group, q.Expression(), nacos.ServicePage(int64(q.PageNo), int64(q.PageSize)), int64(q.PageSize), c.pass.Visible())
	if err != nil {
		return wire.Failed(wire.TypeListAnswer, nacos.Text(err), c.noServices())
	}
	return wire.ListAnswer(count, names)
}
