package admin

import (
	"context"

	"rollcall/internal/protocol/nacos"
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
func (c *Client) Nacos(ctx context.Context) (out NacosAccounts, err error) {
	return nacos.New(c.CallNacos).Accounts(ctx)
}

// NacosReader returns a reader for a namespace.
func (c *Client) NacosReader(namespace string) *NacosReader {
	patient, h := *c, *c.http
	h.Timeout, patient.http = nacosTimeout, &h
	transport := &nacos.Transport{Server: c.base.Host, Call: patient.callNacos, RPC: c.configRPC}
	return nacos.New(patient.CallNacos).Reader(transport, namespace)
}
