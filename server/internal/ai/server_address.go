package ai

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"rollcall/consistency"
	"rollcall/internal/ai/layout"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

// addressMark is the key in the metadata of a service that holds the fixed addresses of a version. Such a service ends
// with its version. Any other service belongs to the instances that register there.
const addressMark = "__nacos.ai.mcp.service__"

// placeEndpoint makes the description refer to the service that has the endpoints of the version.
func (d *serverDraft) placeEndpoint() error {
	if isLocal(d.Description) {
		return nil
	}
	svc := d.ownService()
	data := d.Endpoint.Object("data")
	switch {
	case d.Endpoint == nil && d.Mode != Release:
		return missing("endpointSpecification")
	case d.Endpoint == nil:
	case strings.EqualFold(d.Endpoint.Text("type"), endpointRef):
		for _, name := range []string{"groupName", "serviceName"} {
			if data.Text(name) == "" {
				return missing("endpointSpecification.data." + name)
			}
		}
		svc.Group = data.Text("groupName")
		svc.Name = data.Text("serviceName")
	default:
		if err := d.readAddress(data); err != nil {
			return err
		}
	}
	ref := serviceRef{svc.Namespace, svc.Group, svc.Name, data.Text("transportProtocol")}
	d.Description.set("remoteServerConfig", d.Description.Object("remoteServerConfig").with("serviceRef", ref))
	return naming.CheckKey(svc)
}

func (d *serverDraft) ownService() naming.ServiceKey {
	return layout.ServerService(d.Ref.Namespace, d.Ref.Name, d.version)
}

func (d *serverDraft) readAddress(data Object) error {
	if !data.has("address") || !data.has("port") {
		return missing("endpointSpecification.data.address or .port")
	}
	port, err := naming.ParsePort(cmp.Or(data.Text("port"), string(data["port"]))) // people also write a number
	if err != nil {
		return err
	}
	d.address, err = NewEndpoint(data.Text("address"), port)
	if err == nil {
		d.address.Ephemeral = false
	}
	return err
}

// checkAddress refuses a change of the fixed addresses that the caller may not make, or not alone.
func (ch change) checkAddress(d *serverDraft) error {
	if d.address == nil {
		return nil
	}
	if err := ch.who.Pass.Require(access.WriteService, d.ownService()); err != nil {
		return err
	}
	svc, _ := ch.registry.Service(d.ownService())
	removes := d.ReplaceAddress && len(svc.Instances) > 1
	if ch.hasAddress(d) && !removes {
		return nil
	}
	return ch.configs.CheckUnguarded(ch.entry.key) // an update of the address alone writes no configuration
}

// hasAddress reports whether the fixed address of a version, if it has one, is registered.
func (c *Catalog) hasAddress(d *serverDraft) bool {
	if d.address == nil {
		return true
	}
	svc, _ := c.registry.Service(d.ownService())
	return slices.ContainsFunc(svc.Instances, func(i *naming.Registration) bool { return i.Key() == d.address.Key() })
}

// registerAddress makes the fixed address of a version a persistent instance. Nodes do not probe it unless an operator
// adds a check, because it may be that of another company.
func (c *Catalog) registerAddress(ctx context.Context, d *serverDraft) error {
	if d.address == nil {
		return nil
	}
	svc := d.ownService()
	// Two writers would remove each other's address if they looked after their own registration.
	before, _ := c.registry.Service(svc)
	err := c.registry.CreateService(ctx, svc, naming.Settings{
		Kind: naming.KindOf(false), Metadata: map[string]string{addressMark: "true"},
		Selector: naming.Selector{Type: "none"},
	})
	if e, ok := errors.AsType[*naming.InvalidError](err); ok && e.Fault == naming.FaultServiceExists {
		err = nil
	}
	if stored, _ := c.registry.Service(svc); err == nil && stored.Clusters[d.address.Cluster] == nil {
		unchecked := *naming.DefaultClusterSettings()
		unchecked.Checker = naming.Checker{Type: naming.CheckNone}
		err = c.registry.UpdateCluster(ctx, svc, d.address.Cluster, unchecked, naming.TLSChoice{})
	}
	if err == nil && !c.hasAddress(d) {
		err = c.registry.RegisterAddress(ctx, svc, d.address)
	}
	if err != nil || !d.ReplaceAddress {
		return err
	}
	return c.removeAddresses(ctx, svc, before.Instances, d.address.Key())
}

func (c *Catalog) holdsAddresses(svc naming.ServiceKey) bool {
	stored, _ := c.registry.Service(svc)
	return stored.Settings != nil && stored.Settings.Metadata[addressMark] != ""
}

// removeAddresses deregisters some instances of a service, except one.
func (c *Catalog) removeAddresses(
	ctx context.Context, svc naming.ServiceKey, instances []*naming.Registration, except naming.InstanceKey,
) error {
	for _, i := range instances {
		if i.Key() == except {
			continue
		}
		err := c.registry.DeregisterAddress(ctx, svc, false, i.Key())
		if err != nil && !errors.Is(err, consistency.ErrConflict) { // a later request has decided about that one
			return err
		}
	}
	return nil
}

func (c *Catalog) removeServices(ctx context.Context, services []naming.ServiceKey) error {
	for _, svc := range services {
		stored, _ := c.registry.Service(svc)
		if err := c.removeAddresses(ctx, svc, stored.Instances, naming.InstanceKey{}); err != nil {
			return err
		}
		if err := c.registry.DeleteService(ctx, svc); err != nil {
			return err
		}
	}
	return nil
}
