package client

import (
	"context"
	"maps"
	"slices"

	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

type (
	// NacosAccounts are the Users of a Nacos server with their Roles and Permissions.
	NacosAccounts = nacos.Accounts
	// NacosConfig is a configuration of a Nacos server, with its Content and attributes.
	NacosConfig = nacos.Config
	// NacosReader reads the configurations of one namespace of a Nacos server. Call List first, and not concurrently
	// with Read, Beta, Changed or CompareAndSet.
	NacosReader = nacos.Reader
)

// Nacos reads the accounts of a Nacos server. The token must be that of its administrator.
func (c *Admin) Nacos(ctx context.Context) (out NacosAccounts, err error) {
	return nacos.New(c.CallNacos).Accounts(ctx)
}

// NacosReader returns a reader for a namespace.
func (c *Admin) NacosReader(namespace string) *NacosReader {
	patient, h := *c, *c.http
	h.Timeout, patient.http = nacosTimeout, &h
	transport := &nacos.Transport{Server: c.base.Host, Call: patient.callNacos, RPC: c.configRPC}
	return nacos.New(patient.CallNacos).Reader(transport, namespace)
}

// NacosConfigs reads the configurations of a namespace of a Nacos server that are not known yet, and calls
// fn for each.
func (c *Admin) NacosConfigs(ctx context.Context, namespace string, known map[naming.ServiceKey]string, fn func(naming.ServiceKey, NacosConfig)) error {
	r := c.NacosReader(namespace)
	all, err := r.List(ctx)
	if err != nil {
		return err
	}
	for k := range known {
		delete(all, k)
	}
	return readEach(ctx, r, slices.Collect(maps.Keys(all)), fn)
}

// ChangedNacosConfigs waits until configurations of a Nacos server have other checksums than known, but not
// for more than ten seconds, and calls fn for each.
func (c *Admin) ChangedNacosConfigs(ctx context.Context, namespace string, known map[naming.ServiceKey]string, fn func(naming.ServiceKey, NacosConfig)) error {
	r := c.NacosReader(namespace)
	changed, err := r.Changed(ctx, known)
	if err != nil {
		return err
	}
	return readEach(ctx, r, changed, fn)
}

func readEach(ctx context.Context, r *NacosReader, keys []naming.ServiceKey, fn func(naming.ServiceKey, NacosConfig)) error {
	for _, k := range keys {
		one, err := r.Read(ctx, k)
		if err != nil {
			return err
		}
		fn(k, one)
	}
	return nil
}
