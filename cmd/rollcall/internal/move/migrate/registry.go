package migrate

import (
	"context"
	"fmt"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

// registry is one side of a migration.
type registry struct {
	*admin.Client
	api      *nacos.Client
	address  string
	rollcall bool
}

// openNacos finds out which endpoints a server has.
func openNacos(ctx context.Context, admin *admin.Client, address string) (*registry, error) {
	g := &registry{Client: admin, api: nacos.New(admin.CallNacos), address: address}
	if _, err := g.api.Namespaces(ctx); err != nil {
		return nil, fmt.Errorf("read the namespaces of the Nacos server: %w", err)
	}
	_, err := admin.All(ctx, endpoint.ListNamespaces, api.Page{})
	g.rollcall = err == nil
	return g, nil
}

// service is a service as an operator sees it, with overrides applied to its instances.
type service struct {
	key       naming.ServiceKey
	exists    bool
	ephemeral bool
	settings  nacos.Settings
	clusters  map[string]cluster
	instances map[naming.InstanceKey]naming.Instance // without the copies of a link
	copies    map[naming.InstanceKey]bool
}

type cluster nacos.Cluster

// readService reads a service that the server lists.
func (g *registry) readService(ctx context.Context, k naming.ServiceKey) (service, error) {
	read, err := g.api.Service(ctx, k)
	s := service{
		key: k, exists: true, ephemeral: read.Ephemeral, settings: read.Settings,
		clusters: make(map[string]cluster), instances: make(map[naming.InstanceKey]naming.Instance),
		copies: make(map[naming.InstanceKey]bool),
	}
	for name, c := range read.Clusters {
		s.clusters[name] = cluster(c)
	}
	for _, i := range read.Instances {
		if i.IsCopy() {
			s.copies[i.Key()] = true
		} else {
			s.instances[i.Key()] = i
		}
	}
	return s, err
}

func (g *registry) writeSettings(ctx context.Context, s service, exists bool) error {
	return g.api.WriteService(ctx, s.key, s.settings, s.ephemeral, exists)
}
