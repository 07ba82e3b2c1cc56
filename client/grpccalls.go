package client

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"rollcall/internal/protocol/namingform"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// request is the body of a request.
type request map[string]any

// serviceRequest returns a request about a service, with the additional fields in more.
func serviceRequest(svc naming.ServiceKey, more request) request {
	r := request{"module": "naming", "namespace": svc.Namespace, "groupName": svc.Group, "serviceName": svc.Name}
	maps.Copy(r, more)
	return r
}

// register sends even one instance as a batch to Nacos 2. Up to 2.3.0, a batch that replaces a single registration
// stops the replication of the whole connection for minutes (alibaba/nacos#11701), and no ability tells those
// versions from later ones. Servers with fuzzy watches are known to be newer. Copies always go as a batch.
func (s *grpcSession) register(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error {
	if s.copiesForRollcall(list) {
		return s.replaceCopies(ctx, svc, list)
	}
	list = s.withStart(list)
	if len(list) != 1 || list[0].IsCopy() {
		return s.batch(ctx, svc, list)
	}
	if !s.abilities[abilityFuzzyWatch] {
		if err := s.batch(ctx, svc, list); !hasCode(err, codeNoHandler) { // Nacos before 2.1.1 has no batches
			return err
		}
	}
	return s.single(ctx, wire.TypeInstance, wire.RegisterInstance, svc, list[0])
}

// deregister replaces a batch by an empty one first, because some servers remove only one
// instance of a batch.
func (s *grpcSession) deregister(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error {
	if s.copiesForRollcall(list) { // deregistering an address would also end an own instance in its grace period
		return s.replaceCopies(ctx, svc, nil)
	}
	var i naming.Instance
	if len(list) > 0 {
		i = list[0]
	}
	if len(list) != 1 {
		if err := s.batch(ctx, svc, nil); err != nil && !hasCode(err, codeNoHandler) {
			return err
		}
	}
	return s.single(ctx, wire.TypeInstance, wire.DeregisterInstance, svc, i)
}

// copiesForRollcall reports whether the instances are the copies of a link, and the server is a Rollcall node.
func (s *grpcSession) copiesForRollcall(list []naming.Instance) bool {
	return s.abilities[wire.LinkAbility] && len(list) > 0 && list[0].IsCopy()
}

// replaceCopies sends a batch that also replaces those of the link's earlier connections.
func (s *grpcSession) replaceCopies(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error {
	s.client.copyConns.add(s.id)
	return s.batch(ctx, svc, s.withStart(list))
}

// single registers or deregisters one instance.
func (s *grpcSession) single(ctx context.Context, typ, operation string, svc naming.ServiceKey, i naming.Instance) error {
	_, err := s.call(ctx, typ, serviceRequest(svc, request{"type": operation, "instance": namingform.Listed(i)}))
	return err
}

func (s *grpcSession) batch(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error {
	instances := make([]namingform.ListedInstance, len(list))
	for n, i := range list {
		instances[n] = namingform.Listed(i)
	}
	_, err := s.call(ctx, wire.TypeBatchInstance, serviceRequest(svc, request{"type": wire.BatchRegisterInstance, "instances": instances}))
	return err
}

func (s *grpcSession) persistent(ctx context.Context, operation string, svc naming.ServiceKey, i naming.Instance) error {
	if !s.abilities[abilityPersistent] {
		return ErrUnsupported
	}
	return s.single(ctx, wire.TypePersistentInstance, operation, svc, i)
}

// subscribe subscribes to all clusters, and the client filters: a server keeps only one
// subscription for each connection and service.
func (s *grpcSession) subscribe(ctx context.Context, e *entry) error {
	return e.update(s.number, func() (*Service, error) {
		return s.list(ctx, wire.TypeSubscribeService, e.key, request{"subscribe": true, "clusters": ""})
	})
}

func (s *grpcSession) unsubscribe(ctx context.Context, svc naming.ServiceKey) error {
	_, err := s.call(ctx, wire.TypeSubscribeService, serviceRequest(svc, request{"subscribe": false, "clusters": ""}))
	return err
}

func (s *grpcSession) query(ctx context.Context, svc naming.ServiceKey, f naming.Filter) (*Service, error) {
	return s.list(ctx, wire.TypeServiceQuery, svc, request{"cluster": f.Clusters, "healthyOnly": f.HealthyOnly, "udpPort": 0})
}

var errNoList = errors.New("serviceInfo is missing")

// list makes a call that a list answers.
func (s *grpcSession) list(ctx context.Context, typ string, svc naming.ServiceKey, more request) (*Service, error) {
	answer, err := s.call(ctx, typ, serviceRequest(svc, more))
	if err != nil {
		return nil, err
	}
	if answer.service == nil {
		return nil, fmt.Errorf("answer to %s: %w", typ, errNoList)
	}
	answer.service.Key = svc
	return answer.service, nil
}

func (s *grpcSession) services(ctx context.Context, group string, page, size int) (names []string, count int, err error) {
	svc := naming.ServiceKey{Namespace: s.client.cfg.Namespace, Group: group}
	answer, err := s.call(ctx, wire.TypeServiceList, serviceRequest(svc, request{"pageNo": page, "pageSize": size, "selector": ""}))
	if err != nil {
		return nil, 0, err
	}
	var list struct {
		Count wire.Int   `json:"count"`
		Names []wire.Str `json:"serviceNames"`
	}
	if err := json.Unmarshal(answer.body, &list); err != nil {
		return nil, 0, fmt.Errorf("decode the answer to %s: %w", wire.TypeServiceList, err)
	}
	return texts(list.Names), int(list.Count), nil
}

func texts(list []wire.Str) []string {
	out := make([]string, len(list))
	for n, text := range list {
		out[n] = string(text)
	}
	return out
}

// processStart identifies this run of the process. All its clients share it, so that a new client
// does not end a drain.
var processStart = rand.Text()[:naming.StartLength] //nolint:gochecknoglobals // one value for the process

// withStart returns instances with the start marker, if the server has the ability. Such a server keeps
// the marker out of lists and limits; others would show it to every subscriber. A copy gets none, because it
// does not run in this process.
func (s *grpcSession) withStart(list []naming.Instance) []naming.Instance {
	if !s.abilities[naming.MetaStart] {
		return list
	}
	marked := make([]naming.Instance, len(list))
	for n, i := range list {
		marked[n] = i
		if i.IsCopy() {
			continue
		}
		marked[n].Metadata = map[string]string{naming.MetaStart: processStart}
		maps.Copy(marked[n].Metadata, i.Metadata) // the application may have a marker of its own
	}
	return marked
}
