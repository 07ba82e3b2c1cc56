package soak

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"rollcall/api"
	"rollcall/client"
	"rollcall/integration"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// stay is the time for which a visiting client or viewer remains: enough for a heartbeat.
const stay = 6 * time.Second

// popular is the service that all visiting clients provide and subscribe to.
const popular = "orders"

func nameOf(svc naming.ServiceKey) api.ServiceName {
	return api.ServiceName{Namespace: svc.Namespace, Group: svc.Group, Service: svc.Name}
}

// subscribed runs fn while a client counts the healthy instances of a service.
func subscribed(ctx context.Context, sdk *client.Client, svc naming.ServiceKey, fn func(count *seen[int]) error) error {
	var count seen[int]
	s, err := sdk.Subscribe(ctx, svc, naming.Filter{HealthyOnly: true}, func(c client.Change) { count.set(len(c.Service.Instances)) })
	if err != nil {
		return err
	}
	defer s.Close()
	return fn(&count)
}

// visit is the life of an application: it logs in, subscribes, registers, stays, and ends.
func (c *cluster) visit(mode client.Mode) round {
	return func(ctx context.Context) error {
		own, i := c.service("visitor"), c.instance()
		sdk, err := c.connect(ctx, c.any(), mode, own.Name)
		if err != nil {
			return err
		}
		err = subscribed(ctx, sdk, own, func(count *seen[int]) error {
			return steps(
				func() error {
					return errorOf(sdk.Subscribe(ctx, keyOf(popular), naming.Filter{}, func(client.Change) {}))
				},
				func() error { return sdk.Register(ctx, keyOf(popular), i) },
				func() error { return sdk.Register(ctx, own, i) },
				count.becomes(ctx, 1))
		})
		pause(ctx, stay)
		return errors.Join(err, sdk.Close())
	}
}

// loseConnection ends a connection that has an instance, a subscription and a listener.
func (c *cluster) loseConnection(ctx context.Context) error {
	svc, i := c.service("lost"), c.instance()
	return subscribed(ctx, c.any().resident, svc, func(count *seen[int]) error {
		conn, err := integration.TryConnect(c.any().GRPCAddr(), integration.WithLogin(c.secret), integration.WithClientIP(i.IP))
		if err != nil {
			return err
		}
		type fields = integration.Fields
		err = steps(
			func() error {
				return accepted(conn.TryRegister(integration.Service{Name: svc.Name}, integration.Instance(i.IP, i.Port)))
			},
			func() error {
				return accepted(conn.TryCall("SubscribeServiceRequest", fields{"groupName": svc.Group, "serviceName": c.name("absent"), "subscribe": true}))
			},
			func() error {
				return accepted(conn.TryCall("ConfigBatchListenRequest", fields{
					"listen": true, "configListenContexts": []fields{{"group": svc.Group, "dataId": c.name("absent"), "md5": ""}},
				}))
			},
			count.becomes(ctx, 1))
		conn.Close()
		if err != nil {
			return err
		}
		return count.becomes(ctx, 0)()
	})
}

func accepted(reply integration.Reply, err error) error {
	if err == nil && !reply.Success {
		return errors.New(reply.Body)
	}
	return err
}

// expire registers over HTTP, and sends no heartbeat.
func (c *cluster) expire(ctx context.Context) error {
	svc, i := c.service("expiring"), c.instance()
	i.Metadata = map[string]string{"preserved.heart.beat.interval": "1000", "preserved.heart.beat.timeout": "3000", "preserved.ip.delete.timeout": "4000"}
	return subscribed(ctx, c.any().resident, svc, func(count *seen[int]) error {
		return steps(func() error { return c.any().admin.Register(ctx, svc, i) }, count.becomes(ctx, 1), count.becomes(ctx, 0))
	})
}

// batch makes most of the events. Its long name lets their files rotate every few minutes.
func (c *cluster) batch(ctx context.Context) error {
	svc, provider := c.service(strings.Repeat("batch", 80)), c.any().resident
	instances := make([]naming.Instance, 50)
	for k := range instances {
		instances[k] = c.instance()
	}
	return subscribed(ctx, c.any().resident, svc, func(count *seen[int]) error {
		err := steps(func() error { return provider.RegisterBatch(ctx, svc, instances) }, count.becomes(ctx, len(instances)))
		return errors.Join(err, provider.RegisterBatch(ctx, svc, nil))
	})
}

// registered runs fn while a new instance of a service exists.
func (c *cluster) registered(ctx context.Context, svc naming.ServiceKey, fn func(naming.Instance) error) error {
	provider, i := c.any().resident, c.instance()
	err := steps(func() error { return provider.Register(ctx, svc, i) }, func() error { return fn(i) })
	return errors.Join(err, provider.Deregister(ctx, svc, i))
}

func (c *cluster) fuzzyWatch(ctx context.Context) error {
	var count seen[int]
	svc := c.service("matched")
	watch, err := c.any().resident.Watch(ctx, svc.Group, svc.Name+"*", func(c client.ServicesChange) { count.set(len(c.Services)) })
	if err != nil {
		return err
	}
	defer watch.Close()
	return c.registered(ctx, svc, func(naming.Instance) error { return count.becomes(ctx, 1)() })
}

// persistent runs fn while a service has a persistent instance at a server of the test.
func (c *cluster) persistent(ctx context.Context, svc naming.ServiceKey, at *httptest.Server, fn func(count *seen[int]) error) error {
	address := at.Listener.Addr().(*net.TCPAddr)
	i := naming.NewInstance(address.IP.String(), address.Port)
	i.Ephemeral = false
	return subscribed(ctx, c.any().resident, svc, func(count *seen[int]) error {
		defer cleanUp(func(ctx context.Context) error { return c.any().admin.RemoveHTTPInstance(ctx, svc, i.Key()) })
		return steps(func() error { return c.any().admin.Register(ctx, svc, i) }, count.becomes(ctx, 1), func() error { return fn(count) })
	})
}

func (c *cluster) persist(ctx context.Context) error {
	return c.persistent(ctx, c.service("persistent"), c.target, func(*seen[int]) error {
		pause(ctx, stay)
		return nil
	})
}

// check lets the target of an HTTP check fail and recover.
func (c *cluster) check(ctx context.Context) error {
	var failing atomic.Bool
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if failing.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer target.Close()
	svc := c.service("checked")
	return c.persistent(ctx, svc, target, func(count *seen[int]) error {
		failing.Store(true)
		settings := api.CheckChange{Type: new("HTTP"), Path: new("/"), IntervalMs: new(int32(500)), Rise: new(1), Fall: new(1), Strict: new(true)}
		err := steps(
			func() error {
				return errorOf(c.any().admin.Call(ctx, endpoint.ChangeCheckSettings,
					api.CheckTarget{Force: true, ServiceName: nameOf(svc)},
					settings))
			},
			count.becomes(ctx, 0))
		if failing.Store(false); err != nil {
			return err
		}
		return count.becomes(ctx, 1)()
	})
}

// drain takes an instance out of traffic and back, and leaves an override to expire.
func (c *cluster) drain(ctx context.Context) error {
	svc, admin := c.service("drained"), c.any().admin
	return subscribed(ctx, c.any().resident, svc, func(count *seen[int]) error {
		return c.registered(ctx, svc, func(i naming.Instance) error {
			filter := api.InstanceFilter{ServiceName: nameOf(svc), Address: i.IP}
			target := api.DrainTarget{InstanceFilter: filter}
			return steps(
				count.becomes(ctx, 1),
				func() error {
					return await(ctx, func() error { // until the instance has reached this node
						return errorOf(admin.ChangeInstances(ctx, api.InstanceTarget{InstanceFilter: filter}, api.InstanceChange{Weight: new(2.0)}))
					})
				},
				func() error {
					return errorOf(admin.DrainInstances(ctx, api.DrainQuery{DrainTarget: target, For: "1m", Settle: "0s", Force: true}))
				},
				count.becomes(ctx, 0),
				func() error { return errorOf(admin.UndrainInstances(ctx, api.UndrainQuery{DrainTarget: target})) },
				count.becomes(ctx, 1))
		})
	})
}

// resolve asks for a new service before and after its registration, over UDP or TCP.
func (c *cluster) resolve(ctx context.Context) error {
	svc, server := c.service("resolved"), dnsAddr(c.any().Node)
	resolver := dns.Client{Net: []string{"udp", "tcp"}[rand.IntN(2)], Timeout: patience}
	ask := func(kind uint16, records int) error {
		answer, _, err := resolver.ExchangeContext(ctx, new(dns.Msg).SetQuestion(svc.Name+".svc.rollcall.", kind), server)
		if err == nil && len(answer.Answer) != records {
			err = fmt.Errorf("%d records instead of %d", len(answer.Answer), records)
		}
		return err
	}
	if err := ask(dns.TypeA, 0); err != nil {
		return err
	}
	return c.registered(ctx, svc, func(naming.Instance) error {
		return await(ctx, func() error { return errors.Join(ask(dns.TypeA, 1), ask(dns.TypeSRV, 1)) })
	})
}
