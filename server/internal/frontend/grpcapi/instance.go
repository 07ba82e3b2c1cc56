package grpcapi

import (
	"context"
	"errors"
	"fmt"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/service/reach"
)

func (s *Server) instance(ctx context.Context, c *call, body []byte) *wire.Payload {
	var q wire.InstanceRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	svc := q.Key()
	if answer := blank(svc); answer != nil {
		return answer
	}
	switch q.Type {
	case wire.RegisterInstance:
		if q.Instance == nil {
			return wire.ErrorAnswer(400, 400, "Instance can not be null.")
		}
		i := reach.Verify(q.Instance.Naming(true).Pack(), c.from, c.via)
		c.noteReturn(svc, i)
		if err := c.change(svc, func() error { return c.registry.Register(ctx, svc, c.id, i) }); err != nil {
			return s.refuseInstance(c, err)
		}
		c.publisher.Store(c.pass.Caller())
	case wire.DeregisterInstance:
		var k naming.InstanceKey
		if q.Instance != nil {
			var err error
			if k, err = c.deregistered(svc, q.Instance); err != nil {
				return s.refuse(c, wire.TypeInstanceAnswer, err, nil)
			}
		}
		deregister := func() error { return c.registry.Deregister(ctx, svc, c.id, k) }
		err := c.change(svc, deregister)
		if errors.Is(err, errGone) && c.naming { // the application has exited while the request waited
			err = deregister()
		}
		if err != nil {
			return s.refuse(c, wire.TypeInstanceAnswer, err, nil)
		}
	default:
		return unsupported(q.Type)
	}
	c.accepted = true
	return wire.InstanceAnswer(wire.TypeInstanceAnswer, string(q.Type))
}

// deregistered returns the address that a deregistration names, spelled as it is registered. Address
// and cluster may be missing.
func (c *call) deregistered(svc naming.ServiceKey, i *wire.Instance) (k naming.InstanceKey, err error) {
	k.Port = int(i.Port)
	if i.IP != "" {
		if k.IP, err = naming.RegisteredIP(c.registry, svc, string(i.IP), k.Port); err != nil {
			return k, err
		}
	}
	if err := naming.CheckPort(k.Port); err != nil {
		return k, err
	}
	return k, naming.CheckClusters(string(i.ClusterName))
}

// refuseInstance returns the answer to a refused registration. Only an invalid parameter or
// weight gets an InstanceResponse.
func (s *Server) refuseInstance(c *call, err error) *wire.Payload {
	c.failure = err
	var invalid *naming.InvalidError
	if errors.As(err, &invalid) && invalid.Fault == naming.FaultWeight {
		return wire.Failed(wire.TypeInstanceAnswer, nacos.Text(invalid), nil)
	}
	return s.refuse(c, wire.TypeInstanceAnswer, err, nil)
}

func unsupported(typ wire.Str) *wire.Payload {
	if typ == "" {
		return wire.ErrorAnswer(400, 400, "Unsupported request type: Param 'type' is required.")
	}
	return wire.ErrorAnswer(400, 400, "Unsupported request type "+string(typ))
}

func (s *Server) batchInstance(ctx context.Context, c *call, body []byte) *wire.Payload {
	var q wire.BatchInstanceRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	svc := q.Key()
	if answer := blank(svc); answer != nil {
		return answer
	}
	if q.Type != wire.BatchRegisterInstance {
		return unsupported(q.Type)
	}
	if q.Instances == nil {
		return wire.ErrorAnswer(500, 400, "Param 'instances' is required: a list, which may be empty.")
	}
	instances := make([]*naming.Registration, 0, len(*q.Instances))
	for n, i := range *q.Instances {
		if i == nil {
			return wire.Failed(wire.TypeBatchAnswer, fmt.Sprintf("Param check invalid:instances[%d] is null.", n), nil)
		}
		instances = append(instances, reach.Verify(withOwner(i.Naming(true).Pack(), c.pass.Caller()), c.from, c.via))
	}
	c.noteReturn(svc, instances...)
	err := c.change(svc, func() error { return c.registry.RegisterBatch(ctx, svc, c.id, instances) })
	if err == nil {
		err = s.withdrawReplaced(ctx, c, svc)
	}
	if err != nil {
		return s.refuseOwn(c, wire.TypeBatchAnswer, err)
	}
	c.publisher.Store(c.pass.Caller())
	c.accepted = true
	return wire.InstanceAnswer(wire.TypeBatchAnswer, string(q.Type))
}

// refuseOwn returns an answer that has the response type of the request for every invalid
// value.
func (s *Server) refuseOwn(c *call, typ string, err error) *wire.Payload {
	c.failure = err
	var invalid *naming.InvalidError
	if errors.As(err, &invalid) && invalid.Fault != naming.FaultKind && invalid.Fault != naming.FaultParam {
		return wire.Failed(typ, nacos.Text(invalid), nil)
	}
	return s.refuse(c, typ, err, nil)
}

func (s *Server) persistentInstance(ctx context.Context, c *call, body []byte) *wire.Payload {
	var q wire.InstanceRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	svc := q.Key()
	if answer := blank(svc); answer != nil {
		return answer
	}
	if q.Type != wire.RegisterInstance && q.Type != wire.DeregisterInstance {
		return unsupported(q.Type)
	}
	if q.Instance == nil {
		return wire.ErrorAnswer(500, 400, "Param 'instance' is required.")
	}
	i := q.Instance.Naming(false).Pack()
	var k naming.InstanceKey
	var err error
	if q.Type == wire.RegisterInstance {
		err = c.registry.RegisterAddress(ctx, svc, i)
	} else if k, err = c.deregistered(svc, q.Instance); err == nil {
		err = c.registry.DeregisterAddress(ctx, svc, false, k)
	}
	c.audit(string(q.Type), svc.String()+" "+i.Key().Address(), err)
	if err != nil {
		return s.refuseOwn(c, wire.TypeInstanceAnswer, err)
	}
	c.accepted = true
	return wire.InstanceAnswer(wire.TypeInstanceAnswer, string(q.Type))
}
