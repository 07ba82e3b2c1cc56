package httpapi

import (
	"math"
	"net"
	"slices"
	"strconv"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
)

// connections lists the gRPC connections of this node by id (grpc.md 2.8).
func (s *Server) connections(q *request) (any, error) {
	tenant := "tenant"
	if q.isV3() {
		tenant = "namespaceId"
	}
	var out []any
	for _, c := range q.operator.ConnectionList() {
		app := object("ClientVersion", c.Version, "AppName", c.App)
		out = append(out, c.ID, object("traced", false, "abilityTable", c.Abilities, "metaInfo", object(
			"connectType", "GRPC", "clientIp", c.ClientIP, "remoteIp", c.RemoteIP, "remotePort", c.RemotePort, "localPort", c.LocalPort,
			"version", c.Version, "connectionId", c.ID, "createTime", c.Created.UTC().Format(web.ISOTime), "lastActiveTime", c.Active.UnixMilli(),
			"appName", c.App, tenant, nullable(c.Tenant), "labels", c.Labels, "tlsProtected", false, "tag", nil, "appLabels", app,
			"clusterSource", c.Labels["source"] == "cluster", "sdkSource", c.Labels["source"] == "sdk",
		), "connected", true, "labels", c.Labels, "appLabels", app))
	}
	return object(out...), nil
}

// loaderFactor is the share by which a node may exceed the average number of connections.
const loaderFactor = 0.1

// load returns the number of connections of all nodes.
func (s *Server) load(q *request) (any, error) {
	nodes := q.operator.Nodes()
	total, least, most := 0, math.MaxInt, 0
	var alive []api.NodeState
	for _, n := range nodes {
		if n.Alive {
			alive = append(alive, n)
			total += n.Connections
			least, most = min(least, n.Connections), max(most, n.Connections)
		}
	}
	average := float64(total) / float64(len(alive)) // this node is alive
	// Nacos writes some of these numbers as strings, and typed clients depend on which.
	decimal := func(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }
	detail := array(alive, func(n api.NodeState) raw {
		if q.isV3() {
			return object("address", n.Address, "sdkConCount", n.Connections, "conCount", n.Connections, "load", decimal(n.Load), "cpu", decimal(n.CPU))
		}
		count := strconv.Itoa(n.Connections)
		return object("address", n.Address, "metric", object("sdkConCount", count, "conCount", count, "load", decimal(n.Load), "cpu", decimal(n.CPU)))
	})
	threshold := any(average * (1 + loaderFactor))
	if q.isV3() {
		threshold = decimal(average * (1 + loaderFactor))
	}
	return object("detail", detail, "memberCount", len(nodes), "metricsCount", len(alive), "total", total, "min", least, "max", most,
		"avg", int(average), "threshold", threshold, "completed", len(nodes) == len(alive)), nil
}

// destination returns the node of this cluster that clients are to move to; an empty ip means any.
func (s *Server) destination(q *request) (ip string, port int, err error) {
	ip, port, err = q.redirect()
	if err != nil || ip == "" {
		return "", 0, err
	}
	address := net.JoinHostPort(ip, strconv.Itoa(port))
	if !slices.ContainsFunc(q.operator.Nodes(), func(n api.NodeState) bool { return n.Alive && n.Address == address }) {
		return "", 0, web.BadValue("redirectAddress", address, "the address of a node, as `rollcall node list` shows it")
	}
	return ip, port, nil
}

// redirect reads the address that clients are to move to; an empty ip means any.
func (q *request) redirect() (ip string, port int, err error) {
	text := q.Word("redirectAddress")
	if text == "" {
		return "", 0, nil
	}
	ip, number, err := net.SplitHostPort(text)
	if err != nil || ip == "" {
		return "", 0, web.BadValue("redirectAddress", text, "ip:port of a node")
	}
	if port, err = naming.ParsePort(number); err != nil {
		return "", 0, err
	}
	return ip, port, naming.CheckIP(ip)
}

// moved is the result of all calls that move clients.
func (q *request) moved() any {
	if q.isV3() {
		return nil
	}
	return "success"
}

// resetConnection asks one client to move. In v2, an unknown connection is no error: it may
// have ended by itself.
func (s *Server) resetConnection(q *request) (any, error) {
	ip, port, err := s.destination(q)
	if err != nil {
		return nil, err
	}
	id := q.Text("connectionId", "")
	if !q.operator.Reset(id, ip, port) && q.isV3() {
		return nil, &naming.InvalidError{Fault: naming.FaultResourceUnknown, Field: "connectionId", Text: "there is no connection " + naming.Clip(id) + " on this node"}
	}
	return q.moved(), nil
}

func (s *Server) shed(q *request) (any, error) {
	count, err := q.Integer("count", 0)
	if err != nil {
		return nil, err
	}
	if count < 0 || count > math.MaxInt32 {
		return nil, web.BadValue("count", q.Word("count"), "a number of connections from 0 on")
	}
	ip, port, err := s.destination(q)
	if err != nil {
		return nil, err
	}
	q.operator.Shed(int(count), ip, port)
	return q.moved(), nil
}

func (s *Server) rebalance(q *request) (any, error) {
	factor, err := q.Number("loaderFactor", loaderFactor)
	if err != nil {
		return nil, err
	}
	if !(factor >= 0 && factor <= 1) {
		return nil, web.BadValue("loaderFactor", q.Word("loaderFactor"), "a number from 0 to 1")
	}
	return q.moved(), q.operator.Rebalance(q.Context(), factor)
}
