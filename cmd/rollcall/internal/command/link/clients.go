package link

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/protocol/nacos"
	"rollcall/internal/text/address"
)

// remaining lists the applications that are connected to Nacos, in any namespace.
type remaining struct {
	Items   []nacos.Connection `json:"items"`
	Unknown []string           `json:"unknown"` // why there may be more
}

// remainingClients asks the nodes that the user has named, and the members of their cluster. It returns nil if the
// other side is Rollcall.
func (o *command) remainingClients(ctx context.Context, admin *admin.Client) *remaining {
	there := o.cfg.Sides[link.There]
	if !there.Nacos {
		return nil
	}
	r := &remaining{Items: []nacos.Connection{}, Unknown: []string{}}
	unknown := func(what string, err error) {
		if err != nil {
			r.Unknown = append(r.Unknown, fmt.Sprintf("%s: %v", what, o.source.Explain(err, "is an administrator")))
		}
	}
	nodes, err := nacos.New(admin.CallNacos).Nodes(ctx)
	unknown("the nodes of Nacos", err)
	for _, server := range withMembers(there.Servers, nodes) {
		there.Servers = []string{server}
		var found []nacos.Connection
		node, err := o.reach(ctx, there)
		if err == nil {
			found, err = nacos.New(node.CallNacos).Connections(ctx)
		}
		unknown("the clients of "+server, err)
		r.Items = append(r.Items, found...)
	}
	r.Items = slices.DeleteFunc(r.Items, func(c nacos.Connection) bool { return c.App == copies.App })
	slices.SortFunc(r.Items, func(a, b nacos.Connection) int {
		return cmp.Or(cmp.Compare(a.App, b.App), cmp.Compare(a.IP, b.IP), cmp.Compare(a.Version, b.Version))
	})
	r.Items = slices.Compact(r.Items) // an application has a connection for each module and namespace
	return r
}

// withMembers adds the members of a cluster to valid addresses, with the scheme and the context path of the first.
// A standalone server is not added, because its own address may be that of a container.
func withMembers(servers []string, nodes []nacos.Node) []string {
	servers = slices.Clone(servers)
	at, _ := address.Parse(servers[0])
	for _, n := range nodes {
		member := at.Scheme + "://" + n.Address + cmp.Or(at.Path, address.RootPath)
		if len(nodes) > 1 && !cli.NamesServer(servers, member) {
			servers = append(servers, member)
		}
	}
	return servers
}

func (r *remaining) write(w io.Writer) {
	if r == nil {
		return
	}
	for _, c := range r.Items {
		cli.Printf(w, "connected to Nacos: %s at %s (%s)\n", cmp.Or(c.App, "unnamed"), c.IP, c.Version)
	}
	count := link.Number(len(r.Items))
	for _, text := range r.Unknown {
		cli.Printf(w, "could not read %s\n", text)
		count = "unknown"
	}
	cli.Printf(w, "clients of Nacos in all namespaces, without links: %s\n", count)
}
