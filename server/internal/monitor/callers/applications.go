package callers

import (
	"context"
	"maps"
	"net"
	"regexp"
	"slices"

	"rollcall/api"
	"rollcall/server/internal/cluster/fanout"
)

// connectionID matches the id of a gRPC connection: time_ip_port.
var connectionID = regexp.MustCompile(`^\d+_(.+)_(\d+)$`)

// AddressOf returns the address of the client in the id of a gRPC connection. It is empty for another text.
func AddressOf(id string) string {
	parts := connectionID.FindStringSubmatch(id)
	if parts == nil {
		return ""
	}
	return net.JoinHostPort(parts[1], parts[2])
}

// Applications knows the applications behind the connections of all nodes. Safe for concurrent use.
type Applications struct {
	names fanout.Question[[]string, map[string]string]
}

// NewApplications registers its question, which local answers for this node: it returns the names of the
// connections that it knows, by id. Call it before the node starts.
func NewApplications(nodes *fanout.Nodes, local func(ids []string) map[string]string) *Applications {
	return &Applications{fanout.Register(nodes, "applications", func(_ context.Context, ids []string) (map[string]string, error) {
		return local(ids), nil
	})}
}

// Name sets the application of the events whose actor is a connection that some node knows. It does not ask
// the nodes that the page lacks.
func (a *Applications) Name(ctx context.Context, page *api.Events) {
	names := make(map[string]string)
	for _, e := range page.Items {
		if connectionID.MatchString(e.Actor) {
			names[e.Actor] = ""
		}
	}
	if len(names) == 0 {
		return
	}
	answers, _ := a.names.AskExcept(ctx, fanout.Timeout, slices.Collect(maps.Keys(names)), page.Missing)
	for _, answer := range answers {
		maps.Copy(names, answer.Value)
	}
	for n := range page.Items {
		page.Items[n].App = names[page.Items[n].Actor]
	}
}
