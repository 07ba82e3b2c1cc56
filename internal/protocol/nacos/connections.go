package nacos

import (
	"cmp"
	"context"
	"strings"
)

// Connection is an application that is connected to a node.
type Connection struct {
	IP      string `json:"ip"`
	App     string `json:"app"`     // empty: unknown
	Version string `json:"version"` // of its SDK, or "HTTP"
}

// Node is a member of a cluster.
type Node struct{ Address string }

// Nodes returns the members of the cluster, with the addresses that they know each other by.
func (c *Client) Nodes(ctx context.Context) ([]Node, error) {
	return unpaged[Node](ctx, c, "/v1/core/cluster/nodes", "/v3/admin/core/cluster/node/list")
}

// ClientIDs returns the clients of services: ip:port#true over HTTP, ip:port#false for a persistent instance, and
// otherwise the id of a gRPC connection. It has the publishers of all nodes.
func (c *Client) ClientIDs(ctx context.Context) ([]string, error) {
	return unpaged[string](ctx, c, "/v2/ns/client/list", "/v3/admin/ns/client/list")
}

// Connections returns the gRPC clients of this node, and those that register or subscribe over HTTP.
func (c *Client) Connections(ctx context.Context) (all []Connection, err error) {
	var byID map[string]struct {
		MetaInfo struct {
			ClientIP, AppName, Version string
			ClusterSource              bool
		}
	}
	err = c.either(func(d dialect) error {
		if d == v1 {
			return c.get(ctx, "/v2/core/loader/current", nil, &byID)
		}
		return c.get(ctx, "/v3/admin/core/loader/current", nil, &struct{ Data any }{&byID})
	})
	if err != nil || byID == nil {
		return nil, cmp.Or(err, errNoList)
	}
	for id, connection := range byID {
		m := connection.MetaInfo
		if m.AppName == "-" || m.AppName == "unknown" { // the defaults of the server and of the Java SDK
			m.AppName = ""
		}
		if parts := strings.Split(id, "_"); m.ClientIP == "" && len(parts) == 3 { // time_ip_port
			m.ClientIP = parts[1]
		}
		if !m.ClusterSource {
			all = append(all, Connection{m.ClientIP, m.AppName, m.Version})
		}
	}
	ids, err := c.ClientIDs(ctx)
	for _, id := range ids {
		if port := strings.LastIndex(id, ":"); port > 0 && strings.HasSuffix(id, "#true") {
			all = append(all, Connection{IP: id[:port], Version: "HTTP"})
		}
	}
	return all, err
}
