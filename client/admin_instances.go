package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

// Instances returns the enabled instances of a service; clusters is a comma separated list,
// empty for all.
func (c *Admin) Instances(ctx context.Context, svc naming.ServiceKey, clusters string, healthyOnly bool) (Listing, error) {
	var s Listing
	err := c.call(ctx, http.MethodGet, "/nacos"+pathList, listQuery(svc, naming.Filter{Clusters: clusters, HealthyOnly: healthyOnly}), &s)
	return s, err
}

// Instance returns an instance with the overrides of operators, also a disabled one.
func (c *Admin) Instance(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) (ListedInstance, error) {
	var answer struct{ Data ListedInstance }
	err := c.call(ctx, http.MethodGet, "/nacos/v3/admin/ns/instance", addressQuery(svc, k), &answer)
	return answer.Data, err
}

// Services returns one page of the names of a group's services, and the total number of
// services. The first page is 1.
func (c *Admin) Services(ctx context.Context, namespace, group string, page, size int) (names []string, count int, err error) {
	var list struct {
		Count int      `json:"count"`
		Doms  []string `json:"doms"`
	}
	err = c.call(ctx, http.MethodGet, "/nacos"+pathServices, pageQuery(namespace, group, page, size), &list)
	return list.Doms, list.Count, err
}

// Register registers an instance over HTTP. An ephemeral instance expires without calls of
// Beat.
func (c *Admin) Register(ctx context.Context, svc naming.ServiceKey, i naming.Instance) error {
	if err := checkEncoding(i.Metadata); err != nil {
		return err
	}
	return c.call(ctx, http.MethodPost, "/nacos"+pathInstance, instanceQuery(svc, i), nil)
}

// Deregister removes an instance that was registered over HTTP. It fails if there is none. Only
// Rollcall supports it.
func (c *Admin) Deregister(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) error {
	return c.call(ctx, http.MethodDelete, "/rollcall/v1/instance", addressQuery(svc, k), nil)
}

// DeregisterInstance removes an instance that was registered over HTTP, if it is of the kind that
// i.Ephemeral names. An unknown instance is no error. Nacos supports it, too.
func (c *Admin) DeregisterInstance(ctx context.Context, svc naming.ServiceKey, i naming.Instance) error {
	return c.call(ctx, http.MethodDelete, "/nacos"+pathInstance, instanceQuery(svc, i), nil)
}

// Beat sends a heartbeat for an ephemeral instance, which also registers an unknown one. It
// returns the time until the next heartbeat.
func (c *Admin) Beat(ctx context.Context, svc naming.ServiceKey, i naming.Instance) (time.Duration, error) {
	if err := checkEncoding(i.Metadata); err != nil {
		return 0, err
	}
	q := serviceQuery(svc)
	q.Set("beat", heartbeatJSON(svc, i, i.BeatInterval(naming.DefaultBeatInterval)))
	var answer struct {
		IntervalMs int64 `json:"clientBeatInterval"`
	}
	err := c.call(ctx, http.MethodPut, "/nacos"+pathBeat, q, &answer)
	return time.Duration(answer.IntervalMs) * time.Millisecond, err
}

// Checks returns the state of the health checks of persistent instances. An empty name
// selects all services of a namespace, an empty key all. Only Rollcall supports it.
func (c *Admin) Checks(ctx context.Context, svc naming.ServiceKey) (api.Checks, error) {
	q := url.Values{}
	if svc.Name != "" {
		q = serviceQuery(svc)
	} else if svc.Namespace != "" {
		q.Set("namespaceId", svc.Namespace)
	}
	var out api.Checks
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/checks", q, &out)
	return out, err
}
