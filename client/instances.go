package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"rollcall/internal/protocol/namingform"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// Register registers an instance, or changes the one that this client has registered with
// the same cluster, ip and port. An empty cluster means DEFAULT; start from
// [naming.NewInstance].
//
// The client registers an ephemeral instance again after every disconnect, until Deregister
// or Close. It sends several instances of one service as one batch. Register blocks until a
// server has accepted the instance. If ctx ends first, Register returns the error of ctx,
// and the client still registers the instance as soon as it is connected. If the server
// refuses it, the error is a [*ServerError], or is logged after the end of ctx, and the previous
// registration remains.
//
// A persistent instance (Ephemeral false) remains until it is deregistered, by any client.
// It is registered only once, and needs a connection.
func (c *Client) Register(ctx context.Context, svc naming.ServiceKey, i naming.Instance) error {
	key, err := c.checked(svc, &i)
	if err != nil {
		return fmt.Errorf("register in %s: %w", svc.Grouped(), err)
	}
	if !i.Ephemeral {
		err = c.persistent(ctx, wire.RegisterInstance, key, i)
	} else {
		err = c.redo.register(ctx, key, func(list []naming.Instance) []naming.Instance { return put(list, i) })
	}
	if err != nil {
		return fmt.Errorf("register %s in %s: %w", i.Key().Address(), key.Grouped(), err)
	}
	return nil
}

// RegisterBatch replaces all ephemeral instances that the client has in a service; an
// empty list deregisters them. It blocks and fails like Register.
func (c *Client) RegisterBatch(ctx context.Context, svc naming.ServiceKey, instances []naming.Instance) error {
	key, err := c.key(svc)
	var list []naming.Instance
	seen := make(map[naming.InstanceKey]bool, len(instances)) // put searches the whole list
	for n, i := range instances {
		if err == nil {
			_, err = c.checked(svc, &i)
		}
		if err == nil && !i.Ephemeral {
			err = errors.New("field Ephemeral is false: use Register for persistent instances")
		}
		if err != nil {
			err = fmt.Errorf("instances[%d]: %w", n, err)
			break
		}
		if seen[i.Key()] {
			list = put(list, i)
		} else {
			list, seen[i.Key()] = append(list, i), true
		}
	}
	if err == nil {
		err = c.redo.register(ctx, key, func([]naming.Instance) []naming.Instance { return list })
	}
	if err != nil {
		return fmt.Errorf("register %d instances in %s: %w", len(instances), svc.Grouped(), err)
	}
	return nil
}

// Deregister removes the instance that the client has registered with the same cluster, ip
// and port, if there is one. It blocks until a server has accepted that. If ctx ends first,
// Deregister returns the error of ctx, and the client still deregisters the instance as soon
// as it is connected.
func (c *Client) Deregister(ctx context.Context, svc naming.ServiceKey, i naming.Instance) error {
	key, err := c.checked(svc, &i)
	if err != nil {
		return fmt.Errorf("deregister from %s: %w", svc.Grouped(), err)
	}
	if !i.Ephemeral {
		err = c.persistent(ctx, wire.DeregisterInstance, key, i)
	} else {
		err = c.redo.register(ctx, key, func(list []naming.Instance) []naming.Instance {
			return slices.DeleteFunc(list, func(o naming.Instance) bool { return o.Key() == i.Key() })
		})
	}
	if err != nil {
		return fmt.Errorf("deregister %s from %s: %w", i.Key().Address(), key.Grouped(), err)
	}
	return nil
}

// Instances returns a service's instances. It does not block if the client is subscribed to
// the service or has a failover file for it. Otherwise it queries a server or, without a
// connection, returns the list that the disk cache had at the start. An unknown service has
// no instances. Errors are [ErrNotConnected], a [*ServerError], the end of ctx, [ErrClosed],
// or an invalid name.
func (c *Client) Instances(ctx context.Context, svc naming.ServiceKey, f naming.Filter) (Service, error) {
	key, err := c.key(svc)
	if err == nil {
		err = naming.CheckClusters(f.Clusters)
	}
	if err != nil {
		return Service{}, fmt.Errorf("list %s: %w", svc.Grouped(), err)
	}
	list := c.local(key, false)
	if list == nil {
		err = c.request(ctx, func(ctx context.Context, conn connection) (err error) {
			list, err = conn.query(ctx, key, f)
			return err
		})
		// The application may have subscribed meanwhile.
		if s := c.local(key, errors.Is(err, ErrNotConnected)); s != nil {
			list, err = s, nil
		}
	}
	if err != nil {
		return Service{}, fmt.Errorf("list %s: %w", key.Grouped(), err)
	}
	out := *list
	out.Instances = filter(f, list.Instances)
	return out, nil
}

// local returns a list without asking a server: of a subscription, from the failover files
// or, if disk is set, from the disk cache. It returns nil if there is none.
func (c *Client) local(key naming.ServiceKey, disk bool) *Service {
	if e := c.cache.find(key); e != nil {
		if now := e.shown.Load(); now != nil {
			return &now.service
		}
	}
	return c.cache.offline(key, disk)
}

// Services returns one page of the names of a group's services, unsorted and without the
// group, and the total number of services. An empty group means DEFAULT_GROUP. The first
// page is 1. It always queries a server; errors are those of Instances.
func (c *Client) Services(ctx context.Context, group string, page, size int) (names []string, count int, err error) {
	if group == "" {
		group = naming.DefaultGroup
	}
	if err := naming.CheckGroup(group); err != nil {
		return nil, 0, fmt.Errorf("list services: %w", err)
	}
	if page < 1 || size < 1 {
		return nil, 0, fmt.Errorf("list services: page is %d and size is %d: both must be above zero", page, size)
	}
	err = c.request(ctx, func(ctx context.Context, conn connection) (err error) {
		names, count, err = conn.services(ctx, group, page, size)
		return err
	})
	if err != nil {
		return nil, 0, fmt.Errorf("list services of %s: %w", group, err)
	}
	return names, count, nil
}

// checked completes and validates an instance and its service.
func (c *Client) checked(svc naming.ServiceKey, i *naming.Instance) (naming.ServiceKey, error) {
	key, err := c.key(svc)
	if err != nil {
		return key, err
	}
	if i.Cluster == "" {
		i.Cluster = naming.DefaultCluster
	}
	return key, naming.CheckInstance(i.Pack(), metadataLimit)
}

// metadataLimit is high, because the server may allow more than the default.
const metadataLimit = 1 << 20

// put replaces the instance with the same key, or adds it.
func put(list []naming.Instance, i naming.Instance) []naming.Instance {
	if n := slices.IndexFunc(list, func(o naming.Instance) bool { return o.Key() == i.Key() }); n >= 0 {
		list[n] = i
		return list
	}
	return append(list, i)
}

// request makes one call over the current connection. If the connection fails, it repeats
// the call once over the next one.
func (c *Client) request(ctx context.Context, call func(context.Context, connection) error) error {
	if c.closing.Err() != nil {
		return ErrClosed
	}
	ctx, cancel := context.WithTimeout(ctx, c.cfg.CallTimeout)
	defer cancel()
	conn := c.connector.current()
	if conn == nil {
		return ErrNotConnected
	}
	err := call(ctx, conn)
	if refusal, refused := errors.AsType[*ServerError](err); err == nil || final(err) || refused && refusal.Code != codeUnregistered {
		return err
	}
	conn.callFailed(err)
	if conn = c.connector.next(ctx, conn); conn == nil {
		return err
	}
	return call(ctx, conn)
}

// persistent makes one call for a persistent instance: over gRPC if the server supports
// that, else over HTTP.
func (c *Client) persistent(ctx context.Context, operation string, svc naming.ServiceKey, i naming.Instance) error {
	return c.request(ctx, func(ctx context.Context, conn connection) error {
		err := conn.persistent(ctx, operation, svc, i)
		if !errors.Is(err, ErrUnsupported) {
			return err
		}
		method := http.MethodPost
		if operation == wire.DeregisterInstance {
			method = http.MethodDelete
		}
		return c.call(ctx, conn.state().server, method, namingform.PathInstance, namingform.Instance(svc, i), nil)
	})
}
