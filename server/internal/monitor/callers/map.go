package callers

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/paging"
)

// maxEdges bounds a map. An application with many interfaces has an edge from each to each that it calls.
const maxEdges = 20_000

// edge is an [api.Edge] with the names of its ends. Without From it counts all clients of a service.
type edge struct {
	From    api.Neighbor `json:",omitzero"`
	To      naming.ServiceKey
	Clients int
}

// edgeCounts has the clients of edges. It numbers their ends, because there can be a hundred edges for each.
type edgeCounts struct {
	ends    []api.Neighbor
	numbers map[api.Neighbor]int32
	clients map[[2]int32]int // by From and To
}

// everybody is the number of the zero [api.Neighbor].
const everybody = 0

func newEdgeCounts() *edgeCounts {
	return &edgeCounts{ends: make([]api.Neighbor, 1), numbers: map[api.Neighbor]int32{{}: everybody}, clients: make(map[[2]int32]int)}
}

func (c *edgeCounts) number(end api.Neighbor) int32 {
	n, known := c.numbers[end]
	if !known {
		n = int32(len(c.ends)) //nolint:gosec // far fewer
		c.ends, c.numbers[end] = append(c.ends, end), n
	}
	return n
}

// largest returns the totals, and the edges with the most clients.
func (c *edgeCounts) largest() (out []edge, truncated bool) {
	type counted struct {
		from, to int32
		clients  int
	}
	rank := c.ranks()
	first := paging.NewFirst(maxEdges, func(a, b counted) int {
		return cmp.Or(b.clients-a.clients, rank[a.to]-rank[b.to], rank[a.from]-rank[b.from])
	})
	for ends, clients := range c.clients {
		if ends[0] == everybody {
			out = append(out, edge{To: serviceOf(c.ends[ends[1]]), Clients: clients})
		} else {
			first.Add(counted{ends[0], ends[1], clients})
		}
	}
	truncated = len(c.clients)-len(out) > maxEdges
	for _, e := range first.Sorted() {
		out = append(out, edge{c.ends[e.from], serviceOf(c.ends[e.to]), e.clients})
	}
	return out, truncated
}

// ranks returns the position of each end in the order of their names.
func (c *edgeCounts) ranks() []int {
	order, rank := slices.Collect(maps.Values(c.numbers)), make([]int, len(c.ends))
	slices.SortFunc(order, func(a, b int32) int { return serviceOf(c.ends[a]).Compare(serviceOf(c.ends[b])) })
	for position, n := range order {
		rank[n] = position
	}
	return rank
}

type mapAnswer struct {
	Edges     []edge
	Truncated bool
}

func (d *Directory) localMap(_ context.Context, namespace string) (a mapAnswer, _ error) {
	counts := newEdgeCounts()
	outside := func(svc naming.ServiceKey) bool { return svc.Namespace != namespace }
	d.eachCaller(func(c calls) {
		c.Publishes = slices.DeleteFunc(c.Publishes, outside)
		var callers []int32
		for _, name := range c.names() {
			if name.Kind != api.NeighborAddress {
				callers = append(callers, counts.number(name))
			}
		}
		for _, used := range slices.DeleteFunc(c.Uses, outside) {
			to := counts.number(neighborOf(used))
			counts.clients[[2]int32{everybody, to}]++
			for _, from := range callers {
				if from != to {
					counts.clients[[2]int32{from, to}]++
				}
			}
		}
	})
	a.Edges, a.Truncated = counts.largest()
	return a, nil
}

// Map returns who subscribes to whom in a namespace. It omits the services that visible refuses; nil refuses none.
// describe returns the vertex of a service, without its clients.
func (d *Directory) Map(ctx context.Context, namespace string, visible naming.Visibility,
	describe func(naming.ServiceKey) api.Vertex,
) api.Map {
	answers, missing := d.askMap.AskAll(ctx, fanout.Timeout, namespace)
	m := api.Map{Vertices: []api.Vertex{}, Edges: []api.Edge{}, Missing: missing}
	hidden := func(n api.Neighbor) bool {
		return n.Kind == api.NeighborService && !visible.Shows(serviceOf(n))
	}
	counts := newEdgeCounts()
	for _, a := range answers {
		m.Truncated = m.Truncated || a.Value.Truncated
		for _, e := range a.Value.Edges {
			if !hidden(e.From) && !hidden(neighborOf(e.To)) {
				counts.clients[[2]int32{counts.number(e.From), counts.number(neighborOf(e.To))}] += e.Clients
			}
		}
	}
	edges, truncated := counts.largest()
	m.Truncated = m.Truncated || truncated

	position := make(map[api.Neighbor]int)
	for _, k := range d.router.Services(namespace) {
		if !hidden(neighborOf(k)) {
			position[neighborOf(k)] = 0
		}
	}
	for _, e := range edges {
		position[e.From], position[neighborOf(e.To)] = 0, 0
	}
	delete(position, api.Neighbor{})
	servicesFirst := func(a, b api.Neighbor) int {
		return cmp.Or(cmp.Compare(b.Kind, a.Kind), serviceOf(a).Compare(serviceOf(b)))
	}
	for n, name := range slices.SortedFunc(maps.Keys(position), servicesFirst) {
		v := api.Vertex{Kind: name.Kind, Name: name.Name}
		if name.Kind == api.NeighborService {
			v = describe(serviceOf(name))
			v.Clients = counts.clients[[2]int32{everybody, counts.numbers[name]}]
		}
		position[name], m.Vertices = n, append(m.Vertices, v)
	}
	for _, e := range edges {
		if e.From != (api.Neighbor{}) {
			m.Edges = append(m.Edges, api.Edge{From: position[e.From], To: position[neighborOf(e.To)], Clients: e.Clients})
		}
	}
	return m
}
