package sdk

import (
	"context"
	"errors"
	"strings"
	"testing"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/naming"
)

// Rollcall's own client in the tests of the official SDKs, over gRPC and over HTTP.

type sdkClient struct {
	*client.Client
	t *testing.T
}

func makerOf(mode client.Mode) sdkMaker {
	return func(t *testing.T, n *Node, namespace string) sdk {
		t.Helper()
		return sdkClient{DialClient(t, mode, namespace, n), t}
	}
}

func (c sdkClient) ctx() context.Context {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.t.Context()), Soon)
	c.t.Cleanup(cancel)
	return ctx
}

func (i sdkInstance) naming() (naming.ServiceKey, naming.Instance) {
	out := naming.NewInstance(i.ip, i.port)
	out.Cluster, out.Weight, out.Metadata, out.Ephemeral = i.cluster, i.weight, i.metadata, !i.persistent
	return naming.ServiceKey{Group: i.group, Name: i.service}, out
}

func (c sdkClient) register(i sdkInstance) error {
	svc, instance := i.naming()
	return c.Register(c.ctx(), svc, instance)
}

func (c sdkClient) deregister(i sdkInstance) error {
	svc, instance := i.naming()
	return c.Deregister(c.ctx(), svc, instance)
}

func (c sdkClient) list(service, group string, f naming.Filter) ([]Host, error) {
	svc := naming.ServiceKey{Group: group, Name: service}
	if _, err := c.Picker(c.ctx(), svc, ""); err != nil { // the tests expect a cached list
		return nil, err
	}
	s, err := c.Instances(c.ctx(), svc, f)
	return hostsOfClient(s), err
}

func (c sdkClient) all(service, group string, clusters ...string) ([]Host, error) {
	return c.list(service, group, naming.Filter{Clusters: strings.Join(clusters, ",")})
}

func (c sdkClient) healthy(service, group string, clusters ...string) ([]Host, error) {
	return c.list(service, group, naming.Filter{Clusters: strings.Join(clusters, ","), HealthyOnly: true})
}

func (c sdkClient) one(service, group string) (Host, error) {
	svc := naming.ServiceKey{Group: group, Name: service}
	i, err := c.Select(c.ctx(), svc, "")
	if err != nil {
		return Host{}, err
	}
	return hostsOfClient(client.Service{Key: svc, Instances: []*naming.Instance{i}})[0], nil
}

func (c sdkClient) subscribe(service, group string, clusters []string, fn func([]Host)) error {
	_, err := c.Subscribe(c.ctx(), naming.ServiceKey{Group: group, Name: service}, naming.Filter{Clusters: strings.Join(clusters, ",")},
		func(change client.Change) { fn(hostsOfClient(change.Service)) })
	return err
}

func (c sdkClient) services(group string, page, size int) (count int, names []string, err error) {
	names, count, err = c.Services(c.ctx(), group, page, size)
	return count, names, err
}

func hostsOfClient(s client.Service) []Host {
	hosts := make([]Host, 0, len(s.Instances))
	for _, i := range s.Instances {
		hosts = append(hosts, Host{
			InstanceID: i.InstanceID(s.Key), IP: i.IP, Port: i.Port, Weight: i.Weight, Healthy: i.Healthy, Enabled: i.Enabled,
			Ephemeral: i.Ephemeral, ClusterName: i.Cluster, ServiceName: s.Key.Grouped(), Metadata: i.Metadata,
		})
	}
	return hosts
}

// clientStories runs the tests of all SDKs in one mode.
func clientStories(t *testing.T, mode client.Mode) {
	t.Helper()
	for name, story := range map[string]func(*testing.T, sdkMaker){
		"Life": sdkLife, "Subscription": sdkSubscription, "ClustersAndGroups": sdkClustersAndGroups, "Namespaces": sdkNamespaces,
		"Services": sdkServices, "Persistent": sdkPersistent, "Restart": sdkRestart,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story(t, makerOf(mode))
		})
	}
}

func TestClient_StoriesOverGRPC(t *testing.T) {
	t.Parallel()
	clientStories(t, client.ModeGRPC)
}

func TestClient_StoriesOverHTTP(t *testing.T) {
	t.Parallel()
	clientStories(t, client.ModeHTTP)
}

var errIncomplete = errors.New("incomplete")
